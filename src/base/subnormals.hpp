// How a thread's arithmetic treats subnormal numbers, which in float32 are those below 2⁻¹²⁶. Many
// x86 processors take over a hundred cycles for an instruction that reads or produces one.
#pragma once

#include <cstdint>
#include <optional>

#include "base/non_copyable.hpp"

namespace spiraltorch {

/// The bits of the processor's control register (MXCSR or FPCR) that concern subnormal numbers.
enum class SubnormalMode : std::uint32_t {
  gradual = 0,  ///< IEEE 754's gradual underflow
#if defined(__x86_64__)
  flush_results = 0x8000,  ///< subnormal results become 0 (FTZ)
  flush = 0x8040,          ///< subnormal operands also count as 0 (DAZ)
#elif defined(__aarch64__)
  flush_results = 0x1000000,  ///< one bit, FZ, governs both results and operands
  flush = flush_results,
#else
  flush_results = gradual,
  flush = gradual,
#endif
};

/// Returns the mode of this thread.
[[nodiscard]] SubnormalMode subnormal_mode() noexcept;

/// Sets this thread's mode while it lives. Tasks of the thread pool inherit the mode.
class SubnormalScope : NonCopyable {
 public:
  [[nodiscard]] explicit SubnormalScope(SubnormalMode mode) noexcept;
  ~SubnormalScope();

 private:
  SubnormalMode before_;
  bool has_changed_;
  bool is_outermost_ = false;
};

/// Whether this thread computes gradients. `launch` then flushes in more of the CPU's kernels.
[[nodiscard]] bool is_in_backward_pass() noexcept;

/// Returns the mode for a matrix product, which flushes only gradients. A forward product may hold
/// tiny probabilities, whose logarithms must stay finite.
[[nodiscard]] inline SubnormalMode subnormal_mode_of_products() noexcept {
  return is_in_backward_pass() ? SubnormalMode::flush : subnormal_mode();
}

/// Sets `is_in_backward_pass` while it lives. Tasks of the thread pool inherit the value.
class BackwardScope : NonCopyable {
 public:
  [[nodiscard]] explicit BackwardScope(bool is_in_pass) noexcept;
  ~BackwardScope();

 private:
  bool before_;
};

/// Suspends both kinds of scopes, so that code outside the library runs in the program's own mode.
class CallbackScope : NonCopyable {
 public:
  [[nodiscard]] CallbackScope() noexcept;
  ~CallbackScope();

 private:
  BackwardScope outside_{false};
  SubnormalMode of_library_;
  std::optional<SubnormalMode> of_program_;
};

}  // namespace spiraltorch
