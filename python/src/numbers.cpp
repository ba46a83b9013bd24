#include <nanobind/stl/complex.h>

#include <cmath>
#include <complex>
#include <optional>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <string>
#include <utility>
#include <vector>

#include "array_values.hpp"
#include "arrays.hpp"
#include "numpy_calls.hpp"
#include "objects.hpp"

std::string path_of(nb::handle path) {
  const nb::object name = owned(PyOS_FSPath(path.ptr()));
  const nb::object bytes =
      nb::steal(PyUnicode_Check(name.ptr()) != 0 ? PyUnicode_EncodeFSDefault(name.ptr())
                                                 : Py_NewRef(name.ptr()));
  if (!bytes.is_valid() && PyErr_ExceptionMatches(PyExc_UnicodeEncodeError) != 0) {
    PyErr_Clear();
    st::fail(st::Errc::invalid_value, "path",
             "path: got invalid Unicode (a lone surrogate), expected a name that files can have");
  }
  if (!bytes.is_valid()) nb::raise_python_error();
  char* data = nullptr;
  Py_ssize_t size = 0;
  if (PyBytes_AsStringAndSize(bytes.ptr(), &data, &size) != 0) nb::raise_python_error();
  const std::string_view name_bytes(data, static_cast<std::size_t>(size));
  if (name_bytes.find('\0') != std::string_view::npos) {
    st::fail(st::Errc::invalid_value, "path",
             st::text("path: got '", name_bytes, "', expected one without NULs"));
  }
  return std::string(name_bytes);
}

std::optional<std::string> optional_path(nb::handle path) {
  return path.is_none() ? std::nullopt : std::optional(path_of(path));
}

std::vector<std::string> file_list(nb::handle paths) {
  if (!nb::isinstance<nb::list>(paths) && !nb::isinstance<nb::tuple>(paths))
    return {path_of(paths)};
  std::vector<std::string> out;
  for (const nb::handle path : paths) out.push_back(path_of(path));
  return out;
}

double number(const char* op, nb::handle object) {
  if (PyUnicode_Check(object.ptr()) || PyBytes_Check(object.ptr()) ||
      PyComplex_Check(object.ptr())) {
    fail_dtype(op, class_name(object));
  }
  refuse_dual(op, object);
  st::require(!would_lose_gradient(object), st::Errc::unsupported, op,
              "got a tracked tensor where a plain number would lose its gradient. Join tensors by "
              "`st.stack`, or pass `float(x)` for the value");
  const double value = PyFloat_AsDouble(object.ptr());
  if (value == -1.0 && PyErr_Occurred() != nullptr) {
    if (PyErr_ExceptionMatches(PyExc_OverflowError) != 0) {
      PyErr_Clear();  // an integer that overflows double overflows float32 too
      nb::object negative = nb::steal(PyObject_RichCompare(object.ptr(), nb::int_(0).ptr(), Py_LT));
      return negative.is(nb::handle(Py_True)) ? -HUGE_VAL : HUGE_VAL;
    }
    PyErr_Clear();
    fail_dtype(op, class_name(object));
  }
  return value;
}

namespace {

std::vector<double> numbers_in(const char* op, nb::handle object,
                               std::optional<std::int64_t> count) {
  refuse_sparse(op, object);
  if (!is_sequence(object)) fail_type(op, object, "a sequence or buffer of numbers");
  // Check the length first, so that range(2**40) is rejected without being read.
  if (count && PySequence_Size(object.ptr()) != *count) {
    PyErr_Clear();
    st::fail(st::Errc::length_mismatch, op,
             st::text("values: got ", nb::len(object), ", expected ", *count));
  }
  // A list reserves the whole length first, so it fails at once. A tuple may grow item by item.
  const nb::object fast = nb::steal(PySequence_List(object.ptr()));
  if (!fast.is_valid() && PyErr_ExceptionMatches(PyExc_MemoryError) != 0) {
    PyErr_Clear();
    st::fail(st::Errc::out_of_memory, op,
             "values: got a longer sequence than memory holds, expected a shorter one");
  }
  if (!fast.is_valid()) nb::raise_python_error();
  const Py_ssize_t size = PyList_Size(fast.ptr());
  std::vector<double> out;
  out.reserve(static_cast<std::size_t>(size));
  for (Py_ssize_t i = 0; i < size; ++i) {
    out.push_back(number(op, PyList_GetItem(fast.ptr(), i)));
  }
  return out;
}

}  // namespace

std::vector<double> numbers(const char* op, nb::handle object, std::optional<std::int64_t> count) {
  const nb::object plain = unframed(object);
  auto array = try_numbers(op, plain);
  std::vector<double> out = array ? std::move(array->values) : numbers_in(op, plain, count);
  if (count && !std::cmp_equal(out.size(), *count)) {
    st::fail(st::Errc::length_mismatch, op,
             st::text("values: got ", out.size(), ", expected ", *count));
  }
  return out;
}

namespace {

// Reads a complex number through __complex__. Before Python 3.13, PyComplex_RealAsDouble and
// PyComplex_ImagAsDouble use only __float__, and lose the imaginary part of NumPy's complex64.
std::complex<float> one_complex(const char* op, nb::handle given) {
  refuse_dual(op, given);
  const bool converts = !PyComplex_Check(given.ptr()) && !PyFloat_Check(given.ptr()) &&
                        nb::hasattr(given, "__complex__");
  const nb::object item = converts ? given.attr("__complex__")() : nb::borrow(given);
  const double re = PyComplex_RealAsDouble(item.ptr());
  const double im = PyErr_Occurred() != nullptr ? 0.0 : PyComplex_ImagAsDouble(item.ptr());
  if (PyErr_Occurred() != nullptr) {
    PyErr_Clear();
    st::fail(st::Errc::dtype, op,
             st::text("elements: got ", class_name(item), ", expected complex numbers"));
  }
  return {static_cast<float>(re), static_cast<float>(im)};
}

}  // namespace

std::vector<std::complex<float>> complex_numbers(const char* op, nb::handle object,
                                                 std::int64_t count) {
  std::vector<std::complex<float>> out;
  if (!is_sequence(object) && !nb::hasattr(object, "__iter__")) {
    fail_type(op, object, "a sequence or buffer of complex numbers");
  }
  refuse_dual(op, object);
  // Buffers and arrays are read through the `tolist` of the array or of its memory view.
  nb::object list = written_out(object);
  if (!list.is_valid()) list = unframed(object);
  if (nb::hasattr(list, "tolist")) list = list.attr("tolist")();
  if (!is_sequence(list)) fail_type(op, object, "a sequence or buffer of complex numbers");
  std::vector<nb::object> pending;
  for (nb::handle item : list) pending.push_back(nb::borrow(item));
  for (const nb::object& item : pending) {
    refuse_dual(op, item);
    if (PySequence_Check(item.ptr()) != 0 && !PyUnicode_Check(item.ptr())) {
      if (nb::len(item) > 0 && PyComplex_Check(nb::object(item[0]).ptr())) {  // a row
        for (nb::handle element : item) out.push_back(one_complex(op, element));
        continue;
      }
      const auto pair = numbers(op, item, 2);
      out.emplace_back(static_cast<float>(pair[0]), static_cast<float>(pair[1]));
      continue;
    }
    out.push_back(one_complex(op, item));
  }
  if (!std::cmp_equal(out.size(), count)) {
    st::fail(st::Errc::length_mismatch, op,
             st::text("values: got ", out.size(), ", expected ", count));
  }
  return out;
}
