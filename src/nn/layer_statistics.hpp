// The statistics that the default step keeps with a parameter.
#pragma once

#include <algorithm>
#include <cstdint>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// The statistics of some rows. They lie on the device of the batch that was added last.
struct RunningMoments {
  static constexpr std::int64_t kKinds = 4;

  std::int64_t rows = 0;
  double mass = 0.0;  ///< the sum of the rows' weights
  Tensor values{};    ///< rows of the columns' means, variances, least and greatest values

  [[nodiscard]] bool empty() const noexcept { return rows == 0; }
  [[nodiscard]] RunningMoments to(DeviceId device) const {
    if (empty() || values.device() == device) return *this;
    return {rows, mass, values.to(device)};
  }
};

/// What a linear layer has seen. Only an entry has `inputs`, and only the exit has `targets`.
struct LayerStatistics {
  RunningMoments inputs{};
  RunningMoments targets{};
  /// The loss's slope at an error of one deviation, for each target, on the CPU. It is undefined
  /// for the mean squared error, whose slope is that deviation.
  Tensor slopes{};
  std::int64_t probed_at = 0;     ///< the rows of `targets` when the slopes were measured
  bool is_no_regression = false;  ///< whether a probe has found another kind of loss
  /// The inputs of earlier fits, whose variances are the least that `inputs` count as having. An
  /// update may cover a sliver of a column's range, such as one day of a date, and a step on that
  /// scale would ruin the column's weights.
  RunningMoments earlier_inputs{};

  [[nodiscard]] std::int64_t rows() const noexcept { return std::max(inputs.rows, targets.rows); }
};

}  // namespace spiraltorch::detail
