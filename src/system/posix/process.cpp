#include "system/process.hpp"

#include <pthread.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>

namespace spiraltorch::system {

int process_id() noexcept { return ::getpid(); }

bool is_alive(int process) noexcept { return ::kill(process, 0) == 0 || errno != ESRCH; }

int at_fork(void (*before)(), void (*in_parent)(), void (*in_child)()) noexcept {
  return ::pthread_atfork(before, in_parent, in_child);
}

std::optional<std::string> variable(const std::string& name) {
  const char* found = std::getenv(name.c_str());
  return found == nullptr ? std::nullopt : std::optional<std::string>(found);
}

std::string cache_home() {
  const auto xdg = variable("XDG_CACHE_HOME");
  if (xdg && xdg->starts_with('/')) return *xdg;
  const auto home = variable("HOME");
  return home && !home->empty() ? *home + "/.cache" : std::string();
}

bool is_terminal(int file) noexcept { return ::isatty(file) != 0; }

std::size_t terminal_width(int file) noexcept {
  winsize size{};
  return ::ioctl(file, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

}  // namespace spiraltorch::system
