// Embedding tables: scoring each query against its own rows, and ranking true rows among all.
#pragma once

#include <cstdint>
#include <functional>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::ops {

/// The results of `sampled_products`, both (n,k).
struct SampledProducts {
  Tensor dots;           ///< (i, j): the inner product of query i and the table's row rows(i, j)
  Tensor squared_norms;  ///< (i, j): the squared norm of the table's row rows(i, j)
};

/// Returns the inner products of each of the (n,c) queries with its own k rows of a table, and the
/// squared norms of these rows. `rows` is (n,k), on any device.
///
/// On the CPU no row is copied, sums are taken in double, and the gradient is accumulated directly
/// into the table's rows, bit-identically for any number of threads. On a GPU the rows are
/// gathered.
///
/// Throws `OutOfRange` if an index is outside the table, `InvalidArgument` (`shape_mismatch`) if
/// the shapes do not fit, and `DeviceError` if the queries and the table are on different GPUs.
///
/// @code
///   const auto rows = IndexTensor::from_values(1, 2, {2, 0});
///   auto [dots, norms] = ops::sampled_products(Tensor::ones(1, 4), Tensor::randn(9, 4), rows);
/// @endcode
[[nodiscard]] SPIRALTORCH_API SampledProducts sampled_products(const Tensor& queries,
                                                               const Tensor& table,
                                                               const IndexTensor& rows);

/// Maps (b,m) queries to the (b,N) scores of all N rows of a table. Higher is better.
using ScoreRows = std::function<Tensor(const IndexTensor& queries)>;

/// Returns the (n,1) rank, from 1, of each example's true row among all rows, on the CPU: the
/// "filtered" setting of Bordes et al. (2013).
///
/// An example is a query of m ≥ 1 integers followed by its true row, such as (head, relation,
/// tail). `known` lists true examples in the same form, and may be empty. The other known answers
/// to a query are excluded from its ranking. Rows that tie with the true row count half.
///
/// `score` is called without recording gradients, for at most `batch_size` queries at a time.
/// Throws `OutOfRange` for a row that has no score, and `InvalidArgument` if a score is NaN or the
/// shapes do not fit.
[[nodiscard]] SPIRALTORCH_API Tensor filtered_ranks(const ScoreRows& score,
                                                    const IndexTensor& examples,
                                                    const IndexTensor& known = {},
                                                    std::int64_t batch_size = 64);

}  // namespace spiraltorch::ops
