#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "hierarchy/hierarchy_builder.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

/// Joins the hierarchies of several files by their node names. It refuses files that use the same
/// numbers for different things, and warns of files that share no node with the others.
namespace spiraltorch::read {

/// Hierarchies of several files as one: a name means the same node in all of them.
class JoinedTrees {
 public:
  explicit JoinedTrees(const char* op) : op_(op), builder_(op) {}

  /// `file` is for messages. FormatError where nodes that are called by numbers have other parents
  /// or labels than in the files before: each file seems to number things of its own.
  void add(const Hierarchy& tree, const std::string& file);
  /// The nodes and edges added so far, with the trees' reports.
  [[nodiscard]] HierarchyBuilder& builder() noexcept { return builder_; }
  [[nodiscard]] Hierarchy finish();

 private:
  void check_numbering(const HierarchyParts& parts, const std::string& file) const;
  void add_report(const HierarchyParts& parts);
  void record_shared_nodes(const std::vector<std::int32_t>& nodes, const std::string& file);

  const char* op_;
  HierarchyBuilder builder_;
  std::vector<std::int32_t> parents_;  // each node's single parent, or kNoParent or kSeveralParents
  std::vector<std::size_t> files_of_;  // for each node, the first file that names it
  std::vector<std::string> files_;
  std::vector<bool> linked_;  // for each file, whether it shares a node with another
};

}  // namespace spiraltorch::read
