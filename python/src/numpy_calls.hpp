// NumPy and pandas interoperability for the matrix classes.
#pragma once

#include <cstdint>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/runtime/backend.hpp>
#include <spiraltorch/tensor/autograd.hpp>
#include <spiraltorch/tensor/index_tensor.hpp>
#include <spiraltorch/tensor/mask.hpp>
#include <string_view>

#include "arrays.hpp"
#include "bind.hpp"
#include "dimensions.hpp"

/// NumPy's dtype of that name, or the name itself if NumPy is not installed.
[[nodiscard]] inline nb::object numpy_type(const char* name) {
  try {
    return nb::module_::import_("numpy").attr("dtype")(name);
  } catch (const nb::python_error& error) {
    if (!error.matches(PyExc_ImportError)) throw;
    return nb::str(name);
  }
}

/// Throws unless NumPy may copy a tensor from this GPU. `copy` is the argument of `__array__`.
inline void check_copy_for_numpy(st::DeviceId gpu, nb::handle copy) {
  if (copy_policy(copy) == st::CopyPolicy::never) {
    st::fail(
        st::Errc::no_copy, "__array__",
        st::text("copy=False: got a tensor on ", st::to_text(gpu), ", expected one on the CPU"));
  }
  if (st::is_strict()) {
    st::fail(
        st::Errc::device, "__array__",
        st::text("the tensor is on ", st::to_text(gpu),
                 ", and strict mode does not copy it for NumPy: call numpy(), or make the array "
                 "a Tensor and move it with `to`, or create that inside `with session:`"));
  }
}

/// Returns a memoryview of the elements. For a matrix on a GPU it shows a copy, which is read-only
/// because a write to it would be lost.
template <class Class>
[[nodiscard]] nb::object memory_for_numpy(nb::handle self, nb::handle copy) {
  const st::Tensor* tensor = tensor_in(self);
  st::require(tensor == nullptr || !st::is_recorded({tensor}), st::Errc::unsupported, "__array__",
              "got a tracked tensor, whose gradient an array would lose. Use the methods of "
              "Tensor, or pass `x.detach()` or `x.numpy()` for its values");
  if constexpr (requires(const Class& x) { x.device(); }) {
    if (Class* x = nullptr; nb::try_cast(self, x, false) && x != nullptr && !x->device().is_cpu()) {
      check_copy_for_numpy(x->device(), copy);
      const st::NoGrad guard;
      const nb::object on_host = nb::cast(unlocked([x] { return moved(*x, {}); }));
      return owned(PyMemoryView_FromObject(on_host.ptr())).attr("toreadonly")();
    }
  }
  return owned(PyMemoryView_FromObject(self.ptr()));
}

/// Returns the length of the first axis. Raises a TypeError for a number.
[[nodiscard]] inline std::int64_t length_of(const st::Sizes& x) {
  if (x.ndim() == 0) {
    throw nb::type_error("a tensor without dimensions has no length and no items: call item()");
  }
  return x[0];
}

/// Binds the shape, `numpy()` and `__array__` of a matrix with a buffer. Without `__array__`,
/// pandas would treat rows as scalars. `array` is the result's type in spiraltorch.typing.
template <class Class>
void def_array(nb::class_<Class>& c, const char* array, const char* doc) {
  const auto signature = [array](const char* call) {
    return st::text("def ", call, " -> spiraltorch.typing.", array);
  };
  const auto def_side = [&c](const char* name, std::int64_t st::Shape::* side, const char* what) {
    const auto get = [name, side](const Class& x) {
      check_matrix(name, dims_of(x));
      return x.shape().*side;
    };
    c.def_prop_ro(name, get, what);
  };
  def_side("rows", &st::Shape::rows, "The number of rows of a matrix.");
  def_side("cols", &st::Shape::cols, "The number of columns of a matrix.");
  c.def(
      "shape", [](const Class& x) { return shape_tuple(dims_of(x)); }, "The length of each axis.");
  c.def("__len__", [](const Class& x) { return length_of(dims_of(x)); });
  c.def("__repr__", &Class::repr);
  c.def_prop_ro("ndim", [](const Class& x) { return dims_of(x).ndim(); }, "The number of axes.");
  c.def(
      "numpy",
      [](const Class& x) {
        const nb::object asarray = nb::module_::import_("numpy").attr("asarray");
        const st::NoGrad wanted;  // the caller asks for values without a gradient
        if constexpr (requires { x.device(); }) {
          return asarray(moved(x, {}));
        } else {
          return asarray(x);
        }
      },
      nb::sig(signature("numpy(self)").c_str()), doc);
  c.def(
      "__array__",
      [](nb::handle self, nb::handle type, nb::handle copy) {
        const nb::object memory = memory_for_numpy<Class>(self, copy);
        const nb::module_ numpy = nb::module_::import_("numpy");
        if (copy.is_none()) return numpy.attr("asarray")(memory, type);  // NumPy 1 takes no None
        return numpy.attr("array")(memory, type, nb::arg("copy") = copy);
      },
      nb::arg("dtype") = nb::none(), nb::arg("copy") = nb::none(),
      nb::sig(
          signature("__array__(self, dtype: typing.Any = None, copy: typing.Any = None)").c_str()));
}

/// Binds `__iter__` over `x[i]`. Python does not need it, but pandas takes an object without it for
/// a scalar.
template <class Class>
void def_row_iterator(nb::class_<Class>& c) {
  c.def("__iter__", [](nb::handle self) -> nb::typed<nb::iterator, Class> {
    return nb::steal<nb::iterator>(PySeqIter_New(self.ptr()));
  });
}

[[nodiscard]] inline nb::object not_implemented() {
  return nb::borrow(nb::handle(Py_NotImplemented));
}

[[nodiscard]] inline bool is_of_pandas(nb::handle object) {
  return !nb::inst_check(object) && PyType_Check(object.ptr()) == 0 &&
         nb::hasattr(object, "__pandas_priority__");
}

/// Whether the other operand is an array-like object, such as a frame, that has the reflected
/// operator.
[[nodiscard]] inline bool takes_arrays(nb::handle other, const char* reflected) {
  const bool is_own = nb::isinstance<st::Mask>(other) || nb::isinstance<st::IndexTensor>(other);
  return !is_own && nb::hasattr(other, "__array_ufunc__") &&
         !nb::getattr(other.type(), reflected, nb::none()).is_none();
}

/// Calls the other operand's reflected operator with the tensor as an array. A single element is
/// passed to pandas as a number, because only that broadcasts.
[[nodiscard]] inline nb::object answer_to_array(nb::handle tensor, nb::handle other,
                                                const char* reflected) {
  nb::object array = nb::module_::import_("numpy").attr("asarray")(tensor);
  const bool is_number = is_of_pandas(other) && nb::cast<std::int64_t>(array.attr("size")) == 1 &&
                         !std::string_view(reflected).ends_with("matmul__");
  if (is_number) array = array.attr("item")();
  return other.attr(reflected)(array);
}

/// Makes pandas defer `frame + x` and `frame == x` to the operators of x.
template <class Class>
void def_precedence_over_frames(nb::class_<Class>& c) {
  c.attr("__pandas_priority__") = 5000;  // a DataFrame has 4000
}

/// Refuses an elementwise NumPy function of a vector and a column of its length.
inline void check_ufunc_operands(nb::handle ufunc, nb::handle method, const nb::args& inputs) {
  if (inputs.size() != 2 || !nb::str("__call__").equal(method)) return;
  try {
    check_no_vector_beside_column("numpy", inputs[0], inputs[1]);
  } catch (const st::Error&) {
    if (ufunc.attr("signature").is_none()) throw;  // a matrix product has a signature
  }
}

/// Applies a NumPy ufunc by `spiraltorch._ufuncs`, with the arguments of `__array_ufunc__`.
inline nb::object apply_ufunc(nb::handle /*self*/, nb::handle ufunc, nb::handle method,
                              const nb::args& inputs, const nb::kwargs& options) {
  check_ufunc_operands(ufunc, method, inputs);
  return nb::module_::import_("spiraltorch._ufuncs").attr("apply")(ufunc, method, inputs, options);
}

constexpr const char* kArrayUfunc =
    "def __array_ufunc__(self, ufunc: typing.Any, method: str, *inputs: typing.Any, "
    "**options: typing.Any) -> typing.Any";

/// A frame's values as an array; any other object is returned unchanged. Iterating over a frame
/// would give its labels or columns instead.
[[nodiscard]] inline nb::object unframed(nb::handle object) {
  const bool is_frame = PyList_Check(object.ptr()) == 0 && PyType_Check(object.ptr()) == 0 &&
                        nb::hasattr(object, "columns") && nb::hasattr(object, "__array__");
  return is_frame ? object.attr("__array__")() : nb::borrow(object);
}

/// Binds the overload that `np.sum(x)` and similar functions call, `x.sum(axis=None, out=None)`. It
/// returns NumPy's result for the same elements. With `keeps_gradient`, a tracked tensor stays
/// tracked.
template <class Class>
void def_numpy_call(nb::class_<Class>& c, const char* name, bool keeps_gradient = false) {
  c.def(
      name,
      [name, keeps_gradient](nb::handle self, Given<"typing.Any"> axis, Given<"typing.Any"> out,
                             const nb::kwargs& options) -> AnyResult {
        if (int small = 0;
            PyLong_Check(axis.ptr()) != 0 && !nb::try_cast(nb::handle(axis), small)) {
          st::fail(st::Errc::out_of_range, name,
                   "axis: got a number beyond 32 bits, expected an axis");
        }
        const st::Tensor* tensor = keeps_gradient ? tensor_in(self) : nullptr;
        if (tensor != nullptr && st::is_recorded({tensor})) {
          return nb::module_::import_("spiraltorch._ufuncs")
              .attr("reduce")(name, self, axis, nb::arg("out") = out, **options);
        }
        const nb::object array = [&] {
          std::optional<st::NoGrad> positions;  // they have no gradient to lose
          if (std::string_view(name).starts_with("arg")) positions.emplace();
          return nb::module_::import_("numpy").attr("asarray")(self);
        }();
        try {
          return array.attr(name)(nb::arg("axis") = axis, nb::arg("out") = out, **options);
        } catch (const nb::python_error& error) {
          // NumPy's AxisError propagates unchanged.
          if (!error.type().is(nb::handle(PyExc_ValueError))) throw;
          st::fail(
              st::Errc::invalid_value, name,
              st::text("the arguments do not fit the array: ", nb::str(error.value()).c_str()));
        }
      },
      nb::arg("axis") = nb::none(), nb::kw_only(), nb::arg("out").none(),
      nb::arg("options: typing.Any"),
      "The overload that NumPy's function of the same name calls. `axis`, `out` and the\n"
      "other `options` are NumPy's.");
}
