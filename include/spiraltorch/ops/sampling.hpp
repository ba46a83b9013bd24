// Sampling from weights and from logits, and the row-wise operations that samplers are built from.
#pragma once

#include <cstdint>
#include <optional>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::ops {

/// Returns the running sums down the columns (`Axis::rows`) or along the rows (`Axis::cols`).
/// Differentiable. Throws `InvalidArgument` for `Axis::all`.
[[nodiscard]] SPIRALTORCH_API Tensor cumsum(const Tensor& x, Axis axis);
/// The same along any axis.
[[nodiscard]] SPIRALTORCH_API Tensor cumsum(const Tensor& x, std::int64_t axis);

/// Returns, in the shape of `index`, x(i, index(i, j)) for `Axis::cols` and x(index(i, j), j) for
/// `Axis::rows`, as PyTorch's `gather` does. Differentiable. Throws `OutOfRange` for an index that
/// x lacks, and `InvalidArgument` for `Axis::all` or if `index` is larger than x on the other axis.
[[nodiscard]] SPIRALTORCH_API Tensor gather(const Tensor& x, Axis axis, const IndexTensor& index);
/// The same along any axis. `index` has as many axes as x.
[[nodiscard]] SPIRALTORCH_API Tensor gather(const Tensor& x, std::int64_t axis,
                                            const IndexTensor& index);

/// Samples column indices from each row in proportion to its weights, and returns them as (rows,
/// num_samples). Without `seed` it uses the library's generator. Throws `InvalidArgument` if a
/// weight is negative or not finite, or a row has too few positive weights.
[[nodiscard]] SPIRALTORCH_API IndexTensor multinomial(const Tensor& weights,
                                                      std::int64_t num_samples = 1,
                                                      bool replacement = false,
                                                      std::optional<std::uint64_t> seed = {});

/// Settings of `sample_logits`, which apply in this order.
struct SamplingOptions {
  double temperature = 1.0;             ///< divides the logits; 0 selects the largest (greedy)
  std::optional<std::int64_t> top_k{};  ///< keeps this many of the largest logits
  /// Nucleus sampling (Holtzman et al. 2020): keeps the smallest set of the remaining tokens whose
  /// total probability reaches `top_p`.
  double top_p = 1.0;
  std::optional<std::uint64_t> seed{};  ///< by default the library's generator is used
};

/// Draws the next token of each row from the softmax of its logits, and returns them as (rows, 1),
/// on the logits' device. A logit of −∞ is never drawn. Throws `InvalidArgument` for an option out
/// of its range, for NaN and +∞, and for a row without a finite logit.
///
/// @code
///   IndexTensor tokens = ops::sample_logits(logits, {.temperature = 0.8, .top_p = 0.95});
/// @endcode
[[nodiscard]] SPIRALTORCH_API IndexTensor sample_logits(const Tensor& logits,
                                                        const SamplingOptions& options = {});

}  // namespace spiraltorch::ops
