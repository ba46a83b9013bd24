#pragma once

// What training, evaluation and prediction share about a batch: its device, its weight, and the
// result of a step on it.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/train/outputs.hpp"
#include "spiraltorch/train/roundtable.hpp"

namespace spiraltorch::train {

struct StepResult {
  double loss = 0.0;
  double norm = 0.0;  ///< before clipping
  std::optional<BandEnergy> energy{};
  std::int64_t rows = 0;
  double mass = 0.0;           ///< what the loss is the mean over: see `divisor_of`
  double learning_rate = 0.0;  ///< the trainer sets it
  std::int64_t batches = 1;    ///< one a rank
  /// Batches beside the first, where all ranks take turns at one source.
  std::int64_t dealt_to_others = 0;
};

/// Untracked, on the device.
[[nodiscard]] Tensor brought_to(const Tensor& x, DeviceId device);
/// The batch with this input, and the rest where the output is.
[[nodiscard]] Batch beside(const Tensor& output, const Tensor& input, const Batch& batch);
/// The device of a module's parameters, or nothing.
[[nodiscard]] std::optional<DeviceId> device_of(const nn::Module& module);
/// `each_output` on a device; without one batches stay where they are.
void each_output_on(std::optional<DeviceId> device, nn::Module& module, const EpochSource& batches,
                    const VisitOutput& visit);
/// Batches of a pass, 0 where that is not known: for progress.
[[nodiscard]] std::int64_t known_batches(const EpochSource& batches);
/// For a cross entropy, reduces output and batch to one row per token that is not ignored, so that
/// metrics and ranks count the same rows as the loss.
void select_tokens(const nn::Loss& loss, Tensor& output, Batch& batch);
/// The rows that the loss averages over, or the sum of the weights.
[[nodiscard]] double mass_of(const nn::Loss& loss, const Batch& batch);
/// The weights of the classes, where they decide what a batch's loss is the mean over.
[[nodiscard]] std::span<const double> class_weights_of(const nn::Loss& loss, const Batch& batch);
/// What a batch's loss is the mean over: its mass, with the weights of the classes. The loss has
/// checked the targets.
[[nodiscard]] double divisor_of(const nn::Loss& loss, const Batch& batch);
/// "row 3 of the input", "row 3 of the target", or nothing: what in a batch is not finite.
[[nodiscard]] std::string bad_row(const Batch& batch, std::string_view input = "input");

}  // namespace spiraltorch::train
