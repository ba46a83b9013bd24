#include <algorithm>
#include <bit>
#include <cstring>

#include "backend/gpu/pool.hpp"
#include "backend/wgpu/stream.hpp"
#include "spiraltorch/base/text.hpp"

// Double-buffered downloads: the GPU fills one staging buffer while the host empties the other.
namespace spiraltorch::wgpu {
namespace {

constexpr std::uint64_t kReadPiece = std::uint64_t{8} << 20U;
constexpr std::string_view kMap = "wgpuBufferMapAsync";

std::uint64_t in_words(std::uint64_t bytes) { return (bytes + 3) / 4 * 4; }

}  // namespace

void Stream::Staging::drop() {
  if (buffer != nullptr) api().BufferRelease(buffer);
  buffer = nullptr;
  capacity = 0;
}

void Stream::drop_staging() {
  for (Staging& staging : staging_) staging.drop();
}

bool Stream::reserve_staging(std::uint64_t bytes, std::string& reason) {
  const std::uint64_t wanted = std::min(gpu::size_class(bytes), kReadPiece);
  for (Staging& staging : std::span(staging_).first(bytes > kReadPiece ? 2 : 1)) {
    if (staging.capacity >= wanted) continue;
    staging.drop();
    staging.buffer =
        create_buffer(wanted, WGPUBufferUsage_MapRead | WGPUBufferUsage_CopyDst, reason);
    if (staging.buffer == nullptr) return false;
    staging.capacity = wanted;
  }
  return true;
}

void Stream::download(const Block& from, std::uint64_t offset, void* to, std::uint64_t bytes) {
  if (bytes == 0) return;
  const auto turn = [&](std::uint64_t at) -> Staging& { return staging_[at / kReadPiece % 2]; };
  const auto ask = [&](std::uint64_t at) {
    if (at < bytes) begin_read(turn(at), from, offset + at, std::min(kReadPiece, bytes - at));
  };
  try {
    ask(0);
    for (std::uint64_t at = 0; at < bytes; at += kReadPiece) {
      ask(at + kReadPiece);
      end_read(turn(at), static_cast<std::byte*>(to) + at);
    }
  } catch (...) {
    drop_staging();  // their mapping may never complete
    throw;
  }
  all_ended();
}

void Stream::begin_read(Staging& staging, const Block& from, std::uint64_t offset,
                        std::uint64_t bytes) {
  if (encoder_ == nullptr) {
    encoder_ = api().DeviceCreateCommandEncoder(device_, nullptr);
    last_names_.clear();
  }
  end_pass();
  api().CommandEncoderCopyBufferToBuffer(encoder_, buffer_of(from), from.offset + offset,
                                         staging.buffer, 0, in_words(bytes));
  flush();
  staging.bytes = bytes;
  staging.submission = latest_;
  staging.mapped.done = staging.mapped.good = false;
  WGPUBufferMapCallbackInfo info = WGPU_BUFFER_MAP_CALLBACK_INFO_INIT;
  info.mode = WGPUCallbackMode_AllowSpontaneous;
  info.userdata1 = &staging.mapped;
  info.userdata2 = std::bit_cast<void*>(++staging.mapped.request);
  info.callback = [](WGPUMapAsyncStatus status, WGPUStringView message, void* out, void* request) {
    Mapped& mapped = *static_cast<Mapped*>(out);
    if (mapped.request != std::bit_cast<std::uintptr_t>(request)) return;
    mapped.good = status == WGPUMapAsyncStatus_Success;
    mapped.fault = {to_string(message), kMap, answer(status)};
    mapped.done = true;
  };
  api().BufferMapAsync(staging.buffer, WGPUMapMode_Read, 0, in_words(bytes), info);
}

void Stream::end_read(Staging& staging, void* to) {
  const Mapped& mapped = staging.mapped;
  // The poll blocks and runs the callback. On a lost device the callback receives an error.
  for (int tries = 0; !mapped.done && tries < 1000; ++tries) {
    poll("download", true, tries == 0 ? &staging.submission : nullptr);
  }
  if (!mapped.good) {
    Fault fault = mapped.done ? mapped.fault : Fault{"no answer", kMap};
    fault.message = text("mapping a buffer: ", fault.message);
    raise("download", fault);
  }
  const void* data = api().BufferGetConstMappedRange(staging.buffer, 0, in_words(staging.bytes));
  if (data != nullptr) std::memcpy(to, data, staging.bytes);
  api().BufferUnmap(staging.buffer);
  if (data == nullptr) {
    raise("download", {"the mapped range is empty", "wgpuBufferGetConstMappedRange"});
  }
  check("download");
}

}  // namespace spiraltorch::wgpu
