// Inserts nodes into a constructed embedding without moving its other points. A node gets a
// direction within the caps of its ancestors, and a cap that contains only its descendants. No such
// position may exist for an ancestor of old nodes, or for a node with several parents.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "embed/state.hpp"
#include "embed/train/training.hpp"
#include "hierarchy/ancestors.hpp"

namespace spiraltorch::construct {

struct Growth {
  const NodeRows& ancestors;  ///< by new row, sorted
  /// Whether `ancestors` omits the relations among old nodes, which are then decoded from the
  /// points.
  bool is_partial;
  std::span<const std::int32_t> nodes;  ///< the rows without a point, parents before children
};

/// Gives new nodes exact positions where possible. The others get the point with the best ranks, as
/// in a trained embedding. The certificate is updated, so that it remains a lower bound.
///
/// Sets the table and the count of inexact nodes of `next`. `before` gives, for each new row, the
/// former row whose point it keeps, or −1.
void grow_constructed(const EmbeddingState& former, const std::vector<std::int64_t>& before,
                      const Growth& growth, const EmbeddingOptions& options, EmbeddingState& next);

}  // namespace spiraltorch::construct
