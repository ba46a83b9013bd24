#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/name_table.hpp"

/// Gives unique names to nodes that are identified by their position in a tree. A text that several
/// nodes have is prefixed with as much of its path as distinguishes them.
namespace spiraltorch::read {

/// Collects tree nodes, and names each by its text and the shortest distinguishing part of its
/// path: "Hats/Women", "Shirts/Women".
class TreeNames {
 public:
  static constexpr std::int32_t kNoParent = -1;

  /// Adds a child of `parent`, or a root for `kNoParent`.
  std::int32_t add(std::int32_t parent, std::string_view text, std::string_view label = {},
                   double weight = 1.0);
  /// Like `add`, but returns the parent's existing child with this text if there is one.
  std::int32_t path(std::int32_t parent, std::string_view text, std::string_view label = {});
  /// The node that `path` has added for this parent and text, or `kNoParent`.
  [[nodiscard]] std::int32_t find(std::int32_t parent, std::string_view text) const;
  void set_label(std::int32_t node, std::string_view label) {
    nodes_[static_cast<std::size_t>(node)].label = texts_.intern(label);
  }
  /// Uses an id as a node's name. The node's text becomes its label, unless it has one. Nodes with
  /// the same id are merged. Returns false if the node has another id, or the id has another label.
  [[nodiscard]] bool set_id(std::int32_t node, std::string_view id);
  /// Notes that a record ends at this node, rather than only passing it.
  void mark_record(std::int32_t node) { nodes_[static_cast<std::size_t>(node)].has_record = true; }
  /// Whether a child with its parent's text and this label may only repeat the parent. It may if a
  /// label is missing, or if one begins with the other, as "Drills (total)" does with "Drills".
  [[nodiscard]] bool is_padding(std::int32_t parent, std::string_view label) const;
  /// Merges an only child into its parent if it has the same text and `is_padding`, which is how
  /// tables pad short paths. If numbers restart under each parent, the label must repeat too.
  /// Parents must precede their children.
  void merge_padding(bool restarts_numbers);
  /// Makes all other roots the children of this root.
  void put_roots_below(std::int32_t top);

  [[nodiscard]] std::int64_t size() const noexcept { return std::ssize(nodes_); }
  /// Adds the nodes and edges to an empty builder. Returns the builder's id of each added node; a
  /// merged node gets its parent's.
  std::vector<std::int32_t> finish(HierarchyBuilder& builder);

 private:
  struct Node {
    std::int32_t parent;
    std::int32_t text;   // index in texts_; -1 for a merged node
    std::int32_t label;  // in texts_, or -1
    bool has_id;         // whether `text` is an id
    bool has_record;
    double weight;  // the weight of the edge to the parent
  };
  [[nodiscard]] std::string join_path(std::int32_t node, std::size_t names) const;
  [[nodiscard]] std::string make_unique_name(const std::string& name, const NameTable& taken);

  NameTable texts_;
  NameTable paths_;                       // keys made of a node's parent and text
  std::vector<std::int32_t> path_nodes_;  // node of each of the paths
  std::vector<Node> nodes_;
  std::vector<std::int32_t> id_labels_;  // the label of each text that is an id, or -1
  std::unordered_map<std::string, std::int64_t> repeats_;  // number of collisions of each name
};

/// Marks the node names as ids, for a file that has both names and labels. They are not marked if
/// all look like names that `TreeNames` derives, since the file is then a copy of a hierarchy
/// without ids.
void record_ids(HierarchyBuilder& builder);

}  // namespace spiraltorch::read
