#include "cells.hpp"

#include <cmath>

#include "objects.hpp"

namespace {

// The bits of a floating-point scalar's significand; 0 for other types.
int precision_of(nb::handle value) {
  if (PyFloat_Check(value.ptr())) return 53;
  const std::string type = class_name(value);
  return type == "float16" ? 11 : type == "float32" ? 24 : type == "longdouble" ? 53 : 0;
}

bool is_integer(nb::handle value) {
  if (PyIndex_Check(value.ptr()) == 0) return false;
  if (nb::steal(PyNumber_Index(value.ptr())).is_valid()) return true;
  PyErr_Clear();  // arrays have __index__ too
  return false;
}

// NaT and Decimal("NaN") differ from themselves.
bool is_missing_object(nb::handle value) {
  const std::string type = class_name(value);
  if (type == "NAType" || type == "MaskedConstant") return true;
  const nb::object differs = nb::steal(PyObject_RichCompare(value.ptr(), value.ptr(), Py_NE));
  if (!differs.is_valid()) nb::raise_python_error();
  return class_name(differs).starts_with("bool") && nb::bool_(differs);
}

}  // namespace

PyCell::PyCell(nb::handle value) : value_(value) {
  if (PyUnicode_Check(value.ptr())) {
    kind_ = Kind::text;
  } else if (PyBool_Check(value.ptr())) {
    kind_ = Kind::boolean;
  } else if (is_integer(value)) {
    kind_ = Kind::integer;
  } else if (const int bits = value.is_none() ? 0 : precision_of(value); bits > 0) {
    const double number = PyFloat_AsDouble(value.ptr());
    const bool is_whole = std::isfinite(number) && number == std::floor(number);
    kind_ = std::isnan(number) ? Kind::missing : is_whole ? Kind::whole_float : Kind::other_float;
    is_rounded_ = is_whole && std::abs(number) >= std::ldexp(1.0, bits);
  } else if (value.is_none() || is_missing_object(value)) {
    kind_ = Kind::missing;
  }
}

nb::str PyCell::name() const {
  if (kind_ == Kind::missing) return nb::str("");
  if (kind_ == Kind::text) return nb::borrow<nb::str>(value_);
  if (kind_ != Kind::integer && kind_ != Kind::whole_float) return nb::str(value_);
  const nb::object whole = nb::steal(PyNumber_Long(value_.ptr()));
  if (!whole.is_valid()) nb::raise_python_error();
  return nb::str(whole);
}

void bind_cells(nb::module_& m) {
  m.def(
      "_cell_name",
      [](nb::handle value) {
        const PyCell cell(value);
        const bool is_missing = cell.kind() == PyCell::Kind::missing;
        const bool is_number = cell.kind() == PyCell::Kind::whole_float;
        const nb::str name = is_number ? cell.name() : nb::str(value);
        return nb::make_tuple(is_missing ? nb::none() : nb::object(name), cell.is_rounded());
      },
      nb::arg("value").none(),
      "A value as a name (None if it is missing), and whether it is a float too large to be "
      "exact.");
}
