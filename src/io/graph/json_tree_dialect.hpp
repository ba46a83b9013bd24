// Detects how a JSON file nests the nodes of a tree.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.hpp"

namespace spiraltorch::io {

// The keys of a node's id and name, normalised by `json_key`, in order of precedence.
inline constexpr std::string_view kIdKeys = "id nodeid key uid uuid guid code";
inline constexpr std::string_view kNameKeys =
    "name label title text caption displayname topic term heading preflabel description value data "
    "content";
// The key of a nested object that may hold a node's id and name.
inline constexpr std::string_view kNamesWithin = "data";

// The key of the children in an object that groups several lists, as XMind writes it.
inline constexpr std::string_view kAttachedJson = "attached";

/// Where the roots are in a JSON text, and how nodes hold their children.
struct JsonTreeDialect {
  std::string children;  ///< the key that holds the children; empty if names are keys
  std::string place;     ///< the path to the roots: "/" and a key for each level, empty for a list
  bool keyed = false;    ///< {"a": {"children": ["b"]}, "b": {}}: the roots' keys are their ids
  std::string id{}, name{};  ///< file-specific keys, normalised by `json_key`: "deptname"
  bool wrapped = false;      ///< treelib's {"a": {"children": ["b", {"c": {"children": []}}]}}
  bool has_records = false;  ///< {"Tools": [{"name": "Saws"}]}: names are keys, and leaves records
};

/// The layout of an object whose keys may be node names.
enum class JsonNameKeys : std::uint8_t {
  none,   ///< the keys are not names, or the object is a table
  tree,   ///< {"Animals": {"Mammals": {"Dog": {}, "Cat": null}, "Birds": ["Owl", "Eagle"]}}
  graph,  ///< {"animal": ["mammal", "bird"], "mammal": ["dog"]}: the neighbours of each node
};
[[nodiscard]] JsonNameKeys json_name_keys(const Json& value);

/// Returns the dialect of an object whose keys are taken for names, whatever they are. Returns
/// nullopt if it has a text as a value, or records that name their parents.
[[nodiscard]] std::optional<JsonTreeDialect> json_names_dialect(std::string_view head);

/// Detects the layout from a text's beginning, or returns nullopt if it holds no tree. `children`
/// are the children keys, if the caller gave any, normalised by `json_key`.
[[nodiscard]] std::optional<JsonTreeDialect> json_tree_dialect(
    std::string_view head, const std::vector<std::string>& children = {});

}  // namespace spiraltorch::io
