#pragma once

#include <algorithm>
#include <cmath>
#include <limits>
#include <string_view>

#include "base/checks.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::zspace {

using spiraltorch::check_finite;

[[noreturn]] inline void fail_non_finite(std::string_view op, std::string_view what,
                                         const Tensor& x, std::int64_t position) {
  const std::int64_t row = position / x.cols();
  const std::int64_t col = position % x.cols();
  fail(Errc::non_finite, op,
       text(what, ": got ", x.at(row, col), " at (", row, ", ", col, "), expected finite entries"));
}

/// All entries finite; the message names the position of the first that is not.
inline void check_finite(std::string_view op, std::string_view what, const Tensor& x) {
  const std::int64_t position = ops::first_non_finite(x);
  if (position >= 0) fail_non_finite(op, what, x, position);
}

/// Clamps x to a guard's saturation. A bound beyond float32 is its largest number, so infinities
/// are cut all the same.
[[nodiscard]] inline Tensor saturated(const Tensor& x, double saturation) {
  const double bound = std::min<double>(saturation, std::numeric_limits<float>::max());
  return x.clamp(-bound, bound);
}

}  // namespace spiraltorch::zspace
