#include "tensor/saved_foreign_memory.hpp"

#include <algorithm>
#include <mutex>
#include <tuple>
#include <utility>
#include <vector>

#include "base/per_process.hpp"
#include "spiraltorch/runtime/stream.hpp"

namespace spiraltorch::detail {
namespace {

struct Ranges {
  std::mutex mutex;
  std::vector<std::pair<std::uintptr_t, std::uintptr_t>> all;
  bool survives_fork() { return is_free_after_fork(mutex); }
};

std::pair<std::uintptr_t, std::uintptr_t> range_of(const Tensor& x) {
  const auto begin = reinterpret_cast<std::uintptr_t>(address_of(*x.buffer()));
  return {begin, begin + static_cast<std::uintptr_t>(x.size()) * sizeof(float)};
}

}  // namespace

SavedForeignMemory::SavedForeignMemory(const Tensor& x) {
  std::tie(begin_, end_) = range_of(x);
  Ranges& ranges = PerProcess<Ranges>::get();
  const std::lock_guard lock(ranges.mutex);
  ranges.all.emplace_back(begin_, end_);
}

SavedForeignMemory::SavedForeignMemory(SavedForeignMemory&& other) noexcept
    : begin_(std::exchange(other.begin_, 0)), end_(std::exchange(other.end_, 0)) {}

SavedForeignMemory::~SavedForeignMemory() {
  if (begin_ == end_) return;
  Ranges& ranges = PerProcess<Ranges>::get();
  const std::lock_guard lock(ranges.mutex);
  const auto found = std::find(ranges.all.begin(), ranges.all.end(), std::pair(begin_, end_));
  if (found == ranges.all.end()) return;  // the list may have been reset in a forked child
  *found = ranges.all.back();
  ranges.all.pop_back();
}

bool overlaps_saved_memory(const Tensor& x) {
  const auto own = range_of(x);
  Ranges& ranges = PerProcess<Ranges>::get();
  const std::lock_guard lock(ranges.mutex);
  return std::ranges::any_of(
      ranges.all, [&own](const auto& r) { return r.first < own.second && own.first < r.second; });
}

}  // namespace spiraltorch::detail
