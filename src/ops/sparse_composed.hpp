// Differentiable operations on the entries of a sparse matrix, composed from gathers and from sums
// of sorted rows. GPUs use them in place of the CPU's sparse kernels. Nothing is sorted in a call:
// sums over columns use the pattern's cached transpose. A tensor of entries has one row per entry.
#pragma once

#include "spiraltorch/ops/sparse.hpp"

namespace spiraltorch::detail {

/// For each entry (i, j), row i of x.
[[nodiscard]] Tensor at_rows(const SparseMatrix& a, const Tensor& x);
/// For each entry (i, j), row j of x.
[[nodiscard]] Tensor at_columns(const SparseMatrix& a, const Tensor& x);
/// For each row of the matrix, the sum over its entries.
[[nodiscard]] Tensor row_sums(const SparseMatrix& a, const Tensor& entries);
/// For each column of the matrix, the sum over its entries.
[[nodiscard]] Tensor column_sums(const SparseMatrix& a, const Tensor& entries);
/// The entries in the order of the transposed matrix.
[[nodiscard]] Tensor transposed_entries(const SparseMatrix& a, const Tensor& entries);

/// The softmax over each row's entries, for each column of `scores`.
[[nodiscard]] Tensor softmax_by_heads(const SparseMatrix& a, const Tensor& scores);
/// Splits x's columns into one equal group per head, and multiplies group h by the sparse matrix
/// whose values are column h of `values`. The values of `a` are not read.
[[nodiscard]] Tensor product_by_heads(const SparseMatrix& a, const Tensor& values, const Tensor& x);

}  // namespace spiraltorch::detail
