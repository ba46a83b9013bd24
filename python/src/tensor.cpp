#include <algorithm>
#include <cmath>
#include <functional>
#include <limits>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/ops/compare.hpp>
#include <spiraltorch/ops/elementwise.hpp>
#include <spiraltorch/runtime/backend.hpp>
#include <spiraltorch/tensor/autograd.hpp>
#include <spiraltorch/tensor/origins.hpp>
#include <spiraltorch/tensor/tensor.hpp>
#include <string_view>
#include <utility>

#include "array_values.hpp"
#include "arrays.hpp"
#include "lists.hpp"
#include "numpy_calls.hpp"
#include "tensor_parts.hpp"

using st::Tensor;

namespace {

bool is_list_of_lists(nb::handle data) {
  const auto is_list = [](nb::handle x) { return PyList_CheckExact(x.ptr()) != 0; };
  return is_list(data) && nb::len(data) > 0 && is_list(data[0]);
}

void construct(NewTensor self, std::int64_t rows, std::int64_t cols, GivenNumbers data,
               bool requires_grad, const std::optional<std::string>& device) {
  const auto options = tensor_options(requires_grad, device);
  if (data.is_none()) {
    new (self.place) Tensor(rows, cols, options);
    return;
  }
  st::check_shape("Tensor", rows, cols);
  if (auto array = try_tensor("Tensor", data, {rows, cols}, options)) {
    new (self.place) Tensor(*std::move(array));
    return;
  }
  if (is_list_of_lists(data)) {
    const Tensor matrix = import_array(data, st::CopyPolicy::always);
    st::detail::check_matrices("Tensor", matrix);
    st::check_same_shape("Tensor", "data", matrix.shape(), {rows, cols});
    const std::vector<float> values = matrix.data();
    new (self.place) Tensor(rows, cols, std::span<const float>(values), options);
    return;
  }
  const auto values = numbers("Tensor", data, rows * cols);
  new (self.place) Tensor(rows, cols, std::span<const double>(values), options);
}

Tensor imported(GivenArray object, Given<"bool"> copy, bool requires_grad,
                const std::optional<std::string>& device) {
  Tensor out = import_array(object, copy_policy(copy));
  if (device || out.device().is_cpu()) out = moved(out, new_device("Tensor", device));
  if (!requires_grad) return out;
  if (!out.is_leaf()) out = out.detach();
  out.requires_grad_();
  return out;
}

void construct_from(NewTensor self, GivenArray data, Given<"bool"> copy, bool requires_grad,
                    const std::optional<std::string>& device) {
  if (PyLong_Check(data.ptr()) != 0) {
    throw nb::type_error("[Tensor] data: got an int, expected an array, or rows and columns");
  }
  new (self.place) Tensor(imported(data, copy, requires_grad, device));
}

std::vector<std::vector<double>> rows_of(nb::handle rows) {
  if (PySequence_Check(rows.ptr()) == 0 || PyUnicode_Check(rows.ptr())) {
    throw nb::type_error("[from_rows] rows: expected a sequence of sequences of numbers");
  }
  std::vector<std::vector<double>> out;
  // An array that repeats one row by a stride of 0 may be longer than any memory.
  const Py_ssize_t length = PyObject_Size(rows.ptr());
  const nb::object first = nb::steal(length > 0 ? PySequence_GetItem(rows.ptr(), 0) : nullptr);
  const Py_ssize_t width = first.is_valid() ? PyObject_Size(first.ptr()) : -1;
  PyErr_Clear();
  if (width >= 0) st::check_axes("from_rows", length, width);
  constexpr std::size_t kBetweenSignals = 65536;
  for (nb::handle row : rows) {
    if (out.size() % kBetweenSignals == 0 && PyErr_CheckSignals() != 0) nb::raise_python_error();
    out.push_back(numbers("from_rows", row));
  }
  return out;
}

// A static function that makes a tensor of `Arguments`, which have `names`, and of the options.
template <auto make, class... Arguments>
void def_factory(nb::class_<Tensor>& c, const char* name, const char* doc, const auto&... names) {
  c.def_static(
      name,
      [](Arguments... arguments, bool requires_grad, const std::optional<std::string>& device) {
        const auto options = tensor_options(requires_grad, device);
        const Unlock unlock;
        return make(arguments..., options);
      },
      names..., nb::kw_only(), "requires_grad"_a = false, "device"_a = nb::none(), doc);
}

template <auto concatenate>
Tensor concatenated(GivenTensors list) {
  const auto parts = tensors_of(list);
  st::require(std::ranges::none_of(parts, [](const Tensor& x) { return ndim_of(x) == 1; }),
              st::Errc::invalid_shape, "cat",
              "tensors: got a vector, expected matrices. `st.stack` makes rows or columns of "
              "vectors, and `st.cat` joins them end to end");
  const Unlock unlock;
  return concatenate(parts);
}

void bind_constructors(nb::class_<Tensor>& c) {
  c.def("__init__", construct, "rows"_a, "cols"_a, "data"_a = nb::none(), nb::kw_only(),
        "requires_grad"_a = false, "device"_a = nb::none(),
        "Zeros, or rows·cols numbers in row-major order from a sequence or buffer (copied).");
  c.def("__init__", construct_from, "data"_a, nb::kw_only(), "copy"_a = nb::none(),
        "requires_grad"_a = false, "device"_a = nb::none(),
        "An array or nested lists, as from_array has it.");
  def_factory<&Tensor::zeros, std::int64_t, std::int64_t>(c, "zeros", "Zeros.", "rows"_a, "cols"_a);
  def_factory<&Tensor::ones, std::int64_t, std::int64_t>(c, "ones", "Ones.", "rows"_a, "cols"_a);
  def_factory<&Tensor::full, std::int64_t, std::int64_t, double>(c, "full", "One value everywhere.",
                                                                 "rows"_a, "cols"_a, "value"_a);
  def_factory<&Tensor::eye, std::int64_t, std::optional<std::int64_t>>(
      c, "eye", "Ones on the diagonal of an (n, cols) tensor; cols defaults to n.", "n"_a,
      "cols"_a = nb::none());
  def_factory<&Tensor::rand, std::int64_t, std::int64_t, std::optional<std::uint64_t>>(
      c, "rand", "Uniform on [0, 1); without a seed from the process-wide generator.", "rows"_a,
      "cols"_a, "seed"_a = nb::none());
  def_factory<&Tensor::randn, std::int64_t, std::int64_t, std::optional<std::uint64_t>>(
      c, "randn", "Standard normal; without a seed from the process-wide generator.", "rows"_a,
      "cols"_a, "seed"_a = nb::none());
  c.def_static(
      "from_rows",
      [](Given<"spiraltorch.typing.Rows"> rows, bool g, const std::optional<std::string>& d) {
        return Tensor::from_rows(rows_of(unframed(rows)), tensor_options(g, d));
      },
      "rows"_a, nb::kw_only(), "requires_grad"_a = false, "device"_a = nb::none(),
      "A sequence of equally long sequences of numbers.");
  c.def_static("from_array", imported, "obj"_a, "copy"_a = nb::none(), nb::kw_only(),
               "requires_grad"_a = false, "device"_a = nb::none(),
               "An array by DLPack, array interface or buffer protocol, or a sequence. Aligned, "
               "C-contiguous, writable float32 is shared; copy=True always copies, copy=False "
               "never. An array on a CUDA or HIP device stays there unless `device` is given.");
  c.def_static(
      "from_dlpack",
      [](Given<"spiraltorch.typing.SupportsDLPack"> object) {
        return import_array(object, CopyPolicy::if_needed, true);
      },
      "obj"_a, "The same from an object with __dlpack__.");
  c.def_static("cat_rows", concatenated<&Tensor::cat_rows>, "tensors"_a,
               "Tensors below each other.");
  c.def_static("cat_cols", concatenated<&Tensor::cat_cols>, "tensors"_a,
               "Tensors beside each other.");
}

// Calls a method without the interpreter lock.
template <class... Arguments>
auto of_each_element(Tensor (Tensor::*method)(Arguments...) const) {
  return [method](const Tensor& t, Arguments... arguments) {
    const Unlock unlock;
    return (t.*method)(arguments...);
  };
}

auto of_each_element(Tensor (*function)(const Tensor&)) {
  return [function](const Tensor& t) {
    const Unlock unlock;
    return function(t);
  };
}

// Anything but a number is looked for among the rows.
bool has_element(nb::handle_t<Tensor> self, Given<"object"> element) {
  double number = 0;
  const Tensor* tensor = tensor_in(element);
  if ((tensor != nullptr && ndim_of(*tensor) > 0) || !nb::try_cast(element, number)) {
    return nb::cast<bool>(nb::list(nb::iter(self)).attr("__contains__")(element));
  }
  const std::vector<float> values = nb::cast<const Tensor&>(self).data();
  const bool is_in_range = !(std::abs(number) > std::numeric_limits<float>::max());
  return (is_in_range || std::isinf(number)) &&
         std::ranges::find(values, static_cast<float>(number)) != values.end();
}

void bind_facts(nb::class_<Tensor>& c) {
  c.def_prop_ro(
      "device", [](const Tensor& t) { return st::to_text(t.device()); }, "Where the tensor lives.");
  c.def(
      "data",
      [](const Tensor& t) {
        const std::vector<float> values = t.data();
        return NumberLists<double>().flat(std::span(values));
      },
      "Flat row-major list.");
  c.def(
      "tolist",
      [](const Tensor& t) {
        const auto values = t.host();
        const std::span all(values.get(), static_cast<std::size_t>(t.size()));
        return NumberLists<double>().nested(all, dims_of(t));
      },
      "Nested lists, or a number without axes.");
  c.def("item", &Tensor::item, "The only element.");
  c.def("__float__", &Tensor::item);
  c.def("__int__", [](const Tensor& t) { return nb::int_(nb::float_(t.item())); });
  c.def("__bool__", [](const Tensor& t) {
    check_truth(dims_of(t));
    return t.item() != 0.0;
  });
  c.def("__contains__", has_element, "element"_a.none(), "Whether any element equals a number.");
  c.def("sum_axis0", &Tensor::sum_axis0, "Column sums as a list.");
  c.def("squared_l2_norm", &Tensor::squared_l2_norm, Unlocked(), "Sum of squares as a number.");
  c.def("allclose", &Tensor::allclose, "other"_a, "rtol"_a = 1e-5, "atol"_a = 1e-8,
        "equal_nan"_a = false, Unlocked(), "Whether all |a - b| <= atol + rtol·|b|.");
  c.def(
      "project_to_poincare",
      [](const Tensor& t, double curvature) { return like(t.project_to_poincare(curvature), t); },
      "curvature"_a, Unlocked(), "Row-wise exponential map at the origin of the ball.");
  c.def("hyperbolic_distance", &Tensor::hyperbolic_distance, "other"_a, "curvature"_a, Unlocked(),
        "Distance in the product of balls, one a row.");
}

// Returns a tracked tensor of one element.
std::optional<Tensor> tracked_factor(const char* op, nb::handle object) {
  refuse_dual(op, object);
  const Tensor* tensor = tensor_in(object);
  if (tensor != nullptr && tensor->size() == 1 && st::is_recorded({tensor})) return *tensor;
  return {};
}

// C++ lets a vector meet a column, because it sees both as matrices.
template <class F>
auto broadcasting(const char* op, F f) {
  return [op, f](const Tensor& a, const Tensor& b) {
    (void)st::broadcast_sizes(op, a.sizes(), b.sizes());
    return std::invoke(f, a, b);
  };
}

Tensor product(const Tensor& a, const Tensor& b) { return a.matmul(b); }

void bind_functions(nb::class_<Tensor>& c) {
  c.def("clone", of_each_element(&Tensor::clone), "A copy with its own storage.");
  c.def("detach", [](const Tensor& t) { return t.detach(); }, "The same storage, not tracked.");
  c.def(
      "to", [](const Tensor& t, const char* d) { return moved(t, st::resolve_device("to", d)); },
      "device"_a, "The tensor itself if it is there already, else a copy on the device.");
  def_reshaping(c);
  const auto named = [&c](const char* name, Tensor (Tensor::*f)(const Tensor&) const,
                          const char* doc) {
    c.def(
        name,
        [name, f](const Tensor& t, GivenOperand other) {
          const auto operand = try_any_operand(other, t);
          if (!operand) {
            raise_type_error("[", name, "] other: expected a Tensor, an array or a number");
          }
          const Unlock unlock;
          return broadcasting(name, f)(t, *operand);
        },
        "other"_a, doc);
  };
  named("add", &Tensor::add, "Elementwise sum with a tensor or a number.");
  named("sub", &Tensor::sub, "Elementwise difference.");
  named("hadamard", &Tensor::hadamard, "Elementwise product.");
  named("maximum", &Tensor::maximum, "Elementwise maximum; equal elements share the gradient.");
  named("minimum", &Tensor::minimum, "Elementwise minimum; equal elements share the gradient.");
  named("atan2", &Tensor::atan2, "The angle of each point (other, self), in radians.");
  c.def(
      "scale",
      [](const Tensor& t, GivenFactor value) {
        if (const auto factor = tracked_factor("scale", value)) {
          return t * st::detail::viewed(*factor, st::Sizes());
        }
        return of_each_element(&Tensor::scale)(t, nb::cast<double>(value));
      },
      "value"_a, "Every element times a number.");
  c.def("matmul", product, "other"_a, Unlocked(),
        "The matrix product, with NumPy's rules for vectors and batches.");
  c.def("exp", of_each_element(&Tensor::exp), "Elementwise exponential.");
  c.def("log", of_each_element(&Tensor::log), "Elementwise natural logarithm.");
  c.def("tanh", of_each_element(&Tensor::tanh), "Elementwise hyperbolic tangent.");
  c.def("sin", of_each_element(&Tensor::sin), "Elementwise sine.");
  c.def("cos", of_each_element(&Tensor::cos), "Elementwise cosine.");
  c.def("sigmoid", of_each_element(&Tensor::sigmoid), "Elementwise logistic function.");
  c.def("relu", of_each_element(&Tensor::relu), "Elementwise max(x, 0).");
  c.def("sqrt", of_each_element(&Tensor::sqrt), "Elementwise square root.");
  c.def("abs", of_each_element(&Tensor::abs), "Elementwise absolute value.");
  c.def("clamp", of_each_element(&Tensor::clamp), "min"_a = nb::none(), "max"_a = nb::none(),
        "Elements cut to [min, max].");
}

void bind_special_functions(nb::class_<Tensor>& c) {
  c.def("sinh", of_each_element(&Tensor::sinh), "Elementwise hyperbolic sine.");
  c.def("cosh", of_each_element(&Tensor::cosh), "Elementwise hyperbolic cosine.");
  c.def("asinh", of_each_element(&Tensor::asinh), "Elementwise inverse hyperbolic sine.");
  c.def("acosh", of_each_element(&Tensor::acosh),
        "Elementwise inverse hyperbolic cosine; NaN below 1.");
  c.def("atanh", of_each_element(&Tensor::atanh),
        "Elementwise inverse hyperbolic tangent; NaN outside [-1, 1].");
  c.def("asin", of_each_element(&Tensor::asin), "Elementwise arcsine; NaN outside [-1, 1].");
  c.def("acos", of_each_element(&Tensor::acos), "Elementwise arccosine; NaN outside [-1, 1].");
  c.def("log1p", of_each_element(&Tensor::log1p), "Elementwise log(1 + x), accurate near 0.");
  c.def("expm1", of_each_element(&Tensor::expm1), "Elementwise exp(x) - 1, accurate near 0.");
  c.def("softplus", of_each_element(&Tensor::softplus),
        "Elementwise log(1 + exp(x)), without overflow.");
  c.def("leaky_relu", of_each_element(&Tensor::leaky_relu), "negative_slope"_a = 0.01,
        "x where x > 0, and negative_slope·x elsewhere.");
  c.def("floor", of_each_element(st::ops::floor), "Rounds each element down.");
  c.def("ceil", of_each_element(st::ops::ceil), "Rounds each element up.");
  c.def("round", of_each_element(st::ops::round),
        "Rounds each element to the nearest integer, and a half to the even one.");
  c.def("trunc", of_each_element(st::ops::trunc), "Rounds each element toward zero.");
}

// An array of NumPy's own, which asks __array_ufunc__.
bool is_ndarray(nb::handle object) {
  return nb::hasattr(object, "__array_ufunc__") &&
         object.type().is(nb::module_::import_("numpy").attr("ndarray"));
}

// What the other operand says itself. Classes of users have their method written in Python.
nb::object answer_of(const Tensor& self, nb::handle other, const char* reflected) {
  if (takes_arrays(other, reflected)) {
    if (st::is_recorded({&self})) return not_implemented();
    if (!std::string_view(reflected).ends_with("matmul__")) {
      check_no_vector_beside_column("operator", nb::cast(self), other);
    }
    return answer_to_array(nb::cast(self), other, reflected);
  }
  const nb::object method = nb::getattr(other.type(), reflected, nb::none());
  const nb::object function = nb::module_::import_("types").attr("FunctionType");
  return method.type().is(function) ? method(other, nb::find(self)) : not_implemented();
}

// `reflected` is the method of the other object, null where it is not to be asked.
template <class F>
nb::object binary(const Tensor& self, nb::handle other, F f, const char* reflected) {
  auto operand = try_operand(other, self);
  if (!operand && !is_ndarray(other)) {
    refuse_sparse("operator", other);
    nb::object answer =
        reflected == nullptr ? not_implemented() : answer_of(self, other, reflected);
    if (!answer.is(not_implemented())) return answer;
    operand = try_any_operand(other, self);
  }
  if (!operand) return not_implemented();
  auto out = unlocked([&] { return f(self, *operand); });
  return nb::cast(std::move(out));
}

// The operands of a NumPy function with arrays for tensors, unless a tensor is tracked.
std::optional<nb::args> constants(const nb::args& operands) {
  nb::list out;
  for (nb::handle x : operands) {
    const Tensor* tensor = tensor_in(x);
    if (tensor == nullptr) {
      out.append(x);
      continue;
    }
    if (st::is_recorded({tensor})) return {};
    out.append(nb::module_::import_("numpy").attr("asarray")(x));
  }
  return nb::borrow<nb::args>(nb::tuple(out));
}

// An operator with the tensor on either side. What stands on its left was asked already: only
// pandas has left the answer to the tensor, and is asked again.
void def_operator(nb::class_<Tensor>& c, const char* op, const char* name, const char* reflected,
                  Tensor (*compute)(const Tensor&, const Tensor&)) {
  const auto signature = [](const char* method) {
    return st::text("def ", method, "(self, other: Tensor | float, /) -> Tensor");
  };
  const auto f = broadcasting(op, compute);
  c.def(
      name, [=](const Tensor& a, nb::handle b) { return binary(a, b, f, reflected); },
      nb::is_operator(), nb::sig(signature(name).c_str()));
  c.def(
      reflected,
      [=](const Tensor& a, nb::handle b) {
        const auto turned = [f](const Tensor& x, const Tensor& y) { return f(y, x); };
        return binary(a, b, turned, is_of_pandas(b) ? name : nullptr);
      },
      nb::is_operator(), nb::sig(signature(reflected).c_str()));
}

nb::object power(const Tensor& t, GivenFactor exponent) {
  const Tensor* tensor = tensor_in(exponent);
  if (tensor != nullptr && tensor->size() != 1) {
    raise_type_error("[pow] exponent: got a tensor of the shape ", st::to_text(dims_of(*tensor)),
                     ", expected one number. For positive x, write `(y * x.log()).exp()`");
  }
  const st::Sizes sizes =
      tensor != nullptr ? st::broadcast_sizes("pow", t.sizes(), tensor->sizes()) : t.sizes();
  if (const auto tracked = tracked_factor("pow", exponent)) {
    return nb::cast(st::detail::relabelled(st::ops::pow(t, *tracked), sizes));
  }
  double number = 0.0;
  if (!nb::try_cast(exponent, number)) return not_implemented();
  return nb::cast(unlocked([&] { return st::detail::relabelled(t.pow(number), sizes); }));
}

void bind_operators(nb::class_<Tensor>& c) {
  c.def(
      "__array_ufunc__",
      [](nb::handle self, nb::handle ufunc, nb::handle method, const nb::args& inputs,
         const nb::kwargs& options) -> nb::object {
        if (options.size() == 0 && PyUnicode_Check(method.ptr()) != 0 &&
            nb::str("__call__").equal(method)) {
          if (const auto arrays = constants(inputs)) {
            check_ufunc_operands(ufunc, method, inputs);
            return ufunc(**arrays);
          }
        }
        return apply_ufunc(self, ufunc, method, inputs, options);
      },
      nb::sig(kArrayUfunc));
  def_operator(c, "add", "__add__", "__radd__", st::operator+);
  def_operator(c, "sub", "__sub__", "__rsub__", st::operator-);
  def_operator(c, "mul", "__mul__", "__rmul__", st::operator*);
  def_operator(c, "div", "__truediv__", "__rtruediv__", st::operator/);
  def_precedence_over_frames(c);
  c.def("__neg__", of_each_element(&Tensor::neg));
  c.def("__abs__", of_each_element(&Tensor::abs));
  const auto def_product = [&c](const char* name, Tensor (*f)(const Tensor&, const Tensor&),
                                const char* reflected = nullptr) {
    const std::string signature = st::text("def ", name, "(self, other: Tensor, /) -> Tensor");
    c.def(
        name,
        [f, reflected](const Tensor& a, nb::handle b) {
          const bool fits = tensor_in(b) != nullptr || is_array_like(b);  // no number
          return fits ? binary(a, b, f, reflected) : not_implemented();
        },
        nb::is_operator(), nb::sig(signature.c_str()));
  };
  def_product("__matmul__", product, "__rmatmul__");
  def_product("__rmatmul__", [](const Tensor& a, const Tensor& b) { return product(b, a); });
  const auto compare = [&c](const char* op, const char* name,
                            st::Mask (*f)(const Tensor&, const Tensor&), const char* reflected) {
    const std::string signature =
        st::text("def ", name, "(self, other: Tensor | float, /) -> Mask");
    c.def(
        name,
        [=](const Tensor& a, nb::handle b) { return binary(a, b, broadcasting(op, f), reflected); },
        nb::is_operator(), nb::sig(signature.c_str()));
  };
  compare("less", "__lt__", st::ops::less, "__gt__");
  compare("less_equal", "__le__", st::ops::less_equal, "__ge__");
  compare("greater", "__gt__", st::ops::greater, "__lt__");
  compare("greater_equal", "__ge__", st::ops::greater_equal, "__le__");
  c.def(
      "__pow__",
      [](const Tensor& t, GivenFactor exponent)->Result<"Tensor"> { return power(t, exponent); },
      "exponent"_a, nb::is_operator());
}

// A selection that is given a gradient is a tensor of its own, which steps may change.
void set_requires_grad(Tensor& t, bool flag) {
  const bool becomes_leaf = flag && !t.requires_grad();
  t.requires_grad_(flag);
  if (becomes_leaf) st::detail::end_link(t);
}

void set_gradient(Tensor& t, const std::optional<Tensor>& gradient) {
  const bool is_read_only = gradient && st::detail::is_dependent_copy(*gradient);
  t.set_grad(is_read_only ? gradient->clone() : gradient);
}

}  // namespace

void bind_tensor(nb::module_& m) {
  auto c = nb::class_<Tensor>(
      m, "Tensor", tensor_slots(),
      "An array of float32 with up to six axes. Points lie along the last one.\n\n"
      ">>> Tensor(1, 2, [0.5, 0.25]) + 1\nTensor([[1.5, 1.25]])");
  bind_constructors(c);
  bind_facts(c);
  bind_functions(c);
  bind_special_functions(c);
  bind_operators(c);
  bind_tensor_writes(c);
  c.def_prop_rw(
      "requires_grad", &Tensor::requires_grad,
      [](Tensor& t, bool flag) { set_requires_grad(t, flag); }, nb::for_setter("flag"_a),
      "Whether operations on this tensor are recorded.");
  c.def(
      "requires_grad_",
      [](Tensor& t, bool flag) {
        set_requires_grad(t, flag);
        return t;
      },
      "flag"_a = true, "Sets requires_grad; returns the tensor.");
  c.def_prop_ro("is_leaf", &Tensor::is_leaf, "Whether no recorded operation made this tensor.");
  c.def_prop_rw(
      "grad", &Tensor::grad, [](Tensor& t, const std::optional<Tensor>& g) { set_gradient(t, g); },
      nb::for_setter(nb::arg("grad").none()), "Gradient accumulated by backward, or None.");
  c.def("zero_grad", &Tensor::zero_grad, "Sets grad to None.");
  c.def("backward", &Tensor::backward, "gradient"_a = nb::none(), "retain_graph"_a = false,
        Unlocked(),
        "Adds the gradient of this tensor into grad of every tracked leaf it came from.");
  bind_tensor_reductions(c);
  bind_masks(m, c);
  bind_tensor_index(c);
  bind_tensor_exchange(c);
}
