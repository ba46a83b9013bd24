#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/json.hpp"

namespace spiraltorch::io {

// What names an object, as `json_key` writes it; the first that it has counts.
inline constexpr std::string_view kIdKeys = "id nodeid key uid uuid guid code";
inline constexpr std::string_view kNameKeys =
    "name label title text caption displayname topic term heading preflabel description value data "
    "content";
// An object in a node that holds its names.
inline constexpr std::string_view kNamesWithin = "data";

// A list of children within an object that holds lists of several kinds.
inline constexpr std::string_view kAttachedJson = "attached";

/// Where the roots of a tree stand in a JSON text, and how they hold what is below them.
struct JsonTreeDialect {
  std::string children;  ///< key of the lists of objects, or of objects of them; empty where the
                         ///< names are keys
  std::string place;     ///< "/" and a name, which is empty in a list, for each level
  bool keyed = false;    ///< {"a": {"children": ["b"]}, "b": {}}: the roots' keys are their ids
  std::string id{}, name{};  ///< keys of the nodes' own kind, as `json_key` writes them: "deptname"
  bool wrapped = false;      ///< treelib's {"a": {"children": ["b", {"c": {"children": []}}]}}
};

/// What an object says whose keys are names.
enum class JsonNameKeys : std::uint8_t {
  none,   ///< its keys are no names, or it is a table
  tree,   ///< {"Animals": {"Mammals": {"Dog": {}, "Cat": null}, "Birds": ["Owl", "Eagle"]}}
  graph,  ///< {"animal": ["mammal", "bird"], "mammal": ["dog"]}: the neighbours of each node
};
[[nodiscard]] JsonNameKeys json_name_keys(const Json& value);

/// The form of a text that begins so; nothing where it holds no tree.
[[nodiscard]] std::optional<JsonTreeDialect> json_tree_dialect(std::string_view head);

}  // namespace spiraltorch::io
