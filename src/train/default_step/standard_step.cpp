#include "train/default_step/standard_step.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <limits>
#include <utility>
#include <vector>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "train/default_step/column_ranges.hpp"
#include "zspace/tape_rows.hpp"

namespace spiraltorch::detail {
namespace {

using zspace::elements_of;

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
  zspace::LayerLoop loop{};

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

  LinearValues out{Tensor::empty(rows, cols)};
  const zspace::RebaseLoop loop{
      elements_of(values.weight), row_factors, column_factors, former_x.centre, x.centre,
      elements_of(out.weight),    shift};
  zspace::for_column_ranges(
      {rows, cols}, [&](zspace::ColumnRange range) { zspace::column_loops().rebase(range, loop); });
  if (!values.bias.defined()) return out;

  out.bias = Tensor::empty(1, cols);
  const float* bias = elements_of(values.bias);
  float* next = elements_of(out.bias);
  for (std::int64_t j = 0; j < cols; ++j) {
    const double offset = double{bias[j]} + shift[j] - former_y.centre[j];
    next[j] = static_cast<float>(offset * column_factors[j] + y.centre[j] - shift[cols + j]);
  }
  return out;
}

// Returns W′ and b′, by operations.
LinearValues to_standard(LinearValues values, const Frames& frames) {
  auto& [weight, bias] = values;
  if (const Tensor& x = frames.inputs; x.defined()) {
    if (bias.defined()) bias = bias + x.row(0).matmul(weight);
    weight = weight * x.row(1).transpose();
  }
  if (const Tensor& y = frames.targets; y.defined()) {
    const Tensor scale = y.row(1);
    if (bias.defined()) bias = (bias - y.row(0)) / scale;
    weight = weight / scale;
  }
  return values;
}

LinearValues from_standard(LinearValues values, const Frames& frames) {
  auto& [weight, bias] = values;
  if (const Tensor& y = frames.targets; y.defined()) {
    const Tensor scale = y.row(1);
    weight = weight * scale;
    if (bias.defined()) bias = bias * scale + y.row(0);
  }
  if (const Tensor& x = frames.inputs; x.defined()) {
    weight = weight / x.row(1).transpose();
    if (bias.defined()) bias = bias - x.row(0).matmul(weight);
  }
  return values;
}

}  // namespace

LinearValues rebased(const LinearValues& values, const Frames& from, const Frames& to) {
  if (values.weight.device().is_cpu()) return rebased_on_cpu(values, from, to);
  const NoGrad guard;
  return from_standard(to_standard(values, from), to);
}

StandardStep::StandardStep(LinearValues start, LinearValues gradient, Frames frames,
                           const Tensor& slopes)
    : start_(std::move(start)), gradient_(std::move(gradient)), frames_(std::move(frames)) {
  if (slopes.defined()) slopes_ = slopes.to(start_.weight.device());
}

void StandardStep::request(Readout& readout) {
  const NoGrad guard;
  const bool has_bias = start_.bias.defined();

  // Bring the gradient to standard coordinates, and from there to a change of the raw values.
  LinearValues standard = gradient_;
  direction_ = gradient_;
  if (const Tensor& x = frames_.inputs; x.defined()) {
    const Tensor inverse = x.row(2).transpose();
    if (has_bias) standard.weight = standard.weight - x.row(0).transpose().matmul(standard.bias);
    standard.weight = standard.weight * inverse;
    direction_.weight = standard.weight * inverse;
  }
  if (frames_.targets.defined()) {
    const Tensor scale = frames_.targets.row(1);
    const Tensor slopes = slopes_.defined() ? slopes_ : scale;
    standard = {standard.weight / slopes, has_bias ? standard.bias / slopes : Tensor()};
    if (slopes_.defined()) {
      const Tensor factors = scale / slopes;
      direction_ = {direction_.weight * factors, has_bias ? direction_.bias * factors : Tensor()};
    }
    requests_[4] = readout.add_sums(scale.sqrt() * slopes.sqrt());
  }

  const LinearValues values = to_standard(start_, frames_);
  requests_[0] = readout.add_sums(standard.weight);
  requests_[1] = readout.add_sums(values.weight);
  if (has_bias) {
    requests_[2] = readout.add_sums(standard.bias);
    requests_[3] = readout.add_sums(values.bias);
  }
}

void StandardStep::receive(const Readout& readout) {
  const auto squares = [&](std::size_t request) {
    if (!requests_[request]) return 0.0;
    const TensorSums& found = readout.sums(*requests_[request]);
    return found.is_ordinary ? found.squares : std::numeric_limits<double>::infinity();
  };
  const auto entries = static_cast<double>(start_.weight.size());
  const auto cols = static_cast<double>(start_.weight.cols());
  sums_ = Sums{{RowSums{squares(0), squares(1), entries}, RowSums{squares(2), squares(3), cols}},
               requests_[4] ? squares(4) / cols : 1.0};
}

StandardStep::Sums StandardStep::sums_on_cpu() const {
  const HostLayer layer(start_, gradient_, frames_, slopes_);
  zspace::for_column_ranges(layer.shape, [&](zspace::ColumnRange range) {
    zspace::column_loops().measure(range, layer.loop, layer.sums);
  });

  const std::int64_t cols = layer.shape.cols;
  const float* bias = start_.bias.defined() ? elements_of(start_.bias) : nullptr;
  RowSums of_weight{.entries = static_cast<double>(layer.shape.size())};
  RowSums of_bias{.entries = static_cast<double>(cols)};
  double products = 0.0;
  for (std::int64_t j = 0; j < cols; ++j) {
    const double scale = layer.y.scale[j], slope = layer.slopes[j];
    const double per_scale = 1 / (scale * scale), per_slope = 1 / (slope * slope);
    products += scale * slope;
    of_weight.squared_length += layer.sums[j] * per_slope;
    of_weight.squared_size += layer.sums[cols + j] * per_scale;
    if (bias == nullptr) continue;
    const double gradient = layer.loop.bias_gradient[j];
    const double offset = double{bias[j]} + layer.sums[2 * cols + j] - layer.y.centre[j];
    of_bias.squared_length += gradient * gradient * per_slope;
    of_bias.squared_size += offset * offset * per_scale;
  }
  return {{of_weight, of_bias}, products / static_cast<double>(cols)};
}

const StandardStep::Sums& StandardStep::sums() {
  if (!sums_ && start_.weight.device().is_cpu()) sums_ = sums_on_cpu();
  if (!sums_) {
    Readout readout;
    request(readout);
    readout.read();
    receive(readout);
  }
  return *sums_;
}

double StandardStep::unit() { return sums().unit; }

bool StandardStep::has_finite_sums() {
  return std::ranges::all_of(sums().parts, [](const RowSums& part) {
    return std::isfinite(part.squared_length + part.squared_size);
  });
}

void StandardStep::scale_gradient(double factor) {
  gradient_.weight = gradient_.weight * factor;
  if (gradient_.bias.defined()) gradient_.bias = gradient_.bias * factor;
  sums_.reset();
}

void StandardStep::plan(const Hypergrad& weight, const Hypergrad* bias, const Pace& pace) {
  // The exit's gradient is divided by the slopes instead of the unit.
  const NoGrad guard;
  double unit = frames_.targets.defined() ? 1.0 : pace.unit;
  if (is_extreme_unit(unit)) scale_gradient(1 / std::exchange(unit, 1.0));
  if (!has_finite_sums()) {
    scale_gradient(kShrinkOfHugeGradient);
    unit *= kShrinkOfHugeGradient;
  }

  const auto cols = static_cast<double>(start_.weight.cols());
  const double least = frames_.inputs.defined() ? kLeastSizeOfEntry * kLeastSizeOfEntry * cols : 0;
  const std::array tapes{&weight, bias};
  for (std::size_t i = 0; i < tapes.size() && tapes[i] != nullptr; ++i) {
    RowSums part = sums().parts[i];
    part.squared_size = std::max(part.squared_size, least);
    relative_gradients_[i] = relative_length(part) / unit;
    rates_[i] = default_rate(TapeRows::values(*tapes[i]), relative_gradients_[i], pace) / unit;
    if (!has_finite_sums() || !(rates_[i] * std::sqrt(part.squared_length) < kLongestSafeStep)) {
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
    factors[j] = static_cast<float>(-rates_[0] * layer.y.scale[j] / layer.slopes[j]);
  }
  float* weights = elements_of(parameters.weight);
  zspace::for_column_ranges(layer.shape, [&](zspace::ColumnRange range) {
    zspace::column_loops().step(range, layer.loop, factors, weights, shift);
  });
  if (!start_.bias.defined()) return;

  const float* bias = elements_of(start_.bias);
  float* next = elements_of(parameters.bias);
  for (std::int64_t j = 0; j < cols; ++j) {
    const double rate = rates_[1] * layer.y.scale[j] / layer.slopes[j];
    next[j] = static_cast<float>(bias[j] - (rate * layer.loop.bias_gradient[j] + shift[j]));
  }
}

void StandardStep::take_on_gpu(LinearValues parameters) const {
  const bool is_rebased = start_.weight.buffer() != parameters.weight.buffer();
  if (is_rebased) parameters.weight.copy_(start_.weight);
  parameters.weight.add_scaled_inplace(direction_.weight, -rates_[0]);
  if (!start_.bias.defined()) return;

  if (is_rebased) parameters.bias.copy_(start_.bias);
  Tensor change = direction_.bias * -rates_[1];
  if (frames_.inputs.defined()) {
    change.add_scaled_inplace(frames_.inputs.row(0).matmul(direction_.weight), rates_[0]);
  }
  parameters.bias.add_scaled_inplace(change, 1.0);
}

void StandardStep::take(LinearValues parameters, Hypergrad& weight, Hypergrad* bias) {
  const NoGrad guard;
  const NoInterrupt whole;
  const DeviceId device = parameters.weight.device();
  device.is_cpu() ? take_on_cpu(parameters) : take_on_gpu(std::move(parameters));
  TapeRows::end_step(weight, TapeRows::blank(weight, device), relative_gradients_[0]);
  if (bias != nullptr) {
    TapeRows::end_step(*bias, TapeRows::blank(*bias, device), relative_gradients_[1]);
  }
}

}  // namespace spiraltorch::detail
