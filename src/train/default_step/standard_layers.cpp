#include "train/default_step/standard_layers.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>
#include <numeric>
#include <unordered_set>
#include <utility>

#include "base/type.hpp"
#include "nn/parameter_history.hpp"
#include "ops/linear.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/nn/linear.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/recording.hpp"
#include "tensor/host_copy.hpp"
#include "train/pending_gradient.hpp"
#include "train/ranks/distribution.hpp"
#include "zspace/tape_rows.hpp"

namespace spiraltorch::train {
namespace {

using detail::LayerStatistics;
using detail::RunningMoments;

// These constants were chosen on thirty public tables. Statistics of this many rows are settled: a
// layer's youth ends with the epoch, and a further fit gathers new ones.
constexpr std::int64_t kSettledRows = 1024;
// Trained weights take shorter steps until their entries have seen this many rows.
constexpr double kWarmUpRows = 256;
// With fewer rows in a batch, a further fit's least step shrinks in proportion.
constexpr double kRowsOfFullFloor = 32;

// Returns `value` as a tensor whose gradient goes to the parameter, or without one the parameter.
Tensor in_place_of(const nn::Parameter& parameter, const Tensor& value) {
  if (!value.defined()) return parameter;
  return record(value.detach(), "linear", {parameter}, {}, [](const BackwardContext& c) {
    return std::vector<std::optional<Tensor>>{c.gradient};
  });
}

// Returns the loss's gradient at this error, on the scale on which the mean squared error's is the
// error itself. No parameter gets a gradient from it, not even one that the loss penalises.
Tensor slopes_at(const nn::Loss& loss, const Tensor& target, const Tensor& error) {
  Tensor prediction = target + error;
  prediction.requires_grad_();
  const Tensor value = loss.forward(prediction, target);
  const Tensor factor = Tensor(1, 1, {.device = value.device()}) + 0.5 * double(target.size());
  const bool is_usable = value.requires_grad() && value.size() == 1;
  const auto slopes = is_usable ? gradient_by(prediction, value, factor) : std::nullopt;
  return slopes ? *slopes : Tensor(target.rows(), target.cols(), {.device = target.device()});
}

// Returns whether the loss draws each prediction back to its target from both sides.
bool points_to_targets(const nn::Loss& loss, const Tensor& target) {
  std::vector<float> sizes = target.abs().amax(Axis::rows).data();
  for (float& size : sizes) size = size > 0 ? size / 2 : 1;
  const Tensor error(1, target.cols(), std::span<const float>(sizes), {.device = target.device()});
  return std::ranges::all_of(std::array{1.0F, -1.0F}, [&](float side) {
    return std::ranges::all_of(slopes_at(loss, target, error * side).data(),
                               [side](float slope) { return side * slope > 0; });
  });
}

bool is_squared_error(const nn::Loss& loss) {
  return exact_type<nn::MeanSquaredError>(loss) != nullptr;
}

void put_moments(Packet& own, const RunningMoments& moments) {
  own.put(moments.rows);
  own.put(moments.mass);
  put_tensor(own, moments.values);
}

RunningMoments take_moments(Packet& from) {
  return {from.take<std::int64_t>(), from.take<double>(), take_tensor(from)};
}

// Turns the moments of images' columns into those of a window's: each has its channel's.
RunningMoments moments_of_windows(RunningMoments images, const nn::Conv2d& layer) {
  if (images.empty()) return images;
  const std::int64_t channels = layer.in_channels() / layer.options().groups;
  const auto by_pixels = [&](std::int64_t kind) {
    return images.values.row(kind).reshape(-1, channels);
  };
  const Tensor means = by_pixels(0), mean = means.mean(Axis::rows), shifts = means - mean;
  const Tensor of_channels =
      Tensor::cat_rows(std::vector{mean, (by_pixels(1) + shifts * shifts).mean(Axis::rows),
                                   by_pixels(2).amin(Axis::rows), by_pixels(3).amax(Axis::rows)});
  const auto taps = static_cast<std::size_t>(layer.weight().rows() / channels);
  images.values = Tensor::cat_cols(std::vector(taps, of_channels));
  return images;
}

// Adds the batch to one side of a layer. A side that got no rows has lost its role.
RunningMoments continued(RunningMoments& known, const RunningMoments& seen) {
  if (seen.empty()) return {};
  known = known.to(seen.values.device());
  return detail::merged(known, seen);
}

}  // namespace

detail::LinearValues StandardLayers::Layer::parameters() const {
  return {weight, steps_bias ? Tensor(*bias) : Tensor()};
}

LayerStatistics StandardLayers::Layer::known() const {
  const auto& stored = now.stored.statistics;
  if (stored == nullptr) return {};
  if (!now.is_new_fit) return *stored;
  if (detail::steps_taken(weight) == 0) return {};  // the count was reset, for a new task
  if (stored->rows() < kSettledRows) {
    return {.inputs = stored->inputs,
            .targets = stored->targets,
            .earlier_inputs = stored->earlier_inputs};
  }
  return {.earlier_inputs = detail::merged(stored->earlier_inputs, stored->inputs)};
}

void StandardLayers::Layer::settle() {
  if (std::exchange(now.is_settled, true)) return;
  LayerStatistics before = known();
  LayerStatistics& after = now.statistics;
  after = {continued(before.inputs, now.seen.inputs), continued(before.targets, now.seen.targets)};
  after.is_no_regression = now.seen.is_no_regression;
  if (!after.inputs.empty()) {
    after.earlier_inputs = before.earlier_inputs.to(after.inputs.values.device());
  }
  if (!after.targets.empty()) {
    after.slopes = before.slopes;
    after.probed_at = before.probed_at;
  }
  const DeviceId device = weight.device();
  now.frames = detail::frames_of(after, is_centred, device);

  // Values that were trained in one role have no standard coordinates in another.
  const bool is_initial = now.stored.statistics == nullptr || now.stored.statistics->rows() == 0;
  const bool keeps_roles = before.inputs.empty() == after.inputs.empty() &&
                           before.targets.empty() == after.targets.empty();
  now.rebased = {};
  if (now.stored.is_young && after.rows() > 0 && (is_initial || keeps_roles)) {
    const auto former = detail::frames_of(before, is_centred, device);
    now.rebased = detail::rebased(parameters(), former, now.frames);
  }
}

Tensor StandardLayers::Layer::product(const Call& call) const {
  const Tensor shift = bias ? in_place_of(*bias, now.rebased.bias) : Tensor();
  const Tensor matrix = in_place_of(weight, now.rebased.weight);
  const Tensor* offset = bias ? &shift : nullptr;
  return call.convolution != nullptr
             ? call.convolution->convolve(call.input, matrix, offset, call.relu)
             : ops::linear(call.input, matrix, offset, call.relu);
}

void StandardLayers::list(const nn::Module& module, std::span<const nn::Parameter> stepped) {
  layers_.clear();
  by_parameter_.clear();
  if (stepped.empty()) return;

  // A parameter that several layers share belongs to the first.
  std::unordered_set<std::uintptr_t> free;
  for (const nn::Parameter& parameter : stepped) free.insert(parameter.identity());
  const auto add_layer = [&](const auto* layer, bool may_centre) {
    if (layer == nullptr || free.erase(layer->weight().identity()) == 0) return;
    const bool steps_bias = layer->bias() && free.erase(layer->bias()->identity()) > 0;
    by_parameter_.emplace(layer->weight().identity(), layers_.size());
    if (steps_bias) by_parameter_.emplace(layer->bias()->identity(), layers_.size());
    layers_.push_back({layer->weight(), layer->bias(), steps_bias, steps_bias && may_centre});
  };
  const auto add = [&](const nn::Module& part) {
    add_layer(exact_type<nn::Linear>(part), true);
    add_layer(exact_type<nn::Conv2d>(part), false);
  };
  add(module);
  for (const nn::ModulePtr& part : module.descendants()) add(*part);
}

void StandardLayers::read_coordinates() {
  for (Layer& layer : layers_) {
    layer.now = {.stored = nn::coordinates_of(layer.weight)};
    bool& is_young = layer.now.stored.is_young;
    is_young = is_young && (!layer.steps_bias || nn::coordinates_of(*layer.bias).is_young);
    layer.now.is_new_fit = layer.now.stored.statistics != nullptr &&
                           detail::use_of(nn::ensure_step_tape(layer.weight)).recent_steps == 0;
  }
}

void StandardLayers::begin(const Batch& batch, const nn::Loss& loss) {
  batch_ = &batch;
  loss_ = &loss;
  is_pooled_ = has_steps_ = false;
  frozen_unit_ = 0.0;
  weights_ = batch.weight && !layers_.empty() ? batch.weight->data() : std::vector<float>();
  read_coordinates();
}

Tensor StandardLayers::on_call(const Call& call) {
  const auto found = by_parameter_.find(call.weight.identity());
  if (found == by_parameter_.end()) return on_frozen_call(call);
  Layer& layer = layers_[found->second];
  const auto& bias = call.bias;
  if (bias ? !layer.bias || !layer.bias->is_same(*bias) : layer.bias.has_value()) return {};
  if (!grad_enabled() || is_pooled_) return layer.product(call);

  observe(layer, call);
  Tensor out = layer.product(call);
  layer.now.result = call.relu || call.convolution != nullptr ? nullptr : out.impl()->node;
  return out;
}

Tensor StandardLayers::on_frozen_call(const Call& call) {
  if (call.relu || call.convolution != nullptr) return {};
  if (!call.input.requires_grad() || call.weight.requires_grad()) return {};
  auto known = nn::coordinates_of(call.weight).statistics;
  if (known == nullptr || known->targets.empty()) return {};

  const Tensor bias = call.bias ? Tensor(*call.bias) : Tensor();
  Tensor out = ops::linear(call.input, call.weight, bias.defined() ? &bias : nullptr, false);
  frozen_ = {std::move(known), out.impl()->node, bias.defined()};
  return out;
}

// Returns the unit of the loss that a frozen exit has kept from its training, or 0.
double StandardLayers::unit_of_frozen_exit(const Tensor& output) {
  const auto [known, result, has_bias] = std::exchange(frozen_, {});
  const bool is_exit = result != nullptr && result == output.impl()->node &&
                       output.shape() == batch_->target.shape();
  if (!is_exit || !(is_squared_error(*loss_) || known->slopes.defined())) return 0.0;

  const auto scales = detail::frames_of(*known, has_bias, output.device()).targets.row(1).data();
  const auto slopes = is_squared_error(*loss_) ? scales : known->slopes.data();
  const double products = std::transform_reduce(scales.begin(), scales.end(), slopes.begin(), 0.0,
                                                std::plus(), std::multiplies<double>());
  return products / static_cast<double>(scales.size());
}

void StandardLayers::observe(Layer& layer, const Call& call) {
  const Tensor& input = call.input;
  Progress& now = layer.now;
  now.input = input;
  now.is_inner = now.is_inner || input.requires_grad();
  if (!now.is_inner) {
    RunningMoments own = detail::moments_of(detail::HostCopy::or_same(input), weights_);
    if (call.convolution != nullptr) own = moments_of_windows(own, *call.convolution);
    now.seen.inputs = now.seen.inputs.empty() ? own : detail::merged(now.seen.inputs, own);
  }
  now.is_settled = false;
  if (++now.calls > 1 || !now.stored.is_young) return;

  // The last step's exit will most likely be this one's. Otherwise `forward` corrects that.
  const bool was_exit = now.stored.statistics != nullptr && !now.stored.statistics->targets.empty();
  if (was_exit && batch_->target.shape() == Shape{input.rows(), layer.weight.cols()}) {
    now.seen.targets = detail::moments_of(batch_->target.detach(), weights_);
  }
  layer.settle();
}

Tensor StandardLayers::counted_targets(DeviceId device) const {
  if (!batch_->target.defined()) return {};
  return detail::counted_rows(lent_to(batch_->target, device), weights_);
}

bool StandardLayers::is_regression(Layer& layer) const {
  if (is_squared_error(*loss_)) return true;
  if (exact_type<nn::CrossEntropy>(*loss_) != nullptr ||
      exact_type<nn::BinaryCrossEntropy>(*loss_) != nullptr) {
    return false;
  }
  const LayerStatistics known = layer.known();
  const bool is_one =
      known.slopes.defined() || (!known.is_no_regression &&
                                 points_to_targets(*loss_, counted_targets(layer.weight.device())));
  layer.now.seen.is_no_regression = !is_one;
  return is_one;
}

Tensor StandardLayers::forward(nn::Module& module, const Tensor& input) {
  const bool is_weightless =
      !weights_.empty() && std::ranges::none_of(weights_, [](float w) { return w > 0; });
  const auto call = [&] { return unsqueezed(module(input), *batch_); };
  if (layers_.empty() || (is_weightless && !is_pooled_)) return call();
  Tensor output = [&] {
    const Scope watching(*this);
    return call();
  }();
  const double frozen_unit = unit_of_frozen_exit(output);
  if (is_pooled_) return output;
  frozen_unit_ = frozen_unit;

  // Only now is it known which layer returned the prediction, and which were called again.
  for (Layer& layer : layers_) {
    Progress& now = layer.now;
    if (now.is_inner) now.seen.inputs = {};
    const bool is_exit = now.calls == 1 && now.result != nullptr &&
                         now.result == output.impl()->node && output.size() > 0 &&
                         output.shape() == batch_->target.shape() && is_regression(layer);
    now.is_settled = now.is_settled && !now.seen.is_no_regression;
    if (is_exit != now.seen.targets.empty()) continue;
    now.seen.targets =
        is_exit ? detail::moments_of(batch_->target.detach(), weights_) : RunningMoments{};
    now.is_settled = false;
    if (is_exit && now.stored.is_young) {
      layer.settle();
      output = detail::marked(layer.product({layer.weight, layer.bias, now.input, false}),
                              detail::mark_of(output));
    }
  }
  return output;
}

void StandardLayers::put(Packet& own) const {
  own.put(frozen_unit_);
  for (const Layer& layer : layers_) {
    own.put(layer.now.calls);
    put_moments(own, layer.now.seen.inputs);
    put_moments(own, layer.now.seen.targets);
  }
}

bool StandardLayers::pool(Packets& all) {
  is_pooled_ = true;
  for (Packet& from : all) frozen_unit_ = std::max(frozen_unit_, from.take<double>());
  bool has_changed = false;
  for (Layer& layer : layers_) {
    Progress& now = layer.now;
    now.calls = 0;
    now.seen.inputs = now.seen.targets = {};
    for (Packet& from : all) {
      now.calls += from.take<int>();
      now.seen.inputs = detail::merged(now.seen.inputs, take_moments(from));
      now.seen.targets = detail::merged(now.seen.targets, take_moments(from));
    }
    now.is_settled = false;
    if (now.calls > 0) layer.settle();
    has_changed = has_changed || now.rebased.weight.defined();
  }
  return has_changed;
}

void StandardLayers::end_forward(distributed::Group* group) {
  for (Layer& layer : layers_) {
    layer.now.input = Tensor();
    if (layer.now.calls == 0) continue;
    layer.settle();
    LayerStatistics& known = layer.now.statistics;
    if (known.targets.empty() || is_squared_error(*loss_)) {
      known.slopes = Tensor();
    } else if (!known.slopes.defined() || known.targets.rows >= 2 * known.probed_at) {
      probe(layer, group);
    }
  }
}

// Measures the loss's mean slope at an error of one deviation, over the rows of all ranks.
void StandardLayers::probe(Layer& layer, distributed::Group* group) const {
  const Tensor scale = layer.now.frames.targets.row(1);
  const auto put_sums = [&](Packet& own) {
    const Tensor target = counted_targets(scale.device());
    const bool has_rows = target.defined() && target.cols() == scale.cols();
    own.put(has_rows ? target.rows() : 0);
    put_tensor(own, has_rows ? slopes_at(*loss_, target, scale).abs().sum(Axis::rows) : Tensor());
  };
  Packets all(1);
  group != nullptr ? void(all = group->gather_results(put_sums)) : put_sums(all.front());
  Tensor sums(1, scale.cols(), kOnHost);
  std::int64_t rows = 0;
  for (Packet& from : all) {
    rows += from.take<std::int64_t>();
    if (const Tensor part = take_tensor(from); part.defined()) sums = sums + part;
  }

  // A column that the loss ignores in this batch gets the slope of the squared error.
  std::vector<float> slopes = (sums / static_cast<double>(rows)).data();
  const auto usable = [](float slope, float usual) { return std::isnormal(slope) ? slope : usual; };
  std::ranges::transform(slopes, scale.data(), slopes.begin(), usable);
  LayerStatistics& known = layer.now.statistics;
  known.slopes = Tensor(1, scale.cols(), std::span<const float>(slopes), kOnHost);
  known.probed_at = known.targets.rows;
}

void StandardLayers::prepare_steps() {
  if (std::exchange(has_steps_, true)) return;
  if (batch_ == nullptr) read_coordinates();
  for (Layer& layer : layers_) {
    Progress& now = layer.now;
    const DeviceId device = layer.weight.device();
    if (now.calls == 0 && now.stored.statistics != nullptr) {
      now.statistics = *now.stored.statistics;
      now.frames = detail::frames_of(now.statistics, layer.is_centred, device);
    }

    // A tape with a target to approach takes its ordinary step.
    const auto has_targets = [](const nn::Parameter& p) {
      return p.tape() != nullptr && !p.tape()->targets().empty();
    };
    if (now.statistics.rows() == 0 || !has_gradient(layer.weight) || has_targets(layer.weight) ||
        (layer.steps_bias && has_targets(*layer.bias))) {
      continue;
    }
    const auto gradient = [device](const nn::Parameter& p) {
      const auto own = p.grad();
      return own ? brought_to(*own, device) : Tensor(p.rows(), p.cols(), {.device = device});
    };
    now.step.emplace(now.rebased.weight.defined() ? now.rebased : layer.parameters(),
                     detail::LinearValues{gradient(layer.weight),
                                          layer.steps_bias ? gradient(*layer.bias) : Tensor()},
                     now.frames, now.statistics.slopes);
  }
}

void StandardLayers::forget_steps() {
  if (!std::exchange(has_steps_, false)) return;
  for (Layer& layer : layers_) layer.now.step.reset();
}

void StandardLayers::request(detail::Readout& readout) {
  prepare_steps();
  for (Layer& layer : layers_) {
    if (layer.now.step) layer.now.step->request(readout);
  }
}

void StandardLayers::receive(const detail::Readout& readout) {
  for (Layer& layer : layers_) {
    if (layer.now.step) layer.now.step->receive(readout);
  }
}

detail::Pace StandardLayers::pace(StepResult& result) {
  prepare_steps();
  detail::Pace out{.weight = result.weight_factor};
  if (batch_ != nullptr) out.floor = std::min(1.0, double(result.rows) / kRowsOfFullFloor);
  if (frozen_unit_ > 0) {
    out.unit = result.unit = frozen_unit_;
    result.has_standard_targets = true;
  }
  for (Layer& layer : layers_) {
    Progress& now = layer.now;
    if (!now.step) continue;
    if (!now.statistics.targets.empty() && !std::exchange(result.has_standard_targets, true)) {
      out.unit = result.unit = now.step->unit();
    }
    if (now.statistics.inputs.empty()) continue;
    result.has_standard_inputs = true;
    if (now.calls > 0 && !now.rebased.weight.defined()) {
      const double part = static_cast<double>(now.statistics.inputs.rows) / kWarmUpRows;
      out.share = std::min(out.share, part * part);
    }
  }
  return out;
}

bool StandardLayers::steps(const nn::Parameter& parameter) const {
  const auto found = by_parameter_.find(parameter.identity());
  return found != by_parameter_.end() && layers_[found->second].now.step.has_value();
}

void StandardLayers::plan(const detail::Pace& pace) {
  const NoGrad guard;
  for (Layer& layer : layers_) {
    if (!layer.now.step) continue;
    layer.now.step->plan(nn::ensure_step_tape(layer.weight),
                         layer.steps_bias ? &nn::ensure_step_tape(*layer.bias) : nullptr, pace);
  }

  // These checks count as writes, so they follow all that is likely to fail.
  for (Layer& layer : layers_) {
    if (!layer.now.step) continue;
    check_inplace("apply", layer.weight);
    if (layer.steps_bias) check_inplace("apply", *layer.bias);
  }
}

void StandardLayers::take(const StepResult& result) {
  for (Layer& layer : layers_) {
    Progress& now = layer.now;
    nn::Coordinates next = now.stored;
    if (now.step) {
      now.step->take(layer.parameters(), nn::ensure_step_tape(layer.weight),
                     layer.steps_bias ? &nn::ensure_step_tape(*layer.bias) : nullptr);
    }
    if (now.calls > 0 && (now.step || now.statistics.rows() == 0)) {
      const bool has_any = now.statistics.rows() > 0 || now.statistics.is_no_regression;
      next = {now.rebased.weight.defined(),
              has_any ? std::make_shared<LayerStatistics>(std::move(now.statistics)) : nullptr};
    } else if (!now.step && result.norm > 0) {
      next = nn::coordinates_of(layer.weight);  // an ordinary step has ended its youth, if any
    }
    if (now.stored.is_young || next.statistics != now.stored.statistics) {
      if (layer.steps_bias) nn::set_coordinates(*layer.bias, {next.is_young});
      nn::set_coordinates(layer.weight, std::move(next));
    }
    now = {};
  }
  batch_ = nullptr;
  frozen_unit_ = 0.0;
}

void end_youth(const nn::NamedParameters& parameters) {
  for (const auto& [name, parameter] : parameters) {
    const auto [is_young, statistics] = nn::coordinates_of(parameter);
    if (is_young && statistics != nullptr && statistics->rows() >= kSettledRows) {
      nn::set_coordinates(parameter, {false, statistics});
    }
  }
}

}  // namespace spiraltorch::train
