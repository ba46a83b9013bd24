#include <cmath>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/ops/reduce.hpp>
#include <spiraltorch/ops/statistics.hpp>
#include <string>

#include "axes.hpp"
#include "numpy_calls.hpp"
#include "tensor_parts.hpp"

using st::Tensor;

namespace {

st::Axis axis_of(nb::handle axis, int ndim) {
  if (axis.is_none()) return st::Axis::all;
  if (PyLong_Check(axis.ptr()) == 0) throw nb::type_error("axis: expected None, 0 or 1");
  const auto value = nb::cast<std::int64_t>(axis);
  if (PyBool_Check(axis.ptr())) {
    raise_type_error("axis: got ", nb::str(axis).c_str(), ", expected None, 0 or 1. ",
                     "For PyTorch's unbiased in var and std, pass ddof=", value);
  }
  if (ndim == 2 ? value < -2 || value > 1 : value != 0 && value != -1) {
    st::fail(st::Errc::out_of_range, "axis",
             st::text("axis: got ", value,
                      ndim == 2 ? ", expected 0 or 1" : ", expected 0, the only axis of a vector"));
  }
  return ndim == 2 && value % 2 == 0 ? st::Axis::rows : st::Axis::cols;
}

// Binds `max` or `min`. PyTorch's `dim` form also returns the indices, but NumPy's `axis=` form
// does not. A positional axis has its own overload, so that it is treated as `dim`.
void def_extremum(nb::class_<Tensor>& c, const char* name,
                  Tensor (*values)(const Tensor&, st::Axis),
                  st::IndexTensor (*indices)(const Tensor&, st::Axis), const char* doc) {
  const auto reduce = [=](const Tensor& t, GivenInteger axis, GivenInteger dim, bool keepdim,
                          bool keepdims) -> AnyResult {
    const st::Axis over = axis_in(name, axis, dim, ndim_of(t));
    nb::object found = nb::cast(reduced(t, over, keepdim || keepdims, values));
    if (dim.is_none()) return found;
    const nb::object pair = nb::module_::import_("spiraltorch._elements").attr("Extrema");
    return pair(found, reduced(t, over, keepdim || keepdims, indices));
  };
  const auto by_position = [name, reduce](const Tensor& t, GivenInteger dim, bool keepdim,
                                          bool keepdims) {
    if (nb::isinstance<Tensor>(dim)) {
      raise_type_error("[", name, "] axis: got a Tensor, expected None, 0 or 1. ",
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

Tensor norm_of_order(const Tensor& t, double p, GivenInteger dim, GivenInteger axis, bool keepdim,
                     bool keepdims) {
  if (p != 1.0 && p != 2.0 && p != HUGE_VAL) {
    st::fail(st::Errc::invalid_value, "norm",
             st::text("p: got ", p,
                      ", expected the order 1, 2 or inf. For an axis, write `norm(dim=0)`"));
  }
  return reduced(
      t, axis_in("norm", axis, dim, ndim_of(t)), keepdim || keepdims,
      [p](const Tensor& x, st::Axis over) {
        return p == 2.0 ? x.norm(over) : p == 1.0 ? x.abs().sum(over) : x.abs().amax(over);
      });
}

void def_norm(nb::class_<Tensor>& c, const char* doc) {
  c.def(
      "norm",
      [](const Tensor& t, double p, GivenInteger dim, GivenInteger axis, bool keepdim,
         bool keepdims) {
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

// The softmax along the rows, or down the columns.
void def_softmax(nb::class_<Tensor>& c, const char* name, Tensor (Tensor::*f)() const,
                 const char* doc) {
  c.def(
      name,
      [name, f](const Tensor& t, GivenInteger dim, GivenInteger axis) {
        const bool is_down = axis_in(name, axis, dim, ndim_of(t)) == st::Axis::rows;
        const Unlock unlock;
        return is_down ? Tensor((t.transpose().*f)().transpose()) : like((t.*f)(), t);
      },
      "dim"_a = nb::none(), nb::kw_only(), "axis"_a = nb::none(), doc);
}

// Returns a reduction's docstring.
std::string with_axes(const char* summary, const char* more = "") {
  return std::string(summary) +
         "\n\nParameters\n----------\n"
         "axis, dim : {None, 0, 1}\n"
         "    Give one of the two. None reduces all elements to a number. Of a matrix, 0 gives\n"
         "    a vector with an element for each column, and 1 for each row.\n"
         "keepdim, keepdims : bool, default False\n"
         "    Whether the reduced axes stay, with the length 1." +
         more;
}

}  // namespace

// `dim` is PyTorch's name for `axis`.
st::Axis axis_in(const char* op, nb::handle axis, nb::handle dim, int ndim) {
  if (dim.is_none()) return axis_of(axis, ndim);
  if (axis.is_none()) return axis_of(dim, ndim);
  raise_type_error("[", op, "] axis: got dim as well, expected one of them");
}

void check_last_dim(const char* op, std::int64_t dim, const char* name) {
  if (dim != 1 && dim != -1) {
    raise_type_error("[", op, "] ", name, ": got ", dim,
                     ", expected 1 or -1: transpose the tensor for its columns");
  }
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

  const auto def = [&](const char* name, Tensor (*f)(const Tensor&, st::Axis, double),
                       const char* summary) {
    c.def(
        name,
        [name, f](const Tensor& t, GivenInteger axis, double ddof, GivenInteger dim, bool keepdim,
                  bool keepdims) {
          return reduced(t, axis_in(name, axis, dim, ndim_of(t)), keepdim || keepdims,
                         [f, ddof](const Tensor& x, st::Axis over) { return f(x, over, ddof); });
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
  def_softmax(c, "softmax", &Tensor::softmax,
              "Softmax over each row, or over each column if `dim` or `axis` is 0.");
  def_softmax(c, "log_softmax", &Tensor::log_softmax,
              "Logarithm of the softmax of each row, or of each column if `dim` or `axis` is 0.");
  bind_tensor_sampling(c);
  for (const char* name : {"argmax", "argmin"}) def_numpy_call(c, name);
}
