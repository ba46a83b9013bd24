// Binds the operations of embedding tables.
#include "sampled.hpp"

#include <nanobind/ndarray.h>

#include <algorithm>
#include <cmath>
#include <iterator>
#include <span>
#include <spiraltorch/geometry/sampled_dist.hpp>
#include <spiraltorch/ops/indices.hpp>
#include <spiraltorch/ops/sampled.hpp>
#include <spiraltorch/tensor/dimensions.hpp>
#include <utility>
#include <vector>

#include "arrays.hpp"
#include "integer_arrays.hpp"
#include "numpy_calls.hpp"
#include "objects.hpp"

namespace {

using GivenRows = Given<"spiraltorch.typing.RowNumbers | Tensor">;
using GivenScore = Given<"collections.abc.Callable[[IndexTensor], spiraltorch.typing.TensorLike]">;

constexpr const char* kFilteredRanks = "filtered_ranks";

constexpr const char* kSampledProductsDoc =
    R"(Inner products of each query with its own k rows of a table, and those rows' squared norms.

On the CPU no row is copied, and the gradient goes straight into the table's rows.

Parameters
----------
queries : Tensor of shape (n, c)
table : Tensor of shape (N, c)
rows : integers of shape (n, k)
    The indices of each query's rows. They may repeat.

Returns
-------
dots : Tensor of shape (n, k)
    ``queries[i] · table[rows[i, j]]``.
squared_norms : Tensor of shape (n, k)
    ``table[rows[i, j]] · table[rows[i, j]]``.

Raises
------
OutOfRange
    If an index is outside the table.
InvalidArgument
    If the shapes do not fit.)";

constexpr const char* kSampledDistDoc =
    R"(Distances from each query to its own k rows of a table.

Values and gradients are those of ``manifold.dist``, also for close points. On the CPU no row is
copied, unless a point is not finite, beyond the ball's rim, beyond radius 9.9/√κ of the
hyperboloid, or differs from its query by less than 1e-8 of its norm.

Parameters
----------
queries : Tensor of shape (n, c)
table : Tensor of shape (N, c)
rows : integers of shape (n, k)
    The indices of each query's rows. They may repeat.
manifold : PoincareBall, Lorentz or nn.Euclidean
    The space of the queries and rows. For a learnable curvature, pass ``to_unit`` of both and a
    manifold of curvature -1, and apply ``from_unit`` to the distances.
squared : bool, default=False
    Whether to return the squares.

Returns
-------
Tensor of shape (n, k)

Raises
------
OutOfRange
    If an index is outside the table.
InvalidArgument
    If the shapes do not fit.)";

constexpr const char* kFilteredRanksDoc =
    R"(The rank of each example's true row among all rows of a table, for MRR and hits at k.

Only the scores of one batch of queries are held at a time.

Parameters
----------
score : callable
    Maps an IndexTensor of b queries, (b, m), to the (b, N) scores of all rows. Higher is better.
    If the examples are pairs, the queries are a vector.
    It is called without recording gradients. A Tensor is float32, but the scores of a float64
    array on the CPU are compared in float64.
examples : integers of shape (n, m + 1)
    Each is a query and then its true row, such as (head, relation, tail).
known : integers of shape (p, m + 1), default=None
    True examples, whose rows do not compete with the true row of the same query.
batch_size : int, default=64
    The maximum number of queries in a call of `score`.

Returns
-------
Tensor of shape (n,)
    Ranks from 1. Rows that tie with the true one count half.

Raises
------
OutOfRange
    If a true row has no score.
InvalidArgument
    If a score is NaN, or the shapes do not fit.)";

std::pair<st::Tensor, st::Tensor> products_of_rows(const st::Tensor& queries,
                                                   const st::Tensor& table, GivenRows rows) {
  const st::IndexTensor numbers = index_tensor_of("sampled_products", "rows", rows);
  const Unlock unlock;
  const st::ops::SampledProducts found = st::ops::sampled_products(queries, table, numbers);
  return {found.dots, found.squared_norms};
}

st::Tensor dist_to_rows(const st::Tensor& queries, const st::Tensor& table, GivenRows rows,
                        const st::Manifold& manifold, bool squared) {
  const st::IndexTensor numbers = index_tensor_of("sampled_dist", "rows", rows);
  const Unlock unlock;
  return st::geometry::sampled_dist(queries, table, numbers, manifold, squared);
}

// Reads scores in double precision from nested lists or a 64-bit host array. Returns an empty
// vector for other objects.
std::vector<double> wide_scores(nb::handle given) {
  std::vector<double> out;
  if (PyList_Check(given.ptr()) != 0 && is_sequence(given[0])) {
    for (const nb::handle row : given) {
      std::ranges::copy(numbers(kFilteredRanks, row), std::back_inserter(out));
    }
    return out;
  }
  nb::ndarray<nb::ro> array;
  const bool is_wide = tensor_in(given) == nullptr && nb::try_cast(unframed(given), array, false) &&
                       is_in_host_memory(array) && array.dtype().bits == 64;
  PyErr_Clear();
  return is_wide ? numbers(kFilteredRanks, given) : out;
}

// Replaces each double-precision score by -1, 0 or 1, according to whether it is below, equal to or
// above the true row's score. This preserves the ranks, whereas rounding to float32 would create
// ties. Invalid scores are passed on for the caller to reject.
st::Tensor comparable_scores(nb::handle given, std::span<const std::int64_t> true_rows) {
  if (const st::Tensor* tensor = tensor_in(given)) return tensor->detach();
  st::Tensor scores = import_placed(given, true);
  std::vector<double> wide = scores.size() > 0 ? wide_scores(given) : std::vector<double>();
  const auto is_scored = [&](std::int64_t row) { return row >= 0 && row < scores.cols(); };
  if (wide.empty() || scores.rows() != std::ssize(true_rows) ||
      !std::ranges::all_of(true_rows, is_scored)) {
    return scores;
  }

  auto next = wide.begin();
  for (const std::int64_t row : true_rows) {
    next = std::transform(next, next + scores.cols(), next, [own = next[row]](double other) {
      return std::isnan(other) ? other : (other > own ? 1.0 : 0.0) - (other < own ? 1.0 : 0.0);
    });
  }
  return {scores.rows(), scores.cols(), std::span<const double>(wide)};
}

st::Tensor ranks_of_rows(GivenScore score, GivenRows examples, GivenRows known,
                         std::int64_t batch_size) {
  if (PyCallable_Check(score.ptr()) == 0) fail_type(kFilteredRanks, score, "a function", "score");
  const st::IndexTensor tests = index_tensor_of(kFilteredRanks, "examples", examples);
  const auto filter =
      known.is_none() ? st::IndexTensor() : index_tensor_of(kFilteredRanks, "known", known);
  std::int64_t done = 0;  // rows scored so far; the batches arrive in order
  const auto call = [&](const st::IndexTensor& queries) {
    const std::int64_t first = std::exchange(done, done + queries.rows());
    const auto true_rows =
        st::ops::slice_indices(tests, {first, done}, {tests.cols() - 1, tests.cols()}).data();
    const Lock lock;
    return comparable_scores(score(st::detail::with_ndim(queries, queries.cols() == 1 ? 1 : 2)),
                             true_rows);
  };
  const Unlock unlock;
  return st::detail::with_ndim(st::ops::filtered_ranks(call, tests, filter, batch_size), 1);
}

}  // namespace

void bind_sampled(nb::module_& m) {
  m.def("sampled_products", products_of_rows, "queries"_a, "table"_a, "rows"_a,
        kSampledProductsDoc);
  m.def("sampled_dist", dist_to_rows, "queries"_a, "table"_a, "rows"_a, "manifold"_a,
        "squared"_a = false, kSampledDistDoc);
  m.def("filtered_ranks", ranks_of_rows, "score"_a, "examples"_a, "known"_a = nb::none(),
        "batch_size"_a = 64, kFilteredRanksDoc);
}
