#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/ops/reduce.hpp>
#include <spiraltorch/ops/statistics.hpp>

#include "numpy_calls.hpp"
#include "tensor_parts.hpp"

using st::Tensor;

namespace {

st::Axis axis_of(nb::handle axis) {
  if (axis.is_none()) return st::Axis::all;
  if (PyLong_Check(axis.ptr()) == 0) throw nb::type_error("axis: expected None, 0 or 1");
  const auto value = nb::cast<std::int64_t>(axis);
  if (value < -2 || value > 1) {
    st::fail(st::Errc::out_of_range, "axis", st::text("axis: got ", value, ", expected 0 or 1"));
  }
  return value == 0 || value == -2 ? st::Axis::rows : st::Axis::cols;
}

// `dim` is PyTorch's word.
st::Axis axis_in(const char* op, nb::handle axis, nb::handle dim) {
  if (dim.is_none()) return axis_of(axis);
  if (axis.is_none()) return axis_of(dim);
  raise_type_error("[", op, "] axis: got dim as well, expected one of them");
}

template <class Result>
void def_reduction(nb::class_<Tensor>& c, const char* name, Result (*f)(const Tensor&, st::Axis),
                   const char* doc) {
  c.def(
      name,
      [name, f](const Tensor& t, GivenInteger axis, GivenInteger dim) {
        const st::Axis over = axis_in(name, axis, dim);
        const Unlock unlock;
        return f(t, over);
      },
      "axis"_a = nb::none(), nb::kw_only(), "dim"_a = nb::none(), doc);
}

}  // namespace

constexpr const char* kArgmaxDoc =
    "The position of the largest element, or of the first of equal ones.\n\n"
    "Parameters\n----------\n"
    "axis, dim : {None, 0, 1}\n"
    "    Give one of the two. None gives the flattened index, 0 the row in each column,\n"
    "    and 1 the column in each row.\n\n"
    "Returns\n-------\n"
    "IndexTensor\n"
    "    The positions.";

constexpr const char* kVarianceDoc =
    "The variance of the elements.\n\n"
    "Parameters\n----------\n"
    "axis, dim : {None, 0, 1}\n"
    "    Give one of the two. None reduces all elements to (1, 1), 0 each column to (1,\n"
    "    cols), and 1 each row to (rows, 1).\n"
    "ddof : float, default 0\n"
    "    The sum of n squares is divided by n - ddof. PyTorch's default is 1.";

constexpr const char* kDeviationDoc =
    "The standard deviation of the elements.\n\n"
    "Parameters\n----------\n"
    "axis, dim : {None, 0, 1}\n"
    "    Give one of the two. None reduces all elements to (1, 1), 0 each column to (1,\n"
    "    cols), and 1 each row to (rows, 1).\n"
    "ddof : float, default 0\n"
    "    The sum of n squares is divided by n - ddof. PyTorch's default is 1.";

void bind_tensor_reductions(nb::class_<Tensor>& c) {
  def_reduction(
      c, "sum", st::ops::sum,
      "The sum of the elements.\n\n"
      "Parameters\n----------\n"
      "axis, dim : {None, 0, 1}\n"
      "    Give one of the two. None reduces all elements to (1, 1), 0 each column to (1,\n"
      "    cols), and 1 each row to (rows, 1).");
  def_reduction(
      c, "mean", st::ops::mean,
      "The mean of the elements.\n\n"
      "Parameters\n----------\n"
      "axis, dim : {None, 0, 1}\n"
      "    Give one of the two. None reduces all elements to (1, 1), 0 each column to (1,\n"
      "    cols), and 1 each row to (rows, 1).");
  def_reduction(
      c, "max", st::ops::max,
      "The largest element, or NaN if there is one.\n\n"
      "Parameters\n----------\n"
      "axis, dim : {None, 0, 1}\n"
      "    Give one of the two. None reduces all elements to (1, 1), 0 each column to (1,\n"
      "    cols), and 1 each row to (rows, 1).");
  def_reduction(
      c, "min", st::ops::min,
      "The smallest element, or NaN if there is one.\n\n"
      "Parameters\n----------\n"
      "axis, dim : {None, 0, 1}\n"
      "    Give one of the two. None reduces all elements to (1, 1), 0 each column to (1,\n"
      "    cols), and 1 each row to (rows, 1).");
  def_reduction(
      c, "norm", st::ops::norm,
      "The Euclidean norm.\n\n"
      "Parameters\n----------\n"
      "axis, dim : {None, 0, 1}\n"
      "    Give one of the two. None reduces all elements to (1, 1), 0 each column to (1,\n"
      "    cols), and 1 each row to (rows, 1).");
  for (const char* name : {"sum", "mean", "max", "min"}) def_numpy_call(c, name, true);
  const auto def = [&c](const char* name, Tensor (*f)(const Tensor&, st::Axis, double),
                        const char* doc) {
    c.def(
        name,
        [name, f](const Tensor& t, GivenInteger axis, double ddof, GivenInteger dim) {
          const st::Axis over = axis_in(name, axis, dim);
          const Unlock unlock;
          return f(t, over, ddof);
        },
        "axis"_a = nb::none(), nb::kw_only(), "ddof"_a = 0.0, "dim"_a = nb::none(), doc);
    def_numpy_call(c, name, true);
  };
  def("var", st::ops::var, kVarianceDoc);
  def("std", st::ops::stddev, kDeviationDoc);
  def_reduction(c, "argmax", st::ops::argmax, kArgmaxDoc);
  def_reduction(c, "argmin", st::ops::argmin,
                "The position of the smallest element. `axis` and `dim` are as in `argmax`.");
  for (const char* name : {"argmax", "argmin"}) def_numpy_call(c, name);
}
