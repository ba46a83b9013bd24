#include "train/default_step/standard_layers.hpp"

#include <algorithm>
#include <cmath>
#include <unordered_set>
#include <utility>

#include "base/type.hpp"
#include "nn/parameter_history.hpp"
#include "ops/linear.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/nn/linear.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "tensor/host_copy.hpp"
#include "train/default_step/prediction_source.hpp"
#include "train/pending_gradient.hpp"

namespace spiraltorch::train {
namespace {

// Trained weights take shorter steps until their entries have seen this many rows. It was chosen on
// thirty public tables.
constexpr double kWarmUpRows = 256;

// The random function with which a network begins persists away from its training rows. With this
// factor for its last weight, small tables are overfitted later. It was chosen on four of them.
constexpr double kStartOfLastLayer = 0.25;

// A hidden layer's inputs change with the first steps, however many rows these have. A table that
// begins at zero even makes them constant at first.
constexpr std::int64_t kSettledSteps = 16;

// Usual initialisers give weights of this range, and outputs too if the inputs are standardised.
bool is_ordinary_size(double size) { return size >= 0.01 && size <= 10; }

bool takes_points(const nn::Module& part) {
  const nn::LayerSpaces spaces = part.layer_spaces();
  return spaces.input && !spaces.takes_features;
}

bool has_settled_steps(const nn::Parameter& weight) {
  return nn::ensure_step_tape(weight).step_count() >= kSettledSteps;
}

// Returns `value` as a tensor whose gradient goes to the parameter, or without one the parameter.
Tensor in_place_of(const nn::Parameter& parameter, const Tensor& value) {
  if (!value.defined()) return parameter;
  return record(value.detach(), "linear", {parameter}, {}, [](const BackwardContext& c) {
    return std::vector<std::optional<Tensor>>{c.gradient};
  });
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
  return merged(known, seen);
}

}  // namespace

// One layer.

LinearValues StandardLayer::parameters() const {
  return {weight, steps_bias ? Tensor(*bias) : Tensor()};
}

// Trained weights would be disturbed by new coordinates for their hidden values.
bool StandardLayer::is_entry(bool has_loaded) const {
  if (!seen.is_inner) return true;
  if (!may_be_inner || seen.calls != 1) return false;
  const auto& stored = now.stored.statistics;
  return stored != nullptr ? !stored->inputs.empty() : now.is_young && !has_loaded;
}

bool StandardLayer::is_rescaled() const {
  return head != nullptr ? now.stays_young : now.rebased.weight.defined();
}

// Returns whether a weight like an initialiser's gives outputs that are far from the needed size.
bool StandardLayer::misfits() const {
  if (seen.outputs.empty() || now.statistics.rows() == 0) return false;
  const auto cols = static_cast<std::size_t>(weight.cols());
  const double size = std::sqrt(weight.detach().squared_l2_norm() / static_cast<double>(cols));
  if (size != 0 && !is_ordinary_size(size)) return false;

  const std::vector<float> moments = seen.outputs.values.data();
  const bool is_exit = now.frames.targets.defined();
  const std::vector<float> frame = is_exit ? now.frames.targets.data() : std::vector<float>();
  const std::size_t count = moments.size() / RunningMoments::kKinds;

  // The deviation of a few rows is too small by this factor once in about a thousand times.
  const auto freedom = static_cast<double>(seen.outputs.rows - 1);
  const double spread = freedom > 0 ? std::max(std::pow(1000.0, 1 / freedom), 10.0) : 10.0;
  double squares = 0;
  for (std::size_t j = 0; j < count; ++j) {
    const double centre = is_exit ? frame[j] : 0.0;
    const double room = is_exit ? std::max(spread * frame[count + j], std::abs(centre) / 2) : 1.0;
    squares += (std::pow(moments[j] - centre, 2) + moments[count + j]) / (room * room);
  }
  const double typical = std::sqrt(squares / static_cast<double>(count));
  return is_exit ? typical > 1 : !is_ordinary_size(typical);
}

nn::HeadScaling StandardLayer::scaling() const {
  nn::HeadScaling out = nn::scaling_of(*head);
  std::size_t at = 0;
  for (const Tensor& frame : {now.frames.inputs, now.frames.targets}) {
    for (const std::int64_t row : {0, 1}) {
      if (now.stays_young && frame.defined()) out[at] = frame.row(row);
      ++at;
    }
  }
  return out;
}

Tensor StandardLayer::output(const nn::LinearWatcher::Call& call) const {
  if (head != nullptr) return nn::scaled_output(*head, call.input, scaling());
  const Tensor shift = bias ? in_place_of(*bias, now.rebased.bias) : Tensor();
  const Tensor matrix = in_place_of(weight, now.rebased.weight);
  const Tensor* offset = bias ? &shift : nullptr;
  return call.convolution != nullptr
             ? call.convolution->convolve(call.input, call.image, matrix, offset, call.relu)
             : ops::linear(call.input, matrix, offset, call.relu);
}

RunningMoments StandardLayer::by_outputs(const Tensor& x, std::span<const float> weights) const {
  const std::int64_t cols = shares_targets ? 1 : weight.cols(), rows = x.size() / cols;
  if (rows == 0 || x.size() % cols != 0) return {};
  std::vector<float> of_rows;
  if (std::ssize(weights) == x.rows()) {
    for (std::int64_t i = 0; i < rows; ++i) {
      of_rows.push_back(weights[static_cast<std::size_t>(i * cols / x.cols())]);
    }
  }
  RunningMoments out = moments_of(detail::viewed(x.detach(), Shape{rows, cols}), of_rows);
  if (shares_targets && !out.empty()) {
    out.values = Tensor::cat_cols(std::vector(static_cast<std::size_t>(weight.cols()), out.values));
  }
  return out;
}

bool StandardLayer::trace_outputs(const Tensor& prediction) {
  const bool did_share = shares_targets;
  const std::array sizes{seen.last_input.sizes(), prediction.sizes()};
  if (weight.cols() == 1 || seen.result == prediction.impl()->node) {
    shares_targets = false;
    traced_sizes = {};
  } else if (std::exchange(traced_sizes, sizes) != sizes) {
    shares_targets = !has_outputs_in_turn(prediction, weight);
  }
  return shares_targets != did_share;
}

void StandardLayer::settle() {
  if (std::exchange(now.is_settled, true)) return;
  LayerStatistics& before = now.known;
  LayerStatistics& after = now.statistics;
  after = {continued(before.inputs, seen.inputs), continued(before.targets, seen.targets)};
  if (!after.inputs.empty()) {
    after.earlier_inputs = before.earlier_inputs.to(after.inputs.values.device());
  }
  if (!after.targets.empty()) {
    after.slopes = before.slopes;
    after.probed_at = before.probed_at;
  }
  now.frames = frames_of(after, is_centred, weight.device());

  // Values that were trained in one role have no standard coordinates in another.
  const bool is_initial = now.stored.statistics == nullptr || now.stored.statistics->rows() == 0;
  const bool keeps_roles = before.inputs.empty() == after.inputs.empty() &&
                           before.targets.empty() == after.targets.empty();
  now.stays_young = now.is_young && after.rows() > 0 && (is_initial || keeps_roles);
  now.rebased = {};
  const bool is_hidden = seen.is_inner && after.targets.empty();
  if (!now.stays_young || head != nullptr) return;
  if (is_hidden && before.inputs.rows >= kSettledRows && has_settled_steps(weight)) return;

  // An exit begins near the targets' mean, whatever its bias was.
  LinearValues values = parameters();
  if (is_initial && !after.targets.empty()) {
    if (steps_bias) values.bias = Tensor(1, weight.cols(), {.device = weight.device()});
    if (!is_alone) values.weight = weight.detach() * kStartOfLastLayer;
  }
  now.rebased = rebased(values, frames_of(before, is_centred, weight.device()), now.frames);
}

void StandardLayer::take(bool has_moved) {
  if (now.step) {
    now.step->take(parameters(), nn::ensure_step_tape(weight),
                   steps_bias ? &nn::ensure_step_tape(*bias) : nullptr);
  }

  // A graph may hold the buffers' former values, so they get new memory.
  if (head != nullptr && now.stays_young) {
    const nn::HeadScaling buffers = nn::scaling_of(*head), values = scaling();
    for (std::size_t i = 0; i < buffers.size(); ++i) {
      buffers[i].impl()->storage = values[i].clone().impl()->storage;
    }
  }

  nn::Coordinates next = now.stored;
  if (seen.calls > 0 && (now.step || head != nullptr || now.statistics.rows() == 0)) {
    next.is_young = now.stays_young;
    const bool is_kept = now.statistics.rows() > 0 && (now.step || now.stays_young);
    next.statistics = is_kept ? std::make_shared<LayerStatistics>(now.statistics) : nullptr;
  } else if (!now.step && has_moved) {
    next = nn::coordinates_of(weight);  // an ordinary step has ended its youth, if any
  }
  if (now.stored.is_young || next.statistics != now.stored.statistics) {
    nn::set_coordinates(weight, std::move(next));
  }
  seen = {};
  now = {};
}

// Least squares gives such a column the weight 0. A trained bias takes over its effect.
void StandardLayer::drop_constant_columns(const LayerStatistics& statistics) {
  const Tensor frame = brought_to(input_frame(statistics, is_centred), weight.device());
  const Tensor inverses = frame.row(2);
  if (inverses.device().is_cpu() && inverses.min().item() > 0) return;

  const Tensor kept =
      weight * ops::where(inverses > 0.0, inverses * 0.0 + 1.0, inverses).transpose();
  if (steps_bias) bias->add_scaled_inplace(frame.row(0).matmul(weight - kept), 1.0);
  weight.copy_(kept);
}

// The forward pass.

StandardLayers::StandardLayers(const nn::Module& module, std::span<const nn::Parameter> stepped) {
  if (stepped.empty()) return;
  std::vector<const nn::Module*> parts{&module};
  for (const nn::ModulePtr& part : module.descendants()) parts.push_back(part.get());

  // A parameter that several layers share belongs to the first.
  std::unordered_set<std::uintptr_t> free;
  for (const nn::Parameter& parameter : stepped) free.insert(parameter.identity());
  const auto add = [&](StandardLayer layer) {
    if (free.erase(layer.weight.identity()) == 0) return;
    by_parameter_.emplace(layer.weight.identity(), layers_.size());
    if (layer.head == nullptr) {
      layer.steps_bias = layer.bias && free.erase(layer.bias->identity()) > 0;
      layer.is_centred = layer.steps_bias;
    }
    if (layer.steps_bias) by_parameter_.emplace(layer.bias->identity(), layers_.size());
    layer.is_alone = stepped.size() == (layer.steps_bias ? 2U : 1U);
    layers_.push_back(std::move(layer));
  };
  for (const nn::Module* part : parts) {
    // The lengths of rows that enter a curved space are distances, which must not be rescaled.
    if (takes_points(*part) && !layers_.empty()) layers_.back().may_be_inner = false;
    if (const auto* linear = exact_type<nn::Linear>(*part)) {
      add({.weight = linear->weight(), .bias = linear->bias(), .may_be_inner = true});
    } else if (const auto* convolution = exact_type<nn::Conv2d>(*part)) {
      add({.weight = convolution->weight(), .bias = convolution->bias(), .is_convolution = true});
    } else if (const auto* head = exact_type<nn::HyperbolicHead>(*part)) {
      add({.weight = head->weight(), .bias = head->offset(), .is_centred = true, .head = head});
    }
  }
}

void StandardLayers::begin(bool has_loaded) {
  has_loaded_ = has_loaded;
  loss_as_written_.reset();
  for (StandardLayer& layer : layers_) {
    StandardLayer::Now& now = layer.now;
    layer.seen = {};
    now = {.stored = nn::coordinates_of(layer.weight)};
    now.known = statistics_for_step(layer.weight, now.stored.statistics.get());
    now.is_young = now.stored.is_young;
    now.is_written =
        !now.is_young && now.stored.statistics == nullptr && detail::steps_taken(layer.weight) == 0;
  }
}

void StandardLayers::forget_pass(bool is_first) {
  is_pooled_ = !is_first;
  is_stale_ = false;
  for (StandardLayer& layer : layers_) {
    layer.seen = {};
    if (is_pooled_) continue;
    layer.now.is_settled = layer.now.stays_young = false;
    layer.now.rebased = {};
  }
}

Tensor StandardLayers::on_call(const Call& call) {
  const auto found = by_parameter_.find(call.weight.identity());
  if (found == by_parameter_.end()) {
    has_fixed_scale_ |= call.input.requires_grad() && !call.weight.requires_grad();
    return {};
  }
  StandardLayer& layer = layers_[found->second];
  const auto& bias = call.bias;
  if (bias ? !layer.bias || !layer.bias->is_same(*bias) : layer.bias.has_value()) return {};
  if (layer.head != nullptr && !layer.now.is_young && !layer.now.is_written) {
    const auto& stored = layer.now.stored.statistics;
    has_fixed_scale_ |= stored != nullptr && !stored->targets.empty();
    return {};
  }
  if (!grad_enabled()) return layer.output(call);

  observe(layer, call);
  Tensor out = layer.output(call);
  if (call.relu || !may_be_regression(scene_->loss)) return out;
  out = traceable(out, layer.weight);
  layer.seen.result = out.impl()->node;
  return out;
}

void StandardLayers::observe(StandardLayer& layer, const Call& call) {
  StandardLayer::Seen& seen = layer.seen;
  const std::span<const float> weights = scene_->weights;
  ++seen.calls;
  seen.last_input = call.input;
  seen.is_inner = seen.is_inner || call.input.requires_grad();
  if (layer.is_entry(has_loaded_)) {
    RunningMoments own = moments_of(detail::HostCopy::or_same(call.input), weights);
    if (call.convolution != nullptr) own = moments_of_windows(own, *call.convolution);
    seen.inputs = seen.inputs.empty() ? own : merged(seen.inputs, own);
  } else {
    seen.inputs = {};
  }
  if (layer.now.is_written && !layer.now.is_young && !seen.is_inner && seen.calls == 1) {
    const NoGrad guard;
    const Call plain{call.weight, call.bias, call.input, false, call.convolution, call.image};
    seen.outputs = moments_of(layer.output(plain), weights);
  }
  if (is_pooled_) return;
  layer.now.is_settled = false;
  if (seen.calls > 1 || !layer.now.is_young) return;

  // The last step's exit will most likely be this one's. Otherwise `watch` corrects that.
  if (!layer.now.known.targets.empty()) {
    seen.targets = layer.by_outputs(scene_->batch.target, weights);
  }
  layer.settle();
}

Tensor StandardLayers::watch(const Scene& scene, LossUnit& unit,
                             const std::function<Tensor()>& call) {
  const auto is_positive = [](float weight) { return weight > 0; };
  if (!is_pooled_ && !scene.weights.empty() && std::ranges::none_of(scene.weights, is_positive)) {
    return call();
  }
  scene_ = &scene;
  has_fixed_scale_ = false;
  Tensor output = [&] {
    const Scope watching(*this);
    return call();
  }();

  // Only now is it known which layer has returned the prediction.
  auto last = std::ranges::find_if(layers_, [&](const StandardLayer& layer) {
    return layer.seen.result != nullptr && layer.seen.result == output.impl()->node;
  });
  for (auto layer = layers_.end(); last == layers_.end() && layer != layers_.begin();) {
    if ((--layer)->seen.result != nullptr && comes_from(output, layer->weight)) last = layer;
  }
  if (last != layers_.end() && last->seen.calls > 1) last = layers_.end();
  const bool is_linear = last != layers_.end() && last->head == nullptr;

  // Without a layer that gives the outputs the targets' scale, the weights themselves must grow to
  // it. In the loss's unit, their gradients would be too small for that.
  const bool has_exit = (last != layers_.end() || has_fixed_scale_) &&
                        unit.is_regression(scene, output, is_linear ? &last->now.known : nullptr);
  for (auto layer = layers_.begin(); layer != layers_.end(); ++layer) {
    assign_role(*layer, has_exit && layer == last, output);
    layer->seen.last_input = {};
    layer->seen.result.reset();
  }
  return output;
}

void StandardLayers::assign_role(StandardLayer& layer, bool is_exit, Tensor& output) {
  StandardLayer::Seen& seen = layer.seen;
  if (is_exit && layer.trace_outputs(output)) seen.targets = {};
  if (is_exit && layer.now.is_written && !layer.now.is_young) {
    seen.outputs = layer.by_outputs(output, scene_->weights);
  }
  if (is_exit != seen.targets.empty()) return;

  seen.targets =
      is_exit ? layer.by_outputs(scene_->batch.target, scene_->weights) : RunningMoments{};
  if (is_pooled_) return;
  layer.now.is_settled = false;
  if (!is_exit || !layer.now.is_young) return;

  // Rows that were returned unchanged can be replaced without another pass.
  layer.settle();
  is_stale_ = seen.result != output.impl()->node || layer.is_convolution;
  if (is_stale_) return;
  Tensor rows = layer.output({layer.weight, layer.bias, seen.last_input, false});
  output = detail::marked(detail::like(std::move(rows), output), detail::mark_of(output));
}

void StandardLayers::put(Packet& own) const {
  for (const StandardLayer& layer : layers_) {
    own.put(layer.seen.calls);
    own.put(layer.seen.is_inner);
    for (const RunningMoments& part : {layer.seen.inputs, layer.seen.targets, layer.seen.outputs}) {
      put_moments(own, part);
    }
  }
}

void StandardLayers::pool(Packets& all) {
  for (StandardLayer& layer : layers_) {
    StandardLayer::Seen& seen = layer.seen;
    seen = {};
    for (Packet& from : all) {
      seen.calls = std::max(seen.calls, from.take<int>());
      seen.is_inner |= from.take<bool>();
      for (RunningMoments* part : {&seen.inputs, &seen.targets, &seen.outputs}) {
        *part = merged(*part, take_moments(from));
      }
    }
    layer.now.is_settled = false;
  }
  settle();
}

// A layer's inputs are right only after the layers before it were rescaled by the right statistics.
std::int64_t StandardLayers::passes_to_agree() const {
  if (std::ranges::none_of(layers_, &StandardLayer::is_rescaled)) return 0;
  return 1 + std::ranges::count_if(layers_, [](const StandardLayer& layer) {
           return layer.is_rescaled() && layer.seen.is_inner && !layer.seen.inputs.empty();
         });
}

void StandardLayers::settle() {
  for (StandardLayer& layer : layers_) {
    if (layer.seen.calls > 0) layer.settle();
  }
}

// A loss alone does not tell initial weights from good ones that meet sorted rows or corrections.
bool StandardLayers::judge_written_weights(const std::function<double()>& loss) {
  // The layers that read data come first, because they change what the exit gets.
  for (const bool is_exit : {false, true}) {
    bool has_changed = false;
    for (StandardLayer& layer : layers_) {
      if (!layer.now.is_written || layer.seen.targets.empty() == is_exit) continue;
      if (layer.now.is_young || !layer.misfits()) continue;
      layer.now.is_young = has_changed = true;
    }
    if (!has_changed) continue;
    if (!loss_as_written_) loss_as_written_ = loss();
    return true;
  }

  // The written values stay if they were clearly better.
  const std::optional<double> as_written = std::exchange(loss_as_written_, {});
  if (!as_written || !(*as_written <= loss() / 2)) return false;
  for (StandardLayer& layer : layers_) {
    if (std::exchange(layer.now.is_written, false)) layer.now.is_young = false;
  }
  return true;
}

// The update.

Targets StandardLayers::exit() {
  for (StandardLayer& layer : layers_) {
    if (layer.head != nullptr || layer.now.statistics.targets.empty()) continue;
    if (layer.seen.calls == 0 && !layer.now.step) continue;
    return {&layer.now.statistics, layer.is_centred, layer.weight.device(), layer.shares_targets};
  }
  return {};
}

void StandardLayers::read_gradients() {
  for (StandardLayer& layer : layers_) {
    StandardLayer::Now& now = layer.now;
    if (layer.head != nullptr || !has_gradient(layer.weight)) continue;
    if (has_targets(layer.weight) || (layer.steps_bias && has_targets(*layer.bias))) continue;
    const DeviceId device = layer.weight.device();
    if (layer.seen.calls == 0 && now.stored.statistics != nullptr) {
      now.statistics = *now.stored.statistics;
      now.frames = frames_of(now.statistics, layer.is_centred, device);
    }
    if (now.statistics.rows() == 0) continue;

    const auto gradient = [device](const nn::Parameter& p) {
      const auto own = p.grad();
      return own ? brought_to(*own, device) : Tensor(p.rows(), p.cols(), {.device = device});
    };
    now.step.emplace(
        now.rebased.weight.defined() ? now.rebased : layer.parameters(),
        LinearValues{gradient(layer.weight), layer.steps_bias ? gradient(*layer.bias) : Tensor()},
        now.frames, now.statistics.slopes);
  }
}

void StandardLayers::forget_gradients() {
  for (StandardLayer& layer : layers_) layer.now.step.reset();
}

void StandardLayers::request(detail::Readout& readout) {
  for (StandardLayer& layer : layers_) {
    if (layer.now.step) layer.now.step->request(readout);
  }
}

void StandardLayers::receive(const detail::Readout& readout) {
  for (StandardLayer& layer : layers_) {
    if (layer.now.step) layer.now.step->receive(readout);
  }
}

double StandardLayers::share() const {
  double out = 1.0;
  for (const StandardLayer& layer : layers_) {
    if (!layer.now.step || layer.seen.inputs.empty() || layer.now.stays_young) continue;
    const double part = static_cast<double>(layer.now.statistics.inputs.rows) / kWarmUpRows;
    out = std::min(out, part * part);
  }
  return out;
}

void StandardLayers::describe(StepResult& result) const {
  for (const StandardLayer& layer : layers_) {
    if (!layer.now.step && !layer.now.stays_young) continue;
    result.has_standard_inputs |= !layer.now.statistics.inputs.empty();
    result.has_standard_targets |= !layer.now.statistics.targets.empty();
  }
}

bool StandardLayers::steps(const nn::Parameter& parameter) const {
  const auto found = by_parameter_.find(parameter.identity());
  return found != by_parameter_.end() && layers_[found->second].now.step.has_value();
}

void StandardLayers::plan(const Pace& pace) {
  for (StandardLayer& layer : layers_) {
    if (!layer.now.step) continue;
    const LayerStatistics& own = layer.now.statistics;
    const bool has_least_size = !own.inputs.empty() && (own.targets.empty() || layer.is_alone);
    layer.now.step->plan(nn::ensure_step_tape(layer.weight),
                         layer.steps_bias ? &nn::ensure_step_tape(*layer.bias) : nullptr,
                         has_least_size, pace);
  }

  // These checks count as writes, so they follow all that is likely to fail.
  for (StandardLayer& layer : layers_) {
    if (!layer.now.step) continue;
    check_inplace("apply", layer.weight);
    if (layer.steps_bias) check_inplace("apply", *layer.bias);
  }
}

void StandardLayers::take(bool has_moved) {
  for (StandardLayer& layer : layers_) layer.take(has_moved);
}

void StandardLayers::end_epoch(const nn::Module& module) {
  const NoGrad guard;
  const NoInterrupt whole;
  std::optional<detail::ModelLock> lock;
  for (StandardLayer& layer : layers_) {
    nn::Coordinates own = nn::coordinates_of(layer.weight);
    if (!own.is_young || own.statistics == nullptr || !has_settled_steps(layer.weight)) continue;
    if (own.statistics->inputs.rows > 1) {
      if (!lock) lock.emplace(module, detail::ModelLock::Purpose::write);
      layer.drop_constant_columns(*own.statistics);
    }
    own.is_young = own.statistics->rows() < kSettledRows;
    nn::set_coordinates(layer.weight, std::move(own));
  }
}

}  // namespace spiraltorch::train
