#include "train/default_step/loss_unit.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <functional>
#include <numeric>
#include <utility>

#include "base/type.hpp"
#include "nn/coordinates.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "spiraltorch/tensor/recording.hpp"
#include "train/ranks/distribution.hpp"

namespace spiraltorch::train {
namespace {

bool is_squared_error(const nn::Loss& loss) {
  return exact_type<nn::MeanSquaredError>(loss) != nullptr;
}

Tensor counted_targets(const Scene& scene, DeviceId device) {
  if (!scene.batch.target.defined()) return {};
  return counted_rows(lent_to(scene.batch.target, device), scene.weights);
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

// A loss that refuses such predictions, as one of probabilities may, is not a regression's.
bool points_to_targets(const nn::Loss& loss, const Tensor& target, bool may_refuse) try {
  std::vector<float> sizes = target.abs().amax(Axis::rows).data();
  for (float& size : sizes) size = size > 0 ? size / 2 : 1;
  const Tensor error(1, target.cols(), std::span<const float>(sizes), {.device = target.device()});
  return std::ranges::all_of(std::array{1.0F, -1.0F}, [&](float side) {
    return std::ranges::all_of(slopes_at(loss, target, error * side).data(),
                               [side](float slope) { return side * slope > 0; });
  });
} catch (const std::exception&) {
  if (!may_refuse) throw;
  return false;
}

// Measures the loss's mean slope at an error of one deviation, over the rows of all ranks.
void probe(const Scene& scene, Targets targets) {
  LayerStatistics& known = *targets.statistics;
  const Tensor scale = brought_to(target_frame(known, targets.is_centred).row(1), targets.device);
  const auto put_sums = [&](Packet& own) {
    const Tensor target = counted_targets(scene, targets.device);
    const std::int64_t cols = targets.is_shared ? 1 : scale.cols();
    const std::int64_t rows =
        target.defined() && target.size() % cols == 0 ? target.size() / cols : 0;
    own.put(rows);
    if (rows == 0) return put_tensor(own, {});
    const Tensor errors = Tensor(rows, cols, {.device = targets.device}) +
                          (targets.is_shared ? scale.amax(Axis::cols) : scale);
    const Tensor slopes = slopes_at(scene.loss, target, detail::viewed(errors, target.shape()));
    put_tensor(own, detail::viewed(slopes, errors.shape()).abs().sum(Axis::rows));
  };
  Packets all(1);
  scene.group != nullptr ? void(all = scene.group->gather_results(put_sums)) : put_sums(all[0]);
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
  known.slopes = Tensor(1, scale.cols(), std::span<const float>(slopes), kOnHost);
  known.probed_at = known.targets.rows;
}

}  // namespace

bool may_be_regression(const nn::Loss& loss) {
  return exact_type<nn::CrossEntropy>(loss) == nullptr &&
         exact_type<nn::BinaryCrossEntropy>(loss) == nullptr;
}

LossUnit::LossUnit(const nn::Parameter& keeper)
    : keeper_(keeper),
      stored_(nn::coordinates_of(keeper).loss),
      known_(statistics_for_step(keeper, stored_.get())) {}

bool LossUnit::is_regression(const Scene& scene, const Tensor& output,
                             const LayerStatistics* of_layer) {
  const nn::Loss& loss = scene.loss;
  if (output.size() == 0 || output.shape() != scene.batch.target.shape() ||
      !may_be_regression(loss)) {
    return false;
  }

  // Any other loss is probed once in each fit.
  if (!is_squared_error(loss) && !(of_layer != nullptr ? *of_layer : known_).slopes.defined()) {
    const Tensor target = counted_targets(scene, output.device());
    if (known_.is_no_regression || !target.defined()) return false;
    known_.is_no_regression = !points_to_targets(loss, target, of_layer == nullptr);
    if (known_.is_no_regression) return false;
  }
  if (of_layer == nullptr) seen_ = scene.target_moments();
  return true;
}

void LossUnit::put(Packet& own) const {
  own.put(known_.is_no_regression);
  put_moments(own, seen_);
}

void LossUnit::pool(Packets& all) {
  seen_ = {};
  for (Packet& from : all) {
    known_.is_no_regression |= from.take<bool>();
    const RunningMoments part = take_moments(from);
    if (seen_.empty() || part.empty() || part.values.cols() == seen_.values.cols()) {
      seen_ = merged(seen_, part);
    }
  }
}

void LossUnit::add(const Scene& scene, Targets exit) {
  const auto is_positive = [](float weight) { return weight > 0; };
  is_added_ = !seen_.empty() || scene.weights.empty() ||
              std::ranges::any_of(scene.weights, is_positive) || scene.group != nullptr;
  if (!is_added_) return;
  if (seen_.empty() ||
      (!known_.targets.empty() && known_.targets.values.cols() != seen_.values.cols())) {
    known_ = {.is_no_regression = known_.is_no_regression};
  }
  known_.targets = merged(known_.targets, std::exchange(seen_, {}));

  const Targets targets =
      exit.statistics != nullptr ? exit : Targets{&known_, true, keeper_.device()};
  LayerStatistics& own = *targets.statistics;
  if (own.targets.empty() || is_squared_error(scene.loss)) {
    own.slopes = Tensor();
  } else if (!own.slopes.defined() || own.targets.rows >= 2 * own.probed_at) {
    probe(scene, targets);
  }
}

void LossUnit::choose(Targets exit) {
  const LayerStatistics* own = is_added_ ? &known_ : stored_.get();
  const LayerStatistics* chosen = exit.statistics != nullptr ? exit.statistics : own;
  if (chosen == nullptr) return;
  frame_ = target_frame(*chosen, exit.is_centred);
  slopes_ = chosen->slopes;
}

void LossUnit::request(detail::Readout& readout) {
  number_.reset();
  if (!frame_.defined() || frame_.device().is_cpu()) return;
  number_ = readout.add_copy(frame_.buffer(), static_cast<std::size_t>(frame_.size()) * 4);
}

void LossUnit::receive(const detail::Readout& readout) {
  if (!number_) return;
  const auto bytes = readout.copy(*number_);
  frame_ = Tensor::empty(frame_.rows(), frame_.cols(), DeviceId{});
  std::memcpy(frame_.buffer()->native(), bytes.data(), bytes.size());
}

double LossUnit::value() const {
  if (!frame_.defined()) return 1.0;
  const auto frame = frame_.host();
  const float* scales = frame.get() + frame_.cols();
  const auto slopes = slopes_.defined() ? slopes_.host() : nullptr;
  return std::transform_reduce(scales, scales + frame_.cols(), slopes ? slopes.get() : scales, 0.0,
                               std::plus(), std::multiplies<double>()) /
         static_cast<double>(frame_.cols());
}

void LossUnit::store() const {
  const bool has_any = known_.rows() > 0 || known_.is_no_regression;
  if (!is_added_ || (!has_any && stored_ == nullptr)) return;
  nn::Coordinates coordinates = nn::coordinates_of(keeper_);
  coordinates.loss = has_any ? std::make_shared<LayerStatistics>(known_) : nullptr;
  nn::set_coordinates(keeper_, std::move(coordinates));
}

}  // namespace spiraltorch::train
