// A record of the parameters that were ever given to an optimiser. A trainer uses it to distinguish
// a second network from a part that its module no longer lists. It keeps no parameter alive.
#pragma once

#include <span>

#include "spiraltorch/nn/parameter.hpp"

namespace spiraltorch::optim {

void record_given(std::span<const nn::Parameter> parameters);
[[nodiscard]] bool was_given_to_optimizer(const nn::Parameter& parameter);

}  // namespace spiraltorch::optim
