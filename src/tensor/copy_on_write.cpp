// Buffers that reshaped tensors share until one of them is changed.
#include <mutex>
#include <utility>

#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch::detail {
namespace {

constexpr std::int64_t kLeastLent = 4096;  // elements: fewer are copied in a microsecond

// With the storage's lock held.
void leave_lent_buffer(Storage& storage) {
  if (storage.lent && storage.buffer.use_count() > 1) {
    auto own = Buffer::allocate({}, storage.buffer->bytes());
    copy_bytes(*storage.buffer, 0, *own, 0, own->bytes());
    storage.former = std::exchange(storage.buffer, std::move(own));
  }
  storage.lent = false;
}

}  // namespace

// Only tracked tensors lend: graphs already rely on seeing each change of those.
Tensor reshaped(const Tensor& x, Shape shape) {
  if (x.requires_grad() && x.size() >= kLeastLent && x.device().is_cpu()) {
    Storage& storage = *x.impl()->storage;
    const std::lock_guard lock(storage.lending);
    if (!storage.pinned && storage.writers == 0) {
      auto out = std::make_shared<TensorImpl>();
      out->shape = shape;
      out->storage = std::make_shared<Storage>();
      out->storage->buffer = storage.buffer;
      out->storage->lent = storage.lent = true;
      return Tensor(std::move(out));
    }
  }
  Tensor out = Tensor::empty(shape.rows, shape.cols, x.device());
  copy_bytes(*x.buffer(), 0, *out.buffer(), 0, static_cast<std::size_t>(x.size()) * sizeof(float));
  return out;
}

void unshare(const Tensor& x) {
  Storage& storage = *x.impl()->storage;
  if (!storage.lent) return;
  const std::lock_guard lock(storage.lending);
  leave_lent_buffer(storage);
}

void pin(const Tensor& x) {
  Storage& storage = *x.impl()->storage;
  if (storage.pinned) return;
  const std::lock_guard lock(storage.lending);
  leave_lent_buffer(storage);
  storage.pinned = true;
}

}  // namespace spiraltorch::detail
