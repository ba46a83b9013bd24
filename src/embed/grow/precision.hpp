#pragma once

// The acceptance test of refinement: the average precision of a table on a fixed sample of nodes.
// `extend` discards a pass that lowers it.

#include <cstdint>
#include <vector>

#include "embed/train/training.hpp"
#include "spiraltorch/embed/embedding.hpp"

namespace spiraltorch::grow {

/// Scores a table by what its embedding was trained for: the average precision of ancestors, of
/// parents, or of both with the goal "parent". A large hierarchy is scored on a fixed sample.
class Precision {
 public:
  /// `nodes` are those whose points are about to move.
  Precision(const Hierarchy& hierarchy, const NodeRows& links, const EmbeddingOptions& options,
            const std::vector<std::int32_t>& nodes);
  [[nodiscard]] double score(const EmbeddingTable& table) const;

 private:
  bool flat_;
  std::vector<NodeRows> relations_;
};

}  // namespace spiraltorch::grow
