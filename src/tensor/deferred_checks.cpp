#include "tensor/deferred_checks.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <limits>
#include <span>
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

void DeferredChecks::add(const Tensor& probe, double limit, std::function<void()> check) {
  collecting_checks->checks_.push_back({probe.detach(), limit, std::move(check)});
}

void DeferredChecks::read(const Tensor& x, std::function<void(std::span<const float>)> reader) {
  if (!defers(x)) return reader(x.data());
  collecting_checks->checks_.push_back({x.detach(), 0.0, {}, std::move(reader)});
}

void DeferredChecks::if_passed(const Tensor& x, std::function<void()> action) {
  if (!defers(x)) return action();
  collecting_checks->checks_.push_back({Tensor(), 0.0, std::move(action)});
}

void DeferredChecks::measure(Readout& readout) {
  close();
  for (Check& check : checks_) {
    if (!check.probe.defined()) continue;
    const auto bytes = static_cast<std::size_t>(check.probe.size()) * sizeof(float);
    check.number =
        check.read ? readout.add_copy(check.probe.buffer(), bytes) : readout.add_sums(check.probe);
  }
}

bool DeferredChecks::run(const Readout& readout, std::size_t first, std::size_t end) {
  bool has_run = false;
  for (const Check& check : std::span(checks_).subspan(first, end - first)) {
    if (!check.probe.defined()) {
      check.run();
      continue;
    }
    if (check.read) {
      std::vector<float> values(static_cast<std::size_t>(check.probe.size()));
      std::ranges::copy(readout.copy(check.number),
                        std::as_writable_bytes(std::span(values)).begin());
      check.read(values);
      continue;
    }

    // The norm bounds every element. The margin covers the rounding of the squares.
    const TensorSums& sums = readout.sums(check.number);
    if (sums.is_ordinary && std::sqrt(sums.squares) + kLeastSummed < 0.999 * check.limit) continue;
    has_failed_ = true;  // unless it returns
    check.run();
    has_failed_ = false;
    has_run = true;
  }
  return has_run;
}

void DeferredChecks::finish() {
  Readout readout;
  measure(readout);
  readout.read();
  run(readout, 0, size());
}

void check_if_non_finite(const Tensor& probe, std::function<void()> explain) {
  if (DeferredChecks::defers(probe)) {
    DeferredChecks::add(probe, std::numeric_limits<double>::infinity(),
                        [values = probe.detach(), explain = std::move(explain)] {
                          if (has_non_finite(values)) explain();
                        });
  } else if (has_non_finite(probe)) {
    explain();
  }
}

}  // namespace spiraltorch::detail
