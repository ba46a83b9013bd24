#include "system/windows/console.hpp"

#include <algorithm>
#include <cerrno>
#include <string>

#include "system/windows/parts.hpp"

namespace spiraltorch::system {
namespace {

constexpr std::size_t kMostUnits = 8192;  // older consoles take no more than 64 KiB at once

// Returns the length of the text without a truncated last character. If that character is the whole
// text, it returns the full length.
std::size_t whole_characters(std::string_view utf8) {
  std::size_t last = utf8.size();
  while (last > 0 && utf8.size() - last < 3 && (utf8[last - 1] & 0xC0) == 0x80) --last;
  if (last < 2) return utf8.size();
  const auto lead = static_cast<unsigned char>(utf8[last - 1]);
  const std::size_t length = lead >= 0xF0 ? 4 : lead >= 0xE0 ? 3 : lead >= 0xC0 ? 2 : 1;
  return last - 1 + length > utf8.size() ? last - 1 : utf8.size();
}

bool is_half(wchar_t unit) { return unit >= 0xD800 && unit < 0xDC00; }

}  // namespace

bool is_console(HANDLE file) noexcept {
  DWORD mode = 0;
  return ::GetConsoleMode(file, &mode) != 0;
}

std::int64_t read_console(HANDLE console, char* to, std::size_t bytes) {
  constexpr std::size_t kLongest = 3;  // most UTF-8 bytes per UTF-16 code unit
  std::wstring text(std::clamp<std::size_t>(bytes / kLongest, 2, kMostUnits), L'\0');
  DWORD got = 0;
  ::SetLastError(0);
  const bool done =
      ::ReadConsoleW(console, text.data(), static_cast<DWORD>(text.size() - 1), &got, nullptr) != 0;
  if (!done || (got == 0 && ::GetLastError() == ERROR_OPERATION_ABORTED)) {
    errno = done ? EINTR : EIO;  // Ctrl-C
    return -1;
  }
  if (got == 0 || text[0] == L'\x1A') return 0;  // Ctrl-Z ends the input
  DWORD rest = 0;
  if (is_half(text[got - 1])) (void)::ReadConsoleW(console, &text[got], 1, &rest, nullptr);
  const std::string out = narrow({text.data(), got + rest});
  std::copy_n(out.data(), std::min(out.size(), bytes), to);
  return static_cast<std::int64_t>(std::min(out.size(), bytes));
}

std::int64_t write_console(HANDLE console, std::string_view utf8) {
  utf8 = utf8.substr(0, whole_characters(utf8.substr(0, kMostUnits)));
  const std::wstring text = wide(utf8);
  DWORD written = 0;
  if (::WriteConsoleW(console, text.data(), static_cast<DWORD>(text.size()), &written, nullptr) !=
      0) {
    return static_cast<std::int64_t>(utf8.size());
  }
  errno = EIO;
  return -1;
}

}  // namespace spiraltorch::system
