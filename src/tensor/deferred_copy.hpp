// Transposes whose elements are copied only when they are read, which a matrix product never does.
#pragma once

#include <optional>

#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/region.hpp"

namespace spiraltorch::detail {

/// Returns an untracked copy of a region. It is deferred if the region exchanges the last two axes
/// of a large tensor on the CPU.
[[nodiscard]] Tensor deferrable_copy(const Tensor& x, const Region& region);

/// Returns the tensor of which x is the deferred transpose. Their gradients reach the same leaves.
[[nodiscard]] std::optional<Tensor> transposed_source(const Tensor& x);

/// Makes a deferred copy.
void settle(Storage& storage) noexcept;
/// Makes the deferred copies of a storage. It precedes every change of its elements.
void settle_copies_of(Storage& storage);

}  // namespace spiraltorch::detail
