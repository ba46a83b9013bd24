#include "runtime/source_kernels.hpp"

#include <utility>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/runtime/backend.hpp"

namespace spiraltorch::detail {

bool runs_source_kernels(DeviceId device) {
  const bool is_built = find_backend(device.type) != nullptr;
  const SourceKernels* kernels = offer_of<const SourceKernels*>(device.type);
  return is_built && kernels != nullptr && kernels->is_usable(device);
}

const SourceKernel& add_source_kernel(DeviceId device, KernelSource source) {
  require(runs_source_kernels(device), Errc::device, source.name,
          "device: got one without a run-time compiler, expected a CUDA or HIP device");
  return offer_of<const SourceKernels*>(device.type)->add(device, std::move(source));
}

}  // namespace spiraltorch::detail
