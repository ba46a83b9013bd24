#pragma once

// Lock-free lazy initialisation for the caches of immutable objects. Without a lock, a
// forked child can use a cache that its parent was filling.

#include <atomic>
#include <memory>

#include "base/non_copyable.hpp"

namespace spiraltorch {

/// A value that is computed on first use. Threads share it without a lock. Racing threads must
/// compute equal values, and all of them get the first result.
template <class T>
class Lazy : NonCopyable {
 public:
  ~Lazy() { delete value_.load(); }

  /// The cached value, or null.
  [[nodiscard]] const T* find() const noexcept { return value_.load(std::memory_order_acquire); }

  /// The cached value, else the one that `make` gives.
  template <class Make>
  [[nodiscard]] const T& get(const Make& make) {
    const T* first = find();
    if (first != nullptr) return *first;
    std::unique_ptr<const T> mine(new const T(make()));  // T need not be movable
    return value_.compare_exchange_strong(first, mine.get()) ? *mine.release() : *first;
  }

 private:
  std::atomic<const T*> value_{nullptr};
};

}  // namespace spiraltorch
