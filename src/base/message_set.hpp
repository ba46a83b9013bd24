#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <set>
#include <string>
#include <string_view>

#include "base/per_process.hpp"

namespace spiraltorch {

/// A thread-safe set of the messages that have been given. When it holds `kMost`, it starts again,
/// so that a long process does not grow.
template <std::size_t kMost = SIZE_MAX>
class MessageSet {
 public:
  /// Adds the message, and returns whether the set lacked it.
  bool insert(std::string_view message) {
    const std::lock_guard lock(mutex_);
    if (messages_.contains(message)) return false;
    if (messages_.size() == kMost) messages_.clear();
    return messages_.emplace(message).second;
  }
  void clear() {
    const std::lock_guard lock(mutex_);
    messages_.clear();
  }
  bool survives_fork() { return is_free_after_fork(mutex_); }

 private:
  std::mutex mutex_;
  std::set<std::string, std::less<>> messages_;
};

}  // namespace spiraltorch
