#include "system/process.hpp"

#include <io.h>
#include <windows.h>

#include <array>
#include <cstdlib>

#include "system/windows/parts.hpp"

namespace spiraltorch::system {

int process_id() noexcept { return static_cast<int>(::GetCurrentProcessId()); }

bool is_alive(int process) noexcept {
  const HANDLE handle = ::OpenProcess(SYNCHRONIZE, FALSE, static_cast<DWORD>(process));
  if (handle == nullptr) return ::GetLastError() == ERROR_ACCESS_DENIED;
  const bool is_running = ::WaitForSingleObject(handle, 0) == WAIT_TIMEOUT;
  (void)::CloseHandle(handle);
  return is_running;
}

std::string process_space() {
  std::array<wchar_t, MAX_COMPUTERNAME_LENGTH + 1> name{};
  auto length = static_cast<DWORD>(name.size());
  (void)::GetComputerNameW(name.data(), &length);
  return narrow(name.data());
}

int at_fork(void (*)(), void (*)(), void (*)()) noexcept { return 0; }

std::optional<std::string> variable(const std::string& name) {
  const wchar_t* found = ::_wgetenv(wide(name).c_str());
  return found == nullptr ? std::nullopt : std::optional(narrow(found));
}

std::string cache_home() { return variable("LOCALAPPDATA").value_or(std::string()); }

bool is_terminal(int file) noexcept {
  DWORD mode = 0;
  const HANDLE handle = handle_of(file);
  return ::_isatty(file) != 0 && ::GetConsoleMode(handle, &mode) != 0 &&
         ::SetConsoleMode(handle, mode | ENABLE_VIRTUAL_TERMINAL_PROCESSING) != 0;
}

std::size_t terminal_width(int file) noexcept {
  CONSOLE_SCREEN_BUFFER_INFO found{};
  return ::GetConsoleScreenBufferInfo(handle_of(file), &found) != 0
             ? static_cast<std::size_t>(found.srWindow.Right - found.srWindow.Left + 1)
             : 0;
}

}  // namespace spiraltorch::system
