// The parameters that have ever been given to an optimiser, by which a trainer tells a second
// network from a part that its module has lost. The record keeps no parameter alive.
#pragma once

#include <span>

#include "spiraltorch/nn/parameter.hpp"

namespace spiraltorch::optim {

void record_given(std::span<const nn::Parameter> parameters);
[[nodiscard]] bool was_given_to_optimizer(const nn::Parameter& parameter);

}  // namespace spiraltorch::optim
