// What a loss says about the outputs of the module that it trains.
#pragma once

#include <string_view>

#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/train/scores.hpp"

namespace spiraltorch::train {

/// Returns whether the loss applies a softmax or a sigmoid itself.
[[nodiscard]] bool takes_logits(const nn::Loss& loss);

/// Returns what the module's outputs are, by its own statement or else by the loss. Throws if the
/// loss takes logits, and the module returns probabilities.
[[nodiscard]] Scores scores_under(std::string_view op, const nn::Module& module,
                                  const nn::Loss& loss);

/// Throws if the loss takes logits, and a tracked output ends in a softmax or a sigmoid.
void check_ending(std::string_view op, const Tensor& output, const nn::Loss& loss);

/// Stores in the module's last layer which logits the loss trains it to return.
void store_scores(std::string_view op, nn::Module& module, const nn::Loss& loss);

}  // namespace spiraltorch::train
