// Positions of extremes, variance and standard deviation of tensors.
#pragma once

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

/// Argmax, argmin, variance and standard deviation.
namespace spiraltorch::ops {

/// Returns the position of the largest element: its row in each column (`Axis::rows`), its column
/// in each row (`Axis::cols`), or its flat position. Ties go to the first, and NaN counts as the
/// largest. Throws `InvalidArgument` (`invalid_shape`) if there is no element.
[[nodiscard]] SPIRALTORCH_API IndexTensor argmax(const Tensor& x, Axis axis = Axis::all);
/// Returns the position of the smallest element, by the rules of `argmax`. A NaN counts as the
/// smallest.
[[nodiscard]] SPIRALTORCH_API IndexTensor argmin(const Tensor& x, Axis axis = Axis::all);

/// Returns Σ(x − mean)²/(n − ddof); ddof = 1 gives the unbiased sample variance. NaN where n ≤
/// ddof. Differentiable.
[[nodiscard]] SPIRALTORCH_API Tensor var(const Tensor& x, Axis axis = Axis::all, double ddof = 0);
/// Returns the standard deviation, √var. Its derivative at 0 is 0.
[[nodiscard]] SPIRALTORCH_API Tensor stddev(const Tensor& x, Axis axis = Axis::all,
                                            double ddof = 0);

/// The same along any axis, or any axes for `var` and `stddev`. The result lacks them, or with
/// `keepdim` has them with the length 1.
[[nodiscard]] SPIRALTORCH_API IndexTensor argmax(const Tensor& x, const Axes& axis,
                                                 bool keepdim = false);
[[nodiscard]] SPIRALTORCH_API IndexTensor argmin(const Tensor& x, const Axes& axis,
                                                 bool keepdim = false);
[[nodiscard]] SPIRALTORCH_API Tensor var(const Tensor& x, const Axes& axes, double ddof = 0,
                                         bool keepdim = false);
[[nodiscard]] SPIRALTORCH_API Tensor stddev(const Tensor& x, const Axes& axes, double ddof = 0,
                                            bool keepdim = false);

}  // namespace spiraltorch::ops
