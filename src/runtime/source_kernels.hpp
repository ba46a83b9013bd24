// The back-end interface for kernels whose source comes from a binding.
#pragma once

#include "runtime/offer.hpp"
#include "spiraltorch/runtime/source_kernel_detail.hpp"

namespace spiraltorch {

/// An optional feature (see `offer_of`), with the functions of source_kernel_detail.hpp.
struct SourceKernels {
  bool (*is_usable)(DeviceId device);
  const detail::SourceKernel& (*add)(DeviceId device, detail::KernelSource source);
};

}  // namespace spiraltorch
