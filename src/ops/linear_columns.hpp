// Some outputs of a linear layer.
#pragma once

#include <cstdint>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Returns `count` columns of x·w + b from `first` on, without a copy of those of w. The caller has
/// checked the shapes, and b may be null.
[[nodiscard]] Tensor linear_columns(const Tensor& x, const Tensor& w, const Tensor* b,
                                    std::int64_t first, std::int64_t count);

}  // namespace spiraltorch::detail
