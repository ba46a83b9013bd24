#pragma once

#include <functional>
#include <string_view>

#include "spiraltorch/base/interrupt.hpp"

/// Ctrl-C while a command runs.
namespace spiraltorch::command {

/// Handles SIGINT and SIGPIPE while commands run, and restores the former handlers afterwards. In
/// the command's own process Ctrl-C exits at once with code 130. In a host process, such as
/// Python's, computations throw Interrupted instead.
class Interrupts {
 public:
  explicit Interrupts(bool own_process);
  ~Interrupts();
  Interrupts(const Interrupts&) = delete;
  Interrupts& operator=(const Interrupts&) = delete;

 private:
  bool own_process_;
  InterruptScope scope_;
};

/// While it exists, Ctrl-C throws Interrupted instead of ending the process, so that files are
/// complete or unchanged.
class Patience {
 public:
  Patience();
  ~Patience();
  Patience(const Patience&) = delete;
  Patience& operator=(const Patience&) = delete;
};

/// While it exists, Ctrl-C interrupts this thread only when `ready` returns true.
class InterruptedWhen {
 public:
  explicit InterruptedWhen(std::function<bool()> ready);
  ~InterruptedWhen();
  InterruptedWhen(const InterruptedWhen&) = delete;
  InterruptedWhen& operator=(const InterruptedWhen&) = delete;

 private:
  std::function<bool()> ready_;
};

/// While it exists, the message after Ctrl-C says that nothing was saved.
class Unsaved {
 public:
  Unsaved();
  ~Unsaved();
  Unsaved(const Unsaved&) = delete;
  Unsaved& operator=(const Unsaved&) = delete;
};

/// Whether Ctrl-C was pressed during this thread's command without ending the process.
[[nodiscard]] bool is_interrupted() noexcept;
/// Throws Interrupted if `is_interrupted`.
void check_interrupt();
/// The last message of a command that Ctrl-C has ended.
[[nodiscard]] std::string_view interruption() noexcept;

}  // namespace spiraltorch::command
