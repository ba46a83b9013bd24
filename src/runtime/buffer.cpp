#include "spiraltorch/runtime/buffer.hpp"

#include <cstring>
#include <utility>

#include "runtime/allocated.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/runtime/placeholder.hpp"

namespace spiraltorch {
namespace {

const Driver& driver_of(DeviceId device) {
  const BackendInfo* backend = find_backend(device.type);
  if (backend == nullptr) {
    fail(Errc::device, "buffer",
         text("device: got ", to_text(device), ", expected a back end of this build"));
  }
  return *backend->driver;
}

}  // namespace

Buffer::Buffer(Key, DeviceId device, void* native, std::size_t bytes, std::shared_ptr<void> owner)
    : device_(device), native_(native), bytes_(bytes), owner_(std::move(owner)) {}

Buffer::~Buffer() {
  if (owner_ == nullptr && !detail::is_placeholder(*this)) {
    find_backend(device_.type)->driver->release(device_.index, native_, bytes_);
  }
}

void detail::refuse_placeholder(std::string_view op, std::string_view what) {
  fail(Errc::invalid_value, op,
       text(what,
            " has no values, because its initialisation was skipped and it was not loaded: "
            "load all of it first, or create its layer outside skip_init (C++: SkipInit)"));
}

namespace {
thread_local std::uint64_t allocated_bytes = 0;
}  // namespace

std::uint64_t detail::bytes_allocated_here() noexcept { return allocated_bytes; }

std::shared_ptr<Buffer> Buffer::allocate(DeviceId device, std::size_t bytes) {
  allocated_bytes += bytes;
  return adopt_native(device, driver_of(device).allocate(device.index, bytes), bytes);
}

std::shared_ptr<Buffer> Buffer::adopt_native(DeviceId device, void* native, std::size_t bytes) {
  return std::make_shared<Buffer>(Key{}, device, native, bytes, nullptr);
}

std::shared_ptr<Buffer> Buffer::adopt_host(void* data, std::size_t bytes,
                                           std::shared_ptr<void> owner) {
  if (owner == nullptr) owner = std::shared_ptr<void>(data, [](void*) {});
  return std::make_shared<Buffer>(Key{}, DeviceId{}, data, bytes, std::move(owner));
}

void upload(Buffer& to, std::size_t offset, const void* from, std::size_t bytes) {
  if (bytes == 0) return;
  detail::check_has_values("write", to);
  driver_of(to.device()).upload(to.device().index, to.native(), offset, from, bytes);
}

void download(const Buffer& from, std::size_t offset, void* to, std::size_t bytes) {
  if (bytes == 0) return;
  detail::check_has_values("read", from);
  driver_of(from.device()).download(from.device().index, from.native(), offset, to, bytes);
}

void copy_bytes(const Buffer& from, std::size_t from_offset, Buffer& to, std::size_t to_offset,
                std::size_t bytes) {
  if (from.device() != to.device()) {
    fail(Errc::device, "copy_bytes",
         text("devices: got ", to_text(from.device()), " and ", to_text(to.device()),
              ", expected one device"));
  }
  detail::check_has_values("copy", from);
  detail::check_has_values("copy", to);
  driver_of(from.device())
      .copy(from.device().index, from.native(), from_offset, to.native(), to_offset, bytes);
}

void* host_view(const Buffer& buffer) {
  detail::check_has_values("read", buffer);
  return buffer.device().is_cpu() ? buffer.native() : nullptr;
}

}  // namespace spiraltorch
