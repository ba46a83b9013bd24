#include "spiraltorch/tensor/origins.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch::detail {

struct Origins {
  struct Origin {
    std::weak_ptr<TensorImpl> tensor;
    std::weak_ptr<Storage> storage;
    std::shared_ptr<Storage> foreign;  // the same, if its memory outlives its tensors
    Sizes sizes;
    std::optional<Region> region;

    // Values that only a graph has saved can be seen by nobody.
    [[nodiscard]] bool exists() const noexcept {
      const std::shared_ptr<Storage> held = storage.lock();
      return held != nullptr && held.use_count() - 1 > held->kept;
    }
  };

  std::weak_ptr<TensorImpl> copy;  // other handles of its storage are detached ones
  std::vector<Origin> all;
};

namespace {

thread_local int writes_through = 0;

Tensor handle_of(const Origins::Origin& origin, std::shared_ptr<Storage> storage) {
  std::shared_ptr<TensorImpl> impl = origin.tensor.lock();
  if (impl == nullptr || impl->storage != storage) {
    impl = std::make_shared<TensorImpl>();
    impl->storage = std::move(storage);
    impl->resize(origin.sizes);
  }
  return Tensor(std::move(impl));
}

}  // namespace

void link_to_origin(const Tensor& copy, const Tensor& source, const Selector& select) {
  const std::shared_ptr<Storage>& storage = source.impl()->storage;
  auto origins = std::make_shared<Origins>(copy.impl());
  if (const std::shared_ptr<const Origins>& earlier = storage->origins) {
    const bool is_detached = earlier->copy.lock() != source.impl();
    for (const Origins::Origin& origin : earlier->all) {
      if (!origin.exists()) continue;
      Origins::Origin& own = origins->all.emplace_back(origin);
      if (is_detached) own.tensor.reset();
      if (own.region) own.region = select(*own.region);
    }
  }

  origins->all.push_back({source.impl(), storage, storage->writers > 0 ? storage : nullptr,
                          source.sizes(), select(Region::of(source.sizes()))});
  copy.impl()->storage->origins = std::move(origins);
  copy.impl()->storage->is_read_only_copy = storage->is_read_only_copy;
}

void end_link(const Tensor& copy) noexcept {
  copy.impl()->storage->origins.reset();
  copy.impl()->storage->is_read_only_copy = false;
}

bool is_dependent_copy(const Tensor& x) noexcept {
  const Storage& storage = *x.impl()->storage;
  if (storage.origins == nullptr || storage.is_read_only_copy) return storage.is_read_only_copy;
  (void)x.buffer();  // a deferred copy would keep its origin alive
  return std::ranges::any_of(storage.origins->all, &Origins::Origin::exists);
}

bool is_read_only(const Tensor& x) noexcept {
  return x.requires_grad() || x.is_kept_by_graph() || is_dependent_copy(x);
}

std::vector<WriteTarget> origins_of(const Tensor& x) {
  const std::shared_ptr<const Origins> origins = x.impl()->storage->origins;
  if (origins == nullptr || !is_dependent_copy(x)) return {};

  const bool is_detached = origins->copy.lock() != x.impl();
  std::vector<WriteTarget> out;
  for (const Origins::Origin& origin : origins->all) {
    std::shared_ptr<Storage> storage = origin.exists() ? origin.storage.lock() : nullptr;
    if (storage == nullptr) continue;
    require(origin.region.has_value(), Errc::invalid_value, "write",
            "a write to the result of `flatten` or `expand`, or to a reshaped slice or transpose, "
            "would not reach the original. Write to that, or to its `reshape(-1)`, or change a "
            "`clone()`");
    const Tensor tensor = handle_of(origin, std::move(storage));
    out.push_back({is_detached ? tensor.detach() : tensor, *origin.region});
  }
  return out;
}

WritingThrough::WritingThrough() noexcept { ++writes_through; }
WritingThrough::~WritingThrough() { --writes_through; }
bool WritingThrough::is_active() noexcept { return writes_through > 0; }

}  // namespace spiraltorch::detail
