#include "zspace/tape_step.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>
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
namespace {

// A batch's sample weights lengthen its step by up to this factor, and only slowly beyond.
constexpr double kMostWeight = 32;

// The constants of the default step (see src/train/README.md). With a larger initial bound,
// ReLUs die on raw inputs in bench_default_step.py. Small parameters, such as biases that
// start at 0, are treated as if their entries had a minimum size.
constexpr double kShortStepGain = 10;
constexpr double kFirstBound = 0.02;
constexpr double kStepsToHalfBound = 30;
constexpr double kLeastBound = 0.001;
constexpr double kLeastEntry = 0.05;
constexpr double kMostExtraGain = 100;
static_assert(kFirstBound / (1 + kStepsToLeastBound / kStepsToHalfBound) <= kLeastBound);

// Hyperbolic space is homogeneous, so points are treated as small parameters wherever they lie.
RowSums row_sums(const Hypergrad& tape, const Tensor& points, const Tensor& gradient) {
  const std::vector<float> lengths = gradient_lengths(tape.manifold(), points, gradient).data();
  const std::vector<float> sizes =
      tape.curvature() == 0.0 ? points.norm(Axis::cols).data() : std::vector<float>(lengths.size());
  RowSums out;
  for (std::size_t i = 0; i < lengths.size(); ++i) {
    if (lengths[i] != 0) {
      out.squared_length += static_cast<double>(lengths[i]) * lengths[i];
      out.squared_size += static_cast<double>(sizes[i]) * sizes[i];
      out.entries += static_cast<double>(points.cols());
    }
  }
  return out;
}

// Independent sums, unrolled so that they stay in registers, let the compiler use vector
// instructions.
template <std::size_t... Lane>
float sum_of_squares(const float* x, std::size_t count, std::index_sequence<Lane...> /*lanes*/) {
  constexpr std::size_t kLanes = sizeof...(Lane);
  std::array<float, kLanes> sums{};
  std::size_t i = 0;
  for (; i + kLanes <= count; i += kLanes) ((sums[Lane] += x[i + Lane] * x[i + Lane]), ...);
  float total = std::accumulate(sums.begin(), sums.end(), 0.0F);
  for (; i < count; ++i) total += x[i] * x[i];
  return total;
}

// Computes `row_sums` without launching kernels, which would cost a small Euclidean network a large
// part of its step.
RowSums quick_row_sums(const Hypergrad& tape, const Tensor& points, const Tensor& gradient) {
  if (tape.curvature() != 0.0 || !points.device().is_cpu()) return row_sums(tape, points, gradient);
  const auto values = points.host(), slopes = gradient.host();
  const auto cols = static_cast<std::size_t>(points.cols());
  const auto size = static_cast<std::size_t>(points.size());
  const auto has_gradient = [&](std::size_t row) {
    return std::any_of(slopes.get() + row, slopes.get() + row + cols,
                       [](float g) { return g != 0; });
  };

  // Consecutive rows are summed together, in runs that are short enough for float32.
  constexpr std::size_t kLongestRun = 4096;
  constexpr std::make_index_sequence<32> kLanes{};
  RowSums out;
  for (std::size_t first = 0; first < size;) {
    std::size_t end = first;
    while (end < size && end - first < kLongestRun && has_gradient(end)) end += cols;
    if (end == first) {
      first += cols;
      continue;
    }
    out.squared_length += sum_of_squares(slopes.get() + first, end - first, kLanes);
    out.squared_size += sum_of_squares(values.get() + first, end - first, kLanes);
    out.entries += static_cast<double>(end - first);
    first = end;
  }
  const bool overflows = !std::isfinite(out.squared_length + out.squared_size);
  return overflows ? row_sums(tape, points, gradient) : out;
}

// Returns whether a CPU's weights are finite. The sums cover only the rows with a gradient.
bool shows_finite_weights(const RowSums& sums, const Tensor& weights) {
  if (!weights.device().is_cpu() || !std::isfinite(sums.squared_size)) return false;
  return sums.entries == static_cast<double>(weights.size()) || ops::first_non_finite(weights) < 0;
}

// Returns the default step as a multiple of the plain one. It is a soft form of adaptive gradient
// clipping (Brock et al. 2021), whose bound falls with the count of steps.
double default_step_factor(std::int64_t count, double gain, double rate, double relative_gradient) {
  const auto step = static_cast<double>(count + 1);
  const double bound = std::max(kFirstBound / (1 + step / kStepsToHalfBound), kLeastBound);
  const double length = gain * rate * relative_gradient / bound;
  return gain * (length > 1.0 ? (1.0 + std::log(length)) / length : 1.0);
}

// Measures a gradient for a default step. It may rescale the gradient, together with the unit.
RowSums measured_in_unit(const Hypergrad& tape, const Tensor& points, Tensor& gradient,
                         double& unit) {
  if (is_extreme_unit(unit)) gradient = gradient * (1 / std::exchange(unit, 1.0));
  const RowSums sums = quick_row_sums(tape, points, gradient);
  if (std::isfinite(sums.squared_length)) return sums;
  gradient = gradient * kShrinkOfHugeGradient;
  unit *= kShrinkOfHugeGradient;
  return quick_row_sums(tape, points, gradient);
}

}  // namespace

double relative_length(const RowSums& sums) {
  const double size = std::max(std::sqrt(sums.squared_size), kLeastEntry * std::sqrt(sums.entries));
  return sums.entries == 0 ? 0.0 : std::sqrt(sums.squared_length) / size;
}

double default_rate(const TapeValues& values, double relative, const Pace& pace) {
  if (pace.weight > 0) relative /= std::min(pace.weight, kMostWeight);
  double gain = kShortStepGain;
  if (const double largest = std::max(values.use.largest_gradient, relative); largest > 0) {
    gain *= std::clamp(kOrdinaryGradient / largest, 1.0, kMostExtraGain);
  }
  double factor = default_step_factor(values.step_count, gain, values.base_rate, relative);

  // At their small bound, trained weights would learn a new task more slowly than by plain steps.
  if (values.use.recent_steps < values.step_count) {
    const double if_new =
        default_step_factor(values.use.recent_steps, gain, values.base_rate, relative);
    factor = std::max(factor, pace.floor * std::min(1.0, if_new));
  }
  return pace.share * factor * values.learning_rate;
}

double TapeStep::rate_of(const TapeValues& values, const TapeStepOptions& options) {
  if (!options.pace) return values.learning_rate;
  relative_gradient_ = relative_length(*options.sums) / options.pace->unit;
  return default_rate(values, relative_gradient_, *options.pace) / options.pace->unit;
}

TapeStep::TapeStep(const Hypergrad& tape, const Tensor& weights, TapeStepOptions options)
    : weights_(weights) {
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
  if (gpu_to_follow("apply", {&weights, &gradient})) {
    gradient = gradient.to(weights.device());
    if (rows_) rows_ = rows_->to(weights.device());
  }
  check_inplace("apply", weights);
  if (options.pace && is_extreme_unit(options.pace->unit)) options.sums.reset();
  if (options.sums && values.ways.empty() && plan_from_sums(tape, values, gradient, options)) {
    return;
  }
  const Tensor before = rows_ ? listed_rows(weights, *rows_) : weights;

  // A Euclidean step keeps bad weights in its result, so they need no pass of their own.
  const bool is_flat = tape.curvature() == 0.0 && values.ways.empty();
  if (!is_flat && ops::first_non_finite(before) >= 0) {
    zspace::check_finite("apply", "weights", weights);
  }

  if (options.pace) {
    options.sums = measured_in_unit(tape, before, gradient, options.pace->unit);
    if (is_flat && !rows_ && shows_finite_weights(*options.sums, before) &&
        plan_from_sums(tape, values, gradient, options)) {
      return;
    }
  }
  next_ = tape.approaching(tape.moved(before, gradient, rate_of(values, options)), values);
  if (ops::first_non_finite(next_) >= 0) {
    zspace::check_finite("apply", "weights", weights);
    zspace::check_finite("apply", rows_ ? "updated rows" : "updated weights", next_);
  }
}

// The sums show that weights and gradient are finite. If the step is short too, its result needs no
// check, and so the host does not wait for it.
bool TapeStep::plan_from_sums(const Hypergrad& tape, const TapeValues& values,
                              const Tensor& gradient, const TapeStepOptions& options) {
  const double rate = rate_of(values, options);
  if (!(rate * std::max(std::sqrt(options.sums->squared_length), 1.0) < kLongestSafeStep)) {
    return false;
  }
  if (tape.curvature() == 0.0) {
    flat_gradient_ = gradient;
    flat_rate_ = rate;
  } else {
    next_ = tape.moved(rows_ ? listed_rows(weights_, *rows_) : weights_, gradient, rate);
  }
  return true;
}

void TapeStep::step_in_place() {
  if (weights_.device().is_cpu() && !rows_) {  // this rounds as `Hypergrad::moved` does
    return weights_.add_scaled_inplace(flat_gradient_, -flat_rate_);
  }
  std::vector<KernelOperand> in{operand_of(flat_gradient_)};
  if (rows_) in.push_back(rows_->operand());
  const bool is_listed = rows_.has_value();  // a lazy step skips the rows that pad the list
  launch(OpId::optim_step, in, std::array{operand_of(weights_)},
         OptimStepCall{.rate = flat_rate_, .lazy = is_listed, .listed = is_listed});
}

void TapeStep::take(Hypergrad& tape) {
  const NoGrad guard;
  const NoInterrupt whole;
  TapeGradient emptied = TapeRows::blank(tape, weights_.device());
  if (flat_gradient_.defined()) {
    step_in_place();
  } else if (!rows_) {
    weights_.copy_(next_);
  } else if (next_.defined()) {
    put_rows(*rows_, next_, weights_);
  }
  TapeRows::end_step(tape, std::move(emptied), relative_gradient_);
}

}  // namespace spiraltorch::detail
