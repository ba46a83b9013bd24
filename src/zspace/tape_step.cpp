#include "zspace/tape_step.hpp"

#include <algorithm>
#include <cmath>
#include <vector>

#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "zspace/checks.hpp"
#include "zspace/tape_rows.hpp"

namespace spiraltorch::detail {
namespace {

// The constants of the default step, which docs/training.md describes. With a larger initial bound,
// ReLUs die on raw inputs in bench/bench_default_step.py. Small parameters, such as biases that
// start at 0, are treated as if their entries had a minimum size.
constexpr double kShortStepGain = 10;
constexpr double kFirstBound = 0.02;
constexpr double kStepsToHalfBound = 30;
constexpr double kLeastBound = 0.001;
constexpr double kLeastEntry = 0.05;
static_assert(kFirstBound / (1 + kStepsToLeastBound / kStepsToHalfBound) <= kLeastBound);

// The Riemannian length of each row's gradient, as a column.
Tensor gradient_lengths(const Manifold& manifold, const Tensor& points, const Tensor& gradient) {
  if (const auto* ball = std::get_if<PoincareBall>(&manifold)) {
    return gradient.norm(Axis::cols) / ball->conformal_factor(points);
  }
  if (const auto* hyperboloid = std::get_if<Lorentz>(&manifold)) {
    // Measure at the origin, by the Euclidean norm. Elsewhere the Minkowski product loses digits.
    const Tensor origin(1, points.cols(), {.requires_grad = false, .device = points.device()});
    const Tensor tangents = hyperboloid->egrad2rgrad(points, gradient);
    return hyperboloid->parallel_transport(points, origin, tangents).norm(Axis::cols);
  }
  return gradient.norm(Axis::cols);
}

// Returns the gradient's length as a fraction of the parameter's size. Only rows with a gradient
// count, so dense and sparse gradients agree. Hyperbolic space is homogeneous, so points are
// treated as small parameters wherever they lie.
double relative_length(const Hypergrad& tape, const Tensor& points, const Tensor& gradient) {
  const std::vector<float> lengths = gradient_lengths(tape.manifold(), points, gradient).data();
  const std::vector<float> sizes =
      tape.curvature() == 0.0 ? points.norm(Axis::cols).data() : std::vector<float>(lengths.size());
  double squared_length = 0.0, squared_size = 0.0, entries = 0.0;
  for (std::size_t i = 0; i < lengths.size(); ++i) {
    if (lengths[i] != 0) {
      squared_length += static_cast<double>(lengths[i]) * lengths[i];
      squared_size += static_cast<double>(sizes[i]) * sizes[i];
      entries += static_cast<double>(points.cols());
    }
  }
  const double size = std::max(std::sqrt(squared_size), kLeastEntry * std::sqrt(entries));
  return entries == 0 ? 0.0 : std::sqrt(squared_length) / size;
}

// A soft form of adaptive gradient clipping (Brock et al. 2021), whose bound falls over time.
double default_step_factor(const TapeValues& values, double relative_gradient) {
  const auto step = static_cast<double>(values.step_count + 1);
  const double bound = std::max(kFirstBound / (1 + step / kStepsToHalfBound), kLeastBound);
  const double length = kShortStepGain * values.base_rate * relative_gradient / bound;
  return kShortStepGain * (length > 1.0 ? (1.0 + std::log(length)) / length : 1.0);
}

}  // namespace

TapeStep::TapeStep(const Hypergrad& tape, const Tensor& weights, TapeStepOptions options)
    : weights_(weights), before_(weights) {
  const NoGrad guard;
  check_same_shape("apply", "weights", weights.shape(), tape.shape());

  // Rows without a gradient stay as they are, if they are known to lie on the manifold.
  const bool is_parameter = weights.impl()->sink != nullptr;
  const TapeValues values = TapeRows::values(tape);
  const TapeGradient& held = values.gradient;
  const bool takes_rows = options.may_take_rows && is_parameter && values.ways.empty();
  if (takes_rows && held.is_blank) {
    rows_ = IndexTensor();
    return;
  }
  Tensor gradient;
  if (takes_rows && held.rows != nullptr) {
    rows_ = held.rows->rows;
    gradient = held.rows->values;
  } else {
    gradient = TapeRows::whole(tape, held).to(held.has_home ? held.device : weights.device());
  }
  check_same_device("apply", {&weights, &gradient});
  check_inplace("apply", weights);
  if (rows_) {
    before_ = ops::index_select(weights, *rows_);
  }
  if (ops::first_non_finite(before_) >= 0) {
    zspace::check_finite("apply", "weights", weights);
  }

  const double factor = options.is_bounded
                            ? default_step_factor(values, relative_length(tape, before_, gradient))
                            : 1.0;
  next_ = tape.approaching(tape.moved(before_, gradient, factor * values.learning_rate), values);
  zspace::check_finite("apply", rows_ ? "updated rows" : "updated weights", next_);
}

void TapeStep::take(Hypergrad& tape) {
  if (!rows_) {
    return tape.take_step(weights_, next_);
  }
  const NoGrad guard;
  const NoInterrupt whole;
  if (next_.defined()) {
    replace_rows(*rows_, before_, next_, weights_);
  }
  TapeRows::end_step(tape, TapeRows::blank(tape, weights_.device()));
}

}  // namespace spiraltorch::detail
