// Running statistics of the columns of batches, and the standard coordinates that they define.
#pragma once

#include <span>

#include "spiraltorch/tensor/tensor.hpp"
#include "zspace/layer_statistics.hpp"

namespace spiraltorch::detail {

/// Returns the rows of x whose weight is positive, or all if there is not one weight for each row.
/// The result is undefined if no row is left.
[[nodiscard]] Tensor counted_rows(const Tensor& x, std::span<const float> weights);
/// Returns the weighted moments of `counted_rows`, without waiting for a GPU.
[[nodiscard]] RunningMoments moments_of(const Tensor& x, std::span<const float> weights);
/// Returns the moments of both sets of rows. A column skips `added` if that is not finite there.
[[nodiscard]] RunningMoments merged(const RunningMoments& known, const RunningMoments& added);

/// The standard coordinates of a layer's inputs and targets. Each has three rows: the columns'
/// centres, their scales, and the inverse scales, which are 0 for constant columns. An undefined
/// tensor stands for centres of 0 and scales of 1.
struct Frames {
  Tensor inputs{};
  Tensor targets{};
};

/// Returns the frames on a device. Without a bias to make up for it, nothing can be centred.
[[nodiscard]] Frames frames_of(const LayerStatistics& statistics, bool is_centred, DeviceId device);

}  // namespace spiraltorch::detail
