#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/checks.hpp"
#include "base/non_copyable.hpp"
#include "spiraltorch/nn/parameter.hpp"
#include "spiraltorch/nn/skip_init.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::nn {

// Layers take all their first values from these functions, which give placeholders inside a
// `SkipInit`.

/// A `SkipInit` that leaves the buffers without values too, so that no size allocates anything.
class SkipInitOfBuffers : NonCopyable {
 public:
  SkipInitOfBuffers() noexcept;
  ~SkipInitOfBuffers();

 private:
  SkipInit of_parameters_;
  bool before_;
};

/// A buffer whose element (i, j) is entry(i, j).
[[nodiscard]] Tensor initial_buffer(Shape shape,
                                    const std::function<double(std::int64_t, std::int64_t)>& entry);
/// A weight or a bias whose elements are all equal.
[[nodiscard]] Tensor constant_weight(std::int64_t rows, std::int64_t cols, double value);
/// (rows, cols) symmetric about 0 within `bound`: fl32(bound·k·2⁻²³), k from the words of one
/// request to the process-wide generator, row-major.
[[nodiscard]] Tensor symmetric(std::int64_t rows, std::int64_t cols, double bound);
/// An (in, out) weight within factor·gain/√in. Throws `invalid_value` if a size or the gain is not
/// positive.
[[nodiscard]] Tensor uniform_weight(std::string_view op, std::int64_t in, std::int64_t out,
                                    double gain, double factor = 1.0);
/// Normal numbers. Throws `invalid_value` if their standard deviation is not positive.
[[nodiscard]] Tensor normal_weight(std::string_view op, Shape shape, double deviation);
/// That deviation as the last argument of a repr, unless it is 1.
[[nodiscard]] std::string shown_deviation(double deviation);
/// The weight of a head whose logits are multiplied by `logit_scale`, which must be positive.
[[nodiscard]] Tensor head_weight(std::string_view op, Shape shape, double gain, double logit_scale);
/// Returns scale·I plus a tenth of a square random weight, and any other weight as it is. A stack
/// of such layers passes its input on (van Spengler et al. 2023), and the noise keeps layers
/// different.
[[nodiscard]] Tensor near_identity(const Tensor& random, double scale);
/// Notes that a layer's weight has the shape (inputs, outputs), for `detail::filter_taps`.
void set_filter_taps(const Parameter& weight, std::int64_t taps = 1);
/// `invalid_value` unless ≥ 1.
inline void check_size(std::string_view op, std::string_view what, std::int64_t value) {
  check_count(op, what, value, 1);
}
/// Throws `invalid_value` if a probability of dropout is outside [0, 1).
void check_dropout(std::string_view op, std::string_view what, double p);
/// Throws `invalid_value` if the momentum of running statistics is outside [0, 1].
void check_momentum(std::string_view op, double momentum);
/// `shape_mismatch` unless x has `cols` columns.
void check_columns(std::string_view op, const Tensor& x, std::int64_t cols);
/// The same for a layer that takes one row per token.
void check_tokens(std::string_view op, const Tensor& x, std::int64_t cols);

}  // namespace spiraltorch::nn
