// A record of the parameters that were ever given to an optimiser. With it, a trainer distinguishes
// the parameters of a second network from those that its own module no longer lists. The record
// keeps no parameter alive.
#pragma once

#include <span>

#include "spiraltorch/nn/parameter.hpp"

namespace spiraltorch::optim {

void record_given(std::span<const nn::Parameter> parameters);
[[nodiscard]] bool was_given_to_optimizer(const nn::Parameter& parameter);

}  // namespace spiraltorch::optim
