// The default step of a parameter in its own coordinates.
#pragma once

#include <optional>

#include "spiraltorch/nn/parameter.hpp"
#include "train/default_step/rates.hpp"
#include "zspace/tape_step.hpp"

namespace spiraltorch::train {

struct PlannedTape {
  Hypergrad* tape;
  detail::TapeStep step;
  double relative_gradient = 0.0;
};

/// `sums` are those of the gradient, if a GPU has measured them.
[[nodiscard]] PlannedTape plan_bounded_step(const nn::Parameter& parameter,
                                            std::optional<detail::RowSums> sums, const Pace& pace);

}  // namespace spiraltorch::train
