// Masks whose elements stay on a GPU until the host reads them. There they are flags: a float32
// tensor with 1 for true and 0 for false, which nobody may change.
#pragma once

#include <optional>

#include "runtime/calls/pointwise.hpp"
#include "spiraltorch/tensor/mask.hpp"

namespace spiraltorch::detail {

/// Compares two tensors of one GPU, which broadcast to the shape. The shape must not be empty.
[[nodiscard]] Mask compare_on_gpu(const Tensor& a, const Tensor& b, Shape shape, Relation relation);

/// Returns the flags of a mask that a GPU has computed.
[[nodiscard]] std::optional<Tensor> gpu_flags(const Mask& mask);

/// Returns any mask's flags on a device, without a copy if they are there already.
[[nodiscard]] Tensor flags_on(const Mask& mask, DeviceId device);

}  // namespace spiraltorch::detail
