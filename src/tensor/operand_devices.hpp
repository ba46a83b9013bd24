// The rule for operands on different devices: one on the CPU follows one on a GPU.
//
// An operation copies its operands with `to`, which is recorded, so gradients flow back. Something
// that is changed in place keeps its device, and the other operands are copied there instead.
#pragma once

#include <initializer_list>
#include <optional>
#include <string_view>
#include <vector>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Returns the GPU if some operands are on it and the others on the CPU, or nullopt if all are on
/// one device. Throws `device` for two GPUs, and in strict mode for any two devices.
[[nodiscard]] std::optional<DeviceId> gpu_to_follow(std::string_view op,
                                                    std::initializer_list<DeviceId> devices);

/// The same for tensors, which must be defined. Null pointers after the first are skipped.
[[nodiscard]] std::optional<DeviceId> gpu_to_follow(std::string_view op,
                                                    std::initializer_list<const Tensor*> tensors);

/// Only throws, for a function that leaves the copies to the operations that it calls.
inline void check_devices(std::string_view op, std::initializer_list<const Tensor*> tensors) {
  (void)gpu_to_follow(op, tensors);
}

/// Returns the tensors on their common device, without the null pointers.
[[nodiscard]] std::vector<Tensor> on_one_device(std::string_view op,
                                                std::initializer_list<const Tensor*> tensors);

/// Returns x on the device of something that cannot move, such as a tensor that is changed in
/// place.
[[nodiscard]] Tensor brought_to(std::string_view op, DeviceId device, const Tensor& x);

}  // namespace spiraltorch::detail
