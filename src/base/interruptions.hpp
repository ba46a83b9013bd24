// Interrupt functions for the library's own layers.
#pragma once

#include <cstdint>

namespace spiraltorch {

/// How often a check has interrupted this thread, to tell an interruption from other exceptions.
[[nodiscard]] std::uint64_t interruptions() noexcept;

/// Runs the interrupt checks even if they are not due, as after a system call that a signal has
/// ended.
void check_interrupt_now();

}  // namespace spiraltorch
