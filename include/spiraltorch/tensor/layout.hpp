// What a batch's rows have lost of their form: the axes of images, and the ends of sequences.
// Layers read it from the tensor's mark to refuse what they would misread. Not part of the API.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Notes in a new tensor that each row was an array with these axes, and returns it.
[[nodiscard]] SPIRALTORCH_API Tensor as_images(Tensor rows, std::vector<std::int64_t> axes);
/// Returns those axes, or none. They are valid while the tensor keeps its mark.
[[nodiscard]] std::span<const std::int64_t> image_axes(const Tensor& rows) noexcept;
/// Returns whether images of these axes have their pixels in the same columns. An axis of length 1
/// moves none.
[[nodiscard]] bool have_same_order(std::span<const std::int64_t> a,
                                   std::span<const std::int64_t> b);
/// Returns the axes as a tuple.
[[nodiscard]] std::string shown_axes(std::span<const std::int64_t> axes);

/// Returns whether the rows are those of several sequences.
[[nodiscard]] SPIRALTORCH_API bool joins_sequences(const Tensor& rows) noexcept;
/// Notes that a layer's result joins sequences, if its input does and has as many rows. A result
/// that has other handles, such as a parameter, stays as it is.
SPIRALTORCH_API void keep_sequences(const Tensor& result, const Tensor& input) noexcept;

/// Gives the new result of an elementwise operation the layout of an operand, and returns it.
[[nodiscard]] Tensor with_layout_of(Tensor result, const Tensor& operand) noexcept;

}  // namespace spiraltorch::detail
