// Operations that begin at a given position of a random stream. They are bit-identical on every
// device.
#pragma once

#include "runtime/calls/random.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Multiplies element i by 0 if uniform number i of the stream is below p, and else by 1/(1 − p).
/// The backward pass draws the same numbers again, so no mask is stored.
[[nodiscard]] Tensor dropout(const Tensor& x, double p, PhiloxState first);
/// Returns the arguments of that kernel.
[[nodiscard]] DropoutCall dropout_call(double p, PhiloxState first);

/// Returns bound·(2u − 1) of the stream's uniform numbers u, on the default device.
[[nodiscard]] Tensor symmetric_uniform(Shape shape, double bound, PhiloxState first);

}  // namespace spiraltorch::detail
