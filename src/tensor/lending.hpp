// Tensors for code that may overwrite what it is given.
#pragma once

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Returns an untracked tensor that reads x's memory until it is changed or exported, and then
/// takes a copy. Until then it follows changes of x.
[[nodiscard]] Tensor lent(const Tensor& x);

}  // namespace spiraltorch::detail
