// The losses' reductions other than the mean. Recorded operations compute them, and not a kernel.
#pragma once

#include <string>
#include <string_view>

#include "spiraltorch/nn/loss.hpp"

namespace spiraltorch::nn {

[[nodiscard]] inline bool is_mean(const Loss& loss) {
  return loss.reduction() == LossReduction::mean;
}

/// Returns the losses of the elements, or their mean or sum if that is the loss' reduction.
[[nodiscard]] inline Tensor reduced(const Loss& loss, const Tensor& losses) {
  if (is_mean(loss)) return losses.mean();
  return loss.reduction() == LossReduction::sum ? losses.sum() : losses;
}

/// Throws `unsupported` unless the loss is a mean.
void require_mean(std::string_view op, const Loss& loss);

/// Returns the keyword argument for a repr, such as `reduction='sum'`. It is empty for the mean.
[[nodiscard]] std::string reduction_argument(const Loss& loss);

}  // namespace spiraltorch::nn
