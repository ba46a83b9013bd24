// Terminal detection.
#pragma once

#include <cstddef>

namespace spiraltorch::system {

/// Whether the file is a terminal that supports ANSI control sequences.
[[nodiscard]] bool is_terminal(int file) noexcept;
/// A terminal's width in columns, or 0 for another file.
[[nodiscard]] std::size_t terminal_width(int file) noexcept;

}  // namespace spiraltorch::system
