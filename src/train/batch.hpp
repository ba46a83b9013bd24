#pragma once

// Batch helpers for training, evaluation and prediction: a batch's device, its weight, and the
// result of a step on it.

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/train/epoch_source.hpp"
#include "spiraltorch/train/roundtable.hpp"
#include "tensor/readout.hpp"
#include "train/sample_weights.hpp"

namespace spiraltorch::train {

struct StepResult {
  double loss = 0.0;
  double norm = 0.0;  ///< the gradient's norm before clipping
  std::optional<BandEnergy> energy{};
  std::int64_t rows = 0;
  double mass = 0.0;  ///< the denominator of the mean loss: see `divisor_of`
  BatchWeights weights{};
  double weight_factor = 1.0;  ///< by which these have multiplied the gradient
  double learning_rate = 0.0;  ///< the trainer sets it
  std::int64_t batches = 1;    ///< one per rank
  /// The number of batches that other ranks took from a shared source in this step.
  std::int64_t dealt_to_others = 0;
  bool is_bounded = false;            ///< whether it was the default step
  bool has_standard_inputs = false;   ///< whether the model had an entry: see `DefaultStep`
  bool has_standard_targets = false;  ///< whether it had an exit
  double unit = 1.0;                  ///< of the loss, which a regression's targets give
};

/// Moves a tensor to a device, detached from the graph.
[[nodiscard]] Tensor brought_to(const Tensor& x, DeviceId device);
/// Works like `brought_to` for a module or a loss, which may change the result without changing x.
[[nodiscard]] Tensor lent_to(const Tensor& x, DeviceId device);
/// Returns the batch with `input` as its input, and with its target and weights lent to the device
/// of `output`.
[[nodiscard]] Batch beside(const Tensor& output, const Tensor& input, const Batch& batch);
/// Returns the vector that a module gave for one row with one target as that row's outputs. A last
/// `squeeze()` has then dropped the axis of the batch. Any other vector becomes a flat column.
[[nodiscard]] Tensor unsqueezed(Tensor output, const Batch& batch);
/// Returns the number of sequences if each has one target, and otherwise that of the samples.
[[nodiscard]] std::int64_t samples_in(const Batch& batch);
/// A batch and a loss as the default step sees them, with a row for each token or pixel of the
/// targets. A loss of the user's still gets their axes.
class FoldedTargets {
 public:
  FoldedTargets(const Batch& given, const nn::Loss& loss);
  [[nodiscard]] const Batch& batch() const noexcept { return batch_; }
  [[nodiscard]] const nn::Loss& loss() const noexcept { return unfolding_ ? *unfolding_ : loss_; }

 private:
  Batch batch_;
  const nn::Loss& loss_;
  std::optional<nn::FunctionLoss> unfolding_;
};
/// The device of a module's parameters, or nothing.
[[nodiscard]] std::optional<DeviceId> device_of(const nn::Module& module);
/// Receives a module's output for a batch; both are on the module's device.
using VisitOutput = std::function<void(const Tensor& output, const Batch& batch)>;
/// Runs `each_output` on a device. Without a device, batches are not moved.
void each_output_on(std::optional<DeviceId> device, nn::Module& module, const EpochSource& batches,
                    const VisitOutput& visit);
/// The number of batches in an epoch, for progress reports; 0 if it is unknown.
[[nodiscard]] std::int64_t known_batches(const EpochSource& batches);
/// For a cross entropy, reduces output and batch to one row per token that is not ignored, so that
/// metrics and ranks count the same rows as the loss. With `keeps_ignored`, all tokens stay.
void select_tokens(const nn::Loss& loss, Tensor& output, Batch& batch, bool keeps_ignored = false);
/// Returns the number of rows that the loss averages over, or the sum of their weights.
[[nodiscard]] double mass_of(const nn::Loss& loss, const Batch& batch);
/// The class weights, if they enter the denominator of a batch's mean loss.
[[nodiscard]] std::span<const double> class_weights_of(const nn::Loss& loss, const Batch& batch);
/// Returns the denominator of a batch's mean loss: `mass_of`, with the class weights applied. The
/// loss has checked the targets.
[[nodiscard]] double divisor_of(const nn::Loss& loss, const Batch& batch);
/// A request for what `divisor_of` reads of a batch on a GPU.
class RequestedDivisor {
 public:
  RequestedDivisor(const nn::Loss& loss, const Batch& batch, detail::Readout& readout);
  /// Returns `divisor_of`, for which ignored tokens weigh nothing. The loss must have checked the
  /// targets.
  [[nodiscard]] double result(const detail::Readout& readout) const;

 private:
  const nn::Loss& loss_;
  Batch batch_;
  std::optional<std::size_t> target_, weight_;  // their numbers in the readout
};
/// Locates a batch's first non-finite value, as in "row 3 of the target"; empty if there is none.
[[nodiscard]] std::string bad_row(const Batch& batch, std::string_view input = "input");

}  // namespace spiraltorch::train
