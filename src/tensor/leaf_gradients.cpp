#include "tensor/leaf_gradients.hpp"

#include <algorithm>
#include <functional>
#include <mutex>
#include <utility>

#include "base/per_process.hpp"
#include "tensor/deferred_checks.hpp"

namespace spiraltorch::detail {
namespace {

struct GradientMutex {
  std::recursive_mutex mutex;
  bool survives_fork() { return std::unique_lock(mutex, std::try_to_lock).owns_lock(); }
};

// A leaf's next gradient, prepared so that storing it cannot fail.
class Contribution {
 public:
  explicit Contribution(const FoundGradient& found) : leaf_(found.leaf.get()) {
    if (has_sink(*leaf_)) {
      GradientSink::Check check;
      {
        const GradientLock lock;
        stores_ = leaf_->sink->stores;
        check = leaf_->sink->begin();
      }
      sink_ = check(found);
      return;
    }
    before_ = stored_gradient(*leaf_);
    std::vector<RowGradient> rows;
    if (before_.rows != nullptr) rows.push_back(*before_.rows);
    rows.insert(rows.end(), found.rows.begin(), found.rows.end());
    if (found.dense) {
      // The new gradient needs its own storage: the incoming one may be shared with another leaf or
      // the caller, and must stay unchanged for a retry.
      if (before_.dense) {
        next_.dense = before_.dense->add(*found.dense);
      } else if (!rows.empty()) {
        next_.dense = found.dense->clone();
      } else {
        const bool is_own = is_exclusive(*found.dense);
        next_.dense = is_own ? *found.dense : reshaped(*found.dense, Sizes(leaf_->shape));
      }
    } else if (before_.dense) {
      next_.dense = before_.dense->clone();
    } else {
      keep_rows(rows);
      return;
    }
    for (const RowGradient& part : rows) add_rows(part, *next_.dense);
  }

  // Call both of these functions with the lock held.
  [[nodiscard]] bool is_current() const {
    if (sink_) return leaf_->sink->stores == stores_;
    const bool same = before_.dense ? leaf_->grad && leaf_->grad->is_same(*before_.dense)
                                    : !leaf_->grad.has_value();
    return same && leaf_->row_grad == before_.rows;
  }
  void store() {
    if (leaf_->sink != nullptr) ++leaf_->sink->stores;
    if (sink_) return sink_();
    std::swap(leaf_->grad, next_.dense);
    std::swap(leaf_->row_grad, next_.rows);
  }

 private:
  // Merges sparse gradients. The sum stays sparse if it has few rows.
  void keep_rows(std::span<const RowGradient> parts) {
    RowGradient sum = merged(parts);
    if (sum.values.rows() * kRowGradientShare <= leaf_->shape.rows) {
      next_.rows = std::make_shared<const RowGradient>(std::move(sum));
      return;
    }
    next_.dense = dense_gradient({&sum, 1}, leaf_->shape, sum.values.device());
  }

  TensorImpl* leaf_;
  StoredGradient before_, next_;
  std::function<void()> sink_;
  std::uint64_t stores_ = 0;
};

bool needs_own_checks(const FoundGradient& found) {
  if (!has_sink(*found.leaf) || (!found.dense && found.rows.empty())) return false;
  const Tensor& values = found.dense ? *found.dense : found.rows.front().values;
  return !values.device().is_cpu() && !DeferredChecks::defers(values);
}

}  // namespace

GradientLock::GradientLock() : lock_(PerProcess<GradientMutex>::get().mutex) {}

StoredGradient stored_gradient(const TensorImpl& leaf) {
  const GradientLock lock;
  return {leaf.grad, leaf.row_grad};
}

void store_gradient(TensorImpl& leaf, StoredGradient gradient) {
  const GradientLock lock;
  std::swap(leaf.grad, gradient.dense);  // the caller frees the old gradient after unlocking
  std::swap(leaf.row_grad, gradient.rows);
  if (leaf.sink != nullptr) ++leaf.sink->stores;
}

Tensor sink_gradient(const TensorImpl& leaf) {
  const GradientLock lock;
  return leaf.sink->gradient();
}

void assign_to_sink(TensorImpl& leaf, const std::optional<Tensor>& gradient) {
  const GradientLock lock;
  leaf.sink->assign(gradient);
  ++leaf.sink->stores;
}

std::shared_ptr<const RowGradient> sink_rows(const TensorImpl& leaf) {
  const GradientLock lock;
  return leaf.sink->rows();
}

void assign_rows_to_sink(TensorImpl& leaf, const RowGradient& gradient) {
  const GradientLock lock;
  leaf.sink->assign_rows(gradient);
  ++leaf.sink->stores;
}

void replace_gradient(TensorImpl& leaf, const std::shared_ptr<const RowGradient>& rows,
                      Tensor dense) {
  const GradientLock lock;
  if (leaf.row_grad != rows) return;
  leaf.grad = std::move(dense);
  leaf.row_grad.reset();
}

bool has_sink(const TensorImpl& leaf) { return leaf.sink != nullptr && leaf.sink->takes(); }

bool is_exclusive(const Tensor& x) {
  return x.impl().use_count() == 1 && x.impl()->storage.use_count() == 1 &&
         x.buffer().use_count() == 1 && x.impl()->storage->writers == 0;
}

void add_to_leaves(std::span<const FoundGradient> found) {
  while (true) {
    std::vector<Contribution> all;
    all.reserve(found.size());
    std::optional<DeferredChecks> checks;  // so that all tapes share one wait for a GPU
    if (std::ranges::any_of(found, needs_own_checks)) checks.emplace();
    for (const FoundGradient& one : found) all.emplace_back(one);
    if (checks) checks->finish();
    const GradientLock lock;
    if (!std::all_of(all.begin(), all.end(), [](const auto& c) { return c.is_current(); })) {
      continue;
    }
    for (Contribution& one : all) one.store();
    return;
  }
}

}  // namespace spiraltorch::detail
