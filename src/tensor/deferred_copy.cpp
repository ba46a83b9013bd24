#include "tensor/deferred_copy.hpp"

#include <memory>
#include <utility>
#include <vector>

#include "base/no_fork.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/runtime/placeholder.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::detail {

struct DeferredCopy {
  Tensor source;
  Region region;
  bool is_recorded;
};

namespace {

constexpr std::int64_t kLeastDeferred = 4096;  // smaller tensors are copied in a microsecond

bool is_worth_deferring(const Tensor& x, const Region& region) {
  if (x.size() < kLeastDeferred || x.ndim() < 2 || !x.device().is_cpu()) return false;
  const Region turned = Region::of(x.sizes()).transposed(-2, -1);
  return region.sizes == turned.sizes && region.strides == turned.strides &&
         !is_placeholder(*x.buffer());
}

}  // namespace

Tensor deferrable_copy(const Tensor& x, const Region& region) {
  if (!is_worth_deferring(x, region)) return copy_of_region(x, region);
  Tensor out = empty_tensor(region.sizes, x.device());
  const std::shared_ptr<Storage>& own = out.impl()->storage;
  own->deferred = std::make_shared<const DeferredCopy>(x, region, is_recorded({&x}));
  own->is_deferred = true;

  Storage& source = *x.impl()->storage;
  const ForkSafeLock lock(source.lending);
  std::erase_if(source.deferred_copies, [](const auto& copy) { return copy.expired(); });
  source.deferred_copies.emplace_back(own);
  source.has_deferred_copies = true;
  return out;
}

std::optional<Tensor> transposed_source(const Tensor& x) {
  Storage& storage = *x.impl()->storage;
  if (!storage.is_deferred || x.impl()->requires_grad) return {};
  const ForkSafeLock lock(storage.lending);
  const DeferredCopy* copy = storage.deferred.get();
  if (copy == nullptr || copy->region.sizes != x.sizes()) return {};
  if (!x.requires_grad()) return copy->source.detach();
  return copy->is_recorded ? std::optional(copy->source) : std::nullopt;
}

// NOLINTNEXTLINE(bugprone-exception-escape): the region was checked, and its memory exists
void settle(Storage& storage) noexcept {
  const NoInterrupt locked;
  std::shared_ptr<const DeferredCopy> copy;  // it is released after the lock
  const ForkSafeLock lock(storage.lending);
  copy = std::exchange(storage.deferred, nullptr);
  if (copy == nullptr) return;

  const Tensor memory(std::make_shared<TensorImpl>());
  memory.impl()->storage = std::make_shared<Storage>();
  memory.impl()->storage->buffer = storage.buffer;
  copy_region(copy->source, copy->region, memory, Region::of(copy->region.sizes));
  storage.is_deferred = false;
}

void settle_copies_of(Storage& storage) {
  if (!storage.has_deferred_copies) return;
  std::vector<std::weak_ptr<Storage>> copies;
  {
    const ForkSafeLock lock(storage.lending);
    copies.swap(storage.deferred_copies);
    storage.has_deferred_copies = false;
  }
  for (const auto& copy : copies) {
    if (const std::shared_ptr<Storage> held = copy.lock()) settle(*held);
  }
}

}  // namespace spiraltorch::detail
