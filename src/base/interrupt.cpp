#include "spiraltorch/base/interrupt.hpp"

#include <algorithm>
#include <atomic>
#include <csignal>
#include <ctime>
#include <limits>
#include <mutex>
#include <utility>

#include "base/interruptions.hpp"
#include "base/per_process.hpp"
#include "base/subnormals.hpp"
#include "system/signal.hpp"

namespace spiraltorch {
namespace {

// A thread's interrupt state.
struct State {
  InterruptScope* innermost = nullptr;
  std::int64_t due = 0;  // when the process-wide check runs next
  int suspended = 0;     // number of live NoInterrupts objects
  int but_waits = 0;     // how many of those suspensions are by `InterruptOnlyWaits`
  std::uint64_t interrupted = 0;
};
constinit thread_local State state{};
std::atomic<InterruptCheck> of_process{nullptr};
constexpr std::int64_t kUsualNanoseconds = 100'000'000;  // interval between checks

// Reads the cheapest clock, which may lag by a few milliseconds.
std::int64_t coarse_time() {
  timespec t{};
#if defined(CLOCK_MONOTONIC_COARSE)
  ::clock_gettime(CLOCK_MONOTONIC_COARSE, &t);
#else
  ::clock_gettime(CLOCK_MONOTONIC, &t);
#endif
  return std::int64_t{t.tv_sec} * 1'000'000'000 + t.tv_nsec;
}

// Converts a time span to nanoseconds, capped at a century.
std::int64_t nanoseconds(TimeSpan span) {
  constexpr double kCentury = 3.2e9;
  return static_cast<std::int64_t>(1e9 * std::min(std::max(0.0, span.seconds()), kCentury));
}

// Inlined into a handler, this can make GCC 16 look up `state` before it has saved the exception's
// address, which the lookup overwrites (tests/python/package/test_landing_pads.py).
[[gnu::noinline]] void count_interruption() { ++state.interrupted; }

// Calls `check` if it is due. The first call only starts the timer.
template <class Check>
void ask(const Check& check, std::int64_t now, std::int64_t& due, std::int64_t every) {
  if (now < due) return;
  const bool first = due == 0;
  due = now + every;
  if (first) return;
  due = std::numeric_limits<std::int64_t>::max();  // prevents re-entry
  try {
    const CallbackScope callback;
    check();
  } catch (...) {
    due = now + every;
    count_interruption();
    throw;
  }
  due = coarse_time() + every;  // the interval starts after the check ends
}

std::atomic<bool> pressed{false};  // Ctrl-C was pressed and has not yet interrupted a call
static_assert(std::atomic<bool>::is_always_lock_free);

// The live scopes, and the Ctrl-C handler that the process had before the first one.
struct Taken {
  ForkMutex mutex;
  int scopes = 0;
  system::Signal ctrl_c{system::Signal::Kind::interrupt};
};

// Never destroyed: static objects may have scopes.
Taken& taken() {
  static auto& all = *new Taken;
  return all;
}

void note(int) {
  if (!pressed.exchange(true)) return;
  taken().ctrl_c.give_back();  // the previous Ctrl-C was never handled
  std::raise(SIGINT);
}

}  // namespace

std::uint64_t interruptions() noexcept { return state.interrupted; }

InterruptScope::InterruptScope(std::function<void()> check, TimeSpan every)
    : check_(std::move(check)), every_(nanoseconds(every)), outer_(state.innermost) {
  if (check_) state.innermost = this;
}

InterruptScope::~InterruptScope() {
  for (InterruptScope** at = &state.innermost; *at != nullptr; at = &(*at)->outer_) {
    if (*at != this) continue;
    *at = outer_;
    return;
  }
}

void InterruptScope::look(std::int64_t now) {
  if (outer_ != nullptr) outer_->look(now);
  ask(check_, now, due_, every_);
}

InterruptCheck set_interrupt_check(InterruptCheck check) noexcept {
  return of_process.exchange(check);
}

NoInterrupt::NoInterrupt() noexcept { ++state.suspended; }
NoInterrupt::~NoInterrupt() { --state.suspended; }

InterruptOnlyWaits::InterruptOnlyWaits() noexcept {
  ++state.suspended;
  ++state.but_waits;
}

InterruptOnlyWaits::~InterruptOnlyWaits() {
  --state.suspended;
  --state.but_waits;
}

bool is_interruptible() noexcept {
  const State& s = state;
  return s.suspended == 0 &&
         (s.innermost != nullptr || of_process.load(std::memory_order_relaxed) != nullptr);
}

void check_interrupt() {
  State& s = state;
  const InterruptCheck check = of_process.load(std::memory_order_relaxed);
  if (s.suspended != 0 || (s.innermost == nullptr && check == nullptr)) return;
  const std::int64_t now = coarse_time();
  if (check != nullptr) ask(check, now, s.due, kUsualNanoseconds);
  if (s.innermost != nullptr) s.innermost->look(now);
}

void check_interrupt_now() {
  for (InterruptScope* scope = state.innermost; scope != nullptr; scope = scope->outer_) {
    scope->due_ = 1;
  }
  state.due = 1;
  check_interrupt();
}

void check_interrupt_in_wait() {
  if (state.suspended != state.but_waits) return;
  struct Suspend {
    int count;
    ~Suspend() { state.suspended = state.but_waits = count; }
  } const again{state.suspended};
  state.suspended = state.but_waits = 0;
  check_interrupt();
}

const char* Interrupted::what() const noexcept { return "the call was interrupted"; }

CtrlC::CtrlC()
    : scope_(
          [] {
            if (pressed.exchange(false)) throw Interrupted();
          },
          TimeSpan(0.0)) {  // checks on every poll, which is cheaper than reading the clock
  Taken& all = taken();
  const std::lock_guard lock(all.mutex);
  if (all.scopes++ > 0) return;
  all.ctrl_c.remember();
  if (all.ctrl_c.was_ignored()) return;
  pressed = false;
  all.ctrl_c.take(note);
}

CtrlC::~CtrlC() {
  Taken& all = taken();
  const std::lock_guard lock(all.mutex);
  if (--all.scopes > 0) return;
  all.ctrl_c.give_back();
  if (pressed.exchange(false)) std::raise(SIGINT);
}

bool CtrlC::pending() const noexcept { return pressed.load(); }

}  // namespace spiraltorch
