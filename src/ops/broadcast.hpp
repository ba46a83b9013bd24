// Turns an elementwise operation on any axes into one on matrices, whose rows and columns a kernel
// can repeat.
#pragma once

#include <initializer_list>
#include <string_view>
#include <utility>

#include "spiraltorch/ops/axes.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::ops {

/// Divides the result's axes into rows and columns, so that as little as possible is expanded.
class Broadcast {
 public:
  /// Throws as `broadcast_sizes` does.
  Broadcast(std::string_view op, std::initializer_list<Sizes> operands);

  [[nodiscard]] const Sizes& sizes() const noexcept { return sizes_; }

  /// Returns an operand as a matrix whose sides are the result's, or 1.
  template <class T>
  [[nodiscard]] T matrix(const T& x) const {
    const Sizes needed = needed_sizes(x.sizes(), split_);
    const Shape shape{needed.product(0, split_), needed.product(split_, needed.ndim())};
    return detail::viewed(needed.numel() == x.size() ? x : expand(x, needed), shape);
  }

 private:
  [[nodiscard]] Sizes needed_sizes(const Sizes& own, int split) const;

  Sizes sizes_;
  int split_ = 0;  // the first axis of the columns
};

/// Returns whether an operand has more axes than a kernel knows.
template <class... T>
[[nodiscard]] bool has_axes(const T&... operands) noexcept {
  return (... || (operands.ndim() > 2));
}

/// Applies an elementwise function of matrices to operands with any axes.
template <class Result, class... T>
[[nodiscard]] Result broadcast(std::string_view op, Result (*of_matrices)(const T&...),
                               const T&... operands) {
  const Broadcast plan(op, {operands.sizes()...});
  return detail::relabelled(of_matrices(plan.matrix(operands)...), plan.sizes());
}

/// Returns the sizes of an elementwise result, whose operands have at most two axes.
template <class... T>
[[nodiscard]] Sizes sizes_beside(Shape result, const T&... operands) {
  const int ndim = std::max({operands.ndim()...});
  return ndim == 2 ? Sizes(result) : ndim == 1 ? Sizes{result.cols} : Sizes();
}

/// Sums a gradient of a broadcast result back to an operand's sizes.
[[nodiscard]] Tensor sum_to_sizes(const Tensor& gradient, const Sizes& sizes);

}  // namespace spiraltorch::ops
