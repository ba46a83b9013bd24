// Process-wide state and mutexes that are safe after a fork.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>

#include "base/non_copyable.hpp"
#include "system/process.hpp"

namespace spiraltorch {

/// A process-wide singleton for state behind a lock. In a forked child that lock may be held by a
/// thread that no longer exists. The child therefore creates a new T, unless `survives_fork()` of
/// the old one returns true. A T outlives static objects.
template <class T>
class PerProcess {
 public:
  static T& get() {
    T* object = slot.load(std::memory_order_acquire);
    return object != nullptr ? *object : first();
  }

 private:
  static T& first() {
    system::at_fork(nullptr, nullptr, in_child);
    auto made = std::make_unique<T>();
    T* found = nullptr;
    return slot.compare_exchange_strong(found, made.get()) ? *made.release() : *found;
  }
  static void in_child() {
    T* old = slot.load();
    if (old != nullptr && !old->survives_fork()) slot.store(nullptr);
  }
  static inline std::atomic<T*> slot{nullptr};
};

/// A number that differs between a forked child and its parent.
[[nodiscard]] std::uint32_t process_number();

/// A mutex that is unlocked in a forked child. The data that it guards may then be half updated.
class ForkMutex : NonCopyable {
 public:
  ForkMutex() : state_(new State) {}
  ~ForkMutex() { delete state_.load(); }
  void lock() { current().mutex.lock(); }
  [[nodiscard]] bool try_lock_for(std::chrono::milliseconds time) {
    return current().mutex.try_lock_for(time);
  }
  void unlock() { state_.load()->mutex.unlock(); }

 private:
  struct State {
    std::timed_mutex mutex;
    std::uint32_t process = process_number();
  };
  State& current() {
    State* now = state_.load();
    if (now->process == process_number()) return *now;
    auto made = std::make_unique<State>();  // the parent's state may be locked, so leave it alone
    return state_.compare_exchange_strong(now, made.get()) ? *made.release() : *now;
  }
  std::atomic<State*> state_;
};

/// Returns whether the mutex was unlocked at the fork, so that the data it guards is consistent.
inline bool is_free_after_fork(std::mutex& mutex) {
  const std::unique_lock lock(mutex, std::try_to_lock);
  return lock.owns_lock();
}

}  // namespace spiraltorch
