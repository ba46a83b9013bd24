#pragma once

// The texts of a hierarchy's nodes: names, synonyms and definitions.

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch::semantic {

/// A name as people would write it: "Red Wine" for "http://example.org/wine#RedWine", and "hunting
/// dog" for "hunting_dog.n.01".
[[nodiscard]] std::string readable_name(std::string_view name);

/// Text i is the name of node i. Synonyms follow the names, and definitions come last.
struct NodeTexts {
  std::vector<std::string> texts;
  std::vector<std::int32_t> nodes;  ///< the node of each text
};
[[nodiscard]] NodeTexts node_texts(const Hierarchy& hierarchy);
/// How many of a hierarchy's texts are related synonyms, which follow the other synonyms.
[[nodiscard]] std::int64_t count_related(const Hierarchy& hierarchy, const NodeTexts& texts);

/// The languages of a name, without regions.
struct NameLanguages {
  std::set<std::string> tags{};  ///< empty for a name without a tag
  bool is_shown = true;          ///< whether the node's label has one of these tags

  /// Whether two names share a language. An untagged name is taken to be in the language that the
  /// other hierarchy displays.
  [[nodiscard]] bool agree(const NameLanguages& other) const;
};
/// Returns the languages of the first `count` texts.
[[nodiscard]] std::vector<NameLanguages> name_languages(const Hierarchy& hierarchy,
                                                        const NodeTexts& texts, std::int64_t count);

}  // namespace spiraltorch::semantic
