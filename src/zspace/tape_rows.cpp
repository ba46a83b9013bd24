#include "zspace/tape_rows.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <limits>
#include <utility>
#include <vector>

#include "base/checks.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/deferred_checks.hpp"
#include "tensor/leaf_gradients.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::detail {
namespace {

constexpr double kLargestFloat = std::numeric_limits<float>::max();

// Returns the guard for the sums that a tape gets now. It always clamps a sum that overflows.
OpenTopos guard_of_sums(const Hypergrad& tape) {
  const OpenTopos& own = tape.topos();
  if (!TapeRows::use(tape).is_unsaturated) return own;
  return OpenTopos(own.curvature(), own.tolerance(), kLargestFloat, own.max_depth(),
                   own.max_volume());
}

TapeValues independent_copy(const TapeValues& source) {
  TapeValues copy;
  {
    const GradientLock lock;
    copy = source;
  }

  // Clone the buffer, because a parameter's `grad` aliases it and may write to it.
  Tensor& buffer = copy.gradient.buffer;
  buffer = copy.gradient.is_blank || !buffer.defined() ? Tensor() : buffer.detach().clone();
  copy.is_referenced = false;
  return copy;
}

// Returns the sum of a tape's gradient and a tensor, on the device that the tape is to have.
Tensor plain_sum(const Hypergrad& tape, const TapeGradient& gradient, const Tensor& differential) {
  if (gradient.is_blank) return differential.detach();
  const Tensor before = TapeRows::whole(tape, gradient);
  if (!gradient.has_home) return before.to(differential.device()).add(differential.detach());
  return before.add(brought_to("add", before.device(), differential.detach()));
}

TapeGradient dense_tape_gradient(const Tensor& values) {
  return {.buffer = values, .device = values.device(), .is_blank = false, .has_home = true};
}

// Returns whether one pass shows that a CPU's tensor needs neither a check nor saturation. Its norm
// bounds every element, and the margin covers the rounding of the squares.
bool is_within_guard(const OpenTopos& topos, const Tensor& x) {
  return x.device().is_cpu() && x.size() <= topos.max_volume() &&
         std::sqrt(x.squared_l2_norm()) + kLeastSummed < 0.999 * topos.saturation();
}

// Nearly all gradients are far below the guard's bound, which the deferred check confirms. The
// others are saturated in place, since the tape owns `values`.
void saturate_later(const OpenTopos& topos, const Tensor& values, std::function<void()> check) {
  DeferredChecks::add(values, topos.saturation(), [topos, values, check = std::move(check)] {
    const NoGrad guard;
    check();
    Tensor own = values;
    topos.saturate_tensor(own);
  });
}

}  // namespace

TapeState::TapeState(const TapeState& other) : TapeValues(independent_copy(other)) {}

TapeState& TapeState::operator=(const TapeState& other) {
  TapeState copy(other);
  const GradientLock lock;
  return *this = std::move(copy);
}

TapeValues TapeRows::values(const Hypergrad& tape) {
  const GradientLock lock;
  return static_cast<const TapeValues&>(tape.state_);
}

TapeGradient TapeRows::held(const Hypergrad& tape) {
  const GradientLock lock;
  return tape.state_.gradient;
}

void TapeRows::hold(Hypergrad& tape, TapeGradient gradient) {
  const GradientLock lock;
  std::swap(tape.state_.gradient, gradient);  // the old gradient is freed after unlocking
}

std::shared_ptr<const RowGradient> TapeRows::of(const Hypergrad& tape) {
  const GradientLock lock;
  const TapeGradient& gradient = tape.state_.gradient;
  if (!gradient.is_blank) {
    return gradient.rows;
  }
  return std::make_shared<const RowGradient>(
      RowGradient{IndexTensor(), Tensor::empty(0, tape.shape_.cols)});
}

bool TapeRows::is_blank(const Hypergrad& tape) {
  const GradientLock lock;
  return tape.state_.gradient.is_blank;
}

Tensor TapeRows::whole(const Hypergrad& tape, const TapeGradient& gradient) {
  if (gradient.buffer.defined()) {
    return gradient.buffer;
  }
  const std::span<const RowGradient> parts(gradient.rows.get(), gradient.rows != nullptr ? 1 : 0);
  return dense_gradient(parts, tape.shape_, gradient.device);
}

Tensor TapeRows::dense(const Hypergrad& tape) {
  const GradientLock lock;
  TapeGradient& gradient = tape.state_.gradient;
  if (!gradient.buffer.defined()) {
    gradient.buffer = whole(tape, gradient);
    gradient.rows.reset();
  }
  gradient.is_blank = false;
  return gradient.buffer;
}

TapeGradient TapeRows::blank(const Hypergrad& tape, DeviceId device) {
  const GradientLock lock;
  TapeGradient out{.device = device};
  if (tape.state_.is_referenced) {  // a caller that holds the gradient must see zeros
    out.buffer = whole(tape, out);
  }
  return out;
}

// A gradient without `has_home` is zero or comes from texts, and has no fixed device yet. It moves
// to the device of the first tensor that is added.
TapeGradient TapeRows::sum(const Hypergrad& tape, const TapeGradient& gradient,
                           const Tensor& differential) {
  const NoGrad guard;

  // The terms are finite, so the sum is never NaN. It may overflow, which the guard clamps.
  const Tensor total = plain_sum(tape, gradient, differential);
  return dense_tape_gradient(guard_of_sums(tape).rewrite("gradient", total));
}

TapeGradient TapeRows::guarded_sum(const Hypergrad& tape, const TapeGradient& gradient,
                                   const Tensor& differential) {
  const NoGrad guard;
  const OpenTopos topos = guard_of_sums(tape);
  const bool is_confirmed = gradient.is_blank && is_within_guard(topos, differential);
  if (!is_confirmed &&
      (!DeferredChecks::defers(differential) || differential.size() > topos.max_volume())) {
    topos.guard_tensor("wave", differential);
    return sum(tape, gradient, differential);
  }
  const Tensor total = !gradient.is_blank           ? plain_sum(tape, gradient, differential)
                       : is_exclusive(differential) ? differential.detach()
                                                    : differential.detach().clone();
  if (is_confirmed) return dense_tape_gradient(total);
  saturate_later(topos, total,
                 [topos, given = differential.detach()] { topos.guard_tensor("wave", given); });
  return dense_tape_gradient(total);
}

TapeGradient TapeRows::sum(const Hypergrad& tape, const TapeGradient& gradient,
                           std::span<const RowGradient> parts) {
  const NoGrad guard;
  const DeviceId device = parts.front().values.device();
  if (gradient.rows == nullptr && !gradient.is_blank) {
    return guarded_sum(tape, gradient, dense_gradient(parts, tape.shape_, device));
  }

  std::vector<RowGradient> all(parts.begin(), parts.end());
  if (!gradient.is_blank) {
    all.insert(all.begin(), *gradient.rows);
  }
  RowGradient total = merged(all);
  if (total.empty()) {
    return gradient;
  }
  if (total.values.rows() > tape.shape_.rows) {  // a GPU's padded rows grow with every sum
    return guarded_sum(tape, {}, dense_gradient({&total, 1}, tape.shape_, device));
  }

  const auto check = [topos = tape.topos_, shape = tape.shape_, total, device] {
    if (ops::first_non_finite(total.values) >= 0) {  // the error names the row of the table
      topos.guard_tensor("wave", dense_gradient({&total, 1}, shape, device));
    }
  };
  if (DeferredChecks::defers(total.values) && total.values.size() <= tape.topos_.max_volume()) {
    saturate_later(guard_of_sums(tape), total.values, check);
  } else {
    check();
    total.values = guard_of_sums(tape).rewrite("gradient", total.values);
  }
  return {.rows = std::make_shared<const RowGradient>(std::move(total)),
          .device = device,
          .is_blank = false,
          .has_home = true};
}

void TapeRows::replace(Hypergrad& tape, const RowGradient& gradient) {
  const TapeGradient none = blank(tape, gradient.values.device());
  hold(tape, gradient.empty() ? none : sum(tape, none, {&gradient, 1}));
}

void TapeRows::end_step(Hypergrad& tape, TapeGradient emptied, double relative_gradient) {
  const GradientLock lock;
  std::swap(tape.state_.gradient, emptied);
  tape.state_.ways.clear();
  ++tape.state_.step_count;
  TapeUse& use = tape.state_.use;
  ++use.recent_steps;
  use.largest_gradient = std::max(use.largest_gradient, relative_gradient);
}

TapeUse TapeRows::use(const Hypergrad& tape) {
  const GradientLock lock;
  return tape.state_.use;
}

void TapeRows::set_use(Hypergrad& tape, TapeUse use) {
  const GradientLock lock;
  tape.state_.use = use;
}

TapeUse use_of(const Hypergrad& tape) { return TapeRows::use(tape); }

void set_use(Hypergrad& tape, TapeUse use) {
  check_count("Hypergrad", "recent steps", use.recent_steps, 0, kMostTapeSteps);
  if (!(use.largest_gradient >= 0)) {
    fail(Errc::invalid_value, "Hypergrad",
         text("largest gradient: got ", use.largest_gradient, ", expected a number >= 0"));
  }
  TapeRows::set_use(tape, use);
}

void release_device(Hypergrad& tape) {
  TapeGradient gradient = TapeRows::held(tape);
  gradient.has_home = false;
  TapeRows::hold(tape, std::move(gradient));
}

}  // namespace spiraltorch::detail
