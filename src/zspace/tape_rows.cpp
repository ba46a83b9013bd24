#include "zspace/tape_rows.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/checks.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/leaf_gradients.hpp"

namespace spiraltorch::detail {
namespace {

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

GradientPath TapeRows::pending_path(const Hypergrad& tape) {
  const GradientLock lock;
  return tape.state_.gradient.is_blank ? GradientPath{} : tape.state_.gradient.path;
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
  TapeGradient out{.device = device, .path = tape.state_.gradient.path};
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
  Tensor total = differential.detach();
  if (!gradient.is_blank) {
    const Tensor before = whole(tape, gradient);
    total = (gradient.has_home ? before : before.to(total.device())).add(total);
  }

  // The terms are finite, so the sum is never NaN. It may overflow, which the guard clamps.
  return {.buffer = tape.topos_.rewrite("gradient", total),
          .device = total.device(),
          .is_blank = false,
          .has_home = true,
          .path = gradient.path};
}

TapeGradient TapeRows::sum(const Hypergrad& tape, const TapeGradient& gradient,
                           std::span<const RowGradient> parts) {
  const NoGrad guard;
  const DeviceId device = parts.front().values.device();
  if (gradient.rows == nullptr && !gradient.is_blank) {
    const Tensor differential = dense_gradient(parts, tape.shape_, device);
    tape.topos_.guard_tensor("wave", differential);
    return sum(tape, gradient, differential);
  }

  std::vector<RowGradient> all(parts.begin(), parts.end());
  if (!gradient.is_blank) {
    all.insert(all.begin(), *gradient.rows);
  }
  RowGradient total = merged(all);
  if (total.empty()) {
    return gradient;
  }
  if (ops::first_non_finite(total.values) >= 0) {  // the error names the row of the table
    tape.topos_.guard_tensor("wave", dense_gradient({&total, 1}, tape.shape_, device));
  }
  total.values = tape.topos_.rewrite("gradient", total.values);
  return {.rows = std::make_shared<const RowGradient>(std::move(total)),
          .device = device,
          .is_blank = false,
          .has_home = true,
          .path = gradient.path};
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
