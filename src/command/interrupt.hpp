#pragma once

#include <functional>
#include <string_view>

#include "base/non_copyable.hpp"
#include "spiraltorch/base/interrupt.hpp"

/// Ctrl-C while a command runs.
namespace spiraltorch::command {

/// Handles SIGINT and SIGPIPE while commands run, and restores the former handlers afterwards. In
/// the command's own process Ctrl-C exits at once with code 130. In a host process, such as
/// Python's, computations throw Interrupted instead.
class Interrupts : NonCopyable {
 public:
  explicit Interrupts(bool own_process);
  ~Interrupts();

 private:
  bool own_process_;
  InterruptScope scope_;
};

/// While it exists, Ctrl-C throws Interrupted instead of ending the process, so that files are
/// complete or unchanged.
class GracefulInterrupt : NonCopyable {
 public:
  GracefulInterrupt();
  ~GracefulInterrupt();
};

/// While it exists, Ctrl-C interrupts this thread only when `ready` returns true.
class InterruptedWhen : NonCopyable {
 public:
  explicit InterruptedWhen(std::function<bool()> ready);
  ~InterruptedWhen();

 private:
  std::function<bool()> ready_;
};

/// While it exists, the message after Ctrl-C says that nothing was saved.
class Unsaved : NonCopyable {
 public:
  Unsaved();
  ~Unsaved();
};

/// Whether Ctrl-C was pressed during this thread's command without ending the process.
[[nodiscard]] bool is_interrupted() noexcept;
/// Throws Interrupted if `is_interrupted`.
void check_interrupt();
/// Returns the final message of a command that Ctrl-C has ended.
[[nodiscard]] std::string_view interruption() noexcept;

}  // namespace spiraltorch::command
