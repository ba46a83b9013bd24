// Views a batch by its samples, which lie along the first axis. Not part of the API.
#pragma once

#include <cstdint>
#include <utility>

#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::detail {

/// Returns the length of the first axis, and 1 for a number.
[[nodiscard]] inline std::int64_t sample_count(const Tensor& x) noexcept {
  return x.ndim() == 0 ? 1 : x.sizes()[0];
}

/// Returns x with each sample as one row, for use as an operand. Up to two axes stay as they are.
[[nodiscard]] inline Tensor sample_rows(const Tensor& x) {
  return x.ndim() <= 2 ? x : viewed(x, Shape{x.sizes()[0], x.sizes().product(1, x.ndim())});
}

/// Gives any number of such rows the axes that the samples of a batch have.
[[nodiscard]] inline Tensor with_sample_axes(Tensor rows, const Sizes& of_batch) {
  if (of_batch.ndim() <= 2) return rows;
  const Sizes sizes = of_batch.replaced(0, 1, {rows.rows()});
  return relabelled(std::move(rows), sizes);
}

/// Returns whether two tensors have the same axes, apart from those of length 1.
[[nodiscard]] inline bool have_same_order(const Sizes& a, const Sizes& b) {
  const auto long_axes = [](const Sizes& all) {
    Sizes out;
    for (const std::int64_t size : all) {
      if (size != 1) out.push_back(size);
    }
    return out;
  };
  return long_axes(a) == long_axes(b);
}

}  // namespace spiraltorch::detail
