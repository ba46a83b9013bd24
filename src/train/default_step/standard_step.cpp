#include "train/default_step/standard_step.hpp"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <functional>
#include <utility>
#include <vector>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "train/default_step/column_ranges.hpp"
#include "zspace/tape_rows.hpp"
#include "zspace/tape_step.hpp"

namespace spiraltorch::train {
namespace {

using detail::RowSums;
using detail::TapeRows;

// An entry's weight and bias count as having at least this norm for each output. Its initial values
// are smaller than a good fit of standardised columns needs.
constexpr double kLeastSizeOfEntry = 1.5;

// The rows of a frame on the CPU, also of an undefined one.
class HostFrame {
 public:
  HostFrame(const Tensor& frame, std::int64_t cols) {
    if (!frame.defined()) {
      identity_.resize(static_cast<std::size_t>(3 * cols), 1.0F);
      std::fill_n(identity_.begin(), cols, 0.0F);
    }
    centre = frame.defined() ? elements_of(frame) : identity_.data();
    scale = centre + cols;
    inverse = scale + cols;
  }

  const float* centre;
  const float* scale;
  const float* inverse;

 private:
  std::vector<float> identity_;
};

// A layer's operands on the CPU, with three rows of zeros for the sums of a loop.
class HostLayer {
 public:
  HostLayer(const LinearValues& values, const LinearValues& gradient, const Frames& frames,
            const Tensor& given_slopes)
      : shape(values.weight.shape()),
        x(frames.inputs, shape.rows),
        y(frames.targets, shape.cols),
        zeros_(static_cast<std::size_t>(4 * shape.cols)) {
    sums = zeros_.data() + shape.cols;
    slopes = given_slopes.defined() ? elements_of(given_slopes) : y.scale;
    loop = {x.centre,
            x.scale,
            x.inverse,
            elements_of(values.weight),
            elements_of(gradient.weight),
            gradient.bias.defined() ? elements_of(gradient.bias) : zeros_.data()};
  }

  Shape shape;
  HostFrame x, y;
  const float* slopes;
  float* sums;
  LayerLoop loop{};

 private:
  std::vector<float> zeros_;
};

LinearValues rebased_on_cpu(const LinearValues& values, const Frames& from, const Frames& to) {
  const auto [rows, cols] = values.weight.shape();
  const HostFrame former_x(from.inputs, rows), x(to.inputs, rows);
  const HostFrame former_y(from.targets, cols), y(to.targets, cols);
  std::vector<float> scratch(static_cast<std::size_t>(rows + 3 * cols));
  float *row_factors = scratch.data(), *column_factors = row_factors + rows;
  float* shift = column_factors + cols;
  std::transform(former_x.scale, former_x.scale + rows, x.scale, row_factors, std::divides());
  std::transform(y.scale, y.scale + cols, former_y.scale, column_factors, std::divides());

  LinearValues out{Tensor::empty(rows, cols, DeviceId{})};
  const RebaseLoop loop{
      elements_of(values.weight), row_factors, column_factors, former_x.centre, x.centre,
      elements_of(out.weight),    shift};
  for_column_ranges({rows, cols}, [&](ColumnRange range) { column_loops().rebase(range, loop); });
  if (!values.bias.defined()) return out;

  out.bias = Tensor::empty(1, cols, DeviceId{});
  const float* bias = elements_of(values.bias);
  float* next = elements_of(out.bias);
  for (std::int64_t j = 0; j < cols; ++j) {
    const double offset = double{bias[j]} + shift[j] - former_y.centre[j];
    next[j] = static_cast<float>(offset * column_factors[j] + y.centre[j] - shift[cols + j]);
  }
  return out;
}

// Moves `LinearValues` or `Frames`.
template <class Pair>
Pair both_on(const Pair& pair, DeviceId device) {
  const auto& [first, second] = pair;
  return {on_device(first, device), on_device(second, device)};
}

}  // namespace

LinearValues rebased(const LinearValues& values, const Frames& from, const Frames& to) {
  const auto& [weight, bias] = values;
  const DeviceId device = weight.device();
  if (!has_column_kernels(weight)) {
    return both_on(rebased_on_cpu(both_on(values, {}), both_on(from, {}), both_on(to, {})), device);
  }
  LinearValues out{Tensor::empty(weight.rows(), weight.cols(), device),
                   bias.defined() ? Tensor::empty(1, weight.cols(), device) : Tensor()};
  run_on_gpu(ColumnPass::rebase, {weight, bias, from.inputs, from.targets, to.inputs, to.targets,
                                  out.bias, out.weight});
  return out;
}

StandardStep::StandardStep(const LinearValues& start, const LinearValues& gradient,
                           const Frames& frames, const Tensor& slopes) {
  const DeviceId device = has_column_kernels(start.weight) ? start.weight.device() : DeviceId{};
  start_ = both_on(start, device);
  gradient_ = both_on(gradient, device);
  frames_ = both_on(frames, device);
  slopes_ = on_device(slopes, device);
}

void StandardStep::request(detail::Readout& readout) {
  if (start_.weight.device().is_cpu()) return;
  const std::int64_t blocks = (start_.weight.cols() + kColumnsOfBlock - 1) / kColumnsOfBlock;
  const Tensor sums = Tensor::empty(blocks, kSumsOfLayer, start_.weight.device());
  run_on_gpu(ColumnPass::measure, {start_.weight, start_.bias, frames_.inputs, frames_.targets,
                                   gradient_.weight, gradient_.bias, slopes_, sums});
  number_ = readout.add_copy(sums.buffer(), static_cast<std::size_t>(sums.size()) * sizeof(float));
}

void StandardStep::receive(const detail::Readout& readout) {
  if (!number_) return;
  RowSums of_weight{.entries = static_cast<double>(start_.weight.size())};
  RowSums of_bias{.entries = static_cast<double>(start_.weight.cols())};
  std::array<float, kSumsOfLayer> block{};
  for (auto bytes = readout.copy(*number_); !bytes.empty(); bytes = bytes.subspan(sizeof block)) {
    std::memcpy(block.data(), bytes.data(), sizeof block);
    of_weight.squared_length += block[0];
    of_weight.squared_size += block[1];
    of_bias.squared_length += block[2];
    of_bias.squared_size += block[3];
  }
  sums_ = {of_weight, of_bias};
}

StandardStep::Sums StandardStep::sums_on_cpu() const {
  const HostLayer layer(start_, gradient_, frames_, slopes_);
  for_column_ranges(layer.shape, [&](ColumnRange range) {
    column_loops().measure(range, layer.loop, layer.sums);
  });

  const std::int64_t cols = layer.shape.cols;
  const float* bias = start_.bias.defined() ? elements_of(start_.bias) : nullptr;
  RowSums of_weight{.entries = static_cast<double>(layer.shape.size())};
  RowSums of_bias{.entries = static_cast<double>(cols)};
  for (std::int64_t j = 0; j < cols; ++j) {
    const double scale = layer.y.scale[j], slope = layer.slopes[j];
    const double per_scale = 1 / (scale * scale), per_slope = 1 / (slope * slope);
    of_weight.squared_length += layer.sums[j] * per_slope;
    of_weight.squared_size += layer.sums[cols + j] * per_scale;
    if (bias == nullptr) continue;
    const double gradient = layer.loop.bias_gradient[j];
    const double offset = double{bias[j]} + layer.sums[2 * cols + j] - layer.y.centre[j];
    of_bias.squared_length += gradient * gradient * per_slope;
    of_bias.squared_size += offset * offset * per_scale;
  }
  return {of_weight, of_bias};
}

const StandardStep::Sums& StandardStep::sums() {
  if (!sums_ && start_.weight.device().is_cpu()) sums_ = sums_on_cpu();
  if (!sums_) {
    detail::Readout readout;
    request(readout);
    readout.read();
    receive(readout);
  }
  return *sums_;
}

bool StandardStep::has_finite_sums() {
  return std::ranges::all_of(sums(), [](const RowSums& part) {
    return std::isfinite(part.squared_length + part.squared_size);
  });
}

void StandardStep::scale_gradient(double factor) {
  gradient_.weight = gradient_.weight * factor;
  if (gradient_.bias.defined()) gradient_.bias = gradient_.bias * factor;
  sums_.reset();
}

void StandardStep::plan(const Hypergrad& weight, const Hypergrad* bias, bool has_least_size,
                        const Pace& pace) {
  // The exit's gradient is divided by the slopes instead of the unit.
  const NoGrad guard;
  const bool is_exit = frames_.targets.defined();
  double unit = is_exit ? 1.0 : pace.unit;
  if (is_extreme_unit(unit)) scale_gradient(1 / std::exchange(unit, 1.0));
  if (!has_finite_sums()) {
    scale_gradient(kShrinkOfHugeGradient);
    unit *= kShrinkOfHugeGradient;
  }

  // The exit's bias begins at its optimum, the targets' mean. For uncorrelated columns, the squares
  // of an output's best weights add up to its R², so a sum above 1 shows that they cancel.
  const bool is_least_squares = is_exit && has_least_size && !slopes_.defined();
  const auto cols = static_cast<double>(start_.weight.cols());
  const double least = has_least_size ? kLeastSizeOfEntry * kLeastSizeOfEntry * cols : 0;
  const std::array tapes{&weight, bias};
  for (std::size_t i = 0; i < tapes.size() && tapes[i] != nullptr; ++i) {
    RowSums part = sums()[i];
    const Role role{.is_near_optimum = i == 1 && is_exit,
                    .cancellation = is_least_squares && i == 0
                                        ? std::clamp(part.squared_size / cols - 1, 0.0, 1.0)
                                        : 0.0};
    part.squared_size = std::max(part.squared_size, least);
    rates_[i] = bounded_rate(*tapes[i], part, unit, pace, role);
    const double length = rates_[i].rate * std::sqrt(part.squared_length);
    if (!has_finite_sums() || !(length < detail::kLongestSafeStep)) {
      fail(Errc::non_finite, "apply",
           "the updated weights of a Linear layer would overflow. Lower the learning rate, or "
           "look for huge values in its weights and inputs");
    }
  }
}

void StandardStep::take_on_cpu(const LinearValues& parameters) const {
  const HostLayer layer(start_, gradient_, frames_, slopes_);
  const std::int64_t cols = layer.shape.cols;
  float *shift = layer.sums, *factors = layer.sums + cols;
  for (std::int64_t j = 0; j < cols; ++j) {
    factors[j] = static_cast<float>(-rates_[0].rate * layer.y.scale[j] / layer.slopes[j]);
  }
  float* weights = elements_of(parameters.weight);
  for_column_ranges(layer.shape, [&](ColumnRange range) {
    column_loops().step(range, layer.loop, factors, weights, shift);
  });
  if (!start_.bias.defined()) return;

  const float* bias = elements_of(start_.bias);
  float* next = elements_of(parameters.bias);
  for (std::int64_t j = 0; j < cols; ++j) {
    const double rate = rates_[1].rate * layer.y.scale[j] / layer.slopes[j];
    next[j] = static_cast<float>(bias[j] - (rate * layer.loop.bias_gradient[j] + shift[j]));
  }
}

void StandardStep::take(LinearValues parameters, Hypergrad& weight, Hypergrad* bias) {
  const NoGrad guard;
  const NoInterrupt whole;
  const DeviceId device = parameters.weight.device();
  if (device.is_cpu()) {
    take_on_cpu(parameters);
  } else {
    if (start_.weight.device().is_cpu()) {
      take_on_cpu(start_);
    } else {
      run_on_gpu(ColumnPass::step,
                 {start_.weight, start_.bias, frames_.inputs, frames_.targets, gradient_.weight,
                  gradient_.bias, slopes_},
                 {rates_[0].rate, rates_[1].rate});
    }
    if (start_.weight.buffer() != parameters.weight.buffer()) {
      parameters.weight.copy_(start_.weight);
      if (start_.bias.defined()) parameters.bias.copy_(start_.bias);
    }
  }

  TapeRows::end_step(weight, TapeRows::blank(weight, device), rates_[0].relative_gradient);
  if (bias != nullptr) {
    TapeRows::end_step(*bias, TapeRows::blank(*bias, device), rates_[1].relative_gradient);
  }
}

}  // namespace spiraltorch::train
