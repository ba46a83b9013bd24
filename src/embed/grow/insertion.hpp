// New nodes in a constructed embedding, whose other points stay. A node gets a direction within
// the caps of its ancestors, and a cap that holds its descendants alone. For a node above old
// ones, or below several parents, there may be no such place. Each node costs a scan of all caps.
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
  /// Whether these lack what old nodes have among themselves. It is then decoded from the points.
  bool is_partial;
  std::span<const std::int32_t> nodes;  ///< the rows without a point, parents before children
};

/// New nodes get exact places where there are some; the others get the point with the best ranks,
/// as in a trained embedding. The certificate is brought up to date: it stays a lower bound.
///
/// Sets the table and the count of inexact nodes of `next`. `before`: for each new row the former
/// one whose point it keeps, or −1.
void grow_constructed(const EmbeddingState& former, const std::vector<std::int64_t>& before,
                      const Growth& growth, const EmbeddingOptions& options, EmbeddingState& next);

}  // namespace spiraltorch::construct
