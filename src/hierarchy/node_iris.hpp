// The IRIs by which RDF and mapping files name nodes.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch {

struct IriStyle {
  bool keeps_obo = true;      ///< an OBO id becomes OBO's IRI
  bool uses_paths = true;     ///< for nodes that a source identifies by their position
  bool forces_paths = false;  ///< for the nodes without an id of other sources too
};

/// Returns each node's IRI. A name that is an IRI is kept, and any other is appended to `base`,
/// unless `style` overrides this. With paths, an IRI does not depend on the other nodes.
[[nodiscard]] std::vector<std::string> node_iris(const Hierarchy& h, std::string_view base,
                                                 IriStyle style = {});

/// Expands a name such as "v:saws" to an IRI. Returns "" unless the source declares its prefix.
[[nodiscard]] std::string declared_iri(const Statements& statements, std::string_view name);
/// Whether a name is meant as an IRI: "https://example.org/a", "<urn:x:1>", but not "GO:1".
[[nodiscard]] bool is_absolute_iri(std::string_view name);
/// The IRI of an id such as "GO:0008150" or "NCIT:C3262"; empty for another name.
[[nodiscard]] std::string obo_iri(std::string_view name);
/// Percent-encodes characters that RFC 3987 forbids at their position. A valid IRI is unchanged.
[[nodiscard]] std::string valid_iri(std::string_view iri);
/// Encodes all bytes but letters, digits, "_-." and those in `allowed`.
[[nodiscard]] std::string percent_encoded(std::string_view text, std::string_view allowed = {});

}  // namespace spiraltorch
