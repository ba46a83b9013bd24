// A node's thesaurus entry: its labels in all languages, notations, definitions and more.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch {

/// A text with its language tag, which is empty if the source gives none.
struct TaggedText {
  std::string text, language;

  bool operator==(const TaggedText&) const = default;
};

/// A further statement about a concept, such as a mapping or a note.
struct ConceptStatement {
  std::string property;  ///< an IRI
  std::string value;     ///< a text, or the IRI of what the statement refers to
  std::string language{};
};

/// The result of `Hierarchy::concept_of`, in the terms of SKOS. `Hierarchy::label`, `definition`
/// and the synonyms that queries accept are views of it.
///
/// @code
///   const Concept saws = Hierarchy::read("tools.ttl").concept_of("Saws");
///   std::cout << saws.preferred_labels.at("fr");
/// @endcode
struct Concept {
  std::string name;  ///< its entry in `Hierarchy::nodes`
  /// The preferred labels by language tag, which is "" for an untagged label.
  std::map<std::string, std::string> preferred_labels{};
  std::vector<TaggedText> alternative_labels{}, hidden_labels{}, definitions{};
  std::vector<std::string> notations{};
  std::vector<std::string> schemes{};  ///< the IRIs of the concept schemes that it is in
  /// All other statements, except the concept's edges and its type.
  std::vector<ConceptStatement> statements{};
};

/// Serialises `HierarchyParts::statements` as JSON.
[[nodiscard]] SPIRALTORCH_API std::string statements_json(const Statements& statements);
/// Parses what `statements_json` returned. Throws `InvalidArgument` if the text is anything else.
[[nodiscard]] SPIRALTORCH_API std::shared_ptr<const Statements> statements_from_json(
    std::string_view json);

}  // namespace spiraltorch
