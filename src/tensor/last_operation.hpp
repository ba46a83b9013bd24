// Looks into the gradient graph behind a result.
#pragma once

#include <string_view>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Returns the name of the recorded operation that computed x's values, or an empty name. It skips
/// operations that only select, move or clamp values.
[[nodiscard]] std::string_view last_operation(const Tensor& x);

}  // namespace spiraltorch::detail
