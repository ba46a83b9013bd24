// Binds sampling from weights and logits, and the operations `cumsum` and `gather`.
#include <spiraltorch/ops/sampling.hpp>

#include "axes.hpp"
#include "integer_arrays.hpp"
#include "numpy_calls.hpp"
#include "tensor_parts.hpp"

using st::Tensor;
using Seed = std::optional<std::uint64_t>;

namespace {

constexpr const char* kCumsumDoc = R"(Returns the running sums of the input along an axis.

Parameters
----------
dim, axis : {0, 1}
    Give one of the two. 0 sums down each column, and 1 or -1 along each row.)";

constexpr const char* kGatherDoc = R"(Returns elements of the input along an axis, as in PyTorch.

Parameters
----------
dim, axis : {0, 1}
    With 1 or -1 the result is x[i, index[i, j]], and with 0 it is x[index[i, j], j].
index : IndexTensor, or rows of integers
    It has the shape of the result.)";

constexpr const char* kMultinomialDoc = R"(Draws columns of each row in proportion to its weights.

The input holds the weights, which must be finite and not negative. They need not add up to 1.

Parameters
----------
num_samples : int, default 1
    The number of draws from each row.
replacement : bool, default False
    Whether a column may be drawn again.
seed : int, optional
    By default the generator of `manual_seed` is used.

Returns
-------
IndexTensor of shape (rows, num_samples), or (num_samples,) for a vector
    The columns, in the order in which they were drawn.)";

constexpr const char* kSampleLogitsDoc =
    R"(Draws the next token of each row from the softmax of its logits.

The options apply in the order below. On a GPU, the logits stay there.

Parameters
----------
logits : Tensor of shape (rows, tokens)
    A logit of -inf is never drawn. NaN, +inf and a row without a finite logit are errors.
temperature : float, default 1.0
    Divides the logits. 0 takes the largest.
top_k : int, optional
    Keeps this many of the largest logits.
top_p : float, default 1.0
    Keeps the fewest tokens whose probabilities add up to this.
seed : int, optional
    Gives this call its own random numbers, which are the same in every call with that seed. For
    a reproducible text, leave it out and call `manual_seed` once before the loop.

Returns
-------
IndexTensor of shape (rows, 1), or (1,) for a vector
    The tokens.

Examples
--------
>>> sample_logits(Tensor([[0.0, 3.0, 1.0]]), top_p=0.5).tolist()
[[1]])";

using GivenIndex = Given<"Tensor | spiraltorch.typing.RowNumbers">;

Tensor running_sums(const Tensor& x, GivenInteger dim, GivenInteger axis) {
  const std::optional<std::int64_t> along = axis_in("cumsum", axis, dim);
  st::require(along || x.ndim() < 2, st::Errc::invalid_value, "cumsum",
              "dim: got none, expected an axis. For all elements, write `x.flatten().cumsum(0)`");
  const Unlock unlock;
  return st::ops::cumsum(x, along.value_or(0));
}

Tensor gathered(const Tensor& x, GivenInteger dim, GivenIndex index) {
  const std::optional<std::int64_t> along = axis_in("gather", nb::none(), dim);
  st::require(along.has_value(), st::Errc::invalid_value, "gather",
              "dim: got none, expected an axis");
  const st::IndexTensor positions = any_indices("gather", "index", index);
  const Unlock unlock;
  return st::ops::gather(x, *along, positions);
}

st::IndexTensor drawn_columns(const Tensor& weights, std::int64_t count, bool replacement,
                              Seed seed) {
  return with_ndim(st::ops::multinomial(weights, count, replacement, seed),
                   std::max(ndim_of(weights), 1));
}

// Binds the operations as methods of a class or, if `input` names a first argument, as functions.
template <class Scope, class... Input>
void def_row_operations(Scope& scope, const Input&... input) {
  scope.def("cumsum", running_sums, input..., "dim"_a = nb::none(), nb::kw_only(),
            "axis"_a = nb::none(), kCumsumDoc);
  scope.def("gather", gathered, input..., "dim"_a, "index"_a, kGatherDoc);
  scope.def(
      "gather",
      [](const Tensor& x, GivenIndex index, GivenInteger axis) { return gathered(x, axis, index); },
      input..., "index"_a, nb::kw_only(), "axis"_a,
      "Gathers the elements at `index` along `axis`, which is NumPy's name for `dim`.");
  scope.def("multinomial", drawn_columns, input..., "num_samples"_a = 1, "replacement"_a = false,
            nb::kw_only(), "seed"_a = nb::none(), Unlocked(), kMultinomialDoc);
}

}  // namespace

void bind_tensor_sampling(nb::class_<Tensor>& c) {
  def_row_operations(c);
  def_numpy_call(c, "cumsum");
}

void bind_sampling(nb::module_& m) {
  def_row_operations(m, "input"_a);
  m.def(
      "sample_logits",
      [](const Tensor& logits, double temperature, std::optional<std::int64_t> top_k, double top_p,
         Seed seed) {
        return with_ndim(st::ops::sample_logits(logits, {temperature, top_k, top_p, seed}),
                         logits.ndim());
      },
      "logits"_a, nb::kw_only(), "temperature"_a = 1.0, "top_k"_a = nb::none(), "top_p"_a = 1.0,
      "seed"_a = nb::none(), Unlocked(), kSampleLogitsDoc);
}
