// The columns of a table that hold a concept's texts and links, such as "prefLabel@fr".
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hierarchy/vocabulary.hpp"

namespace spiraltorch::read {

/// The titles of the columns that tag "label" and "synonyms", and "definition".
inline constexpr std::string_view kLabelLanguage = "label_language";
inline constexpr std::string_view kDefinitionLanguage = "definition_language";

struct ConceptColumn {
  const vocabulary::Property* property = nullptr;
  std::string tag{};  ///< the language, or with `is_typed` the datatype
  bool is_typed = false;
  char separator = '|';             ///< between the items of a cell; 0 if it has one item
  bool has_label_language = false;  ///< whether the column `kLabelLanguage` gives the tag
  bool is_common_word = false;      ///< "note": an ordinary table may have such a title
  bool is_plain_label = false;      ///< "label_fi": its position decides whether it is shown
  bool is_as_written = false;       ///< the file may be one that `write` made
  std::size_t column = 0;
};

/// Understands a title such as "altLabel", "skos:prefLabel@fr" or "synonyms".
[[nodiscard]] std::optional<ConceptColumn> parse_concept_title(std::string_view title);
/// Whether a key of a node in JSON or GraphML is such a title, or one of a tag.
[[nodiscard]] bool is_concept_key(std::string_view key);
/// The items of a cell. A backslash before the separator makes it a part of an item. Line breaks
/// separate labels too.
[[nodiscard]] std::vector<std::string> split_items(std::string_view cell,
                                                   const ConceptColumn& column);

}  // namespace spiraltorch::read
