// Small constants that a layer or a loss needs on a GPU in every call, such as the positions of
// tokens. The most recently used ones are cached by their values, so each is uploaded once.
#pragma once

#include <cstdint>
#include <vector>

#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Returns the values as one row of int32.
[[nodiscard]] IndexTensor constant_indices(const std::vector<std::int64_t>& values,
                                           DeviceId device);

/// Returns the values as an untracked tensor, which nobody may change.
[[nodiscard]] Tensor constant_tensor(Shape shape, const std::vector<double>& values,
                                     DeviceId device);

}  // namespace spiraltorch::detail
