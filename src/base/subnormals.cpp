#include "base/subnormals.hpp"

#include <utility>

namespace spiraltorch {
namespace {

#if defined(__x86_64__)
std::uint64_t read_control_register() noexcept { return __builtin_ia32_stmxcsr(); }
void write_control_register(std::uint64_t bits) noexcept {
  __builtin_ia32_ldmxcsr(static_cast<std::uint32_t>(bits));
}
#elif defined(__aarch64__)
std::uint64_t read_control_register() noexcept {
  std::uint64_t bits = 0;
  __asm__ __volatile__("mrs %0, fpcr" : "=r"(bits));
  return bits;
}
void write_control_register(std::uint64_t bits) noexcept {
  __asm__ __volatile__("msr fpcr, %0" : : "r"(bits) : "memory");
}
#else
std::uint64_t read_control_register() noexcept { return 0; }
void write_control_register(std::uint64_t) noexcept {}
#endif

constexpr auto kSubnormalBits = static_cast<std::uint64_t>(SubnormalMode::flush);

// Leaves the rounding mode and the exception flags as they are.
void set_subnormal_mode(SubnormalMode mode) noexcept {
  write_control_register((read_control_register() & ~kSubnormalBits) |
                         static_cast<std::uint64_t>(mode));
}

// The mode that the outermost scope replaced. It is empty while the program's mode is in force.
constinit thread_local std::optional<SubnormalMode> replaced_mode;
constinit thread_local bool in_backward_pass = false;

}  // namespace

SubnormalMode subnormal_mode() noexcept {
  return static_cast<SubnormalMode>(read_control_register() & kSubnormalBits);
}

SubnormalScope::SubnormalScope(SubnormalMode mode) noexcept
    : before_(subnormal_mode()), has_changed_(mode != before_) {
  if (!has_changed_) return;
  is_outermost_ = !replaced_mode;
  if (is_outermost_) replaced_mode = before_;
  set_subnormal_mode(mode);
}

SubnormalScope::~SubnormalScope() {
  if (has_changed_) set_subnormal_mode(before_);
  if (is_outermost_) replaced_mode.reset();
}

bool is_in_backward_pass() noexcept { return in_backward_pass; }

BackwardScope::BackwardScope(bool is_in_pass) noexcept
    : before_(std::exchange(in_backward_pass, is_in_pass)) {}

BackwardScope::~BackwardScope() { in_backward_pass = before_; }

CallbackScope::CallbackScope() noexcept
    : of_library_(subnormal_mode()), of_program_(std::exchange(replaced_mode, std::nullopt)) {
  if (of_program_) set_subnormal_mode(*of_program_);
}

CallbackScope::~CallbackScope() {
  replaced_mode = of_program_;
  if (of_program_) set_subnormal_mode(of_library_);
}

}  // namespace spiraltorch
