#pragma once

#include <cstdint>
#include <span>

// The two vector kernels of the construction: chords from one direction to a block of others, and
// the gradient of the core's loss. Each exists once for every instruction set.
namespace spiraltorch::construct {

/// A block has this many entries. It holds `dim` rows of coordinates and two of thresholds.
inline constexpr std::int64_t kLanes = 16;

/// One bit for each entry of a block whose chord is below its threshold plus the slack.
struct LaneMasks {
  std::uint32_t inner;
  std::uint32_t outer;
};

/// The core's points and their gradient. Rows are aligned, and padded with zeros to `stride`.
struct CoreGradient {
  const float* directions;
  const float* areas;   ///< squared size of each cap
  const float* insets;  ///< coth(radius) − 1
  float* by_direction;
  float* by_radius;
  std::int64_t stride;
  float margin;
};

struct Kernels {
  LaneMasks (*compare)(const float* block, std::int64_t dim, const float* x, float inner_slack,
                       float outer_slack);
  /// Adds the gradient that pulls a point into these caps. A negative weight pushes it out of them.
  void (*add_gradient)(const CoreGradient& sums, std::int32_t point,
                       std::span<const std::int32_t> caps, float weight);
};

[[nodiscard]] const Kernels& kernels();

}  // namespace spiraltorch::construct
