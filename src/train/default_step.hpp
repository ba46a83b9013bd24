// The facts about rates and layers that select the default step, and warnings about data that are
// too large for it.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/train/trainer.hpp"
#include "train/batch.hpp"

namespace spiraltorch::train {

/// Returns whether the options of a session or a trainer have a learning rate that somebody chose.
template <class Options>
[[nodiscard]] bool has_chosen_rate(const Options& options) {
  const Options usual;
  return options.has_chosen_rate || options.hyper_learning_rate != usual.hyper_learning_rate ||
         options.fallback_learning_rate != usual.fallback_learning_rate;
}

/// Returns the end of a session's or a trainer's repr, with the options that select the step.
template <class Options>
[[nodiscard]] std::string step_options_in_repr(const Options& options) {
  std::string out = has_chosen_rate(options) ? ", rate_given=True" : "";
  if (options.default_step) {
    out += *options.default_step ? ", default_step=True" : ", default_step=False";
  }
  return out;
}

/// Returns whether nobody chose a learning rate for the trainer or the tapes of these parameters.
[[nodiscard]] bool has_default_rates(const TrainerOptions& options,
                                     const nn::NamedParameters& parameters);

/// Classifies the trained parameters with tapes. They are the rest of a network if they are one
/// layer, and the others were frozen after it had taken default steps, or had been loaded.
[[nodiscard]] TapedLayers taped_layers(std::span<const nn::Parameter> trained,
                                       const nn::NamedParameters& all);

/// Makes the module's tapes count as new, so that trained weights can learn a new task.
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
