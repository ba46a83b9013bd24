#pragma once

// Top-k selection between the GPU arrays of another library, without copies or conversions.

#include <cstdint>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/rank/plan.hpp"
#include "spiraltorch/tensor/exchange.hpp"

namespace spiraltorch {

/// Two contiguous (rows, k) arrays on the input's device.
struct SelectionArrays {
  void* values;  ///< of the input's number type
  std::int64_t* indices;
};

/// Writes what `torch.topk` returns for each row of `x`, which is in the memory of `device`: NaN is
/// the largest value, and of equal values the lowest column comes first. Call it inside a
/// `StreamScope`, on whose stream the arrays must be ready and stay valid.
///
/// Returns false, and writes nothing, unless a native CUDA kernel serves the problem and `x` is
/// contiguous float32, float16 or bfloat16, aligned to 16 bytes. `topk` serves all other cases.
/// Throws `InvalidArgument` if there is no `StreamScope`.
[[nodiscard]] SPIRALTORCH_API bool select_into(RankKind kind, const ArrayView& x, DeviceId device,
                                               std::int64_t k, const SelectionArrays& out,
                                               bool sorted = true);

}  // namespace spiraltorch
