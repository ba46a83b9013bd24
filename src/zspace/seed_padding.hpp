// Keeps the padding of a trace's seed along its path. A layer that looked for the padding in each
// point would see the sequences' lengths jump, and the contributions would not add up.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::zspace {

using TokenRows = std::vector<std::int64_t>;

/// Returns a model in whose later calls `unpadded_tokens` gives what it gave in the first one.
[[nodiscard]] std::function<Tensor(const Tensor&)> with_first_padding(
    std::function<Tensor(const Tensor&)> model);

/// Returns the rows of `tokens` that are no padding. Outside such a model, `find` finds them.
[[nodiscard]] TokenRows unpadded_tokens(const Tensor& tokens,
                                        const std::function<TokenRows()>& find);

}  // namespace spiraltorch::zspace
