// Buffers that reshaped and lent tensors share until they are changed.
#include <utility>

#include "base/no_fork.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "tensor/deferred_copy.hpp"
#include "tensor/lending.hpp"

namespace spiraltorch::detail {
namespace {

constexpr std::int64_t kLeastLent = 4096;  // smaller tensors are copied in a microsecond

Tensor copy_of(const Tensor& x, const Sizes& sizes) {
  Tensor out = empty_tensor(sizes, x.device());
  copy_bytes(*x.buffer(), 0, *out.buffer(), 0, static_cast<std::size_t>(x.size()) * sizeof(float));
  return out;
}

// Stops sharing x's buffer. The caller holds the lock. The former buffer stays alive, as another
// thread may be reading it.
void stop_sharing(const Tensor& x, Storage& storage) {
  if (storage.lent && storage.buffer.use_count() > 1) {
    storage.own = copy_of(x, x.sizes()).buffer();
    storage.is_in_own = storage.pinned = true;
  }
  storage.lent = false;
}

}  // namespace

Tensor reshaped(const Tensor& x, const Sizes& sizes) {
  // Parameters are not shared: their next step would leave them with two buffers permanently.
  if (x.size() >= kLeastLent && x.buffer()->device().is_cpu() &&
      !x.impl()->storage->is_of_parameter) {
    Storage& storage = *x.impl()->storage;
    const ForkSafeLock lock(storage.lending);
    if (!storage.pinned && storage.writers == 0) {
      Tensor out(std::make_shared<TensorImpl>());
      out.impl()->resize(sizes);
      out.impl()->storage = std::make_shared<Storage>();
      out.impl()->storage->buffer = storage.buffer;
      out.impl()->storage->lent = storage.lent = true;
      return out;
    }
  }
  return copy_of(x, sizes);
}

Tensor lent(const Tensor& x) {
  if (x.size() == 0) return x.detach();
  Tensor out = x.detach();
  out.impl()->storage = std::make_shared<Storage>();
  out.impl()->storage->buffer = x.buffer();
  out.impl()->storage->lent = true;
  return marked(std::move(out), mark_of(x));
}

void unshare(const Tensor& x) {
  Storage& storage = *x.impl()->storage;
  settle_copies_of(storage);
  if (!storage.lent) return;
  const NoInterrupt locked;
  const ForkSafeLock lock(storage.lending);
  stop_sharing(x, storage);
}

void pin(const Tensor& x) {
  Storage& storage = *x.impl()->storage;
  settle_copies_of(storage);
  if (storage.pinned) return;
  const NoInterrupt locked;
  const ForkSafeLock lock(storage.lending);
  stop_sharing(x, storage);
  storage.pinned = true;
}

}  // namespace spiraltorch::detail
