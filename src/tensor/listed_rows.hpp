// Reading and writing the rows of a table that a sparse gradient lists. These rows are known to
// exist, so a GPU is not asked for their range.
#pragma once

#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Returns a copy of the rows, as a constant.
[[nodiscard]] Tensor listed_rows(const Tensor& table, const IndexTensor& rows);
/// Replaces the rows, which are distinct or padded as those of `merged`.
void put_rows(const IndexTensor& rows, const Tensor& values, Tensor& table);

}  // namespace spiraltorch::detail
