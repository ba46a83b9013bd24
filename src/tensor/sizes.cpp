#include "spiraltorch/tensor/sizes.hpp"

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

// Flat targets beside a model's output would give all pairs, and a loss that trains nothing.
void refuse_all_pairs(std::string_view op, const Sizes& flat, const Sizes& column) {
  if (flat.ndim() == 0 || column.ndim() != flat.ndim() + 1 || flat[0] < 2 || column[1] != 1 ||
      column.replaced(1, 2, {}) != flat) {
    return;
  }
  fail(Errc::shape_mismatch, op,
       flat.ndim() == 1
           ? text("a vector ", to_text(flat), " beside a column ", to_text(column),
                  " is ambiguous. To pair their elements, write `column.squeeze(1)` or "
                  "`vector[:, None]`. For all pairs, write `vector[None, :]`")
           : text("a shape ", to_text(flat), " beside ", to_text(column),
                  " is ambiguous. To pair their samples, give the first the missing axis by "
                  "`x[:, None]`. For all pairs, write `x[None]`"));
}

[[noreturn]] void refuse_broadcast(std::string_view op, const Sizes& a, const Sizes& b) {
  if (a.ndim() == 2 && b.ndim() == 2) (void)broadcast_shape(op, a.matrix(), b.matrix());
  const Sizes& shorter = a.ndim() < b.ndim() ? a : b;
  const Sizes& longer = a.ndim() < b.ndim() ? b : a;
  const bool is_by_row = longer.part(0, shorter.ndim()) == shorter;
  fail(Errc::shape_mismatch, op,
       text("shapes: got ", to_text(a), " and ", to_text(b), ", expected last axes of equal length",
            shorter.ndim() > 1 ? ", or of length 1" : "",
            !is_by_row           ? ""
            : longer.ndim() == 2 ? ". For a number per row, write `vector[:, None]`, or reduce "
                                   "with `keepdim=True`"
                                 : ". To pair the first axes, append one by `x[..., None]`, or "
                                   "reduce with `keepdim=True`"));
}

}  // namespace

void Sizes::refuse_another_axis() {
  fail(Errc::invalid_shape, "shape",
       text("axes: got more than ", kMostAxes, ", which is the most that a tensor has. Join ",
            "neighbouring axes first, as by `x.flatten(0, 1)`"));
}

Sizes Sizes::replaced(int first, int last, const Sizes& others) const {
  Sizes out = part(0, first);
  for (const std::int64_t size : others) out.push_back(size);
  for (int axis = last; axis < ndim_; ++axis) out.push_back((*this)[axis]);
  return out;
}

std::string to_text(const Sizes& sizes) {
  std::string out;
  for (const std::int64_t size : sizes) out += text(out.empty() ? "" : ", ", size);
  return text("(", out, sizes.ndim() == 1 ? ",)" : ")");
}

Sizes broadcast_sizes(std::string_view op, const Sizes& a, const Sizes& b) {
  if (b.ndim() == 0 || a == b) return a;
  refuse_all_pairs(op, a, b);
  refuse_all_pairs(op, b, a);

  Sizes out = a.ndim() < b.ndim() ? b : a;
  for (int axis = -std::min(a.ndim(), b.ndim()); axis < 0; ++axis) {
    if (a[axis] != b[axis] && a[axis] != 1 && b[axis] != 1) refuse_broadcast(op, a, b);
    out[axis] = a[axis] == 1 ? b[axis] : a[axis];
  }
  detail::check_sizes(op, out);
  return out;
}

int detail::axis_position(std::string_view op, std::int64_t axis, int count) {
  const int most = std::max(count, 1);  // as in PyTorch, a number answers to the axes 0 and −1
  if (axis < -most || axis >= most) {
    fail(Errc::out_of_range, op, text("axis: got ", axis, ", expected ", -most, " to ", most - 1));
  }
  return static_cast<int>(axis < 0 ? axis + most : axis);
}

std::array<bool, kMostAxes> detail::named_axes(std::string_view op, const Axes& axes, int count) {
  std::array<bool, kMostAxes> out{};
  if (!axes.listed()) {
    out.fill(true);
    return out;
  }
  for (const std::int64_t axis : *axes.listed()) {
    if (std::exchange(out.at(static_cast<std::size_t>(axis_position(op, axis, count))), true)) {
      fail(Errc::invalid_value, op, text("axis: got ", axis, " twice, expected each axis once"));
    }
  }
  return out;
}

void detail::check_sizes(std::string_view op, const Sizes& sizes) {
  std::int64_t count = 1;
  for (const std::int64_t size : sizes) {
    if (size < 0 || __builtin_mul_overflow(count, std::max<std::int64_t>(size, 1), &count) ||
        count > kMaxElements) {
      fail(Errc::invalid_shape, op,
           text("shape: got ", to_text(sizes), ", expected axes >= 0 and at most 2^40 elements"));
    }
  }
}

Sizes detail::inferred_sizes(std::int64_t count, Sizes given) {
  const auto refuse = [count, given] {
    fail(Errc::shape_mismatch, "reshape",
         text("shape: got ", to_text(given), ", expected ", count, " elements in all"));
  };
  if (std::ranges::count(given, -1) > 1) refuse();
  const auto free = static_cast<int>(std::ranges::find(given, -1) - given.begin());
  if (free < given.ndim()) given[free] = 1;
  check_sizes("reshape", given);

  if (free < given.ndim()) {
    if (given.numel() == 0) refuse();
    given[free] = count / given.numel();
  }
  if (given.numel() != count) refuse();
  return given;
}

void detail::refuse_axes(std::string_view op, const Sizes& sizes) {
  fail(Errc::invalid_shape, op,
       text("shape: got ", to_text(sizes), ", expected at most two axes. `x.flatten(0, -2)` makes ",
            "a row of each last axis, and `x.flatten(1)` a row of each sample"));
}

void detail::check_same_sizes(std::string_view op, std::string_view what, const Sizes& got,
                              const Sizes& expected) {
  const bool has_matrix = got.ndim() <= 2 || expected.ndim() <= 2;
  if (has_matrix ? got.matrix() == expected.matrix() : got == expected) return;
  fail(Errc::shape_mismatch, op,
       text(what, ": got ", to_text(got), ", expected ", to_text(expected)));
}

}  // namespace spiraltorch
