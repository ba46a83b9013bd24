// The fallback for an operation that has no kernel on a GPU: its operands are copied to the host,
// the CPU kernel runs, and the results are copied back.
#pragma once

#include "spiraltorch/base/device.hpp"
#include "spiraltorch/runtime/kernel.hpp"

namespace spiraltorch {

/// Runs the fallback and counts it in `host_detours`. It warns once per operation and device. If
/// the kernel throws, the operands on the device are unchanged.
void fall_back_to_cpu(OpId op, const KernelArgs& args, DeviceId device);

}  // namespace spiraltorch
