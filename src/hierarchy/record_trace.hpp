#pragma once

#include <cstdint>
#include <vector>

#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch {

/// Traces the edges and roots of a hierarchy to the table records that they were read from. The
/// reader counts all other records, so none is lost silently.
struct RecordTrace {
  enum class Source : std::uint8_t {
    implied,     ///< has no record of its own, like the upper levels of a path
    new_record,  ///< a record that has given no edge so far
    same_record  ///< the record that gave the previous edge
  };

  Source source = Source::implied;     ///< the source of what is added next
  std::vector<Source> edge_sources{};  ///< by edge
  std::vector<std::int32_t> roots{};   ///< the nodes that a record gives without a parent
  std::int64_t removed = 0;            ///< records that were read, and then skipped after all
  bool has_gaps = false;               ///< whether a record lacks its child or a valid weight
  /// By node, the sum of its records' amounts, which tells summary rows from items.
  std::vector<double> amounts{};

  void add_edge() {
    edge_sources.push_back(source);
    if (source == Source::new_record) source = Source::same_record;
  }
  void add_root(std::int32_t node) {
    if (source != Source::implied) roots.push_back(node);
  }

  /// The number of records that were the first to give an edge, a root, or a node without edges.
  [[nodiscard]] std::int64_t count_used(std::int64_t nodes, const std::vector<Edge>& edges) const;
};

}  // namespace spiraltorch
