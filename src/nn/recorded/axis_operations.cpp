// The recorded operations that name axes or sizes. They have Python's arguments and results.
#include <algorithm>
#include <cmath>
#include <string>
#include <utility>

#include "base/shown.hpp"
#include "nn/recorded/table.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/axes.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/creation.hpp"
#include "spiraltorch/ops/indexing.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/ops/sampling.hpp"
#include "spiraltorch/ops/statistics.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::detail {
namespace {

Sizes sizes_at(const StepCall& c, std::size_t i) { return literals_at<std::int64_t>(c, i); }

Axes axes_at(const StepCall& c, std::size_t i) {
  if (c.is(i, "null")) return Axes::all();
  return c.is(i, "list") ? Axes(literals_at<std::int64_t>(c, i)) : Axes(integer_at(c, i));
}

// Null is a new axis, and a word the ellipsis.
std::vector<Index> key_at(const StepCall& c, std::size_t i) {
  std::vector<Index> key;
  for (const Operand& part : c[i].items) {
    const std::string_view type = part.types.front();
    if (type == "slice") {
      const std::vector<Operand>& ends = part.items;
      key.emplace_back(
          Slice{c.integer(ends[0]), c.integer(ends[1]), c.integer(ends[2]).value_or(1)});
    } else if (type == "indices" || type == "mask") {
      const AnyTensor listed = c.any(part);
      key.push_back(type == "mask" ? Index(std::get<Mask>(listed)) : std::get<IndexTensor>(listed));
    } else {
      key.push_back(type == "int"    ? Index(c.integer(part).value_or(0))
                    : type == "null" ? Index(NewAxis())
                                     : Ellipsis());
    }
  }
  return key;
}

// The steps after a split hold only for the recorded number of parts.
Region part_of(const StepCall& c, const Sizes& sizes) {
  const std::string& kind = c[1].literal.string();
  const std::int64_t axis = integer_at(c, 3), place = integer_at(c, 4), count = integer_at(c, 5);
  const Region all = Region::of(sizes);
  std::vector<Region> parts;
  if (kind == "unbind") {
    parts = unbound_regions(all, axis);
  } else if (c.is(2, "list")) {
    parts = split_regions(all, literals_at<std::int64_t>(c, 2), axis);
  } else {
    const std::int64_t given = integer_at(c, 2);
    const std::int64_t length = kind == "chunk" ? chunk_length(sizes, given, axis) : given;
    parts = split_regions(all, split_lengths(sizes, length, axis), axis);
  }

  if (std::ssize(parts) != count || place < 0 || place >= count) {
    fail(Errc::shape_mismatch, "RecordedModule",
         text(shown(kind), " of the shape ", to_text(sizes), ": got ", parts.size(),
              " parts, expected ", count, ", as for the example that the model was saved with"));
  }
  return parts[static_cast<std::size_t>(place)];
}

// Removes the axes of length 1 by which a column or a row exceeds Python's result.
template <class T>
T with_fewer_axes(const T& x, std::int64_t ndim) {
  Sizes sizes = x.sizes();
  while (sizes.ndim() > std::max<std::int64_t>(ndim, 0)) {
    const int axis = sizes[-1] == 1 ? sizes.ndim() - 1 : 0;
    require(sizes[axis] == 1, Errc::shape_mismatch, "RecordedModule",
            "a result has more axes than for the example that the model was saved with");
    sizes = sizes.replaced(axis, axis + 1, {});
  }
  return viewed(x, sizes);
}

IndexTensor length_of_axis(const StepCall& c) {
  const Sizes sizes = sizes_of_any(c.any(c[0]));
  require(sizes.ndim() > 0, Errc::invalid_shape, "forward", "a number has no axis");
  return as_size(sizes[axis_position("size", integer_at(c, 1), sizes.ndim())]);
}

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are types, names and whole expressions
#define REARRANGEMENTS(T, prefix, type)                                                        \
  const auto add = [&table](const char* name, const char* signature,                           \
                            AnyTensor (*run)(StepCall&)) {                                     \
    table.emplace(text(prefix, name), operation_of(signature, run));                           \
  };                                                                                           \
  OF_DENSE(T, type, "expand", "sizes:[int]", ops::expand(x, sizes_at(c, 1)));                  \
  OF_DENSE(T, type, "flatten", "start_dim:int|null end_dim:int|null",                          \
           ops::flatten(x, integer_at(c, 1), integer_at(c, 2, -1)));                           \
  OF_DENSE(T, type, "flip", "axes:[int]", ops::flip(x, axes_at(c, 1)));                        \
  OF_DENSE(T, type, "index", "key:[int]|[slice]|[indices]|[mask]|[null]|[word]",               \
           ops::index(x, key_at(c, 1)));                                                       \
  OF_DENSE(T, type, "part", "kind:word size:int|[int]|null axis:int|null place:int count:int", \
           selected(x, part_of(c, x.sizes())));                                                \
  OF_DENSE(T, type, "permute", "axes:[int]", ops::permute(x, axes_at(c, 1)));                  \
  OF_DENSE(T, type, "repeat", "counts:[int]", ops::repeat(x, sizes_at(c, 1)));                 \
  OF_DENSE(T, type, "reshape", "sizes:[int]", ops::reshape(x, sizes_at(c, 1)));                \
  OF_DENSE(T, type, "squeeze", "axis:int|[int]|null", ops::squeeze(x, axes_at(c, 1)));         \
  OF_DENSE(T, type, "transpose", "dim0:int|null dim1:int|null",                                \
           ops::transpose(x, integer_at(c, 1), integer_at(c, 2, 1)));                          \
  OF_DENSE(T, type, "unsqueeze", "axis:int", ops::unsqueeze(x, integer_at(c, 1)));             \
  ROW(prefix "cat", "tensors:[" type "] axis:int -> " type,                                    \
      ops::cat(List<T>(tensors_at<T>(c, 0)), integer_at(c, 1)));                               \
  ROW(prefix "stack", "tensors:[" type "] axis:int -> " type,                                  \
      ops::stack(List<T>(tensors_at<T>(c, 0)), integer_at(c, 1)))
#define OF_DENSE(T, type, name, signature, ...)                                     \
  add(name, "input:" type " " signature " -> " type, [](StepCall& c) -> AnyTensor { \
    const T x = std::get<T>(c.any(c[0]));                                           \
    return __VA_ARGS__;                                                             \
  })
#define REDUCTION(name, result)                                        \
  ROW(#name, "input axis:int|[int]|null keepdim:flag|null -> " result, \
      ops::name(c.tensor(0), axes_at(c, 1), flag_at(c, 2)))
// NOLINTEND(bugprone-macro-parentheses)

void add_for_tensors(OperationTable& table) { REARRANGEMENTS(Tensor, "", "tensor"); }
void add_for_indices(OperationTable& table) { REARRANGEMENTS(IndexTensor, "indices.", "indices"); }
void add_for_masks(OperationTable& table) { REARRANGEMENTS(Mask, "mask.", "mask"); }

void add_axis_reductions(OperationTable& table) {
  REDUCTION(amax, "tensor");
  REDUCTION(amin, "tensor");
  REDUCTION(argmax, "indices");
  REDUCTION(argmin, "indices");
  REDUCTION(max, "tensor");
  REDUCTION(mean, "tensor");
  REDUCTION(min, "tensor");
  REDUCTION(norm, "tensor");
  REDUCTION(sum, "tensor");

  constexpr auto kSpread = "input axis:int|[int]|null ddof:number|null keepdim:flag|null";
  ROW("std", kSpread, ops::stddev(c.tensor(0), axes_at(c, 1), real_at(c, 2), flag_at(c, 3)));
  ROW("var", kSpread, ops::var(c.tensor(0), axes_at(c, 1), real_at(c, 2), flag_at(c, 3)));

  constexpr auto kOfMask = "input:mask axis:int|[int]|null keepdim:flag|null -> mask";
  ROW("mask.all", kOfMask, ops::all_along(c.mask(0), axes_at(c, 1), flag_at(c, 2)));
  ROW("mask.any", kOfMask, ops::any_along(c.mask(0), axes_at(c, 1), flag_at(c, 2)));
  ROW("mask.sum", "input:mask axis:int|[int]|null keepdim:flag|null",
      ops::sum(c.mask(0).to_tensor(c.device()), axes_at(c, 1), flag_at(c, 2)));
}

#undef REDUCTION
#undef OF_DENSE
#undef REARRANGEMENTS

}  // namespace

void add_operations_on_axes(OperationTable& table) {
  add_for_tensors(table);
  add_for_indices(table);
  add_for_masks(table);
  add_axis_reductions(table);

  ROW("cumsum", "input axis:int|null", ops::cumsum(c.tensor(0), integer_at(c, 1)));
  ROW("gather", "input axis:int index:indices|tensor",
      ops::gather(c.tensor(0), integer_at(c, 1), c.indices(2)));
  ROW("log_softmax", "input axis:int|null", ops::log_softmax(c.tensor(0), integer_at(c, 1, -1)));
  ROW("softmax", "input axis:int|null", ops::softmax(c.tensor(0), integer_at(c, 1, -1)));

  constexpr auto kSelection =
      "tensor k:int sorted:flag|null nan:word|null axis:int|null -> tensor indices";
  ROW("bottomk", kSelection, ranked(c, bottomk, integer_at(c, 4, -1)));
  ROW("midk", kSelection, ranked(c, midk, integer_at(c, 4, -1)));
  ROW("topk", kSelection, ranked(c, topk, integer_at(c, 4, -1)));

  ROW("arange", "start:int stop:int step:int -> indices",
      with_ndim(ops::arange(integer_at(c, 0), integer_at(c, 1), integer_at(c, 2), c.device()), 1));
  ROW("filled", "sizes:[int] value:number",
      ops::full(sizes_at(c, 0), real_at(c, 1), {.device = c.device()}));
  ROW("fewer_axes", "input ndim:int", with_fewer_axes(c.tensor(0), integer_at(c, 1)));
  ROW("indices.fewer_axes", "input:indices ndim:int -> indices",
      with_fewer_axes(c.indices(0), integer_at(c, 1)));
  ROW("size.of", "input:tensor|indices|mask|sparse axis:int -> indices", length_of_axis(c));

  ROW("masked_fill", "input mask:mask value",
      ops::masked_fill(c.tensor(0), c.mask(1), c.tensor(2)));
  ROW("pad", "input widths:[int] value:number",
      ops::pad(c.tensor(0), literals_at<std::int64_t>(c, 1), real_at(c, 2)));
  ROW("tril", "input diagonal:int|null", ops::tril(c.tensor(0), integer_at(c, 1)));
  ROW("triu", "input diagonal:int|null", ops::triu(c.tensor(0), integer_at(c, 1)));
  ROW("mask.tril", "input:mask diagonal:int|null -> mask", ops::tril(c.mask(0), integer_at(c, 1)));
  ROW("mask.triu", "input:mask diagonal:int|null -> mask", ops::triu(c.mask(0), integer_at(c, 1)));
}

}  // namespace spiraltorch::detail
