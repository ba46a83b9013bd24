// The interface through which a long call reports progress to a ProgressScope.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/non_copyable.hpp"

namespace spiraltorch {

/// Registers a long call of this thread, so that a ProgressScope can report its progress. `name`
/// must outlive it.
class LongCall : NonCopyable {
 public:
  /// The unit of progress: `bytes` that any reader reports, or the call's `own` steps.
  enum class Counts : std::uint8_t { own, bytes };
  explicit LongCall(std::string_view name, std::int64_t total = 0,
                    Counts counts = Counts::own) noexcept;
  /// A resumed call, of which `done` units were completed earlier.
  LongCall(std::string_view name, std::int64_t done, std::int64_t total) noexcept;
  ~LongCall();

  /// The innermost long call of this thread, or null.
  [[nodiscard]] static LongCall* current() noexcept;
  /// Advances the current call, if there is one.
  static void step(std::int64_t count = 1) noexcept {
    if (LongCall* call = current()) call->advance(count);
  }
  /// Advances the current call by bytes that were read, if it counts bytes.
  static void read(std::size_t bytes) noexcept {
    LongCall* call = current();
    if (call != nullptr && call->counts_ == Counts::bytes) {
      call->advance(static_cast<std::int64_t>(bytes));
    }
  }
  /// Adds completed units. Thread-safe.
  void advance(std::int64_t count = 1) noexcept {
    done_.fetch_add(count, std::memory_order_relaxed);
  }

 private:
  friend class ProgressScope;
  std::string_view name_;
  std::int64_t total_;
  Counts counts_;
  std::int64_t first_ = 0;  // units completed before it was resumed
  std::atomic<std::int64_t> done_{0};
  std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  LongCall* outer_;
};

}  // namespace spiraltorch
