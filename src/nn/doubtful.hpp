#pragma once

#include <string>

#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// Returns a warning if the module's sequence layers get no lengths, or else an empty string.
[[nodiscard]] std::string advice_on_sequences(const Module& module);

}  // namespace spiraltorch::nn
