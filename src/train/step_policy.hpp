// Decides which step a trainer takes. src/train/README.md shows both functions as a table.
#pragma once

#include <cstdint>
#include <optional>

#include "zspace/tape_step.hpp"

namespace spiraltorch::train {

/// The layers that the trained parameters with tapes make up: see `taped_layers`.
enum class TapedLayers : std::uint8_t { none, one, rest_of_network, several };

struct StepFacts {
  bool has_optimizer = false;
  std::optional<bool> default_step{};
  bool has_clip_norm = false;
  bool has_given_rate = false;
  /// Whether a tape's rate was set above the default during the run. A lower one counts as a
  /// schedule, since it must not make the run diverge.
  bool has_raised_rate = false;
  TapedLayers layers = TapedLayers::none;
  bool has_parameters_without_tape = false;

  // Only `choose_limit` reads these.
  bool has_squared_error = false;
  bool is_from_older_checkpoint = false;  ///< of a release without the rate limit

  // Only `choose_step` reads these.
  bool is_hyperbolic = false;    ///< the gradients came through such a layer, or one is frozen
  bool has_limit = false;        ///< the result of `choose_limit`
  bool has_halved_rate = false;  ///< whether that limit has ever halved the rate
};

/// The fact that settled a choice.
enum class StepReason : std::uint8_t {
  optimizer,
  default_step,
  clip_norm,
  given_rate,
  older_checkpoint,
  loss,
  no_tapes,
  hyperbolic,
  network,
  rest_of_network,
  halved_rate,
  one_layer
};

struct LimitChoice {
  bool has_limit = false;
  StepReason reason = StepReason::optimizer;
};

struct StepChoice {
  detail::StepRule rule = detail::StepRule::plain;  ///< of the tapes
  StepReason reason = StepReason::optimizer;
  bool is_examined = false;  ///< whether the limit examines the step. It shortens only a plain one.
  bool lacks_tapes = false;  ///< whether parameters without a tape miss the default step
};

/// Decides before the passes whether a `RateLimit` applies, which needs the unsaturated gradient.
[[nodiscard]] constexpr LimitChoice choose_limit(const StepFacts& facts) {
  if (facts.has_optimizer) return {false, StepReason::optimizer};
  if (facts.default_step.has_value()) return {false, StepReason::default_step};
  if (facts.has_clip_norm) return {false, StepReason::clip_norm};
  if (facts.has_given_rate || facts.has_raised_rate) return {false, StepReason::given_rate};
  if (facts.layers == TapedLayers::several) return {false, StepReason::network};
  if (facts.is_from_older_checkpoint) return {false, StepReason::older_checkpoint};
  return {facts.has_squared_error, StepReason::loss};
}

/// Decides on the step after the passes, which show whether the model is hyperbolic.
[[nodiscard]] constexpr StepChoice choose_step(const StepFacts& facts) {
  using enum detail::StepRule;
  if (facts.has_optimizer) return {plain, StepReason::optimizer};

  const bool needs_bound = facts.default_step.value_or(facts.is_hyperbolic && !facts.has_clip_norm);
  const auto choice = [&](detail::StepRule rule, StepReason reason) -> StepChoice {
    return {rule, reason, facts.has_limit && rule != default_of_hyperbolic,
            needs_bound && facts.has_parameters_without_tape};
  };
  const auto bounded = facts.is_hyperbolic ? default_of_hyperbolic : default_of_euclidean;

  if (facts.layers == TapedLayers::none) return choice(plain, StepReason::no_tapes);
  if (facts.default_step == true) return choice(bounded, StepReason::default_step);
  if (facts.default_step == false) return choice(plain, StepReason::default_step);
  if (facts.has_clip_norm) return choice(plain, StepReason::clip_norm);
  if (facts.is_hyperbolic) return choice(bounded, StepReason::hyperbolic);
  if (facts.has_given_rate) return choice(plain, StepReason::given_rate);
  if (facts.layers == TapedLayers::several) return choice(default_of_network, StepReason::network);
  if (facts.layers == TapedLayers::one) return choice(plain, StepReason::one_layer);
  if (facts.has_halved_rate) return choice(plain, StepReason::halved_rate);
  return choice(default_of_network, StepReason::rest_of_network);
}

}  // namespace spiraltorch::train
