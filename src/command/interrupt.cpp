#include "command/interrupt.hpp"

#include <atomic>
#include <cstdlib>
#include <exception>
#include <mutex>
#include <utility>

#include "command/outcome.hpp"
#include "system/file.hpp"
#include "system/signal.hpp"

namespace spiraltorch::command {
namespace {

std::atomic<int> graceful_scopes{0};
std::atomic<int> noted{0};         // the number of Ctrl-C presses within graceful scopes
thread_local int answered = 0;     // the value of `noted` when this thread's command began
std::atomic<bool> ignored{false};  // SIGINT is ignored, as in a background job
std::atomic<bool> unsaved{false};
thread_local const std::function<bool()>* is_ready = nullptr;  // set by InterruptedWhen
thread_local bool ended_unsaved = false;  // this thread's command unwound without saving
static_assert(std::atomic<int>::is_always_lock_free && std::atomic<bool>::is_always_lock_free);

// Guards `running`, the number of concurrent commands.
std::mutex mutex;
int running = 0;

// The signal handlers from before the first running command. They are created on first use and
// never destroyed, because static objects may run commands.
struct Taken {
  system::Signal ctrl_c{system::Signal::Kind::interrupt};
  system::Signal broken_pipe{system::Signal::Kind::broken_pipe};
};
Taken& taken() {
  static auto& all = *new Taken;
  return all;
}

void on_interrupt(int) {
  if (graceful_scopes.load() > 0) {
    ++noted;
  } else if (!ignored.load()) {
    const std::string_view line = unsaved.load() ? "spiraltorch: interrupted; nothing was saved\n"
                                                 : "spiraltorch: interrupted\n";
    [[maybe_unused]] const auto written = system::write(system::kError, line.data(), line.size());
    std::_Exit(kInterrupted);
  }
}

void end_computation() {
  if (is_interrupted() && (is_ready == nullptr || (*is_ready)())) throw Interrupted();
}

}  // namespace

Interrupts::Interrupts(bool own_process) : own_process_(own_process), scope_(end_computation) {
  const std::lock_guard lock(mutex);
  if (!own_process_) ++graceful_scopes;
  if (running++ == 0) {
    taken().broken_pipe.remember();
    taken().broken_pipe.take(nullptr);
    taken().ctrl_c.remember();
    ignored.store(taken().ctrl_c.was_ignored());
    taken().ctrl_c.take(on_interrupt);
  }
  answered = noted.load();
  ended_unsaved = false;
}

Interrupts::~Interrupts() {
  const std::lock_guard lock(mutex);
  if (--running == 0) {
    taken().ctrl_c.give_back();
    taken().broken_pipe.give_back();
  }
  if (!own_process_) --graceful_scopes;
}

GracefulInterrupt::GracefulInterrupt() { ++graceful_scopes; }

GracefulInterrupt::~GracefulInterrupt() { --graceful_scopes; }

InterruptedWhen::InterruptedWhen(std::function<bool()> ready) : ready_(std::move(ready)) {
  is_ready = &ready_;
}

InterruptedWhen::~InterruptedWhen() { is_ready = nullptr; }

Unsaved::Unsaved() { unsaved.store(true); }

Unsaved::~Unsaved() {
  unsaved.store(false);
  ended_unsaved = std::uncaught_exceptions() > 0;
}

bool is_interrupted() noexcept { return noted.load() != answered; }

void check_interrupt() {
  if (is_interrupted()) throw Interrupted();
}

std::string_view interruption() noexcept {
  return ended_unsaved ? "interrupted; nothing was saved" : "interrupted";
}

}  // namespace spiraltorch::command
