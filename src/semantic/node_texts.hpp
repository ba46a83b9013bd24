#pragma once

// What a hierarchy says about its nodes in words.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch::semantic {

/// A name as people would write it: "Red Wine" for "http://example.org/wine#RedWine", and "hunting
/// dog" for "hunting_dog.n.01".
[[nodiscard]] std::string readable_name(std::string_view name);

/// Text i is the name of node i. Synonyms and definitions follow the names.
struct NodeTexts {
  std::vector<std::string> texts;
  std::vector<std::int32_t> nodes;  ///< that each text belongs to
};
[[nodiscard]] NodeTexts node_texts(const Hierarchy& hierarchy);

}  // namespace spiraltorch::semantic
