#pragma once

#include <optional>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/tensor.hpp"

/// Elementwise operations. Binary ones broadcast each axis of length 1, as in NumPy
/// (`shape_mismatch` otherwise); arithmetic follows IEEE 754. All are differentiable; where no
/// derivative exists the chosen value stands beside the function.
namespace spiraltorch::ops {

/// a + b.
[[nodiscard]] SPIRALTORCH_API Tensor add(const Tensor& a, const Tensor& b);
/// a − b.
[[nodiscard]] SPIRALTORCH_API Tensor sub(const Tensor& a, const Tensor& b);
/// a·b, element by element.
[[nodiscard]] SPIRALTORCH_API Tensor mul(const Tensor& a, const Tensor& b);
/// a/b, element by element.
[[nodiscard]] SPIRALTORCH_API Tensor div(const Tensor& a, const Tensor& b);
/// Each element times one number.
[[nodiscard]] SPIRALTORCH_API Tensor scale(const Tensor& x, double value);
/// −x.
[[nodiscard]] SPIRALTORCH_API Tensor neg(const Tensor& x);
/// Each element to the power of one number.
[[nodiscard]] SPIRALTORCH_API Tensor pow(const Tensor& x, double exponent);
/// To the power of a (1,1) tensor, which has a gradient as well: Σ x^y·ln x, where x = 0 adds 0 and
/// x < 0 makes it NaN.
[[nodiscard]] SPIRALTORCH_API Tensor pow(const Tensor& x, const Tensor& exponent);
/// eˣ.
[[nodiscard]] SPIRALTORCH_API Tensor exp(const Tensor& x);
/// The natural logarithm.
[[nodiscard]] SPIRALTORCH_API Tensor log(const Tensor& x);
/// The sine of an angle in radians.
[[nodiscard]] SPIRALTORCH_API Tensor sin(const Tensor& x);
/// The cosine.
[[nodiscard]] SPIRALTORCH_API Tensor cos(const Tensor& x);
/// The hyperbolic tangent.
[[nodiscard]] SPIRALTORCH_API Tensor tanh(const Tensor& x);
/// Without overflow for any x.
[[nodiscard]] SPIRALTORCH_API Tensor sigmoid(const Tensor& x);
/// Derivative 0 at 0.
[[nodiscard]] SPIRALTORCH_API Tensor relu(const Tensor& x);
/// xΦ(x) (Hendrycks & Gimpel 2016), |error| ≤ 2·10⁻⁷·max(1, |x|).
[[nodiscard]] SPIRALTORCH_API Tensor gelu(const Tensor& x);
/// Gelu's form by tanh: ½x(1 + tanh(√(2/π)(x + 0.044715x³))).
[[nodiscard]] SPIRALTORCH_API Tensor gelu_tanh(const Tensor& x);
/// x·sigmoid(x) (Elfwing et al. 2018).
[[nodiscard]] SPIRALTORCH_API Tensor silu(const Tensor& x);
/// The square root.
[[nodiscard]] SPIRALTORCH_API Tensor sqrt(const Tensor& x);
/// Derivative 0 at 0.
[[nodiscard]] SPIRALTORCH_API Tensor abs(const Tensor& x);
/// Derivative 1 on [min, max]; NaN stays. `invalid_value` without a bound or with min > max.
[[nodiscard]] SPIRALTORCH_API Tensor clamp(const Tensor& x, std::optional<double> min,
                                           std::optional<double> max);
/// √(a² + b²) without overflow. Not differentiable.
[[nodiscard]] SPIRALTORCH_API Tensor hypot(const Tensor& a, const Tensor& b);
/// Returns the angle of the point (b, a) in [−π, π]. Both derivatives are 0 at the origin.
[[nodiscard]] SPIRALTORCH_API Tensor atan2(const Tensor& a, const Tensor& b);

// Outside its domain each of these functions is NaN, and at the ends its derivative is infinite.

/// Returns the hyperbolic sine.
[[nodiscard]] SPIRALTORCH_API Tensor sinh(const Tensor& x);
/// Returns the hyperbolic cosine.
[[nodiscard]] SPIRALTORCH_API Tensor cosh(const Tensor& x);
/// Returns the inverse hyperbolic sine.
[[nodiscard]] SPIRALTORCH_API Tensor asinh(const Tensor& x);
/// Returns the inverse hyperbolic cosine of x ≥ 1.
[[nodiscard]] SPIRALTORCH_API Tensor acosh(const Tensor& x);
/// Returns the inverse hyperbolic tangent of x in [−1, 1].
[[nodiscard]] SPIRALTORCH_API Tensor atanh(const Tensor& x);
/// Returns the arcsine of x in [−1, 1].
[[nodiscard]] SPIRALTORCH_API Tensor asin(const Tensor& x);
/// Returns the arccosine of x in [−1, 1].
[[nodiscard]] SPIRALTORCH_API Tensor acos(const Tensor& x);
/// Returns ln(1 + x) for x ≥ −1, accurately near 0.
[[nodiscard]] SPIRALTORCH_API Tensor log1p(const Tensor& x);
/// Returns eˣ − 1, accurately near 0.
[[nodiscard]] SPIRALTORCH_API Tensor expm1(const Tensor& x);
/// Returns ln(1 + eˣ), without overflow for any x.
[[nodiscard]] SPIRALTORCH_API Tensor softplus(const Tensor& x);

/// Returns x where x > 0, and negative_slope·x elsewhere; the derivative at 0 is the slope. Throws
/// `non_finite` if the slope is not finite.
[[nodiscard]] SPIRALTORCH_API Tensor leaky_relu(const Tensor& x, double negative_slope = 0.01);
/// Returns the larger element of each pair; NaN propagates. Equal elements share the gradient.
[[nodiscard]] SPIRALTORCH_API Tensor maximum(const Tensor& a, const Tensor& b);
/// Returns the smaller element of each pair, by the same rules.
[[nodiscard]] SPIRALTORCH_API Tensor minimum(const Tensor& a, const Tensor& b);

// The derivative of these step functions is 0 everywhere.

/// Rounds each element down.
[[nodiscard]] SPIRALTORCH_API Tensor floor(const Tensor& x);
/// Rounds each element up.
[[nodiscard]] SPIRALTORCH_API Tensor ceil(const Tensor& x);
/// Rounds each element to the nearest integer, and a half to the even one.
[[nodiscard]] SPIRALTORCH_API Tensor round(const Tensor& x);
/// Rounds each element toward zero.
[[nodiscard]] SPIRALTORCH_API Tensor trunc(const Tensor& x);

}  // namespace spiraltorch::ops
