// Type tests and type errors for Python objects.
#pragma once

#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <string>

#include "bind.hpp"

/// The name of an object's class, for error messages.

[[nodiscard]] inline std::string class_name(nb::handle object) {
  return nb::str(object.type().attr("__name__")).c_str();
}

/// For a PyTorch tensor or manifold, returns a hint to append to an error message, beginning with a
/// full stop. Returns an empty string for other objects.
[[nodiscard]] inline std::string mix_up(nb::handle object) {
  const nb::module_ errors = nb::module_::import_("spiraltorch._argument_errors");
  return nb::cast<std::string>(errors.attr("mix_up")(nb::type_name(object.type())));
}

[[noreturn]] inline void fail_dtype(const char* op, const std::string& got) {
  st::fail(st::Errc::dtype, op, st::text("elements: got ", got, ", expected real numbers"));
}

[[noreturn]] inline void fail_type(const char* op, nb::handle object, const char* expected,
                                   const char* what = "argument") {
  raise_type_error("[", op, "] ", what, ": got ", class_name(object), ", expected ", expected,
                   mix_up(object));
}

/// Whether it is a sequence other than a string, bytes or a dict.
[[nodiscard]] inline bool is_sequence(nb::handle object) {
  return PySequence_Check(object.ptr()) != 0 && !PyUnicode_Check(object.ptr()) &&
         !PyBytes_Check(object.ptr()) && !PyDict_Check(object.ptr());
}

/// Whether an item of a list is a row, and not a number. An array without axes is a number.
[[nodiscard]] inline bool is_row_of_numbers(nb::handle item) {
  if (PyList_Check(item.ptr()) != 0 || PyTuple_Check(item.ptr()) != 0) return true;
  return is_sequence(item) && !nb::int_(0).equal(nb::getattr(item, "ndim", nb::none()));
}

[[noreturn]] inline void fail_axes(const char* op, std::size_t count) {
  st::fail(st::Errc::invalid_shape, op,
           st::text("axes: got ", count,
                    ", expected at most 2. `x.reshape(-1, x.shape[-1])` makes a row of each last "
                    "axis, and `x.reshape(len(x), -1)` a row of each sample"));
}

/// Returns a str as UTF-8. `what` is the argument's name, for the error about a lone surrogate.
[[nodiscard]] inline std::string utf8_bytes(const char* op, const char* what, nb::handle text) {
  Py_ssize_t size = 0;
  const char* bytes = PyUnicode_AsUTF8AndSize(text.ptr(), &size);
  if (bytes != nullptr) return {bytes, static_cast<std::size_t>(size)};
  PyErr_Clear();
  st::fail(st::Errc::invalid_value, op,
           st::text(what, ": got invalid Unicode (a lone surrogate), expected code points"));
}
