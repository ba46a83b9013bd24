#include "tensor/deferred_checks.hpp"

#include <array>
#include <cstdint>
#include <utility>

#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch::detail {
namespace {

thread_local DeferredChecks* collecting_checks = nullptr;

bool has_non_finite(const Tensor& x) {
  if (x.size() == 0) return false;
  std::int64_t position = -1;
  const auto found = Buffer::allocate(x.device(), sizeof position);
  const KernelOperand in = operand_of(x), out = operand(*found, {1, 1}, ElementType::i64);
  const std::array<std::int64_t, 1> nan_only{0};
  launch(OpId::first_non_finite,
         {.in = {&in, 1}, .out = {&out, 1}, .scalars = {}, .ints = nan_only});
  download(*found, 0, &position, sizeof position);
  return position >= 0;
}

}  // namespace

DeferredChecks::DeferredChecks() : outer_(std::exchange(collecting_checks, this)) {}

DeferredChecks::~DeferredChecks() { close(); }

bool DeferredChecks::defers(const Tensor& probe) {
  return collecting_checks != nullptr && !probe.device().is_cpu();
}

void DeferredChecks::close() noexcept {
  if (std::exchange(is_open_, false)) collecting_checks = outer_;
}

void DeferredChecks::report() {
  close();
  for (std::size_t i = 0; i < probes_.size(); ++i) {
    if (has_non_finite(probes_[i])) explanations_[i]();
  }
}

void check_if_non_finite(const Tensor& probe, std::function<void()> explain) {
  if (DeferredChecks::defers(probe)) {
    collecting_checks->probes_.push_back(probe.detach());
    collecting_checks->explanations_.push_back(std::move(explain));
  } else if (has_non_finite(probe)) {
    explain();
  }
}

}  // namespace spiraltorch::detail
