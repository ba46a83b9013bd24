#pragma once

// A scoped flag that lets one `fit`, `resume`, `extend` or `add` change an embedding at a time. A
// second one fails instead of waiting.

#include <atomic>
#include <string_view>

#include "base/non_copyable.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch {

/// Allows one change of an embedding at a time, since a second change would start from the
/// unfinished result of the first.
class TrainingLock : NonCopyable {
 public:
  TrainingLock(std::atomic<bool>& taken, std::string_view op) : taken_(taken) {
    require(!taken_.exchange(true), Errc::invalid_value, op,
            "the embedding is being trained: wait for that, or fit a copy");
  }
  ~TrainingLock() { taken_.store(false); }

 private:
  std::atomic<bool>& taken_;
};

}  // namespace spiraltorch
