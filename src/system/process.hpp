// Process ids and fork handlers.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

namespace spiraltorch::system {

[[nodiscard]] int process_id() noexcept;
/// Whether a process with this id exists on this machine, whoever owns it.
[[nodiscard]] bool is_alive(int process) noexcept;
/// Returns an identifier of this boot and PID namespace. Two process ids are comparable only if
/// their identifiers are equal.
[[nodiscard]] std::string process_space();

/// Registers fork handlers, as `pthread_atfork` does. Each may be null. On systems without fork,
/// they are never called.
int at_fork(void (*before)(), void (*in_parent)(), void (*in_child)()) noexcept;

/// An environment variable in UTF-8; nothing if it is not set.
[[nodiscard]] std::optional<std::string> variable(const std::string& name);

/// The user's cache folder, or an empty string if there is none.
[[nodiscard]] std::string cache_home();

/// Whether the file is a terminal that supports ANSI control sequences.
[[nodiscard]] bool is_terminal(int file) noexcept;
/// A terminal's width in columns, or 0 for another file.
[[nodiscard]] std::size_t terminal_width(int file) noexcept;

}  // namespace spiraltorch::system
