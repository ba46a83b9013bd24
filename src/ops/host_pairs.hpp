// A loop over the broadcast elements of two matrices in host memory, for results that no kernel
// writes. Compile its users apart, so that it is vectorised.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "spiraltorch/runtime/parallel.hpp"
#include "spiraltorch/tensor/mask.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "tensor/device_mask.hpp"

namespace spiraltorch::ops {

/// The elements of a matrix whose sides are those of a result, or 1.
template <class T>
struct HostOperand {
  const T* elements;
  Shape shape;

  /// Returns it as one row if it has the result's shape or one element.
  [[nodiscard]] HostOperand flat() const { return {elements, {1, shape.size()}}; }
  [[nodiscard]] const T* at(std::int64_t i, std::int64_t j) const {
    return elements + (shape.rows == 1 ? 0 : i * shape.cols) + (shape.cols == 1 ? 0 : j);
  }
};

/// Writes f(a, b) for `count` elements of row i, from column j on.
template <class A, class B, class Result, class Function>
void map_run(const HostOperand<A>& a, const HostOperand<B>& b,
             std::pair<std::int64_t, std::int64_t> first, std::int64_t count, Result* out,
             Function f) {
  const A* left = a.at(first.first, first.second);
  const B* right = b.at(first.first, first.second);
  if (a.shape.cols == b.shape.cols) {
    std::transform(left, left + count, right, out, f);
  } else if (a.shape.cols == 1) {
    std::transform(right, right + count, out, [f, x = *left](const B& y) { return f(x, y); });
  } else {
    std::transform(left, left + count, out, [f, y = *right](const A& x) { return f(x, y); });
  }
}

/// Writes f(a, b) for all elements of a result of this shape.
template <class A, class B, class Result, class Function>
void map_pairs(HostOperand<A> a, HostOperand<B> b, Shape shape, Result* out, Function f) {
  constexpr std::int64_t kGrain = 1 << 16;
  const auto is_flat = [shape](Shape own) { return own == shape || own.size() == 1; };
  if (is_flat(a.shape) && is_flat(b.shape)) {
    a = a.flat();
    b = b.flat();
    shape = {1, shape.size()};
  }
  parallel_for(shape.size(), kGrain, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin / shape.cols, j = begin % shape.cols; begin < end; ++i, j = 0) {
      const std::int64_t count = std::min(end - begin, shape.cols - j);
      map_run(a, b, {i, j}, count, out + begin, f);
      begin += count;
    }
  });
}

/// Compares tensors of any device on the host.
[[nodiscard]] Mask compare_on_host(const Tensor& a, const Tensor& b, Shape shape,
                                   Relation relation);

}  // namespace spiraltorch::ops
