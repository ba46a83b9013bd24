// The IRIs by which RDF and mapping files name nodes.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch {

/// Each node's IRI, which does not depend on the other nodes. An IRI stays, and an OBO id becomes
/// OBO's IRI unless `keeps_obo` is false. Any other name follows `base`; where a source identifies
/// nodes by their position, the node's whole path does.
[[nodiscard]] std::vector<std::string> node_iris(const Hierarchy& h, std::string_view base,
                                                 bool keeps_obo = true);

/// Whether a name is meant as an IRI: "https://example.org/a" or "urn:x:1", but not "GO:1".
[[nodiscard]] bool is_absolute_iri(std::string_view name);
/// The IRI of an id such as "GO:0008150" or "NCIT:C3262"; empty for another name.
[[nodiscard]] std::string obo_iri(std::string_view name);
/// Percent-encodes what RFC 3987 does not allow in its place. A valid IRI is unchanged.
[[nodiscard]] std::string valid_iri(std::string_view iri);
/// Encodes all bytes but letters, digits, "_-." and those in `allowed`.
[[nodiscard]] std::string percent_encoded(std::string_view text, std::string_view allowed = {});

}  // namespace spiraltorch
