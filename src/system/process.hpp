// Process ids and fork handlers.
#pragma once

#include <string>

namespace spiraltorch::system {

[[nodiscard]] int process_id() noexcept;
/// Whether a process with this id exists on this machine, whoever owns it.
[[nodiscard]] bool is_alive(int process) noexcept;
/// Identifies this boot and PID namespace. Process ids are comparable only if it is equal.
[[nodiscard]] std::string process_space();

/// Registers fork handlers, as `pthread_atfork` does. Each may be null. On systems without fork,
/// they are never called.
int at_fork(void (*before)(), void (*in_parent)(), void (*in_child)()) noexcept;

}  // namespace spiraltorch::system
