// Elementwise comparisons of tensors, and selection by masks.
#pragma once

#include <complex>
#include <concepts>
#include <cstdint>
#include <type_traits>
#include <variant>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/complex_tensor.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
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

/// Returns whether any element is true: of the whole mask, of each column or of each row.
[[nodiscard]] SPIRALTORCH_API Mask any_along(const Mask& mask, Axis axis);
/// Returns whether all elements are true: of the whole mask, of each column or of each row.
[[nodiscard]] SPIRALTORCH_API Mask all_along(const Mask& mask, Axis axis);
/// The same two along any axes. The result lacks them, or with `keepdim` has them with the
/// length 1.
[[nodiscard]] SPIRALTORCH_API Mask any_along(const Mask& mask, const Axes& axes,
                                             bool keepdim = false);
[[nodiscard]] SPIRALTORCH_API Mask all_along(const Mask& mask, const Axes& axes,
                                             bool keepdim = false);

/// Returns a where the mask is true, else b. Each element's gradient flows to the operand that
/// supplied it.
[[nodiscard]] SPIRALTORCH_API Tensor where(const Mask& mask, const Tensor& a, const Tensor& b);

/// Returns x with `value` where the mask is true. The mask broadcasts to the sizes of x.
[[nodiscard]] SPIRALTORCH_API Tensor masked_fill(const Tensor& x, const Mask& mask,
                                                 const Tensor& value);
[[nodiscard]] SPIRALTORCH_API Tensor masked_fill(const Tensor& x, const Mask& mask, double value);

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

/// Returns a number on the device of x.
[[nodiscard]] SPIRALTORCH_API Tensor beside(const Tensor& x, double value);

/// An operand of `==` and `!=`. A number is one element of its kind on the host.
using Comparable = std::variant<Tensor, IndexTensor, ComplexTensor, Mask>;

template <class T>
concept ComparedMatrix = ComparedTensor<T> || std::same_as<T, IndexTensor> ||
                         std::same_as<T, ComplexTensor> || std::derived_from<T, Mask>;
template <class T>
concept ComparedNumber = std::is_arithmetic_v<T> || std::same_as<T, std::complex<float>> ||
                         std::same_as<T, std::complex<double>>;
template <class A, class B>
concept ComparedPair = (ComparedMatrix<A> && (ComparedMatrix<B> || ComparedNumber<B>)) ||
                       (ComparedNumber<A> && ComparedMatrix<B>);

[[nodiscard]] SPIRALTORCH_API Comparable comparable_number(std::int64_t value);
[[nodiscard]] SPIRALTORCH_API Comparable comparable_number(double value);
[[nodiscard]] SPIRALTORCH_API Comparable comparable_number(std::complex<double> value);

template <class T>
[[nodiscard]] Comparable comparable(const T& x) {
  if constexpr (ComparedMatrix<T>) {
    return x;
  } else if constexpr (std::integral<T>) {
    return comparable_number(static_cast<std::int64_t>(x));
  } else if constexpr (std::floating_point<T>) {
    return comparable_number(static_cast<double>(x));
  } else {
    return comparable_number(std::complex<double>(x));
  }
}

/// Returns the mask of a = b, or with `is_equal` false that of a ≠ b. See `operator==`.
[[nodiscard]] SPIRALTORCH_API Mask compare_elements(const Comparable& a, const Comparable& b,
                                                    bool is_equal);
/// The same by the rules of `broadcast_sizes`.
[[nodiscard]] SPIRALTORCH_API Mask compare_broadcasting(const Comparable& a, const Comparable& b,
                                                        bool is_equal);
/// Returns `combine` of two masks that broadcast.
[[nodiscard]] SPIRALTORCH_API Mask combine_broadcasting(std::string_view op, const Mask& a,
                                                        const Mask& b,
                                                        Mask (Mask::*combine)(const Mask&) const);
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
template <detail::ComparedTensor B>
[[nodiscard]] Mask operator<(double a, const B& b) {
  return b > a;
}
template <detail::ComparedTensor B>
[[nodiscard]] Mask operator<=(double a, const B& b) {
  return b >= a;
}
template <detail::ComparedTensor B>
[[nodiscard]] Mask operator>(double a, const B& b) {
  return b < a;
}
template <detail::ComparedTensor B>
[[nodiscard]] Mask operator>=(double a, const B& b) {
  return b <= a;
}

/// Multiplies by 1 where the mask is true and by 0 elsewhere, as in `x * (x > 0)`.
template <detail::ComparedTensor A, std::same_as<Mask> B>
[[nodiscard]] Tensor operator*(const A& x, const B& mask) {
  return x * mask.to_tensor(x.device());
}
template <detail::ComparedTensor A, std::same_as<Mask> B>
A& operator*=(A& x, const B& mask) {
  x *= mask.to_tensor(x.device());
  return x;
}
template <std::same_as<Mask> A, detail::ComparedTensor B>
[[nodiscard]] Tensor operator*(const A& mask, const B& x) {
  return x * mask;
}

/// Compares the elements of tensors, index tensors, complex tensors, masks and numbers, as in
/// `predicted == labels` or `x == 0`. Two kinds are compared as the more general one, in the order
/// Boolean, integer, float32 and complex. One operand must broadcast to the shape of the other, so
/// a column against a row throws `InvalidArgument`. `Tensor::is_same` tests identity.
template <class A, class B>
  requires detail::ComparedPair<A, B>
[[nodiscard]] Mask operator==(const A& a, const B& b) {
  return detail::compare_elements(detail::comparable(a), detail::comparable(b), true);
}
template <class A, class B>
  requires detail::ComparedPair<A, B>
[[nodiscard]] Mask operator!=(const A& a, const B& b) {
  return detail::compare_elements(detail::comparable(a), detail::comparable(b), false);
}

}  // namespace spiraltorch
