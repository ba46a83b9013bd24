// The operations along rows and columns that programs of versions 1 and 2 have stored. All their
// values are matrices, in which a vector is one row.
#include <cstdint>
#include <optional>
#include <vector>

#include "nn/recorded/table.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/creation.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/indices.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/ops/sampling.hpp"
#include "spiraltorch/ops/statistics.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::detail {
namespace {

using Integers = std::vector<std::int64_t>;

Axis axis_at(const StepCall& c, std::size_t i) {
  if (c.is(i, "null")) return Axis::all;
  const std::int64_t axis = integer_at(c, i);
  require(axis >= -2 && axis <= 1, Errc::out_of_range, "axis", "axis must be 0 or 1");
  return axis % 2 == 0 ? Axis::rows : Axis::cols;
}

// Indexing, as by Python's `x[rows, cols]`.

Slice slice_at(const StepCall& c, std::size_t i, std::int64_t length) {
  if (c.is(i, "slice")) {
    const std::vector<Operand>& bounds = c[i].items;
    return {c.integer(bounds[0]), c.integer(bounds[1]), c.integer(bounds[2]).value_or(1)};
  }
  if (!c.is(i, "int")) return {};
  return ops::index_slice("index", i == 1 ? "row" : "column", integer_at(c, i), length);
}

// Returns nothing for a number or a slice. Negative positions count from the end.
std::optional<Integers> positions_at(const StepCall& c, std::size_t i, std::int64_t length) {
  if (c.is(i, "mask")) {
    const Mask& mask = c.mask(i);
    require(mask.size() == length && (mask.rows() == 1 || mask.cols() == 1), Errc::shape_mismatch,
            "index", "a mask needs one truth value for each position of its axis");
    return mask.positions().data();
  }
  if (!c.is(i, "indices")) return {};
  Integers out = c.indices(i).data();
  for (std::int64_t& position : out) {
    if (position < -length || position >= length) {
      fail(Errc::out_of_range, "index",
           text("got ", position, ", expected a position in an axis of ", length));
    }
    if (position < 0) position += length;
  }
  return out;
}

Tensor indexed(const StepCall& c) {
  const Tensor& x = c.tensor(0);
  const auto list = [&](const Integers& all) {
    const ElementType type = x.size() <= INT32_MAX ? ElementType::i32 : ElementType::i64;
    return IndexTensor::from_values(1, std::ssize(all), all, type, x.device());
  };

  // A mask as the only index selects elements if it has x's shape, and columns if it is one row.
  const bool is_wide_mask = c.is(1, "mask") && c.is(2, "null") && c.mask(1).cols() != 1;
  if (is_wide_mask && c.mask(1).shape() == x.shape()) return ops::masked_select(x, c.mask(1));
  auto rows = is_wide_mask ? std::nullopt : positions_at(c, 1, x.rows());
  const auto cols = positions_at(c, is_wide_mask ? 1 : 2, x.cols());

  if (rows && cols) {
    require(rows->size() == cols->size(), Errc::shape_mismatch, "index",
            "lists of rows and of columns must have equal lengths");
    for (std::size_t i = 0; i < rows->size(); ++i) (*rows)[i] = (*rows)[i] * x.cols() + (*cols)[i];
    return ops::take(x, list(*rows));
  }
  if (rows) {
    const Tensor selected = ops::index_select(x, list(*rows));
    const Slice part = slice_at(c, 2, x.cols());
    return !part.start && !part.stop && part.step == 1 ? selected : selected.slice({}, part);
  }
  if (!cols) return x.slice(slice_at(c, 1, x.rows()), slice_at(c, 2, x.cols()));
  const Tensor columns = x.slice(slice_at(c, 1, x.rows()), {}).transpose();
  return ops::index_select(columns, list(*cols)).transpose();
}

IndexTensor indexed_indices(const StepCall& c) {
  const IndexTensor x = c.indices(0);
  if (c.is(1, "indices")) return ops::select_index_rows(x, c.indices(1));
  return ops::slice_indices(x, slice_at(c, 1, x.rows()), slice_at(c, 2, x.cols()));
}

IndexTensor size_of_axis(const StepCall& c) {
  const Shape shape = std::visit([](const auto& x) { return x.shape(); }, c.any(c[0]));
  return as_size(axis_at(c, 1) == Axis::rows ? shape.rows : shape.cols);
}

template <class T>
T reshaped_by(const StepCall& c, const T& x) {
  return ops::reshape(x, Sizes{integer_at(c, 1), integer_at(c, 2)});
}

// Steps compute with matrices. Only a layer's input and an output are given fewer dimensions.
template <class T>
T as_vector_or_number(const StepCall& c, const T& x) {
  return integer_at(c, 1) == 0 ? ops::reshape(x, Sizes())
                               : flat_column(ops::reshape(x, Sizes{x.size(), 1}));
}

template <Tensor (*along_rows)(const Tensor&)>
Tensor along_axis(const StepCall& c) {
  return axis_at(c, 1) == Axis::rows ? along_rows(c.tensor(0).transpose()).transpose()
                                     : along_rows(c.tensor(0));
}

// NOLINTNEXTLINE(bugprone-macro-parentheses): the arguments are names
#define REDUCTION(name, result) \
  ROW(#name, "input axis:int|null -> " result, ops::name(c.tensor(0), axis_at(c, 1)))

void add_matrix_reductions(OperationTable& table) {
  REDUCTION(amax, "tensor");
  REDUCTION(amin, "tensor");
  REDUCTION(argmax, "indices");
  REDUCTION(argmin, "indices");
  REDUCTION(cumsum, "tensor");
  REDUCTION(max, "tensor");
  REDUCTION(mean, "tensor");
  REDUCTION(min, "tensor");
  REDUCTION(norm, "tensor");
  REDUCTION(sum, "tensor");
  ROW("std", "input axis:int|null ddof:number|null",
      ops::stddev(c.tensor(0), axis_at(c, 1), c.number(2).value_or(0.0)));
  ROW("var", "input axis:int|null ddof:number|null",
      ops::var(c.tensor(0), axis_at(c, 1), c.number(2).value_or(0.0)));
  ROW("log_softmax", "input axis:int|null", along_axis<ops::log_softmax>(c));
  ROW("softmax", "input axis:int|null", along_axis<ops::softmax>(c));

  constexpr auto kSelection = "tensor k:int sorted:flag|null nan:word|null -> tensor indices";
  ROW("bottomk", kSelection, ranked(c, bottomk, -1));
  ROW("midk", kSelection, ranked(c, midk, -1));
  ROW("topk", kSelection, ranked(c, topk, -1));
}

#undef REDUCTION

}  // namespace

void add_operations_on_matrices(OperationTable& table) {
  add_matrix_reductions(table);
  ROW("gather", "input axis:int index:indices|tensor",
      ops::gather(c.tensor(0), axis_at(c, 1), c.indices(2)));
  ROW("index", "input rows:int|slice|indices|mask cols:int|slice|indices|mask|null", indexed(c));
  ROW("reshape", "input rows:int|indices cols:int|indices", reshaped_by(c, c.tensor(0)));
  ROW("with_ndim", "input ndim:int", as_vector_or_number(c, c.tensor(0)));
  ROW("arange", "start:int stop:int step:int -> indices",
      ops::arange(integer_at(c, 0), integer_at(c, 1), integer_at(c, 2), c.device()));
  ROW("size.of", "input:tensor|indices|mask|sparse axis:int -> indices", size_of_axis(c));
  ROW("indices.index", "input:indices rows:int|slice|indices cols:int|slice|null -> indices",
      indexed_indices(c));
  ROW("indices.reshape", "input:indices rows:int cols:int -> indices",
      reshaped_by(c, c.indices(0)));
  ROW("indices.with_ndim", "input:indices ndim:int -> indices",
      as_vector_or_number(c, c.indices(0)));
  ROW("indices.transpose", "input:indices -> indices", c.indices(0).transpose());
  ROW("mask.all", "input:mask axis:int|null -> mask", ops::all_along(c.mask(0), axis_at(c, 1)));
  ROW("mask.any", "input:mask axis:int|null -> mask", ops::any_along(c.mask(0), axis_at(c, 1)));
  ROW("mask.reshape", "input:mask rows:int cols:int -> mask", reshaped_by(c, c.mask(0)));
  ROW("mask.with_ndim", "input:mask ndim:int -> mask", as_vector_or_number(c, c.mask(0)));
  ROW("mask.sum", "input:mask axis:int|null", c.mask(0).to_tensor(c.device()).sum(axis_at(c, 1)));
  ROW("mask.transpose", "input:mask -> mask", c.mask(0).transpose());
  ROW("index_select", "input rows:indices", ops::index_select(c.tensor(0), c.indices(1)));
  ROW("transpose", "input", c.tensor(0).transpose());
}

}  // namespace spiraltorch::detail
