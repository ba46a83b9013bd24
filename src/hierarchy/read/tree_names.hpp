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

/// Nodes of trees that are identified by their position: they get names of their own, their text
/// with as much of the path to it as tells them apart ("Hats/Women", "Shirts/Women").
class TreeNames {
 public:
  static constexpr std::int32_t kNoParent = -1;

  /// A node below another one, or a root.
  std::int32_t add(std::int32_t parent, std::string_view text, std::string_view label = {},
                   double weight = 1.0);
  /// The same, or the node that this parent already has by this text.
  std::int32_t path(std::int32_t parent, std::string_view text, std::string_view label = {});
  void set_label(std::int32_t node, std::string_view label) {
    nodes_[static_cast<std::size_t>(node)].label = texts_.intern(label);
  }
  /// Makes a node that is its parent's only child, and has its text, the parent again: tables of
  /// unequal depth are filled up so. Parents precede their children.
  void merge_padding();

  [[nodiscard]] std::int64_t size() const noexcept { return std::ssize(nodes_); }
  /// Adds nodes and edges to a builder that has none. Returns the node of each that was added; of
  /// one that was folded, that of its parent.
  std::vector<std::int32_t> finish(HierarchyBuilder& builder);

 private:
  struct Node {
    std::int32_t parent;
    std::int32_t text;   // in texts_; -1: folded
    std::int32_t label;  // in texts_, or -1
    double weight;       // of the edge above it
  };
  [[nodiscard]] std::string join_path(std::int32_t node, std::size_t names) const;
  [[nodiscard]] std::string make_unique_name(const std::string& name, const NameTable& taken);

  NameTable texts_;
  NameTable paths_;                       // parent and text of nodes, as bytes
  std::vector<std::int32_t> path_nodes_;  // node of each of the paths
  std::vector<Node> nodes_;
  std::unordered_map<std::string, std::int64_t> repeats_;  // how often a name was wanted again
};

/// Records that names which a file gives beside labels are ids, unless all are such as `TreeNames`
/// derives: then the file is a copy of a hierarchy without ids.
void record_ids(HierarchyBuilder& builder);

}  // namespace spiraltorch::read
