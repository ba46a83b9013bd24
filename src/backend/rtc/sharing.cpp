// Memory that CUDA and HIP share with other libraries. Their streams are unknown, so neither side
// may reuse a released block while the other's work on it is pending.
#include "runtime/sharing.hpp"

#include <utility>

#include "backend/gpu/task.hpp"
#include "backend/rtc/device.hpp"
#include "backend/rtc/native.hpp"
#include "backend/rtc/own_kernels.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch::rtc {
namespace {

const gpu::Shader kConvert{"convert", {native::convert}, true};

Device& sharing_device(DeviceId id) { return Device::get(id, "dlpack"); }

void convert(const Buffer& from, const ForeignLayout& layout, Buffer& to) {
  constexpr std::int64_t kGroup = 256;
  gpu::Task task(sharing_device(to.device()), kConvert,
                 {{"WG", kGroup}, {"CODE", layout.type_code}, {"BITS", layout.bits}});
  task.bind(from).bind(to).u(layout.shape.size()).u(layout.shape.cols);
  for (const std::int64_t stride : {layout.row_stride, layout.col_stride}) {
    task.u(stride).u(static_cast<std::uint64_t>(stride) >> 32U);
  }
  task.run(static_cast<std::uint64_t>(gpu::ceil_div(layout.shape.size(), kGroup)));
}

constexpr Sharing kSharing{
    .address = [](const Buffer& buffer) -> void* { return address(gpu::block_of(buffer), 0); },
    .borrow =
        [](DeviceId id, std::shared_ptr<void> memory, std::size_t bytes) {
          return Buffer::adopt_native(id, sharing_device(id).borrow(std::move(memory), bytes),
                                      bytes);
        },
    .mark_exported =
        [](const Buffer& buffer) {
          sharing_device(buffer.device()).mark_exported(gpu::block_of(buffer));
        },
    .convert = convert,
    .make_wait = [](DeviceId id, void* stream) { sharing_device(id).make_wait(stream); },
};

}  // namespace

gpu::Block* Device::borrow(std::shared_ptr<void> memory, std::uint64_t bytes) {
  check_size("dlpack", bytes);
  auto block = std::make_unique<Borrowed>();
  block->capacity = bytes;
  block->is_borrowed = true;
  block->slab = &block->own_slab;
  block->own_slab.memory = memory.get();
  block->owner = std::move(memory);
  block->is_stream_ordered = StreamScope::current(id_) != nullptr;
  return block.release();
}

void Device::give_back(std::unique_ptr<Borrowed> block) noexcept {
  if (block->is_stream_ordered) return;
  try {
    {
      const Turn turn(*this, "release");
      if (block->is_exported) check("release", "wait_device", platform_.calls().wait_device());
      check("release", "create_event",
            platform_.calls().create_event(&block->event, kEventWithoutTiming));
      check("release", "record", platform_.calls().record(block->event, nullptr));
      returning_bytes_ += block->capacity;
      returning_.push_back(std::move(block));
    }
    return_finished();
  } catch (const std::exception&) {  // `check` has waited for the stream, or the device is lost
  }
}

void Device::return_finished() {
  // Destroyed after the lock is released, because deleters may take Python's GIL.
  std::list<std::unique_ptr<Borrowed>> finished;
  const Turn turn(*this, "release");
  const Calls& calls = platform_.calls();
  while (!returning_.empty()) {
    // The host must not run so far ahead that it exhausts the other library's memory.
    const bool waits = returning_bytes_ > kMostDeferredBytes && returning_.size() > 2;
    const Borrowed& oldest = *returning_.front();
    if ((waits ? calls.wait_event : calls.query_event)(oldest.event) != 0) break;
    (void)calls.destroy_event(oldest.event);
    returning_bytes_ -= oldest.capacity;
    finished.splice(finished.end(), returning_, returning_.begin());
  }
}

void Device::mark_exported(gpu::Block& block) {
  const std::lock_guard lock(mutex_);
  block.is_exported = true;
}

void Device::reclaim_exported() {
  if (exported_.empty()) return;
  check("allocate", "wait_device", platform_.calls().wait_device());
  for (gpu::Block* block : std::exchange(exported_, {})) {
    block->is_exported = false;
    pool_->release(block);
  }
  exported_bytes_ = 0;
}

void Device::make_wait(void* other) {
  if (other == stream()) return;
  const Turn turn(*this, "dlpack");
  const Calls& calls = platform_.calls();
  if (event_ == nullptr) {
    check("dlpack", "create_event", calls.create_event(&event_, kEventWithoutTiming));
  }
  check("dlpack", "record", calls.record(event_, stream()));
  check("dlpack", "follow", calls.follow(other, event_, 0));
}

void offer_sharing(DeviceType type) { offer_of<const Sharing*>(type) = &kSharing; }

}  // namespace spiraltorch::rtc
