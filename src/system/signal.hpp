// Temporary signal handlers.
#pragma once

#include <cstdint>
#include <memory>

namespace spiraltorch::system {

/// Replaces a signal's handler, and restores the former one.
class Signal {
 public:
  /// SIGINT (Ctrl-C), SIGPIPE and SIGTERM.
  enum class Kind : std::uint8_t { interrupt, broken_pipe, terminate };
  explicit Signal(Kind kind);
  ~Signal();
  Signal(const Signal&) = delete;
  Signal& operator=(const Signal&) = delete;

  /// Saves the current handler for `give_back`.
  void remember();
  /// Whether the saved handler ignores the signal.
  [[nodiscard]] bool was_ignored() const noexcept;
  /// Installs a handler, which may run on any thread. Null ignores the signal. Interrupted system
  /// calls are restarted.
  void take(void (*handler)(int)) noexcept;
  /// Restores the saved handler. It is async-signal-safe.
  void give_back() const noexcept;

 private:
  struct Former;
  Kind kind_;
  std::unique_ptr<Former> former_;
};

}  // namespace spiraltorch::system
