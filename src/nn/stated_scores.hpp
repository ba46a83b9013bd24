// The kind of scores that a module's metadata state: what its outputs are.
#pragma once

#include <string_view>

#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

inline constexpr const char* kScoresKey = "scores";
inline constexpr std::string_view kIndependentLogits = "independent_logits";

/// Returns the layer whose output a module returns.
[[nodiscard]] const Module& scoring_layer(const Module& module);
/// Returns the kind that this layer or a container around it states, or else an empty text.
[[nodiscard]] std::string_view stated_scores(const Module& module);
/// States the kind at that layer alone. An empty text removes it.
void state_scores(Module& module, std::string_view kind);

}  // namespace spiraltorch::nn
