#include "train/default_step/rates.hpp"

#include <algorithm>
#include <cmath>

#include "zspace/tape_rows.hpp"
#include "zspace/tape_step.hpp"

namespace spiraltorch::train {
namespace {

using detail::TapeValues;

// A batch's sample weights lengthen its step by up to this factor, and only slowly beyond.
constexpr double kMostWeight = 32;

// With a larger initial bound, ReLUs die on raw inputs in bench_default_step.py.
constexpr double kShortStepGain = 10;
constexpr double kFirstBound = 0.02;
constexpr double kStepsToHalfBound = 30;
constexpr double kLeastBound = 0.001;
constexpr double kMostExtraGain = 100;
static_assert(kFirstBound / (1 + detail::kStepsToLeastBound / kStepsToHalfBound) <= kLeastBound);

// A row's first step is this fraction of a typical row, at a learning rate of at least the usual
// one. It was chosen on bigram models, factorisations and bags of embeddings.
constexpr double kFirstRowStep = 0.5;
constexpr double kUsualRate = 0.05;

// Loaded parameters together may promise this fraction of the loss in one step, and without a loss
// they step as far as this many would. Both were chosen on MiniLM and small networks.
constexpr double kMostFall = 0.4;
constexpr double kLoadedWithoutLoss = 8;

// A linear regression whose columns cancel promises at least this fraction of the loss in a step.
// The noise of such steps adds a quarter of it to the loss.
constexpr double kLeastFall = 0.3;

bool was_trained_before(const TapeValues& tape) {
  return tape.step_count - tape.use.recent_steps >= detail::kStepsToLeastBound;
}

double weight_of(const Pace& pace) {
  return pace.weight > 0 ? std::min(pace.weight, kMostWeight) : 1.0;
}

// Returns the step as a multiple of the plain one. It is a soft form of adaptive gradient clipping
// (Brock et al. 2021), whose bound falls with the count of steps.
double bounded_factor(std::int64_t count, double gain, double rate, double relative_gradient) {
  const auto step = static_cast<double>(count + 1);
  const double bound = std::max(kFirstBound / (1 + step / kStepsToHalfBound), kLeastBound);
  const double length = gain * rate * relative_gradient / bound;
  return gain * (length > 1.0 ? (1.0 + std::log(length)) / length : 1.0);
}

// Turns a multiple of the learning rate into a rate. At the rate 1, the loss would fall by `slope`.
// The steps of loaded parameters add up, so they share Polyak's step (1969) as a cap.
double paced(const TapeValues& tape, double factor, double slope, const Pace& pace) {
  if (was_trained_before(tape)) {
    const auto count = static_cast<double>(pace.loaded);
    const double fall = factor * tape.base_rate * slope * count;
    factor *= std::min(1.0, pace.loss ? kMostFall * std::max(*pace.loss, pace.least_loss) / fall
                                      : kLoadedWithoutLoss / count);
  }
  return pace.share * factor * tape.learning_rate;
}

}  // namespace

bool is_loaded(const Hypergrad& tape) { return was_trained_before(detail::TapeRows::values(tape)); }

BoundedRate bounded_rate(const Hypergrad& of_parameter, const detail::RowSums& sums, double unit,
                         const Pace& pace, Role role) {
  const TapeValues tape = detail::TapeRows::values(of_parameter);
  const double size = std::max(std::sqrt(sums.squared_size), kLeastEntry * std::sqrt(sums.entries));
  const double measured = sums.entries == 0 ? 0.0 : std::sqrt(sums.squared_length) / size / unit;
  const double relative = measured / weight_of(pace);

  // Steps are longer while all gradients have been small.
  double gain = kShortStepGain;
  const double largest = std::max(tape.use.largest_gradient, relative);
  if (largest > 0 && !role.is_near_optimum) {
    gain *= std::clamp(detail::kOrdinaryGradient / largest, 1.0, kMostExtraGain);
  }
  double factor = bounded_factor(tape.step_count, gain, tape.base_rate, relative);

  // At their small bound, trained weights would learn a new task more slowly than by plain steps.
  // In a first fit, so would a difference of correlated columns, whose gradient hides in the noise.
  const double length = std::sqrt(sums.squared_length) / unit / weight_of(pace);
  if (tape.use.recent_steps < tape.step_count) {
    const double if_new = bounded_factor(tape.use.recent_steps, gain, tape.base_rate, relative);
    factor = std::max(factor, pace.floor * std::min(1.0, if_new));
  } else if (role.cancellation > 0 && pace.loss && length > 0) {
    const double fall = role.cancellation * kLeastFall * *pace.loss;
    factor = std::max(factor, std::min(1.0, fall / (tape.base_rate * length * length)));
  }
  return {paced(tape, factor, length * length, pace) / unit, measured};
}

// Sums that began late count as if the earlier steps had had gradients like theirs.
double table_rate(const Hypergrad& of_table, double size, std::int64_t steps, double slope,
                  const Pace& pace) {
  const TapeValues tape = detail::TapeRows::values(of_table);
  const double covered = static_cast<double>(steps + 1) / static_cast<double>(tape.step_count + 1);
  const double length = kFirstRowStep * size * std::sqrt(covered);
  return paced(tape, length / std::max(tape.base_rate, kUsualRate),
               slope / pace.unit / weight_of(pace), pace);
}

}  // namespace spiraltorch::train
