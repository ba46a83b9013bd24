// The columns of a table that hold a concept's texts and links, such as "prefLabel@fr".
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hierarchy/vocabulary.hpp"

namespace spiraltorch::read {

/// The titles of the columns with the language tags of "label" and "synonyms", and of "definition".
inline constexpr std::string_view kLabelLanguage = "label_language";
inline constexpr std::string_view kDefinitionLanguage = "definition_language";

struct ConceptColumn {
  const vocabulary::Property* property = nullptr;
  std::string tag{};  ///< the language, or with `is_typed` the datatype
  bool is_typed = false;
  char separator = '|';             ///< between the items of a cell; 0 if it has one item
  bool has_label_language = false;  ///< whether the column `kLabelLanguage` gives the tag
  bool is_common_word = false;      ///< "note": an ordinary table may have such a title
  /// For a title such as "label_fi": the column's position decides whether its text is displayed.
  bool is_plain_label = false;
  bool is_as_written = false;  ///< the file may have been made by `write`
  std::size_t column = 0;
};

/// Parses a title such as "altLabel", "skos:prefLabel@fr" or "synonyms".
[[nodiscard]] std::optional<ConceptColumn> parse_concept_title(std::string_view title);
/// Whether a node's key in JSON or GraphML is the title of a concept column or of a language
/// column.
[[nodiscard]] bool is_concept_key(std::string_view key);
/// Splits a cell into its items. A backslash escapes the separator. Line breaks also separate
/// labels.
[[nodiscard]] std::vector<std::string> split_items(std::string_view cell,
                                                   const ConceptColumn& column);

}  // namespace spiraltorch::read
