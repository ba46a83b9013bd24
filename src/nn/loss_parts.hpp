#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string_view>
#include <vector>

#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/ops/loss.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::nn {

/// `device` for operands on two devices; `unsupported` for a target whose gradient is asked for and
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

// Weighted losses that are computed row by row on the host.

/// A row's loss, and its weight in the mean's denominator.
struct RowValue {
  double loss = 0.0;
  double mass = 1.0;
};

/// Computes the loss of one row, and writes its derivative into `gradient`.
using RowLoss = std::function<RowValue(std::span<const float> prediction,
                                       std::span<const float> target, std::span<double> gradient)>;

/// Σw_i·ℓ_i/Σw_i·m_i and its derivative, in double and rounded once. Without `weight`, all w_i are
/// 1. Both results are 0 if the denominator is.
[[nodiscard]] LossResult mean_of_rows(std::string_view op, const Tensor& prediction,
                                      const Tensor& target, const Tensor* weight,
                                      const RowLoss& row);

/// One entry's loss and its derivative by the prediction, for a mean over entries.
struct EntryValue {
  double loss = 0.0;
  double slope = 0.0;
};
template <class Entry>
[[nodiscard]] LossResult mean_of_entries(std::string_view op, const Tensor& prediction,
                                         const Tensor& target, const Tensor* weight,
                                         const Entry& entry) {
  check_same_shape(op, "target", target.shape(), prediction.shape());
  const double share = 1.0 / static_cast<double>(prediction.cols());
  return mean_of_rows(op, prediction, target, weight,
                      [&](std::span<const float> p, std::span<const float> t, std::span<double> g) {
                        double sum = 0.0;
                        for (std::size_t j = 0; j < p.size(); ++j) {
                          const EntryValue value = entry(double{p[j]}, double{t[j]});
                          sum += value.loss;
                          g[j] = value.slope * share;
                        }
                        return RowValue{sum * share};
                      });
}

/// softplus(z) - τz of z = slope·p + shift, τ = t within [low, high]: ops::logistic_loss by
/// entries.
[[nodiscard]] LossResult weighted_logistic(std::string_view op, const Tensor& prediction,
                                           const Tensor& target, const Tensor& weight,
                                           const ops::LogisticOptions& options);

/// Σw_i·ℓ_i/Σw_i and its derivative, for the column ℓ that recorded operations compute from the
/// prediction.
[[nodiscard]] LossResult weighted_mean(std::string_view op, const Tensor& prediction,
                                       const Tensor& weight,
                                       const std::function<Tensor(const Tensor&)>& row_losses);

/// Throws `invalid_value` if a label is outside [0, 1].
void check_unit_labels(std::string_view op, const Tensor& target);

/// Checks a column of sample weights: `shape_mismatch`, or `invalid_value` for a negative or
/// non-finite one.
void check_weight(std::string_view op, const Tensor& prediction, const Tensor& weight);

/// What a loss applies to its logits.
enum class AppliedFunction : std::uint8_t { sigmoid, softmax };
/// Warns if `prediction` is marked as probabilities. Log-probabilities are
/// logits only for a softmax.
void check_logits(std::string_view op, const Tensor& prediction, AppliedFunction function);

}  // namespace spiraltorch::nn
