// Running statistics of the columns of batches, and the standard coordinates that they define.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// The statistics of some rows. They lie on the device of the batch that was added last.
struct RunningMoments {
  static constexpr std::int64_t kKinds = 4;

  std::int64_t rows = 0;
  double mass = 0.0;  ///< the sum of the rows' weights
  Tensor values{};    ///< rows of the columns' means, variances, least and greatest values

  [[nodiscard]] bool empty() const noexcept { return rows == 0; }
  [[nodiscard]] RunningMoments to(DeviceId device) const;
};

/// Returns the rows of x whose weight is positive, or all if there is not one weight for each row.
/// The result is undefined if no row is left.
[[nodiscard]] Tensor counted_rows(const Tensor& x, std::span<const float> weights);
/// Returns the weighted moments of `counted_rows`, without waiting for a GPU.
[[nodiscard]] RunningMoments moments_of(const Tensor& x, std::span<const float> weights);
/// Returns the moments of both sets of rows. A column skips `added` if that is not finite there.
[[nodiscard]] RunningMoments merged(const RunningMoments& known, const RunningMoments& added);

/// What a linear layer has seen. Only an entry has `inputs`, and only the exit has `targets`.
struct LayerStatistics {
  RunningMoments inputs{};
  RunningMoments targets{};
  /// The loss's slope at an error of one deviation, for each target, on the CPU. It is undefined
  /// for the mean squared error, whose slope is that deviation.
  Tensor slopes{};
  std::int64_t probed_at = 0;     ///< the rows of `targets` when the slopes were measured
  bool is_no_regression = false;  ///< whether the layer's result went to another kind of loss
  /// The inputs of earlier fits, whose variances are the least that `inputs` count as having. An
  /// update may cover a sliver of a column's range, such as one day of a date, and a step on that
  /// scale would ruin the column's weights.
  RunningMoments earlier_inputs{};

  [[nodiscard]] std::int64_t rows() const noexcept { return std::max(inputs.rows, targets.rows); }
};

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
