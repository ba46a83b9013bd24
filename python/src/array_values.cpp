#include "array_values.hpp"

#include <cmath>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/base/warning.hpp>
#include <spiraltorch/tensor/autograd.hpp>

#include "objects.hpp"

namespace {

// Looks at the object's class, because a data frame also exposes its columns as attributes.
bool has_method(nb::handle object, const char* name) {
  return nb::hasattr(object, name) && nb::hasattr(object.type(), name);
}

// Fills the masked elements of a NumPy masked array with NaN. Returns null for other objects.
nb::object with_missing_as_nan(nb::handle object) {
  if (!has_method(object, "filled") || !nb::hasattr(object, "mask")) return {};
  const nb::object missing = nb::module_::import_("numpy").attr("any")(object.attr("mask"));
  if (!nb::cast<bool>(nb::bool_(missing))) return {};
  const bool is_complex = nb::str("c").equal(object.attr("dtype").attr("kind"));
  return object.attr("astype")(is_complex ? "complex128" : "float64").attr("filled")(std::nan(""));
}

// Applies PyTorch's lazy conjugate and negative flags, which DLPack would lose. `x.conj()` sets the
// conjugate flag, and `x.conj().imag` the negative flag.
nb::object with_signs(nb::handle object) {
  if (!has_method(object, "resolve_neg")) return {};
  const auto has = [object](const char* flag) { return nb::cast<bool>(object.attr(flag)()); };
  if (!has("is_neg") && !has("is_conj")) return {};
  return object.attr("resolve_conj")().attr("resolve_neg")();
}

[[noreturn]] void fail_tracked(const char* op, nb::handle object, const char* how) {
  st::fail(st::Errc::graph, op,
           st::text("array: got a ", class_name(object), ' ', how,
                    ", expected a constant (detach() it)", mix_up(object)));
}

}  // namespace

void check_untracked(const char* op, nb::handle object) {
  if (!nb::hasattr(object, "requires_grad")) return;
  if (nb::object(object.attr("requires_grad")).is(nb::handle(Py_True))) {
    fail_tracked(op, object, "that requires a gradient");
  }
  refuse_dual(op, object);
}

st::detail::StridedArray strided_layout_of(const char* op, const nb::ndarray<nb::ro>& array) {
  const nb::dlpack::dtype dtype = array.dtype();
  const auto type = st::number_type(dtype.code, dtype.bits, dtype.lanes);
  if (!type) {
    fail_dtype(op, st::text("DLPack type code ", dtype.code, " of ", dtype.bits, " bits"));
  }
  st::detail::StridedArray out{array.data(), *type};
  for (std::size_t axis = 0; axis < array.ndim(); ++axis) {
    out.sizes.push_back(static_cast<std::int64_t>(array.shape(axis)));
    out.strides.push_back(array.stride(axis) * static_cast<std::int64_t>(array.itemsize()));
  }
  st::detail::check_sizes(op, out.sizes);
  return out;
}

st::ArrayView layout_of(const char* op, const nb::ndarray<nb::ro>& array) {
  if (array.ndim() > 2) fail_axes(op, array.ndim());
  return strided_layout_of(op, array).as_matrix().value();
}

bool is_dual(nb::handle object) {
  if (PyFloat_CheckExact(object.ptr()) != 0 || PyLong_CheckExact(object.ptr()) != 0) return false;
  const nb::object mode =
      nb::borrow(PyDict_GetItemString(PyImport_GetModuleDict(), "torch.autograd.forward_ad"));
  if (!mode.is_valid() || mode.is_none()) return false;
  // Level −1 means that forward mode is off. The full check would make an array import 50% slower.
  if (nb::int_(-1).equal(nb::getattr(mode, "_current_level", nb::none()))) return false;
  if (!nb::isinstance(object, nb::module_::import_("torch").attr("Tensor"))) return false;
  const nb::object parts = mode.attr("unpack_dual")(object);
  return !nb::object(parts.attr("tangent")).is_none();
}

void refuse_dual(const char* op, nb::handle object) {
  if (is_dual(object)) fail_tracked(op, object, "with a tangent of forward mode");
}

void refuse_sparse(const char* op, nb::handle object) {
  if (!has_method(object, "nnz")) return;
  const bool is_own = nb::inst_check(object);
  st::fail(st::Errc::dtype, op,
           st::text("got a sparse ", class_name(object), " where a dense array is expected: call ",
                    is_own ? "to_dense()" : "toarray(), or convert it by SparseMatrix.from_scipy"));
}

nb::object written_out(nb::handle object, CopyPolicy copy) {
  const nb::object filled = with_missing_as_nan(object);
  nb::object values = filled.is_valid() ? filled : with_signs(object);
  if (values.is_valid() && copy == CopyPolicy::never) {
    st::fail(st::Errc::no_copy, "from_array",
             st::text("copy=False: got ",
                      filled.is_valid() ? "a masked array with missing values"
                                        : "a conjugated or negated view",
                      ", expected an array whose memory holds its values"));
  }
  return values;
}

CopyPolicy copy_policy(nb::handle copy) {
  if (copy.is_none()) return CopyPolicy::if_needed;
  return nb::cast<bool>(copy) ? CopyPolicy::always : CopyPolicy::never;
}

bool would_lose_gradient(nb::handle number) {
  if (PyFloat_CheckExact(number.ptr()) != 0 || PyLong_CheckExact(number.ptr()) != 0) return false;
  if (const st::Tensor* tensor = tensor_in(number)) return st::is_recorded({tensor});
  try {
    return is_dual(number);
  } catch (const nb::python_error&) {
    return true;
  }
}

st::Tensor* tensor_in(nb::handle object) {
  st::Tensor* tensor = nullptr;
  if (nb::try_cast(object, tensor, false)) return tensor;
  PyErr_Clear();
  return nullptr;
}

std::int64_t integer(const char* op, const char* what, nb::handle object) {
  // Before NumPy 2.3, its Booleans have `__index__`.
  const bool is_numpy_bool =
      PyLong_Check(object.ptr()) == 0 && class_name(object).starts_with("bool");
  if (PyIndex_Check(object.ptr()) == 0 || is_numpy_bool) fail_type(op, object, "an integer", what);
  const nb::object number = owned(PyNumber_Index(object.ptr()));
  int overflow = 0;
  const long long value = PyLong_AsLongLongAndOverflow(number.ptr(), &overflow);
  if (overflow != 0) {
    st::fail(st::Errc::invalid_value, op,
             st::text(what, ": got ", nb::str(number).c_str(), ", expected 0 to 4294967295"));
  }
  return value;
}
