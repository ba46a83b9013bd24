#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/base/warning.hpp>
#include <spiraltorch/ops/reduce.hpp>
#include <spiraltorch/ops/statistics.hpp>
#include <string>

#include "axes.hpp"
#include "numpy_calls.hpp"
#include "paired_results.hpp"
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
  if (PyBool_Check(axis.ptr())) {
    st::warn_usage(st::text("axis: got ", nb::str(axis).c_str(), ", which is read as the axis ",
                            value, ". For PyTorch's unbiased in var and std, pass ddof=", value));
  }
  return value == 0 || value == -2 ? st::Axis::rows : st::Axis::cols;
}

template <class Result>
void def_reduction(nb::class_<Tensor>& c, const char* name, Result (*f)(const Tensor&, st::Axis),
                   const char* doc) {
  c.def(
      name,
      [name, f](const Tensor& t, GivenInteger axis, GivenInteger dim, bool keepdim) {
        check_keepdim(name, keepdim);
        const st::Axis over = axis_in(name, axis, dim);
        const Unlock unlock;
        return f(t, over);
      },
      "axis"_a = nb::none(), nb::kw_only(), "dim"_a = nb::none(), "keepdim"_a = true, doc);
}

// Binds `max` or `min`. PyTorch's `dim` form also returns the indices, but NumPy's `axis=` form
// does not. A positional axis has its own overload, so that it is treated as `dim`.
void def_extremum(nb::class_<Tensor>& c, const char* name, Tensor (*f)(const Tensor&, st::Axis),
                  const char* advice, const char* doc) {
  const auto reduce = [ name, f, advice ](const Tensor& t, GivenInteger axis, GivenInteger dim,
                                          bool keepdim) -> Result<"Tensor"> {
    check_keepdim(name, keepdim);
    const st::Axis over = axis_in(name, axis, dim);
    nb::object out = nb::cast(unlocked([&] { return f(t, over); }));
    if (!dim.is_none()) mark_as_paired(out, advice);
    return out;
  };
  const auto by_position = [name, reduce](const Tensor& t, GivenInteger dim, bool keepdim) {
    if (nb::isinstance<Tensor>(dim)) {
      raise_type_error("[", name, "] axis: got a Tensor, expected None, 0 or 1. ",
                       "To compare two tensors, call ", name, "imum");
    }
    return reduce(t, GivenInteger(nb::none()), dim, keepdim);
  };
  const std::string signature =
      st::text("def ", name, "(self, dim: int, /, *, keepdim: bool = True) -> Tensor");
  c.def(name, by_position, nb::arg(), nb::kw_only(), "keepdim"_a = true, nb::sig(signature.c_str()),
        doc);
  c.def(name, reduce, "axis"_a = nb::none(), nb::kw_only(), "dim"_a = nb::none(),
        "keepdim"_a = true, doc);
}

// The softmax along the rows, or down the columns.
void def_softmax(nb::class_<Tensor>& c, const char* name, Tensor (Tensor::*f)() const,
                 const char* doc) {
  c.def(
      name,
      [name, f](const Tensor& t, GivenInteger dim, GivenInteger axis) {
        const bool is_down = axis_in(name, axis, dim) == st::Axis::rows;
        const Unlock unlock;
        return is_down ? (t.transpose().*f)().transpose() : (t.*f)();
      },
      "dim"_a = nb::none(), nb::kw_only(), "axis"_a = nb::none(), doc);
}

}  // namespace

// `dim` is PyTorch's name for `axis`.
st::Axis axis_in(const char* op, nb::handle axis, nb::handle dim) {
  if (dim.is_none()) return axis_of(axis);
  if (axis.is_none()) return axis_of(dim);
  raise_type_error("[", op, "] axis: got dim as well, expected one of them");
}

void check_keepdim(const char* op, bool keepdim) {
  st::require(keepdim, st::Errc::invalid_value, op,
              "keepdim: got False, expected True, because every tensor has two axes");
}

void check_last_dim(const char* op, std::int64_t dim, const char* name) {
  if (dim != 1 && dim != -1) {
    raise_type_error("[", op, "] ", name, ": got ", dim,
                     ", expected 1 or -1: transpose the tensor for its columns");
  }
}

constexpr const char* kArgmaxDoc =
    "The position of the largest element, or of the first of equal ones.\n\n"
    "Parameters\n----------\n"
    "axis, dim : {None, 0, 1}\n"
    "    Give one of the two. None gives the flattened index, 0 the row in each column,\n"
    "    and 1 the column in each row.\n"
    "keepdim : True\n"
    "    Results always have two axes.\n\n"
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
    "    The sum of n squares is divided by n - ddof. PyTorch's default is 1.\n"
    "keepdim : True\n"
    "    Results always have two axes.";

constexpr const char* kDeviationDoc =
    "The standard deviation of the elements.\n\n"
    "Parameters\n----------\n"
    "axis, dim : {None, 0, 1}\n"
    "    Give one of the two. None reduces all elements to (1, 1), 0 each column to (1,\n"
    "    cols), and 1 each row to (rows, 1).\n"
    "ddof : float, default 0\n"
    "    The sum of n squares is divided by n - ddof. PyTorch's default is 1.\n"
    "keepdim : True\n"
    "    Results always have two axes.";

void bind_tensor_reductions(nb::class_<Tensor>& c) {
  const auto with_axes = [](const char* summary) {
    return std::string(summary) +
           "\n\nParameters\n----------\n"
           "axis, dim : {None, 0, 1}\n"
           "    Give one of the two. None reduces all elements to (1, 1), 0 each column to (1,\n"
           "    cols), and 1 each row to (rows, 1).\n"
           "keepdim : True\n"
           "    Results always have two axes.";
  };
  def_reduction(c, "sum", st::ops::sum, with_axes("The sum of the elements.").c_str());
  def_reduction(c, "mean", st::ops::mean, with_axes("The mean of the elements.").c_str());
  def_extremum(c, "max", st::ops::max,
               "max returns the values alone, and not PyTorch's pair of values and indices: call "
               "amax for the values, and argmax for the indices",
               with_axes("The largest element, or NaN if there is one.").c_str());
  def_extremum(c, "min", st::ops::min,
               "min returns the values alone, and not PyTorch's pair of values and indices: call "
               "amin for the values, and argmin for the indices",
               with_axes("The smallest element, or NaN if there is one.").c_str());
  def_reduction(c, "amax", st::ops::amax,
                with_axes("The values of `max`; equal elements share the gradient.").c_str());
  def_reduction(c, "amin", st::ops::amin,
                with_axes("The values of `min`; equal elements share the gradient.").c_str());
  def_reduction(c, "norm", st::ops::norm, with_axes("The Euclidean norm.").c_str());
  for (const char* name : {"sum", "mean", "max", "min"}) def_numpy_call(c, name, true);
  const auto def = [&c](const char* name, Tensor (*f)(const Tensor&, st::Axis, double),
                        const char* doc) {
    c.def(
        name,
        [name, f](const Tensor& t, GivenInteger axis, double ddof, GivenInteger dim, bool keepdim) {
          check_keepdim(name, keepdim);
          const st::Axis over = axis_in(name, axis, dim);
          const Unlock unlock;
          return f(t, over, ddof);
        },
        "axis"_a = nb::none(), nb::kw_only(), "ddof"_a = 0.0, "dim"_a = nb::none(),
        "keepdim"_a = true, doc);
    def_numpy_call(c, name, true);
  };
  def("var", st::ops::var, kVarianceDoc);
  def("std", st::ops::stddev, kDeviationDoc);
  def_reduction(c, "argmax", st::ops::argmax, kArgmaxDoc);
  def_reduction(
      c, "argmin", st::ops::argmin,
      "The position of the smallest element. `axis`, `dim` and `keepdim` are as in `argmax`.");
  def_softmax(c, "softmax", &Tensor::softmax,
              "Softmax over each row, or over each column if `dim` or `axis` is 0.");
  def_softmax(c, "log_softmax", &Tensor::log_softmax,
              "Logarithm of the softmax of each row, or of each column if `dim` or `axis` is 0.");
  bind_tensor_sampling(c);
  for (const char* name : {"argmax", "argmin"}) def_numpy_call(c, name);
}
