// Which parameters the last few backward passes reached, so that a trainer can find those that it
// does not list. The record keeps no parameter alive.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Whether the caller lists the parameter with this `identity()`. It is called under a lock.
using IsListed = std::function<bool(std::uintptr_t identity)>;

/// Records the parameters among the leaves of a pass.
void record_pass(std::span<const FoundGradient> leaves);
/// The number of passes that have been recorded so far.
[[nodiscard]] std::uint64_t recorded_passes();

/// Returns the unlisted parameters that this thread's passes reached since `recorded_passes()` was
/// `count`, and forgets those passes. A parameter appears once for each pass.
[[nodiscard]] std::vector<Tensor> take_unlisted_since(std::uint64_t count,
                                                      const IsListed& is_listed);
/// Works like `take_unlisted_since`, for the passes of any thread that also reached a listed
/// parameter.
[[nodiscard]] std::vector<Tensor> take_unlisted_beside(const IsListed& is_listed);

}  // namespace spiraltorch::detail
