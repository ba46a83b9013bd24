// Short critical sections that a fork waits for.
#pragma once

#include <mutex>

#include "base/non_copyable.hpp"

namespace spiraltorch {

/// While it lives, a fork by another thread waits. Use it around a short change of an object that a
/// child may use, which would otherwise find the object half changed. Sections may be nested.
///
/// A fork waits for at most a second, because the forking thread may hold a lock that the section
/// needs, such as Python's.
class NoFork : NonCopyable {
 public:
  [[nodiscard]] NoFork() noexcept;
  ~NoFork();
};

/// Holds a mutex within a `NoFork`, so that a child finds it unlocked and its data consistent.
class ForkSafeLock {
 public:
  [[nodiscard]] explicit ForkSafeLock(std::mutex& mutex) : lock_(mutex) {}

 private:
  NoFork no_fork_;
  std::lock_guard<std::mutex> lock_;
};

}  // namespace spiraltorch
