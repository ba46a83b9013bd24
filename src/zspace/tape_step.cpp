#include "zspace/tape_step.hpp"

#include <algorithm>
#include <cmath>
#include <vector>

#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "zspace/checks.hpp"

namespace spiraltorch::detail {
namespace {

// A step is long from this fraction of its parameter's size on. Smaller parameters, such as biases
// that start at 0, count as having entries of the least size. Both were chosen on half of the
// tables of bench/bench_default_step.py.
constexpr double kLongStep = 0.01;
constexpr double kLeastEntry = 0.05;

// The Riemannian length of each row's gradient, as a column.
Tensor gradient_lengths(const Manifold& manifold, const Tensor& points, const Tensor& gradient) {
  if (const auto* ball = std::get_if<PoincareBall>(&manifold)) {
    return gradient.norm(Axis::cols) / ball->conformal_factor(points);
  }
  if (const auto* hyperboloid = std::get_if<Lorentz>(&manifold)) {
    // At the origin the Euclidean norm is the length. Elsewhere the Minkowski product cancels.
    const Tensor origin(1, points.cols(), {.requires_grad = false, .device = points.device()});
    const Tensor tangents = hyperboloid->egrad2rgrad(points, gradient);
    return hyperboloid->parallel_transport(points, origin, tangents).norm(Axis::cols);
  }
  return gradient.norm(Axis::cols);
}

// The length of a step of the tape's base rate, in units of a long step. Only rows with a gradient
// count, so it does not matter whether the tape holds the others. Points count as small wherever
// they are, since their space looks the same everywhere.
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
  return entries == 0 ? 0.0 : tape.base_rate() * std::sqrt(squared_length) / (kLongStep * size);
}

// A soft form of adaptive gradient clipping (Brock et al. 2021).
double shortening(const Hypergrad& tape, const Tensor& points, const Tensor& gradient) {
  const double length = relative_length(tape, points, gradient);
  if (!(length > 1.0)) {
    return 1.0;
  }

  // One long step takes points to where gradients are exponentially larger.
  const GradientPath path = tape.gradient_path();
  if (path.is_steep) {
    return (1.0 + std::log(length)) / length;
  }

  // The output layer must grow quickly toward large targets. If hidden layers did so too, their
  // growth would multiply, and ReLUs would die.
  return (path.is_hidden ? 1.0 : std::sqrt(length)) / length;
}

}  // namespace

TapeStep::TapeStep(const Hypergrad& tape, const Tensor& weights, TapeStepOptions options)
    : weights_(weights), before_(weights) {
  const NoGrad guard;
  check_same_shape("apply", "weights", weights.shape(), tape.shape());

  // Rows without a gradient stay as they are, if they are known to lie on the manifold.
  const bool is_parameter = weights.impl()->sink != nullptr;
  Tensor gradient;
  const bool takes_rows = options.may_take_rows && is_parameter && tape.ways_.empty();
  if (takes_rows && tape.is_blank_) {
    rows_ = IndexTensor();
    return;
  }
  if (takes_rows && tape.rows_ != nullptr) {
    rows_ = tape.rows_->rows;
    gradient = tape.rows_->values;
  } else {
    gradient = tape.has_home_ ? tape.whole() : tape.whole().to(weights.device());
  }
  check_same_device("apply", {&weights, &gradient});
  check_inplace("apply", weights);
  if (rows_) {
    before_ = ops::index_select(weights, *rows_);
  }
  if (ops::first_non_finite(before_) >= 0) {
    zspace::check_finite("apply", "weights", weights);
  }

  const double factor = options.is_bounded ? shortening(tape, before_, gradient) : 1.0;
  next_ = tape.approaching(tape.moved(before_, gradient, factor * tape.learning_rate()));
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
  tape.reset();
}

}  // namespace spiraltorch::detail
