#include "spiraltorch/runtime/stream.hpp"

#include <utility>

#include "runtime/sharing.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/backend.hpp"

namespace spiraltorch {
namespace {

thread_local const StreamScope* innermost_stream_scope = nullptr;

}  // namespace

const Sharing& sharing_of(std::string_view op, DeviceId device) {
  const bool is_built = find_backend(device.type) != nullptr;
  if (const Sharing* sharing = offer_of<const Sharing*>(device.type); is_built && sharing) {
    return *sharing;
  }
  fail(Errc::device, op,
       text("GPU memory and streams are shared only by the CUDA and HIP back ends, and this build "
            "has none for ",
            to_text(device), ": copy the data to the CPU first"));
}

void make_stream_wait(DeviceId device, void* stream) {
  sharing_of("make_stream_wait", device).make_wait(device, stream);
}

void* address_of(const Buffer& buffer) {
  const Sharing* sharing = offer_of<const Sharing*>(buffer.device().type);
  return sharing == nullptr ? host_view(buffer) : sharing->address(buffer);
}

StreamScope::StreamScope(DeviceId device, void* stream, Allocate allocate)
    : device_(device),
      stream_(stream),
      allocate_(std::move(allocate)),
      outer_(innermost_stream_scope) {
  (void)sharing_of("StreamScope", device);
  require(allocate_ != nullptr, Errc::invalid_value, "StreamScope",
          "allocate: got an empty function, expected an allocator");
  innermost_stream_scope = this;
}

StreamScope::~StreamScope() { innermost_stream_scope = outer_; }

const StreamScope* StreamScope::current(DeviceId device) noexcept {
  const StreamScope* scope = innermost_stream_scope;
  while (scope != nullptr && scope->device_ != device) scope = scope->outer_;
  return scope;
}

std::shared_ptr<void> StreamScope::allocate(std::size_t bytes) const {
  std::shared_ptr<void> memory = allocate_(bytes);
  if (memory != nullptr) return memory;
  fail(Errc::out_of_memory, "allocate",
       text("the StreamScope's allocator returned no memory for ", bytes, " bytes on ",
            to_text(device_)));
}

}  // namespace spiraltorch
