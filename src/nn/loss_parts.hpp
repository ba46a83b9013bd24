// The parts that the built-in losses share. Checks may be deferred, so `op` must be a literal.
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include "ops/weighted_loss.hpp"
#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/ops/loss.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::nn {

/// `device` for operands on two GPUs; `unsupported` for a target whose gradient is asked for and
/// not available.
void check_target(std::string_view op, const Tensor& prediction, const Tensor& target,
                  bool may_be_tracked);

/// The value as the outcome of one recorded operation on the prediction (and the target, where the
/// gradient by it is the negative); as it is where no gradient was asked for.
[[nodiscard]] Tensor recorded(std::string_view op, const ops::LossParts& parts,
                              const std::vector<Tensor>& inputs);
/// The same of a result.
[[nodiscard]] Tensor recorded(std::string_view op, LossResult result, const Tensor& prediction);
/// Parts with a gradient as a result.
[[nodiscard]] LossResult result_of(ops::LossParts parts);

/// Returns the mean of a loss over all entries, and its derivative. With `weight` it is
/// Σw_i·ℓ_i/Σw_i of the rows' means ℓ_i, and both results are 0 if the denominator is.
[[nodiscard]] LossResult mean_of_entries(std::string_view op, const Tensor& prediction,
                                         const Tensor& target, const Tensor* weight,
                                         const EntryLossCall& loss);

/// The same with weights, for the loss of `ops::logistic_loss`.
[[nodiscard]] LossResult weighted_logistic(std::string_view op, const Tensor& prediction,
                                           const Tensor& target, const Tensor& weight,
                                           const ops::LogisticOptions& options);

/// Σw_i·ℓ_i/Σw_i and its derivative, for the column ℓ that recorded operations compute from the
/// prediction.
[[nodiscard]] LossResult weighted_mean(std::string_view op, const Tensor& prediction,
                                       const Tensor& weight,
                                       const std::function<Tensor(const Tensor&)>& row_losses);

/// Throws `invalid_value` if a label is outside [0, 1]. A training step on a GPU defers the check.
void check_unit_labels(std::string_view op, const Tensor& target);

/// Returns a column of sample weights on the prediction's device, or throws `shape_mismatch`.
[[nodiscard]] Tensor weight_beside(std::string_view op, const Tensor& prediction,
                                   const Tensor& weight);

/// Reads sample weights on the host, and throws `invalid_value` for a negative or non-finite one.
void check_weight_values(std::string_view op, const Tensor& weight);

}  // namespace spiraltorch::nn
