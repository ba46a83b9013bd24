// Which parameters take the default step, and warnings about large data that it cannot standardise.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/train/trainer.hpp"
#include "train/batch.hpp"

namespace spiraltorch::train {

/// The rate of plain steps of parameters without a tape, unless the options have one.
inline constexpr double kFallbackRate = 0.01;

/// Returns whether parameters without a tape step as if they had one, by `nn::step_tape`.
[[nodiscard]] bool uses_hidden_tapes(const TrainerOptions& options);
/// Returns the learning rate of parameters without a tape. A scheduler scales `fallback_rate`,
/// and that of hidden tapes follows in proportion.
[[nodiscard]] double rate_without_tape(const TrainerOptions& options, double fallback_rate);
/// Returns whether tapes take the default step.
[[nodiscard]] bool takes_default_step(const TrainerOptions& options);

/// Makes the module's tapes count as new, so that trained weights can learn a new task.
/// It also ends the youth of trained layers, which other statistics would rescale.
void forget_recent_steps(const nn::Module& module);

/// Returns the text of a warning if a network's first step shows that its inputs are too large, and
/// otherwise an empty text.
[[nodiscard]] std::string advice_on_inputs(std::string_view op, const Batch& batch,
                                           const StepResult& step);

/// Returns the loss of predicting the batch's mean, if it is a regression on large targets.
[[nodiscard]] std::optional<double> constant_loss_of_large_targets(const nn::Loss& loss,
                                                                   const Batch& batch);
/// Returns the text of a warning if a fit ends far above that loss, and otherwise an empty text.
[[nodiscard]] std::string advice_on_targets(double constant_loss, double final_loss);

}  // namespace spiraltorch::train
