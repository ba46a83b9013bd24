// Binds the operations of embedding tables.
#include "sampled.hpp"

#include <spiraltorch/geometry/sampled_dist.hpp>
#include <spiraltorch/ops/sampled.hpp>
#include <utility>

#include "arrays.hpp"
#include "integer_arrays.hpp"
#include "objects.hpp"

namespace {

using GivenRows = Given<"spiraltorch.typing.RowNumbers | Tensor">;
using GivenScore = Given<"collections.abc.Callable[[IndexTensor], spiraltorch.typing.TensorLike]">;

constexpr const char* kSampledProductsDoc =
    R"(Inner products of each query with its own k rows of a table, and those rows' squared norms.

On the CPU no row is copied, and the gradient goes straight into the table's rows.

Parameters
----------
queries : Tensor of shape (n, c)
table : Tensor of shape (N, c)
rows : integers of shape (n, k)
    The numbers of each query's rows. They may repeat.

Returns
-------
dots : Tensor of shape (n, k)
    ``queries[i] · table[rows[i, j]]``.
squared_norms : Tensor of shape (n, k)
    ``table[rows[i, j]] · table[rows[i, j]]``.

Raises
------
OutOfRange
    If a number is no row of the table.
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
    The numbers of each query's rows. They may repeat.
manifold : PoincareBall, Lorentz or nn.Euclidean
    Where the queries and the rows lie. For a learnable curvature, pass ``to_unit`` of both and a
    manifold of curvature -1, and apply ``from_unit`` to the distances.
squared : bool, default=False
    Whether to return the squares.

Returns
-------
Tensor of shape (n, k)

Raises
------
OutOfRange
    If a number is no row of the table.
InvalidArgument
    If the shapes do not fit.)";

constexpr const char* kFilteredRanksDoc =
    R"(The rank of each example's true row among all rows of a table, for MRR and hits at k.

Only the scores of one batch of queries are held at a time.

Parameters
----------
score : callable
    Maps an IndexTensor of b queries, (b, m), to the (b, N) scores of all rows. Higher is better.
    It is called without recording gradients.
examples : integers of shape (n, m + 1)
    Each is a query and then its true row, such as (head, relation, tail).
known : integers of shape (p, m + 1), default=None
    True examples, whose rows do not compete with the true row of the same query.
batch_size : int, default=64
    The most queries in a call of `score`.

Returns
-------
Tensor of shape (n, 1)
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

st::Tensor ranks_of_rows(GivenScore score, GivenRows examples, GivenRows known,
                         std::int64_t batch_size) {
  constexpr const char* kOp = "filtered_ranks";
  if (PyCallable_Check(score.ptr()) == 0) fail_type(kOp, score, "a function", "score");
  const st::IndexTensor tests = index_tensor_of(kOp, "examples", examples);
  const auto filter = known.is_none() ? st::IndexTensor() : index_tensor_of(kOp, "known", known);
  const auto call = [score](const st::IndexTensor& queries) {
    const Lock lock;
    return import_placed(score(nb::cast(queries, nb::rv_policy::copy)), true);
  };
  const Unlock unlock;
  return st::ops::filtered_ranks(call, tests, filter, batch_size);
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
