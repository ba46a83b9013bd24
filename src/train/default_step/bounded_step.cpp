#include "train/default_step/bounded_step.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>
#include <utility>
#include <vector>

#include "nn/parameter_history.hpp"
#include "spiraltorch/ops/reduce.hpp"

namespace spiraltorch::train {
namespace {

using detail::RowSums;

// Hyperbolic space is homogeneous, so points are treated as small parameters wherever they lie.
RowSums row_sums(const Hypergrad& tape, const Tensor& points, const Tensor& gradient) {
  const std::vector<float> lengths =
      detail::gradient_lengths(tape.manifold(), points, gradient).data();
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

// Measures a gradient. It may rescale the gradient, together with the unit.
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

PlannedTape plan_bounded_step(const nn::Parameter& parameter, std::optional<RowSums> sums,
                              const Pace& pace) {
  Hypergrad& tape = nn::ensure_step_tape(parameter);
  PlannedTape out{&tape, detail::TapeStep(tape, parameter)};
  if (!out.step.gradient().defined()) return out;

  double unit = pace.unit;
  bool is_finite = true;
  if (!sums || is_extreme_unit(unit)) {
    const Tensor points = out.step.points();
    sums = measured_in_unit(tape, points, out.step.gradient(), unit);
    is_finite =
        tape.curvature() == 0.0 && points.is_same(parameter) && shows_finite_weights(*sums, points);
  }
  const BoundedRate bounded = bounded_rate(tape, *sums, unit, pace);
  out.step.plan(bounded.rate, is_finite ? sums : std::nullopt);
  out.relative_gradient = bounded.relative_gradient;
  return out;
}

}  // namespace spiraltorch::train
