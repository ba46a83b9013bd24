#include <nanobind/ndarray.h>
#include <nanobind/stl/complex.h>

#include <complex>
#include <cstring>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/runtime/backend.hpp>
#include <spiraltorch/tensor/complex_tensor.hpp>
#include <tuple>

#include "array_values.hpp"
#include "arrays.hpp"
#include "axes.hpp"
#include "buffer.hpp"
#include "lists.hpp"
#include "numpy_calls.hpp"
#include "tensor_parts.hpp"

using st::ComplexTensor;
using Complex = std::complex<float>;

namespace {

std::optional<std::complex<double>> try_number(nb::handle object) {
  if (!PyComplex_Check(object.ptr()) && !PyFloat_Check(object.ptr()) &&
      !PyLong_Check(object.ptr())) {
    return {};
  }
  return nb::cast<std::complex<double>>(object);
}

// A number lands on `device`, beside the other operand.
std::optional<ComplexTensor> try_complex(nb::handle object, st::DeviceId device) {
  ComplexTensor* z = nullptr;
  if (nb::try_cast(object, z, false) && z != nullptr) return *z;
  PyErr_Clear();
  if (const st::Tensor* x = tensor_in(object)) {
    return ComplexTensor::from_parts(
        *x, st::Tensor::zeros(x->rows(), x->cols(), {.device = x->device()}));
  }
  const auto value = try_number(object);
  if (!value) return {};
  const std::vector<Complex> one{Complex(*value)};
  return ComplexTensor(1, 1, one, device);
}

template <class F>
nb::object binary(const ComplexTensor& self, nb::handle other, F f) {
  const auto operand = try_complex(other, self.device());
  if (!operand) return not_implemented();
  return nb::cast(f(self, *operand));
}

// A number takes part in double: it may lie beyond float32.
nb::object divide(const ComplexTensor& a, nb::handle b) {
  if (const auto value = try_number(b)) return nb::cast(a.div(*value));
  return binary(a, b, [](const ComplexTensor& x, const ComplexTensor& y) { return x.div(y); });
}

// An operator's `own` answer, or else that of a frame beside it, whose method is `reflected`.
nb::object or_of_frame(nb::object own, const ComplexTensor& self, nb::handle other,
                       const char* reflected) {
  if (!own.is(not_implemented()) || !takes_arrays(other, reflected)) {
    return own;
  }
  return answer_to_array(nb::cast(self), other, reflected);
}

using GivenComplex = Given<"spiraltorch.typing.ComplexNumbers">;
using GivenOther = Given<"ComplexTensor | Tensor | complex">;

void construct(ComplexTensor* self, std::int64_t rows, std::int64_t cols, GivenComplex data,
               const std::optional<std::string>& device) {
  const st::DeviceId home = new_device("ComplexTensor", device);
  if (data.is_none()) {
    new (self) ComplexTensor(rows, cols, home);
    return;
  }
  st::check_shape("ComplexTensor", rows, cols);
  const auto values = complex_numbers("ComplexTensor", data, rows * cols);
  new (self) ComplexTensor(rows, cols, values, home);
}

nb::object get(const ComplexTensor& z, nb::handle key) {
  const auto [rows, cols] = read_key(key, z.shape());
  if (rows.is_number && cols.is_number) {
    return nb::cast(z.at(*rows.slice.start, *cols.slice.start));
  }
  return nb::cast(z.slice(rows.slice, cols.slice));
}

void set(ComplexTensor& z, Given<"int | slice | tuple[int | slice, int | slice]"> key,
         GivenOther value) {
  const auto [rows, cols] = read_key(key, z.shape());
  const bool is_element = rows.is_number && cols.is_number && z.device().is_cpu();
  if (const auto number = is_element ? try_number(value) : std::nullopt) {
    st::Tensor parts = z.storage();
    parts.set(*rows.slice.start, 2 * *cols.slice.start, number->real());
    parts.set(*rows.slice.start, 2 * *cols.slice.start + 1, number->imag());
    return;
  }
  const auto operand = try_complex(value, z.device());
  if (!operand) throw nb::type_error("[index] value: expected a complex tensor or number");
  z.assign(rows.slice, cols.slice, *operand);
}

nb::object export_array(const ComplexTensor& z) {
  const nb::capsule owner(new ComplexTensor(z),
                          [](void* p) noexcept { delete static_cast<ComplexTensor*>(p); });
  void* data = host_memory(*z.storage().buffer());
  const std::size_t shape[]{static_cast<std::size_t>(z.rows()), static_cast<std::size_t>(z.cols())};
  return nb::cast(
      nb::ndarray<nb::array_api, Complex>(static_cast<Complex*>(data), 2, shape, owner));
}

AnyDict array_interface(const ComplexTensor& z) {
  return interface_of(*z.storage().buffer(), dims_of(z), "<c8", false);
}

using State = std::tuple<std::int64_t, std::int64_t, nb::bytes>;

State get_state(const ComplexTensor& z) {
  const auto values = z.data();
  return {z.rows(), z.cols(), nb::bytes(values.data(), values.size() * sizeof(Complex))};
}

void set_state(ComplexTensor& self, const State& state) {
  const auto& [rows, cols, bytes] = state;
  std::vector<Complex> values(bytes.size() / sizeof(Complex));
  std::memcpy(static_cast<void*>(values.data()), bytes.data(), values.size() * sizeof(Complex));
  new (&self) ComplexTensor(rows, cols, values);
}

// Aligned, C-contiguous, writable complex64 is shared; all else goes through its elements.
ComplexTensor from_array(Given<"complex | spiraltorch.typing.ComplexNumbers"> given,
                         Given<"bool"> copy) {
  using Array = nb::ndarray<Complex, nb::c_contig>;
  const CopyPolicy policy = copy_policy(copy);
  refuse_dual("from_array", given);
  nb::object object = written_out(given, policy);
  if (!object.is_valid()) object = nb::borrow(given);
  Array shared;
  if (policy != CopyPolicy::always && nb::try_cast(object, shared, false) &&
      is_in_host_memory(shared) && shared.ndim() <= 2) {
    const std::size_t cols = shared.ndim() >= 1 ? shared.shape(shared.ndim() - 1) : 1;
    const std::size_t rows = shared.ndim() == 2 ? shared.shape(0) : 1;
    st::check_shape("from_array", static_cast<std::int64_t>(rows), static_cast<std::int64_t>(cols));
    auto* data = reinterpret_cast<float*>(shared.data());
    return ComplexTensor::adopt(st::Tensor::adopt(data, static_cast<std::int64_t>(rows),
                                                  2 * static_cast<std::int64_t>(cols),
                                                  keep_alive(shared)));
  }
  PyErr_Clear();
  st::require(policy != CopyPolicy::never, st::Errc::no_copy, "from_array",
              "copy=False needs an aligned, C-contiguous, writable complex64 array in host memory");
  nb::object list = unframed(object);
  if (nb::hasattr(list, "tolist")) list = list.attr("tolist")();
  if (PySequence_Check(list.ptr()) == 0)
    return ComplexTensor(1, 1, complex_numbers("from_array", nb::make_tuple(list), 1));
  const auto count = static_cast<std::int64_t>(nb::len(list));
  const bool nested = count > 0 && PySequence_Check(nb::object(list[0]).ptr()) != 0;
  if (!nested) return ComplexTensor(1, count, complex_numbers("from_array", list, count));
  std::vector<Complex> values;
  const auto cols = static_cast<std::int64_t>(nb::len(nb::object(list[0])));
  for (nb::handle row : list) {
    const auto part = complex_numbers("from_array", row, cols);
    values.insert(values.end(), part.begin(), part.end());
  }
  return ComplexTensor(count, cols, values);
}

int get_buffer(const ComplexTensor& z, PyObject* self, Py_buffer* view, int flags) {
  void* data = st::host_view(*z.storage().buffer());
  if (data == nullptr) return refuse_buffer(view, "the tensor does not live in host memory");
  static char format[] = "Zf";
  return export_buffer(self, view, flags, z, {data, dims_of(z), sizeof(Complex), format, false});
}

void bind_exchange(nb::class_<ComplexTensor>& c) {
  c.def_static(
      "from_array", from_array, "obj"_a, "copy"_a = nb::none(),
      "A complex array, shared where it is aligned, C-contiguous, writable complex64, or a "
      "sequence.");
  c.def("__getstate__", get_state);
  c.def("__setstate__", set_state);
  c.def("__copy__", [](const ComplexTensor& z) { return z; });
  c.def("__deepcopy__", [](const ComplexTensor& z, GivenMemo) { return z.clone(); }, "memo"_a);
  c.def(
      "__dlpack__",
      [](const ComplexTensor& z, nb::kwargs options) {
        const nb::object copy = options.attr("pop")("copy", nb::none());
        const bool copies = copy_policy(copy) == CopyPolicy::always;
        return export_array(copies ? z.clone() : z).attr("__dlpack__")(**options);
      },
      nb::sig(kToDLPack));
  c.def("__dlpack_device__", [](const ComplexTensor&) { return std::pair(1, 0); });
  c.def_prop_ro("__array_interface__", array_interface);
  c.def_prop_ro(
      "dtype", [](const ComplexTensor&)->Result<"spiraltorch.typing.ComplexType"> {
        return numpy_type("complex64");
      },
      "complex64, as NumPy has it.");
  def_array(c, "ComplexArray",
            "A NumPy array that shares the memory; a copy if the tensor is on a GPU.");
}

std::string operator_signature(const char* name) {
  return st::text("def ", name,
                  "(self, other: ComplexTensor | Tensor | complex, /) -> ComplexTensor");
}

void bind_arithmetic(nb::class_<ComplexTensor>& c) {
  using Operation = ComplexTensor (ComplexTensor::*)(const ComplexTensor&) const;
  // With `is_right`, the object is the right operand.
  const auto def = [&c](const char* name, Operation f, const char* reflected, bool is_right) {
    const auto apply = [f, is_right](const ComplexTensor& a, const ComplexTensor& b) {
      return is_right ? (b.*f)(a) : (a.*f)(b);
    };
    c.def(
        name,
        [apply, reflected](const ComplexTensor& a, nb::handle b) {
          return or_of_frame(binary(a, b, apply), a, b, reflected);
        },
        nb::is_operator(), nb::sig(operator_signature(name).c_str()));
  };
  def("__add__", &ComplexTensor::add, "__radd__", false);
  def("__radd__", &ComplexTensor::add, "__add__", true);
  def("__sub__", &ComplexTensor::sub, "__rsub__", false);
  def("__rsub__", &ComplexTensor::sub, "__sub__", true);
  def("__mul__", &ComplexTensor::mul, "__rmul__", false);
  def("__rmul__", &ComplexTensor::mul, "__mul__", true);
  c.def(
      "__truediv__",
      [](const ComplexTensor& a, nb::handle b) {
        return or_of_frame(divide(a, b), a, b, "__rtruediv__");
      },
      nb::is_operator(), nb::sig(operator_signature("__truediv__").c_str()));
  c.def(
      "__rtruediv__",
      [](const ComplexTensor& a, nb::handle b) {
        if (const auto value = try_number(b)) return nb::cast(a.reciprocal(*value));
        return or_of_frame(
            binary(a, b, [](const ComplexTensor& x, const ComplexTensor& y) { return y.div(x); }),
            a, b, "__truediv__");
      },
      nb::is_operator(), nb::sig(operator_signature("__rtruediv__").c_str()));
  def("__matmul__", &ComplexTensor::matmul, "__rmatmul__", false);
  c.def(
      "div", [](const ComplexTensor& a, GivenOther b)->Result<"ComplexTensor"> {
        const nb::object out = divide(a, b);
        if (out.is(not_implemented())) {
          throw nb::type_error("[div] other: expected a complex tensor or number");
        }
        return out;
      },
      "other"_a, "Quotients, computed in double and rounded once.");
  c.def(
      "matmul",
      [](const ComplexTensor& a, GivenOther b) {
        const auto operand = try_complex(b, a.device());
        if (!operand) throw nb::type_error("[matmul] other: expected a complex or real tensor");
        return a.matmul(*operand);
      },
      "other"_a, "Matrix product, without conjugation.");
}

void bind_unary(nb::class_<ComplexTensor>& c) {
  c.def("__neg__", &ComplexTensor::neg);
  c.def("__abs__", &ComplexTensor::abs);
  c.def("neg", &ComplexTensor::neg, "The negated elements.");
  c.def("transpose", &ComplexTensor::transpose, "The transposed tensor, without conjugation.");
  c.def_prop_ro("T", &ComplexTensor::transpose, "The transposed tensor, without conjugation.");
  c.def(
      "sum",
      [](const ComplexTensor& z, GivenInteger axis, GivenInteger dim) {
        const auto over = axis_in("sum", axis, dim);
        if (!over) return z.sum(st::Axis::all);
        const bool is_first = st::detail::axis_position("sum", *over, 2) == 0;
        return z.sum(is_first ? st::Axis::rows : st::Axis::cols);
      },
      "axis"_a = nb::none(), nb::kw_only(), "dim"_a = nb::none(),
      "The sum of all elements, or of each column (`axis` or `dim` 0) or row (1). The result has "
      "two axes.");
  def_numpy_call(c, "sum");
}

}  // namespace

void bind_complex_tensor(nb::module_& m) {
  auto c = nb::class_<ComplexTensor>(
      m, "ComplexTensor", nb::type_slots(buffer_slots<ComplexTensor, ComplexTensor, get_buffer>),
      "A two-dimensional, row-major complex64 matrix; not differentiable.");
  c.def("__init__", construct, "rows"_a, "cols"_a, "data"_a = nb::none(), nb::kw_only(),
        "device"_a = nb::none(), "Zeros, or rows·cols complex numbers or (re, im) pairs.");
  c.def_static("from_tensor", &ComplexTensor::from_tensor, "tensor"_a,
               "From re, im interleaved: (r, 2c) to (r, c).");
  c.def_prop_ro(
      "device", [](const ComplexTensor& z) { return st::to_text(z.device()); },
      "Where the tensor lives.");
  c.def(
      "data",
      [](const ComplexTensor& t) {
        const std::vector<std::complex<float>> values = t.data();
        return NumberLists<std::complex<double>>().flat(std::span(values));
      },
      "Flat row-major list of complex numbers.");
  c.def(
      "tolist",
      [](const ComplexTensor& t) {
        const std::vector<std::complex<float>> values = t.data();
        return NumberLists<std::complex<double>>().rows(std::span(values), t.rows());
      },
      "List of rows.");
  c.def("clone", &ComplexTensor::clone, "A copy with its own storage.");
  c.def(
      "to", [](const ComplexTensor& z, const char* d) { return z.to(st::resolve_device("to", d)); },
      "device"_a, "The tensor itself if it is there already, else a copy on the device.");
  c.def("conj", &ComplexTensor::conj, "Complex conjugates.");
  c.def("real", &ComplexTensor::real, "Real parts.");
  c.def("imag", &ComplexTensor::imag, "Imaginary parts.");
  c.def("abs", &ComplexTensor::abs, "Moduli.");
  c.def("angle", &ComplexTensor::angle, "Arguments.");
  c.def("to_tensor", &ComplexTensor::to_tensor, "(r, 2c) with re, im interleaved.");
  def_row_iterator(c);
  def_precedence_over_frames(c);
  refuse_numbers(c);
  c.def("__getitem__", get, "key"_a,
        nb::sig("def __getitem__(self, key: int | slice | tuple[int | slice, int | slice]) -> "
                "ComplexTensor | complex"));
  c.def("__setitem__", set, "key"_a, "value"_a);
  bind_arithmetic(c);
  bind_unary(c);
  bind_exchange(c);
}
