// Interrupt functions for the library's own layers.
#pragma once

#include <cstdint>

#include "base/non_copyable.hpp"

namespace spiraltorch {

/// How often a check has interrupted this thread, to tell an interruption from other exceptions.
[[nodiscard]] std::uint64_t interruptions() noexcept;

/// Runs the interrupt checks even if they are not due, as after a system call that a signal has
/// ended.
void check_interrupt_now();

/// Works like `NoInterrupt`, except that a wait for another thread can still be interrupted. Use it
/// around work that is undone if it throws.
class InterruptOnlyWaits : NonCopyable {
 public:
  [[nodiscard]] InterruptOnlyWaits() noexcept;
  ~InterruptOnlyWaits();
};

/// `check_interrupt` for a thread that waits for another one.
void check_interrupt_in_wait();

}  // namespace spiraltorch
