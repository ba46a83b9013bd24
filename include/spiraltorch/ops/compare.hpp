// Elementwise comparisons of tensors, and selection by masks.
#pragma once

#include <concepts>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/mask.hpp"
#include "spiraltorch/tensor/tensor.hpp"

/// Elementwise comparisons, and selection by their masks. Operands broadcast as in
/// ops/elementwise.hpp. For a NaN only `not_equal` is true.
namespace spiraltorch {
namespace ops {

/// Returns the mask of a < b.
[[nodiscard]] SPIRALTORCH_API Mask less(const Tensor& a, const Tensor& b);
/// Returns the mask of a ≤ b.
[[nodiscard]] SPIRALTORCH_API Mask less_equal(const Tensor& a, const Tensor& b);
/// Returns the mask of a > b.
[[nodiscard]] SPIRALTORCH_API Mask greater(const Tensor& a, const Tensor& b);
/// Returns the mask of a ≥ b.
[[nodiscard]] SPIRALTORCH_API Mask greater_equal(const Tensor& a, const Tensor& b);
/// Returns the mask of a = b.
[[nodiscard]] SPIRALTORCH_API Mask equal(const Tensor& a, const Tensor& b);
/// Returns the mask of a ≠ b.
[[nodiscard]] SPIRALTORCH_API Mask not_equal(const Tensor& a, const Tensor& b);

/// Returns a where the mask is true, else b. Each element's gradient flows to the operand that
/// supplied it.
[[nodiscard]] SPIRALTORCH_API Tensor where(const Mask& mask, const Tensor& a, const Tensor& b);

/// Returns the elements where a mask of x's shape is true, row by row, (1,n). A mask of one column
/// selects rows, and a mask of one row selects columns. It is differentiable. Throws
/// `InvalidArgument` (`shape_mismatch`) if the mask has another shape.
[[nodiscard]] SPIRALTORCH_API Tensor masked_select(const Tensor& x, const Mask& mask);

/// Assigns to the elements of x where a mask of x's shape is true. `value` is one number, or one
/// for each selected element. Autograd records it, as it does `Tensor::assign`.
SPIRALTORCH_API void masked_assign(Tensor& x, const Mask& mask, const Tensor& value);

/// Returns the elements at flat positions, row by row, (1,m). It is differentiable. Throws
/// `OutOfRange` if a position is outside x.
[[nodiscard]] SPIRALTORCH_API Tensor take(const Tensor& x, const IndexTensor& positions);

}  // namespace ops

namespace detail {
/// A tensor type. The constraint keeps these operators away from types that merely convert to one.
template <class T>
concept ComparedTensor = std::derived_from<T, Tensor>;

[[nodiscard]] inline Tensor beside(const Tensor& x, double value) {
  return Tensor::full(1, 1, value, {.device = x.device()});
}
}  // namespace detail

/// Compares element by element, as in `x > 0` or `x <= y`.
template <detail::ComparedTensor A, detail::ComparedTensor B>
[[nodiscard]] Mask operator<(const A& a, const B& b) {
  return ops::less(a, b);
}
template <detail::ComparedTensor A, detail::ComparedTensor B>
[[nodiscard]] Mask operator<=(const A& a, const B& b) {
  return ops::less_equal(a, b);
}
template <detail::ComparedTensor A, detail::ComparedTensor B>
[[nodiscard]] Mask operator>(const A& a, const B& b) {
  return ops::greater(a, b);
}
template <detail::ComparedTensor A, detail::ComparedTensor B>
[[nodiscard]] Mask operator>=(const A& a, const B& b) {
  return ops::greater_equal(a, b);
}
template <detail::ComparedTensor A>
[[nodiscard]] Mask operator<(const A& a, double b) {
  return ops::less(a, detail::beside(a, b));
}
template <detail::ComparedTensor A>
[[nodiscard]] Mask operator<=(const A& a, double b) {
  return ops::less_equal(a, detail::beside(a, b));
}
template <detail::ComparedTensor A>
[[nodiscard]] Mask operator>(const A& a, double b) {
  return ops::greater(a, detail::beside(a, b));
}
template <detail::ComparedTensor A>
[[nodiscard]] Mask operator>=(const A& a, double b) {
  return ops::greater_equal(a, detail::beside(a, b));
}

}  // namespace spiraltorch
