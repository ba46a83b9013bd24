#pragma once

// The texts of a hierarchy's nodes: names, synonyms and definitions.

#include <cstdint>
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

}  // namespace spiraltorch::semantic
