// Computes a range of a linear layer's output columns.
#pragma once

#include <cstdint>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Returns `count` columns of x·w + b from `first` on, without copying the columns of w. The caller
/// has checked the shapes, and b may be null.
[[nodiscard]] Tensor linear_columns(const Tensor& x, const Tensor& w, const Tensor* b,
                                    std::int64_t first, std::int64_t count);

}  // namespace spiraltorch::detail
