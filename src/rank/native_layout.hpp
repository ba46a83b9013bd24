#pragma once

#include <cstdint>

#include "spiraltorch/rank/plan.hpp"

// Definitions shared by the planner and the executor of the native rank kernels for NVIDIA GPUs.
namespace spiraltorch::ranking {

/// A GPU whose native kernels are disabled lists this name as an unusable library. Libraries are
/// not part of the fingerprint, so stored plans and tuning tables stay valid.
inline constexpr const char* kNativeKernels = "native kernels";

[[nodiscard]] constexpr bool is_native(RankAlgorithm algorithm) {
  return algorithm == RankAlgorithm::warp_rounds || algorithm == RankAlgorithm::chunk_maxima;
}

/// The sizes of a `chunk_maxima` plan.
struct ChunkLayout {
  std::int64_t pieces = 1;  ///< number of pieces in a row
  std::int64_t pitch = 0;   ///< row stride of the chunk maxima
  std::int64_t most_k = 0;  ///< k, rounded up so that one kernel serves many values of k
  std::int64_t chosen = 0;  ///< a workgroup's capacity for selected chunks
  std::int64_t listed = 0;  ///< a workgroup's capacity for candidate elements
  std::int64_t held = 0;    ///< a workgroup's capacity for chunk maxima
};

[[nodiscard]] ChunkLayout chunk_layout(const RankPlanFields& plan);

}  // namespace spiraltorch::ranking
