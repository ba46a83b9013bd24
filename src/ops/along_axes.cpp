// Reductions and other operations along any axes, in terms of those on rows and columns.
#include <utility>
#include <vector>

#include "ops/launch.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/axes.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/rank.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/ops/sampling.hpp"
#include "spiraltorch/ops/statistics.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch {
namespace {

using detail::relabelled;
using detail::viewed;

// Axes of length 1 aside, a reduction sees its operand as (outer, length, inner), unless the
// reduced axes are scattered.
struct Reduction {
  Reduction(std::string_view op, const Sizes& sizes, const Axes& axes, bool keepdim) {
    const auto is_named = detail::named_axes(op, axes, sizes.ndim());
    for (int axis = 0; axis < sizes.ndim(); ++axis) {
      const std::int64_t size = sizes[axis];
      const bool is_reduced = is_named.at(static_cast<std::size_t>(axis));
      if (!is_reduced || keepdim) result.push_back(is_reduced ? 1 : size);
      is_scattered = is_scattered || (is_reduced && size != 1 && inner != 1);
      (is_reduced ? length : length == 1 ? outer : inner) *= size;
      if (is_reduced) reduced_axes |= 1U << axis;
    }
  }

  [[nodiscard]] bool is_in_the_middle() const { return !is_scattered && outer != 1 && inner != 1; }

  Sizes result;
  unsigned reduced_axes = 0;
  std::int64_t outer = 1, length = 1, inner = 1;
  bool is_scattered = false;
};

// Moves the reduced axes to one end, and keeps the last axis last so that rows are copied whole.
template <class OfMatrix>
auto reduced_after_moving(const Tensor& x, const Reduction& r, const OfMatrix& of_matrix) {
  const bool is_last_reduced = (r.reduced_axes >> (x.ndim() - 1) & 1U) != 0;
  std::vector<std::int64_t> order;
  for (const bool is_second : {false, true}) {
    for (int axis = 0; axis < x.ndim(); ++axis) {
      const bool is_reduced = (r.reduced_axes >> axis & 1U) != 0;
      if ((is_reduced == is_last_reduced) == is_second) order.push_back(axis);
    }
  }
  const std::int64_t kept = r.result.numel();
  const Shape shape = is_last_reduced ? Shape{kept, r.length} : Shape{r.length, kept};
  return of_matrix(viewed(ops::permute(x, order), shape),
                   is_last_reduced ? Axis::cols : Axis::rows);
}

template <class OfMatrix>
auto reduced_by(const Tensor& x, const Reduction& r, const OfMatrix& of_matrix) {
  const auto matrix_result = [&] {
    if (r.is_scattered || r.is_in_the_middle()) return reduced_after_moving(x, r, of_matrix);
    if (r.outer == 1 && r.inner == 1) {
      return of_matrix(x.ndim() == 1 ? x : detail::folded(x), Axis::all);
    }
    if (r.inner == 1) return of_matrix(viewed(x, Shape{r.outer, r.length}), Axis::cols);
    return of_matrix(viewed(x, Shape{r.length, r.inner}), Axis::rows);
  };
  return relabelled(matrix_result(), r.result);
}

// The CPU's kernels reduce an axis in the middle where it lies.
bool reduces_in_place(const Tensor& x, const Reduction& r) {
  return r.is_in_the_middle() && x.device().is_cpu() && x.size() > 0;
}

Tensor reduced_in_place(OpId op, const Tensor& x, const Reduction& r,
                        std::initializer_list<double> divisor = {}) {
  Tensor out = detail::empty_tensor(r.result, x.device());
  ops::run(op, {operand(*x.buffer(), {r.outer * r.length, r.inner})},
           operand(*out.buffer(), {r.outer, r.inner}), divisor, {0, r.outer});
  return out;
}

Tensor sum_or_mean(const Tensor& x, const Axes& axes, bool keepdim, bool divides) {
  const std::string_view op = divides ? "mean" : "sum";
  const Reduction r(op, x.sizes(), axes, keepdim);
  if (!reduces_in_place(x, r)) {
    return reduced_by(x, r, [divides](const Tensor& matrix, Axis axis) {
      return divides ? ops::mean(matrix, axis) : ops::sum(matrix, axis);
    });
  }

  const double count = divides ? static_cast<double>(r.length) : 1.0;
  const detail::Region repeated{{r.outer, r.length, r.inner}, {r.inner, 0, 1}};
  const auto backward = [repeated, count, all = Sizes(x.shape())](const BackwardContext& c) {
    const Tensor share = count == 1.0 ? c.gradient : c.gradient / count;
    return ops::Gradients{relabelled(detail::copy_of_region(share, repeated), all)};
  };
  return record(reduced_in_place(OpId::sum, x, r, {count}), op, {x}, {}, backward);
}

Tensor reduced_with(OpId op, Tensor (*of_matrix)(const Tensor&, Axis), const Tensor& x,
                    const Axes& axes, bool keepdim) {
  const Reduction r(op_info(op).name, x.sizes(), axes, keepdim);
  return reduces_in_place(x, r) && !is_recorded({&x}) ? reduced_in_place(op, x, r)
                                                      : reduced_by(x, r, of_matrix);
}

IndexTensor extreme_positions(std::string_view op, IndexTensor (*of_matrix)(const Tensor&, Axis),
                              const Tensor& x, const Axes& axis, bool keepdim) {
  require(!axis.listed() || axis.listed()->size() == 1, Errc::invalid_value, op,
          "axis: expected one axis or all. Join several first, as by `x.flatten(1)`");
  const NoGrad guard;
  return reduced_by(x, Reduction(op, x.sizes(), axis, keepdim), of_matrix);
}

// Exchanges an axis with the last one, which is its own inverse.
template <class T>
T turned(std::string_view op, const T& x, std::int64_t axis) {
  const bool is_last = detail::axis_position(op, axis, x.ndim()) + 1 >= x.ndim();
  return is_last ? x : ops::transpose(x, axis, -1);
}

}  // namespace

Tensor ops::sum(const Tensor& x, const Axes& axes, bool keepdim) {
  return sum_or_mean(x, axes, keepdim, false);
}
Tensor ops::mean(const Tensor& x, const Axes& axes, bool keepdim) {
  return sum_or_mean(x, axes, keepdim, true);
}
Tensor ops::max(const Tensor& x, const Axes& axes, bool keepdim) {
  return reduced_with(OpId::max, max, x, axes, keepdim);
}
Tensor ops::min(const Tensor& x, const Axes& axes, bool keepdim) {
  return reduced_with(OpId::min, min, x, axes, keepdim);
}
Tensor ops::amax(const Tensor& x, const Axes& axes, bool keepdim) {
  return reduced_with(OpId::max, amax, x, axes, keepdim);
}
Tensor ops::amin(const Tensor& x, const Axes& axes, bool keepdim) {
  return reduced_with(OpId::min, amin, x, axes, keepdim);
}
Tensor ops::norm(const Tensor& x, const Axes& axes, bool keepdim) {
  return reduced_with(OpId::norm, norm, x, axes, keepdim);
}

IndexTensor ops::argmax(const Tensor& x, const Axes& axis, bool keepdim) {
  return extreme_positions("argmax", argmax, x, axis, keepdim);
}
IndexTensor ops::argmin(const Tensor& x, const Axes& axis, bool keepdim) {
  return extreme_positions("argmin", argmin, x, axis, keepdim);
}

Tensor ops::var(const Tensor& x, const Axes& axes, double ddof, bool keepdim) {
  return reduced_by(x, Reduction("var", x.sizes(), axes, keepdim),
                    [ddof](const Tensor& matrix, Axis axis) { return var(matrix, axis, ddof); });
}
Tensor ops::stddev(const Tensor& x, const Axes& axes, double ddof, bool keepdim) {
  return reduced_by(x, Reduction("std", x.sizes(), axes, keepdim),
                    [ddof](const Tensor& matrix, Axis axis) { return stddev(matrix, axis, ddof); });
}

Mask ops::any_along(const Mask& mask, const Axes& axes, bool keepdim) {
  return sum(detail::flags_of(mask), axes, keepdim) > 0;
}
Mask ops::all_along(const Mask& mask, const Axes& axes, bool keepdim) {
  return ~any_along(~mask, axes, keepdim);
}

Tensor ops::softmax(const Tensor& x, std::int64_t axis) {
  constexpr std::int64_t kLeastColumns = 64;  // that the CPU normalises faster where they lie
  const int along = detail::axis_position("softmax", axis, x.ndim());
  const std::int64_t inner = x.sizes().product(along + 1, x.ndim());
  if (inner < kLeastColumns || x.size() == 0 || !x.device().is_cpu()) {
    return turned("softmax", softmax(turned("softmax", x, axis)), axis);
  }

  const Tensor out = detail::empty_tensor(x.sizes(), x.device());
  const Shape rows{x.size() / inner, inner};
  run(OpId::softmax, {operand(*x.buffer(), rows)}, operand(*out.buffer(), rows), {},
      {x.sizes().product(0, along)});
  return record(out, "softmax", {x}, {out}, [sizes = x.sizes(), axis](const BackwardContext& c) {
    const Tensor y = viewed(c.saved[0], sizes), terms = viewed(c.gradient, sizes) * y;
    return Gradients{detail::with_ndim(terms - y * sum(terms, axis, true), 2)};
  });
}
Tensor ops::log_softmax(const Tensor& x, std::int64_t axis) {
  return turned("log_softmax", log_softmax(turned("log_softmax", x, axis)), axis);
}

Tensor ops::cumsum(const Tensor& x, std::int64_t axis) {
  if (x.ndim() == 1 || x.ndim() == 2) {
    const bool is_last = detail::axis_position("cumsum", axis, x.ndim()) + 1 == x.ndim();
    return relabelled(cumsum(x, is_last ? Axis::cols : Axis::rows), x.sizes());
  }
  const Tensor rows = turned("cumsum", x, axis);
  return turned("cumsum", relabelled(cumsum(detail::folded(rows), Axis::cols), rows.sizes()), axis);
}

Tensor ops::gather(const Tensor& x, std::int64_t axis, const IndexTensor& index) {
  const int along = detail::axis_position("gather", axis, x.ndim());
  const auto refuse = [&](std::string_view expected) {
    fail(Errc::shape_mismatch, "gather",
         text("index: got shape ", to_text(index.sizes()), " for a tensor of ", to_text(x.sizes()),
              ", expected ", expected));
  };
  if (index.ndim() != x.ndim()) refuse("as many axes, as in `labels[:, None]`");
  if (x.ndim() <= 2) {
    const Axis matrix_axis = along + 2 == x.ndim() ? Axis::rows : Axis::cols;
    return relabelled(gather(x, matrix_axis, index), index.sizes());
  }

  // On the other axes, a shorter index reads the first positions.
  detail::Region read = detail::Region::of(x.sizes());
  for (int other = 0; other < x.ndim(); ++other) {
    if (other == along) continue;
    if (index.sizes()[other] > x.sizes()[other]) refuse("no other axis to be longer");
    read = read.narrowed(other, 0, index.sizes()[other]);
  }
  const Tensor rows = turned("gather", read.sizes == x.sizes() ? x : selected(x, read), axis);
  const IndexTensor columns = turned("gather", index, axis);
  Tensor found = gather(detail::folded(rows), Axis::cols, detail::folded(columns));
  return turned("gather", relabelled(std::move(found), columns.sizes()), axis);
}

RankResult detail::rank_along(const Tensor& x, std::int64_t axis,
                              const std::function<RankResult(const Tensor&)>& of_rows) {
  const Tensor rows = turned("topk", x, axis);
  RankResult found = of_rows(folded(rows));
  const Sizes sizes = rows.sizes().with_last(found.values.cols());
  found.values = turned("topk", relabelled(std::move(found.values), sizes), axis);
  found.indices = turned("topk", relabelled(std::move(found.indices), sizes), axis);
  return found;
}

}  // namespace spiraltorch
