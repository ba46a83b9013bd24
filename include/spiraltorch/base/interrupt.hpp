// Cooperative cancellation of long calls, by a callback or by Ctrl-C.
#pragma once

#include <concepts>
#include <cstdint>
#include <exception>
#include <functional>
#include <utility>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch {

/// A duration that converts from any std::chrono duration, such as `2s`. It avoids including
/// `<chrono>`, which takes some compilers half a second.
class TimeSpan {
 public:
  template <class Duration>
    requires requires(const Duration& d) {
      static_cast<double>(d.count()) * Duration::period::num / Duration::period::den;
    }
  constexpr TimeSpan(const Duration& d) noexcept  // NOLINT(google-explicit-constructor)
      : TimeSpan(static_cast<double>(d.count()) * Duration::period::num / Duration::period::den) {}
  explicit constexpr TimeSpan(double seconds) noexcept : seconds_(seconds) {}
  [[nodiscard]] constexpr double seconds() const noexcept { return seconds_; }

 private:
  double seconds_;
};

namespace detail {
/// Matches a callback that returns bool, which would wrongly suggest that its result can cancel the
/// call.
template <class Callback, class... Arguments>
concept ReturnsBool = requires(Callback& callback, Arguments... arguments) {
  { callback(arguments...) } -> std::same_as<bool>;
};
}  // namespace detail

/// A scope in which this thread's long calls invoke `check` about ten times a second, on the same
/// thread. An exception from `check` cancels the call: the results are dropped, and objects are
/// left as the call's documentation describes. Throw a type of your own, because some calls catch
/// `Error`. The checks of outer scopes run too.
///
/// @code
///   std::atomic<bool> cancelled = false;  // set by another thread
///   const InterruptScope scope([&] { if (cancelled) throw Cancelled(); });
///   embedding.evaluate(hierarchy);
/// @endcode
class SPIRALTORCH_API InterruptScope {
 public:
  [[nodiscard]] explicit InterruptScope(std::function<void()> check,
                                        TimeSpan every = TimeSpan(0.1));
  template <detail::ReturnsBool Check>
  explicit InterruptScope(Check, TimeSpan = TimeSpan(0.1)) = delete;  // throw to cancel the call
  ~InterruptScope();
  InterruptScope(const InterruptScope&) = delete;
  InterruptScope& operator=(const InterruptScope&) = delete;

 private:
  friend SPIRALTORCH_API void check_interrupt();
  friend void check_interrupt_now();
  void look(std::int64_t now);

  std::function<void()> check_;
  std::int64_t every_;    // the interval between checks, in nanoseconds
  std::int64_t due_ = 0;  // when the check runs next; 0 before the first poll
  InterruptScope* outer_;
};

/// The exception that a CtrlC scope throws. Your own checks may throw it too.
class SPIRALTORCH_API Interrupted : public std::exception {
 public:
  [[nodiscard]] const char* what() const noexcept override;
};

/// A scope in which Ctrl-C (SIGINT) throws Interrupted from this thread's current or next long
/// call, instead of ending the process. A fit stops after its batch, so a checkpoint can be
/// written. Two cases go to the previous signal handler: a second Ctrl-C while the first is
/// pending, and a Ctrl-C that is still pending when the last scope ends. A process that ignores
/// SIGINT continues to do so.
///
/// @code
///   const CtrlC scope;
///   try { trainer.fit(model, loss, data, 100); }
///   catch (const Interrupted&) { trainer.checkpoint("half.safetensors"); }
/// @endcode
class SPIRALTORCH_API CtrlC {
 public:
  [[nodiscard]] CtrlC();
  ~CtrlC();
  CtrlC(const CtrlC&) = delete;
  CtrlC& operator=(const CtrlC&) = delete;
  /// Returns whether Ctrl-C was pressed and has not interrupted a call yet.
  [[nodiscard]] bool pending() const noexcept;

 private:
  InterruptScope scope_;
};

/// A process-wide check that runs in addition to the scopes, for language bindings. It is called
/// from any computing thread, and must itself decide whether it applies to that thread.
using InterruptCheck = void (*)();
/// Sets the process-wide check, and returns the previous one. Null removes it.
SPIRALTORCH_API InterruptCheck set_interrupt_check(InterruptCheck check) noexcept;

/// Suspends all interrupt checks of this thread, including those of inner scopes. Use it around
/// changes that must be atomic, and while holding a lock that a check may wait for.
class SPIRALTORCH_API NoInterrupt {
 public:
  [[nodiscard]] NoInterrupt() noexcept;
  ~NoInterrupt();
  NoInterrupt(const NoInterrupt&) = delete;
  NoInterrupt& operator=(const NoInterrupt&) = delete;
};

/// Runs the checks of this thread's scopes and of the process if they are due. Call it in long
/// loops: it takes a few nanoseconds.
SPIRALTORCH_API void check_interrupt();
/// Returns whether there is a check that may interrupt this thread.
[[nodiscard]] SPIRALTORCH_API bool is_interruptible() noexcept;

}  // namespace spiraltorch
