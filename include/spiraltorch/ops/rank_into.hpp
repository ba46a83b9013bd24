#pragma once

// Top-k selection between the GPU arrays of another library, without copies or conversions.

#include <cstdint>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/rank/plan.hpp"
#include "spiraltorch/tensor/exchange.hpp"

namespace spiraltorch {

/// The outputs of `select_into`: two contiguous (rows, k) arrays on the input's device.
struct SelectionArrays {
  void* values;  ///< has the element type of the input
  std::int64_t* indices;
};

/// Writes what `torch.topk` returns for each row of `x`, which is in the memory of `device`. NaN is
/// the largest value, and ties go to the lowest column. Call it inside a `StreamScope`. The arrays
/// must be ready on that scope's stream, and stay valid there.
///
/// Returns false, and writes nothing, unless a native CUDA kernel supports the problem and `x` is
/// contiguous float32, float16 or bfloat16, aligned to 16 bytes. Use `topk` in all other cases.
/// Throws `InvalidArgument` if there is no `StreamScope`.
[[nodiscard]] SPIRALTORCH_API bool select_into(RankKind kind, const ArrayView& x, DeviceId device,
                                               std::int64_t k, const SelectionArrays& out,
                                               bool sorted = true);

}  // namespace spiraltorch
