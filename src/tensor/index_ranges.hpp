// What the host knows about the elements of a GPU's index tensor, so that checks need not wait.
#pragma once

#include <cstdint>
#include <optional>

#include "spiraltorch/tensor/index_tensor.hpp"

namespace spiraltorch::detail {

/// The integers from `low` to `high`, both included.
struct IndexRange {
  std::int64_t low = 0;
  std::int64_t high = -1;
};

/// Returns a range that holds all elements of a GPU's tensor, if one is known without a wait.
[[nodiscard]] std::optional<IndexRange> known_range(const IndexTensor& x);

/// Records such a range for a new tensor that no other thread has seen. It does nothing on the CPU.
void set_known_range(const IndexTensor& x, std::optional<IndexRange> range);

/// Returns whether all elements lie in the range. It waits only if the known range does not tell.
[[nodiscard]] bool lies_within(const IndexTensor& x, IndexRange range);

}  // namespace spiraltorch::detail
