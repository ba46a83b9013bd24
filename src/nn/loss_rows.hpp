// Turns the operands of a loss or a metric, which may have any axes, into matrices.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "nn/token_rows.hpp"
#include "spiraltorch/nn/loss.hpp"

namespace spiraltorch::nn {

/// What a target has.
enum class TargetForm : std::uint8_t {
  elements,  ///< a number for each of the prediction's
  classes    ///< a number for each position of the prediction's leading axes, or else `elements`
};

[[nodiscard]] inline bool are_matrices(const Tensor& prediction, const Tensor& target) noexcept {
  return prediction.ndim() == 2 && target.ndim() == 2;
}

/// Returns a row for each position of the prediction's leading axes, and a vector as a column. A
/// sample's weight is repeated for its rows. Throws `shape_mismatch` unless the shapes agree apart
/// from axes of length 1, or one operand is such a matrix already. Two matrices are not checked.
[[nodiscard]] TokenRows folded_operands(std::string_view op, TokenRows given, TargetForm form);

/// Repeats the weight of each of `samples` for its share of `rows`. Other weights stay as they are.
[[nodiscard]] Tensor weights_of_rows(const Tensor& weight, std::int64_t samples, std::int64_t rows);

/// Compute a built-in loss of operands that are not both matrices, by calling it with matrices.
[[nodiscard]] Tensor value_by_rows(const Loss& loss, const Tensor& prediction,
                                   const Tensor& target);
[[nodiscard]] LossResult result_by_rows(const Loss& loss, const Tensor& prediction,
                                        const Tensor& target,
                                        const std::optional<Tensor>& weight = {});

}  // namespace spiraltorch::nn
