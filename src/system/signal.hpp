#pragma once

#include <cstdint>
#include <memory>

namespace spiraltorch::system {

/// What the process does on a signal, taken over for a while.
class Signal {
 public:
  /// Ctrl-C, writing to a pipe that nobody reads any more, and a request to end (SIGTERM).
  enum class Kind : std::uint8_t { interrupt, broken_pipe, terminate };
  explicit Signal(Kind kind);
  ~Signal();
  Signal(const Signal&) = delete;
  Signal& operator=(const Signal&) = delete;

  /// Remembers what the process does today, to be given back.
  void remember();
  /// Whether that is nothing.
  [[nodiscard]] bool was_ignored() const noexcept;
  /// From now on this is called, in whatever thread; null: nothing happens. A system call that
  /// waits goes on behind it.
  void take(void (*handler)(int)) noexcept;
  /// Also in a handler.
  void give_back() const noexcept;

 private:
  struct Former;
  Kind kind_;
  std::unique_ptr<Former> former_;
};

}  // namespace spiraltorch::system
