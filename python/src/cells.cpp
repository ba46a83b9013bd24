#include "cells.hpp"

#include <cmath>
#include <limits>

#include "objects.hpp"

namespace {

// Returns the number of significand bits of a floating-point type, or 0 for other types.
int precision_of(std::string_view type) {
  if (type == "longdouble") return std::numeric_limits<long double>::digits;
  return type == "float" ? 53 : type == "float32" ? 24 : type == "float16" ? 11 : 0;
}

bool is_integer(nb::handle value) {
  if (PyIndex_Check(value.ptr()) == 0) return false;
  if (nb::steal(PyNumber_Index(value.ptr())).is_valid()) return true;
  PyErr_Clear();  // arrays have __index__ too
  return false;
}

// NaT and Decimal("NaN") differ from themselves.
bool is_missing_object(nb::handle value, std::string_view type) {
  if (type == "NAType" || type == "MaskedConstant") return true;
  const nb::object differs = owned(PyObject_RichCompare(value.ptr(), value.ptr(), Py_NE));
  return !differs.is(Py_False) && class_name(differs).starts_with("bool") && nb::bool_(differs);
}

}  // namespace

nb::object without_arrow(nb::handle object) {
  PyObject* o = object.ptr();
  if (PyUnicode_Check(o) || PyLong_Check(o) || PyFloat_Check(o) || PyList_Check(o) ||
      PyTuple_Check(o) || !nb::hasattr(object, "type")) {  // a table has a schema instead
    return nb::borrow(object);
  }
  for (const char* method : {"to_pylist", "as_py"}) {
    if (nb::hasattr(object.type(), method)) return object.attr(method)();
  }
  return nb::borrow(object);
}

PyCell::PyCell(nb::handle value) : value_(value) {
  if (PyUnicode_Check(value.ptr())) {
    kind_ = Kind::text;
  } else if (PyBool_Check(value.ptr())) {
    kind_ = Kind::boolean;
  } else if (is_integer(value)) {
    kind_ = Kind::integer;
  } else if (value.is_none()) {  // NOLINT(bugprone-branch-clone): before the slower tests
    kind_ = Kind::missing;
  } else if (const std::string type = PyFloat_Check(value.ptr()) ? "float" : class_name(value);
             precision_of(type) > 0) {
    const double number = PyFloat_AsDouble(value.ptr());
    const bool is_whole = std::isfinite(number) && number == std::floor(number);
    kind_ = std::isnan(number) ? Kind::missing : is_whole ? Kind::whole_float : Kind::other_float;
    is_rounded_ = is_whole && std::abs(number) >= std::ldexp(1.0, precision_of(type));
  } else if (is_missing_object(value, type)) {
    kind_ = Kind::missing;
  }
}

nb::str PyCell::name() const {
  if (kind_ == Kind::missing) return nb::str("");
  if (kind_ == Kind::text) return nb::borrow<nb::str>(value_);
  if (kind_ != Kind::integer && kind_ != Kind::whole_float) return nb::str(value_);
  return nb::str(owned(PyNumber_Long(value_.ptr())));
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
