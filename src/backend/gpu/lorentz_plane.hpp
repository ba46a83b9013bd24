// The host side of the hyperboloid's GPU kernels that take several operands.
#pragma once

#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/runtime/lorentz_op.hpp"

// Operations of two rows of the hyperboloid (wgsl/lorentz_plane.wgsl), their operands in order.
namespace spiraltorch::gpu {

void run_lorentz_plane(const LorentzInfo& info, const KernelArgs& args);
/// Gradients by the operands whose bit is set in `wanted`.
void run_lorentz_plane_gradient(const LorentzInfo& info, const KernelArgs& args,
                                std::int64_t wanted);
void run_lorentz_dist_matrix(const KernelArgs& args);

}  // namespace spiraltorch::gpu
