// UTF-8 input and output on a Windows console.
#pragma once

#include <windows.h>

#include <cstddef>
#include <cstdint>
#include <string_view>

// Returns whether a handle is a console. Byte I/O on a console uses a code page, which is rarely
// UTF-8.
namespace spiraltorch::system {

[[nodiscard]] bool is_console(HANDLE file) noexcept;
/// Like `read` and `write` of system/file.hpp, for UTF-8 text.
[[nodiscard]] std::int64_t read_console(HANDLE console, char* to, std::size_t bytes);
[[nodiscard]] std::int64_t write_console(HANDLE console, std::string_view utf8);

}  // namespace spiraltorch::system
