#include "ops/cached_uploads.hpp"

#include <algorithm>
#include <list>
#include <mutex>
#include <optional>
#include <span>

#include "base/per_process.hpp"
#include "spiraltorch/runtime/stream.hpp"

namespace spiraltorch::detail {
namespace {

// The limits of each cache. They hold the constants of a step with hundreds of thousands of tokens.
constexpr std::size_t kMostCachedUploads = 32;
constexpr std::size_t kMostCachedValues = std::size_t{1} << 20U;

template <class Value, class Copy>
class UploadCache {
 public:
  // Returns the cached copy of the values, or else the one that `upload` makes.
  template <class Upload>
  static Copy get(Shape shape, const std::vector<Value>& values, DeviceId device,
                  const Upload& upload) {
    // Memory from another library's stream must not be used outside its scope.
    if (device.is_cpu() || values.size() > kMostCachedValues ||
        StreamScope::current(device) != nullptr) {
      return upload();
    }
    UploadCache& cache = PerProcess<UploadCache>::get();
    if (const std::optional<Copy> found = cache.find(shape, values, device)) return *found;
    Copy copy = upload();
    cache.add(values, copy);
    return copy;
  }

  // A forked child cannot use its parent's device memory.
  static bool survives_fork() { return false; }

 private:
  struct Entry {
    std::vector<Value> values;
    Copy copy;
  };

  std::optional<Copy> find(Shape shape, const std::vector<Value>& values, DeviceId device) {
    const std::lock_guard lock(mutex_);
    const auto found = std::ranges::find_if(entries_, [&](const Entry& entry) {
      return entry.copy.device() == device && entry.copy.shape() == shape && entry.values == values;
    });
    if (found == entries_.end()) return {};
    entries_.splice(entries_.begin(), entries_, found);
    return found->copy;
  }

  void add(const std::vector<Value>& values, const Copy& copy) {
    const std::lock_guard lock(mutex_);
    entries_.push_front({values, copy});
    total_ += values.size();
    while (entries_.size() > kMostCachedUploads || total_ > kMostCachedValues) {
      total_ -= entries_.back().values.size();
      entries_.pop_back();
    }
  }

  std::mutex mutex_;
  std::list<Entry> entries_;  // the most recently used first
  std::size_t total_ = 0;
};

}  // namespace

IndexTensor constant_indices(const std::vector<std::int64_t>& values, DeviceId device) {
  const Shape shape{1, std::ssize(values)};
  return UploadCache<std::int64_t, IndexTensor>::get(shape, values, device, [&] {
    return IndexTensor::from_values(1, shape.cols, values, ElementType::i32, device);
  });
}

Tensor constant_tensor(Shape shape, const std::vector<double>& values, DeviceId device) {
  return UploadCache<double, Tensor>::get(shape, values, device, [&] {
    return Tensor(shape.rows, shape.cols, std::span(values), {.device = device});
  });
}

}  // namespace spiraltorch::detail
