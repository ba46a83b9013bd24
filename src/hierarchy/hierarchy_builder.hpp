#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "hierarchy/node_names.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch {

/// Places of distinct edges by their two ids. As a rule a child has one: only further ones are
/// hashed (open addressing).
class EdgeTable {
 public:
  /// Place of an edge between these nodes in `edges`, or -1.
  [[nodiscard]] std::int64_t find(const std::vector<Edge>& edges, std::int32_t child,
                                  std::int32_t parent) const noexcept;
  /// Takes note of the last one of `edges`, which `find` did not find.
  void add_last(const std::vector<Edge>& edges);

 private:
  [[nodiscard]] std::size_t probe(const std::vector<Edge>& edges, std::int32_t child,
                                  std::int32_t parent) const noexcept;
  // Places + 1; 0: none.
  std::vector<std::uint32_t> first_;  // edge of each child
  std::vector<std::uint32_t> slots_;  // of all others
  std::size_t more_ = 0;              // of these
};

/// Collects edges into a Hierarchy: interns names, merges duplicates, drops self-edges.
class HierarchyBuilder {
 public:
  explicit HierarchyBuilder(std::string_view op) : op_(op), names_(std::make_shared<NodeNames>()) {}

  /// What a hierarchy's nodes are called.
  [[nodiscard]] static std::shared_ptr<const NodeNames> names_of(const Hierarchy& hierarchy) {
    return hierarchy.names_ ? hierarchy.names_ : std::make_shared<const NodeNames>();
  }
  /// False for one that was built from edges, or stored in an embedding without its definitions.
  [[nodiscard]] static bool was_read(const Hierarchy& hierarchy) {
    return !hierarchy.report_.read_as.empty();
  }
  /// Begins with a hierarchy's nodes and with those of its edges that stay.
  template <class Stays>
  void begin_with(const Hierarchy& hierarchy, Stays stays) {
    if (hierarchy.names_) *names_ = *hierarchy.names_;
    out_.report_ = hierarchy.report_;
    out_.edges_.reserve(hierarchy.edges_.size() + 1);
    std::copy_if(hierarchy.edges_.begin(), hierarchy.edges_.end(), std::back_inserter(out_.edges_),
                 stays);
  }
  /// Room for so many nodes and edges in one step.
  void reserve(std::size_t nodes, std::size_t edges);
  std::int32_t node(std::string_view name);
  /// `where` says in messages which edge this is, e.g. "line 7". An empty parent makes a root.
  void edge(std::string_view child, std::string_view parent, double weight, std::string_view where,
            std::int64_t number);
  /// Between known nodes.
  void edge(std::int32_t child, std::int32_t parent, double weight = 1.0);
  /// The same where the caller knows that no such edge was added.
  void distinct_edge(std::int32_t child, std::int32_t parent, double weight = 1.0);
  /// The aliases, definitions and `has_id` of another hierarchy, whose node i is ids[i] here, or
  /// -1.
  void add_further_texts(const HierarchyParts& parts, const std::vector<std::int32_t>& ids);
  /// A node that is given without a parent.
  void root(std::int32_t node) { roots_.push_back(node); }
  /// Names that a hierarchy had already are taken as they are: older ones may have NULs.
  void trust_names() noexcept { trusted_ = true; }
  /// `empty_input` if nothing was added: no edge, and no node without a parent.
  [[nodiscard]] Hierarchy finish();

  // What was added so far.
  [[nodiscard]] NodeNames& names() noexcept { return *names_; }
  [[nodiscard]] const NodeNames& names() const noexcept { return *names_; }
  [[nodiscard]] const std::vector<Edge>& edges() const noexcept { return out_.edges_; }
  [[nodiscard]] const std::vector<std::int32_t>& roots() const noexcept { return roots_; }
  [[nodiscard]] HierarchyReport& report() noexcept { return out_.report_; }
  [[nodiscard]] std::string_view op() const noexcept { return op_; }

 private:
  std::string_view op_;
  Hierarchy out_;
  std::shared_ptr<NodeNames> names_;
  EdgeTable seen_;
  std::vector<std::int32_t> roots_;
  bool trusted_ = false;
};

}  // namespace spiraltorch
