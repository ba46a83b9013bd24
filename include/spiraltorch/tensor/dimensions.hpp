// What the bindings need to know of tensors with fewer than two dimensions. Not part of the API.
#pragma once

#include <functional>
#include <variant>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/complex_tensor.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/mask.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Returns a mask of this shape whose values are those of `compute()`, at their first read.
[[nodiscard]] SPIRALTORCH_API Mask deferred_mask(Shape shape, std::function<Mask()> compute);
/// Runs that function now if it has not run yet. A result on a GPU stays there.
SPIRALTORCH_API void compute_deferred(const Mask& mask);
/// Returns the mask of `compare_elements`, deferred for parameters and tensors on a GPU.
[[nodiscard]] SPIRALTORCH_API Mask compare_elements_later(
    const std::variant<Tensor, IndexTensor, ComplexTensor, Mask>& a,
    const std::variant<Tensor, IndexTensor, ComplexTensor, Mask>& b, bool is_equal);

}  // namespace spiraltorch::detail
