// A second GPU stream, on which NCCL or RCCL communicates while kernels run on the main stream.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>

#include "base/non_copyable.hpp"
#include "runtime/offer.hpp"
#include "spiraltorch/runtime/buffer.hpp"

namespace spiraltorch {

class SideStream : NonCopyable {
 public:
  virtual ~SideStream() = default;

  /// Makes later work on this stream wait for all that is queued on the main stream.
  virtual void follow() = 0;
  /// Calls `work` with the native stream handle, with the GPU's context current.
  virtual void enter(const std::function<void(void* stream)>& work) = 0;
  /// Whether all queued work is done. It does not block.
  [[nodiscard]] virtual bool is_idle() = 0;
  /// A buffer's device address.
  [[nodiscard]] virtual std::byte* address_of(const Buffer& buffer) const = 0;
};

/// An optional feature (see `offer_of`) that opens a side stream on a device.
using OpenSideStream = std::unique_ptr<SideStream> (*)(DeviceId device);

}  // namespace spiraltorch
