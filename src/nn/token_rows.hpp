// Flattens sequence targets for a cross entropy.
#pragma once

#include <optional>

#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::nn {

/// What a cross entropy averages over: one row per token that is not ignored.
struct TokenRows {
  Tensor prediction;
  Tensor target;
  std::optional<Tensor> weight{};
  /// The selected rows of the prediction, or nothing if all rows are selected.
  std::optional<IndexTensor> selected{};
};

/// Turns (B, T) class numbers into a column, and repeats the weights of sequences for their tokens.
/// It reads no values.
[[nodiscard]] TokenRows flat_tokens(TokenRows given);

/// Works like `flat_tokens`, and leaves out ignored rows. If all are ignored, one row of weight 0
/// remains. To find them it reads the target on the host, through a `HostCopy` if there is one.
[[nodiscard]] TokenRows token_rows(const CrossEntropy& loss, TokenRows given);

/// Checks the shapes of flattened rows, and their targets' values on the host.
void check_token_rows(const CrossEntropy& loss, const TokenRows& rows);

}  // namespace spiraltorch::nn
