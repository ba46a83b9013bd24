#include <cmath>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/ops/reduce.hpp>
#include <spiraltorch/ops/statistics.hpp>
#include <string>

#include "array_values.hpp"
#include "axes.hpp"
#include "numpy_calls.hpp"
#include "objects.hpp"
#include "tensor_parts.hpp"

using st::Tensor;

namespace {

std::int64_t axis_number(const char* op, nb::handle axis) {
  if (PyBool_Check(axis.ptr())) {
    raise_type_error("axis: got ", nb::str(axis).c_str(), ", expected None or an axis. ",
                     "For PyTorch's unbiased in var and std, pass ddof=", nb::cast<int>(axis));
  }
  return integer(op, "axis", axis);
}

// `dim` is PyTorch's name for `axis`.
nb::handle either_axis(const char* op, nb::handle axis, nb::handle dim) {
  if (dim.is_none() || axis.is_none()) return dim.is_none() ? axis : dim;
  raise_type_error("[", op, "] axis: got dim as well, expected one of them");
}

// Binds `max` or `min`. PyTorch's `dim` form also returns the indices, but NumPy's `axis=` form
// does not. A positional axis has its own overload, so that it is treated as `dim`.
void def_extremum(nb::class_<Tensor>& c, const char* name,
                  Tensor (*values)(const Tensor&, const st::Axes&, bool),
                  st::IndexTensor (*indices)(const Tensor&, const st::Axes&, bool),
                  const char* doc) {
  const auto reduce = [=](const Tensor& t, GivenInteger axis, GivenInteger dim, bool keepdim,
                          bool keepdims) -> AnyResult {
    const st::Axes over = axes_in(name, axis, dim);
    nb::object found = nb::cast(unlocked([&] { return values(t, over, keepdim || keepdims); }));
    if (dim.is_none()) return found;
    const nb::object pair = nb::module_::import_("spiraltorch._elements").attr("Extrema");
    return pair(found, unlocked([&] { return indices(t, over, keepdim || keepdims); }));
  };
  const auto by_position = [name, reduce](const Tensor& t, GivenInteger dim, bool keepdim,
                                          bool keepdims) {
    if (nb::isinstance<Tensor>(dim)) {
      raise_type_error("[", name, "] axis: got a Tensor, expected None or an axis. ",
                       "To compare two tensors, call ", name, "imum");
    }
    return reduce(t, GivenInteger(nb::none()), dim, keepdim, keepdims);
  };
  c.def(name, by_position, nb::arg(), nb::kw_only(), "keepdim"_a = false, "keepdims"_a = false,
        nb::sig(st::text("def ", name,
                         "(self, dim: int, *, keepdim: bool = False, keepdims: bool = False) -> "
                         "spiraltorch.typing.Extrema")
                    .c_str()),
        doc);
  c.def(name, reduce, "axis"_a = nb::none(), nb::kw_only(), "dim"_a = nb::none(),
        "keepdim"_a = false, "keepdims"_a = false,
        nb::sig(st::text("def ", name,
                         "(self, *, axis: int | None = None, keepdim: bool = False, "
                         "keepdims: bool = False) -> Tensor")
                    .c_str()),
        doc);
}

Tensor norm_of_order(const Tensor& t, double p, GivenAxes dim, GivenAxes axis, bool keepdim,
                     bool keepdims) {
  if (p != 1.0 && p != 2.0 && p != HUGE_VAL) {
    st::fail(st::Errc::invalid_value, "norm",
             st::text("p: got ", p,
                      ", expected the order 1, 2 or inf. For an axis, write `norm(dim=0)`"));
  }
  const st::Axes over = axes_in("norm", axis, dim);
  const Unlock unlock;
  if (p == 2.0) return st::ops::norm(t, over, keepdim || keepdims);
  return p == 1.0 ? st::ops::sum(t.abs(), over, keepdim || keepdims)
                  : st::ops::amax(t.abs(), over, keepdim || keepdims);
}

void def_norm(nb::class_<Tensor>& c, const char* doc) {
  c.def(
      "norm",
      [](const Tensor& t, double p, GivenAxes dim, GivenAxes axis, bool keepdim, bool keepdims) {
        st::require(p != 1.0 || !dim.is_none() || !axis.is_none(), st::Errc::invalid_value, "norm",
                    "a 1 alone may be an order or an axis: write `norm(p=1)` or `norm(dim=1)`");
        return norm_of_order(t, p, dim, axis, keepdim, keepdims);
      },
      nb::arg(), "dim"_a = nb::none(), nb::kw_only(), "axis"_a = nb::none(), "keepdim"_a = false,
      "keepdims"_a = false,
      nb::sig("def norm(self, p: float, /, dim: int | None = None, *, axis: int | None = None, "
              "keepdim: bool = False, keepdims: bool = False) -> Tensor"),
      doc);
  c.def("norm", norm_of_order, nb::kw_only(), "p"_a = 2.0, "dim"_a = nb::none(),
        "axis"_a = nb::none(), "keepdim"_a = false, "keepdims"_a = false, doc);
}

void def_softmax(nb::class_<Tensor>& c, const char* name, Tensor (*f)(const Tensor&, std::int64_t),
                 const char* doc) {
  c.def(
      name,
      [name, f](const Tensor& t, GivenInteger dim, GivenInteger axis) {
        const std::int64_t along = axis_in(name, axis, dim).value_or(-1);
        const Unlock unlock;
        return f(t, along);
      },
      "dim"_a = nb::none(), nb::kw_only(), "axis"_a = nb::none(), doc);
}

// Returns a reduction's docstring.
std::string with_axes(const char* summary, const char* more = "") {
  return std::string(summary) +
         "\n\nParameters\n----------\n"
         "axis, dim : int or tuple of int, optional\n"
         "    The axes to reduce, by either name. By default all elements give one number.\n"
         "keepdim, keepdims : bool, default False\n"
         "    Whether the reduced axes stay, with the length 1." +
         more;
}

}  // namespace

st::Axes axes_in(const char* op, nb::handle axis, nb::handle dim) {
  const nb::handle given = either_axis(op, axis, dim);
  if (given.is_none()) return st::Axes::all();
  if (PyTuple_Check(given.ptr()) == 0 && PyList_Check(given.ptr()) == 0)
    return axis_number(op, given);
  std::vector<std::int64_t> listed;
  for (const nb::handle item : given) listed.push_back(axis_number(op, item));
  return listed;
}

std::optional<std::int64_t> axis_in(const char* op, nb::handle axis, nb::handle dim) {
  const nb::handle given = either_axis(op, axis, dim);
  return given.is_none() ? std::nullopt : std::optional(axis_number(op, given));
}

void bind_tensor_reductions(nb::class_<Tensor>& c) {
  def_reduction(c, "sum", st::ops::sum, with_axes("The sum of the elements.").c_str());
  def_reduction(c, "mean", st::ops::mean, with_axes("The mean of the elements.").c_str());
  def_extremum(c, "max", st::ops::max, st::ops::argmax,
               with_axes("The largest element, or NaN if there is one.\n\n"
                         "`max(1)` and `max(dim=1)` return values and indices, as in PyTorch, "
                         "and\n`max(axis=1)` the values.")
                   .c_str());
  def_extremum(
      c, "min", st::ops::min, st::ops::argmin,
      with_axes("The smallest element, or NaN if there is one. It is called like `max`.").c_str());
  def_reduction(c, "amax", st::ops::amax,
                with_axes("The values of `max`; equal elements share the gradient.").c_str());
  def_reduction(c, "amin", st::ops::amin,
                with_axes("The values of `min`; equal elements share the gradient.").c_str());
  def_norm(c, with_axes("The norm of the elements.",
                        "\np : {2, 1, inf}, default 2\n    The order. 2 is the Euclidean norm.")
                  .c_str());
  for (const char* name : {"sum", "mean", "max", "min"}) def_numpy_call(c, name, true);

  const auto def = [&](const char* name, Tensor (*f)(const Tensor&, const st::Axes&, double, bool),
                       const char* summary) {
    c.def(
        name,
        [name, f](const Tensor& t, GivenAxes axis, double ddof, GivenAxes dim, bool keepdim,
                  bool keepdims) {
          const st::Axes over = axes_in(name, axis, dim);
          const Unlock unlock;
          return f(t, over, ddof, keepdim || keepdims);
        },
        "axis"_a = nb::none(), nb::kw_only(), "ddof"_a = 0.0, "dim"_a = nb::none(),
        "keepdim"_a = false, "keepdims"_a = false,
        with_axes(summary,
                  "\nddof : float, default 0\n    The sum of n squares is divided by n - ddof. "
                  "PyTorch's default is 1.")
            .c_str());
    def_numpy_call(c, name, true);
  };
  def("var", st::ops::var, "The variance of the elements.");
  def("std", st::ops::stddev, "The standard deviation of the elements.");

  def_reduction(c, "argmax", st::ops::argmax,
                with_axes("The position of the first largest element, as an IndexTensor.").c_str());
  def_reduction(
      c, "argmin", st::ops::argmin,
      with_axes("The position of the first smallest element, as an IndexTensor.").c_str());
  def_softmax(c, "softmax", st::ops::softmax,
              "Softmax along `dim` or `axis`, which is the last one by default.");
  def_softmax(c, "log_softmax", st::ops::log_softmax,
              "Logarithm of the softmax along `dim` or `axis`, which is the last one by default.");
  bind_tensor_sampling(c);
  for (const char* name : {"argmax", "argmin"}) def_numpy_call(c, name);
}
