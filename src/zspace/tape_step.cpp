#include "zspace/tape_step.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>
#include <vector>

#include "runtime/calls/optim.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "tensor/listed_rows.hpp"
#include "tensor/operand_devices.hpp"
#include "zspace/checks.hpp"
#include "zspace/tape_rows.hpp"

namespace spiraltorch::detail {

TapeStep::TapeStep(const Hypergrad& tape, const Tensor& weights, bool may_take_rows)
    : tape_(&tape), values_(TapeRows::values(tape)), weights_(weights) {
  const NoGrad guard;
  check_same_shape("apply", "weights", weights.shape(), tape.shape());

  // Rows without a gradient stay as they are, if they are known to lie on the manifold.
  const bool is_parameter = weights.impl()->sink != nullptr;
  const TapeGradient& held = values_.gradient;
  const bool takes_rows = may_take_rows && is_parameter && values_.ways.empty();
  if (takes_rows && held.is_blank) {
    rows_ = IndexTensor();
    return;
  }
  if (takes_rows && held.rows != nullptr) {
    rows_ = held.rows->rows;
    gradient_ = held.rows->values;
  } else {
    gradient_ = TapeRows::whole(tape, held).to(held.has_home ? held.device : weights.device());
  }
  if (gpu_to_follow("apply", {&weights, &gradient_})) {
    gradient_ = gradient_.to(weights.device());
    if (rows_) rows_ = rows_->to(weights.device());
  }
  check_inplace("apply", weights);
}

Tensor TapeStep::points() const { return rows_ ? listed_rows(weights_, *rows_) : weights_; }

void TapeStep::plan(double rate, const std::optional<RowSums>& sums) {
  if (!gradient_.defined()) return;
  const NoGrad guard;

  // If a step from finite weights is short, its result needs no check.
  const bool is_flat = tape_->curvature() == 0.0 && values_.ways.empty();
  const bool is_safe = sums && values_.ways.empty() &&
                       rate * std::max(std::sqrt(sums->squared_length), 1.0) < kLongestSafeStep;
  if (is_safe && is_flat) {
    rate_in_place_ = rate;
    return;
  }

  // A Euclidean step keeps bad weights in its result, so they need no pass of their own.
  const Tensor before = points();
  if (!is_safe && !is_flat && ops::first_non_finite(before) >= 0) {
    zspace::check_finite("apply", "weights", weights_);
  }
  next_ = tape_->approaching(tape_->moved(before, gradient_, rate), values_);
  if (!is_safe && ops::first_non_finite(next_) >= 0) {
    zspace::check_finite("apply", "weights", weights_);
    zspace::check_finite("apply", rows_ ? "updated rows" : "updated weights", next_);
  }
}

void TapeStep::step_in_place() {
  if (weights_.device().is_cpu() && !rows_) {  // this rounds as `Hypergrad::moved` does
    return weights_.add_scaled_inplace(gradient_, -*rate_in_place_);
  }
  std::vector<KernelOperand> in{operand_of(gradient_)};
  if (rows_) in.push_back(rows_->operand());
  const bool is_listed = rows_.has_value();  // a lazy step skips the rows that pad the list
  launch(OpId::optim_step, in, std::array{operand_of(weights_)},
         OptimStepCall{.rate = *rate_in_place_, .lazy = is_listed, .listed = is_listed});
}

void TapeStep::take(Hypergrad& tape, double relative_gradient) {
  const NoGrad guard;
  const NoInterrupt whole;
  TapeGradient emptied = TapeRows::blank(tape, weights_.device());
  if (rate_in_place_) {
    step_in_place();
  } else if (!rows_) {
    weights_.copy_(next_);
  } else if (next_.defined()) {
    put_rows(*rows_, next_, weights_);
  }
  TapeRows::end_step(tape, std::move(emptied), relative_gradient);
}

}  // namespace spiraltorch::detail
