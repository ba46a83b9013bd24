#include "comparisons.hpp"

#include <nanobind/stl/complex.h>

#include <complex>
#include <cstdint>
#include <exception>
#include <optional>
#include <spiraltorch/ops/compare.hpp>
#include <spiraltorch/ops/indices.hpp>
#include <variant>
#include <vector>

#include "arrays.hpp"
#include "numpy_calls.hpp"

using st::Mask;
using st::detail::Comparable;

namespace {

std::optional<Comparable> matrix_in(nb::handle object) {
  if (const st::Tensor* tensor = tensor_in(object)) return *tensor;
  if (nb::isinstance<st::IndexTensor>(object)) return nb::cast<const st::IndexTensor&>(object);
  if (nb::isinstance<Mask>(object)) return nb::cast<const Mask&>(object);
  if (nb::isinstance<st::ComplexTensor>(object)) return nb::cast<const st::ComplexTensor&>(object);
  return {};
}

// NumPy's scalars are left to NumPy, which returns an array.
std::optional<Comparable> python_number_in(nb::handle object) {
  PyObject* number = object.ptr();
  if (std::int64_t whole = 0; PyLong_Check(number) != 0 && nb::try_cast(object, whole)) {
    return st::detail::comparable_number(whole);
  }
  const bool is_real = PyLong_Check(number) != 0 || PyFloat_Check(number) != 0;
  if ((!is_real && PyComplex_Check(number) == 0) || nb::hasattr(object, "__array_interface__")) {
    return {};
  }
  if (!is_real) return st::detail::comparable_number(nb::cast<std::complex<double>>(object));
  return st::detail::comparable_number(::number("==", object));
}

// Returns nothing for a list that is no matrix, which then equals no tensor.
std::optional<Comparable> list_in(nb::handle object) {
  if (PyList_Check(object.ptr()) == 0 || nb::len(object) == 0) return {};
  try {
    return import_array(object, st::CopyPolicy::always);
  } catch (const std::exception&) {
    return {};
  }
}

nb::object compare(nb::handle self, nb::handle other, bool is_equal) {
  std::optional<Comparable> a = matrix_in(self);
  std::optional<Comparable> b = matrix_in(other);
  if (!b) b = list_in(other);
  if (!b) b = python_number_in(other);
  if (!a || !b) {
    // pandas leaves `frame == x` to x, so Python would otherwise compare their identities.
    const bool is_left_to_it =
        tensor_in(self) != nullptr || nb::isinstance<st::ComplexTensor>(self);
    if (!is_left_to_it || !is_of_pandas(other)) return not_implemented();
    check_no_vector_beside_column("==", self, other);
    return answer_to_array(self, other, is_equal ? "__eq__" : "__ne__");
  }

  return nb::cast(st::detail::compare_broadcasting(*a, *b, is_equal));
}

template <class Class>
void def_equality(nb::class_<Class> c) {
  for (const bool is_equal : {true, false}) {
    c.def(
        is_equal ? "__eq__" : "__ne__",
        [is_equal](nb::handle self, nb::handle other) { return compare(self, other, is_equal); },
        nb::arg().none(), nb::is_operator());
  }
}

}  // namespace

void bind_comparisons() {
  def_equality(class_of<st::Tensor>());
  def_equality(class_of<st::IndexTensor>());
  def_equality(class_of<st::ComplexTensor>());
  def_equality(class_of<Mask>());
}
