// The loss kernels that take weights, in addition to ops/loss.hpp. Their operands have fitting
// shapes on one device, and are not empty. Row weights are a column. The value is NaN if a row
// weight is negative or not finite, and 0 if the mean's denominator is 0.
#pragma once

#include <optional>
#include <vector>

#include "runtime/calls/loss.hpp"
#include "spiraltorch/ops/loss.hpp"

namespace spiraltorch::ops {

/// Returns the mean of a loss over all entries with its gradient, or the weighted mean of the rows'
/// means.
[[nodiscard]] LossParts entry_loss(const Tensor& p, const Tensor& t,
                                   const std::optional<Tensor>& row_weights,
                                   const EntryLossCall& loss);

/// Returns the cross entropy of `nn::CrossEntropy` with its gradient. `class_weights` is empty or
/// has one weight for each column, and `ignored` is NaN if no class is ignored.
[[nodiscard]] LossParts weighted_entropy(const Tensor& p, const Tensor& t,
                                         const std::optional<Tensor>& row_weights,
                                         const std::vector<double>& class_weights, double smoothing,
                                         float ignored);

/// Divides row weights by their sum.
[[nodiscard]] Tensor row_shares(const Tensor& row_weights);

}  // namespace spiraltorch::ops
