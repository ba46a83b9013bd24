// Helpers that the Windows sources share.
#pragma once

#include <windows.h>

#include <string>
#include <string_view>

namespace spiraltorch::system {

/// Conversions between UTF-8 and the UTF-16 of the Windows API.
[[nodiscard]] std::wstring wide(std::string_view utf8);
[[nodiscard]] std::string narrow(std::wstring_view text);

/// The Windows handle of a file descriptor.
[[nodiscard]] HANDLE handle_of(int file) noexcept;

}  // namespace spiraltorch::system
