// The gradient that a parameter has accumulated for its next step, as a part of a checkpoint.
#pragma once

#include <optional>

#include "spiraltorch/nn/parameter.hpp"

namespace spiraltorch::train {

struct PendingGradient {
  Tensor values;  ///< in the parameter's shape
  /// For a sparse gradient, a column with 1 for each of its rows. A lazy optimiser skips the other
  /// rows.
  std::optional<Tensor> rows{};
};

/// Returns whether a backward pass or the user has given the parameter a gradient.
[[nodiscard]] bool has_gradient(const nn::Parameter& parameter);
/// Returns whether its tape has a target to approach.
[[nodiscard]] bool has_targets(const nn::Parameter& parameter);

/// Returns nothing if the parameter has no gradient, or one that an optimiser has used or refused.
/// It leaves the gradient as it is.
[[nodiscard]] std::optional<PendingGradient> pending_gradient(const nn::Parameter& parameter);
/// Replaces the parameter's gradient. The values are on the parameter's device.
void set_pending_gradient(nn::Parameter& parameter, const PendingGradient& gradient);

}  // namespace spiraltorch::train
