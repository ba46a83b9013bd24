#include "data_attribute.hpp"

#include <structmember.h>

#include <cstddef>
#include <optional>
#include <spiraltorch/nn/detail.hpp>
#include <spiraltorch/tensor/autograd.hpp>
#include <spiraltorch/tensor/detail.hpp>
#include <spiraltorch/tensor/index_tensor.hpp>

#include "arrays.hpp"
#include "numpy_calls.hpp"

namespace {

// The value of `x.data`: a handle of the same memory, which can also be called.
template <class Matrix>
struct DataAlias : Matrix {
  std::optional<std::int64_t> filter_taps{};  // of the parameter that it comes from
};

using TensorData = DataAlias<st::Tensor>;

std::optional<std::int64_t> taps_of(nb::handle tensor) {
  if (nb::isinstance<TensorData>(tensor)) return nb::cast<const TensorData&>(tensor).filter_taps;
  const auto parameter = st::nn::Parameter::of(nb::cast<const st::Tensor&>(tensor));
  return parameter ? std::optional(st::detail::filter_taps(*parameter)) : std::nullopt;
}

template <class Matrix>
nb::class_<DataAlias<Matrix>, Matrix> bind_alias(nb::module_& m, const char* name) {
  using Alias = DataAlias<Matrix>;
  nb::class_<Alias, Matrix> c(m, name, nb::is_final(), "The detached tensor that `x.data` is.");
  c.def("__call__", [](nb::handle self) { return nb::type<Matrix>().attr("data")(self); });
  c.def("__reduce_ex__", [](const Alias& x, nb::handle /*protocol*/) {
    return nb::make_tuple(nb::module_::import_("copy").attr("copy"), nb::make_tuple(Matrix(x)));
  });
  return c;
}

// A descriptor that Python treats as a method, so that `x.data()` makes no alias and stays quick.
struct DataAttribute {
  PyObject head;
  vectorcallfunc call;
  PyObject* method;  // never released, like the class that has it
};

PyObject* method_of(PyObject* self) { return reinterpret_cast<DataAttribute*>(self)->method; }

PyObject* call_method(PyObject* self, PyObject* const* arguments, std::size_t count,
                      PyObject* names) {
  return PyObject_Vectorcall(method_of(self), arguments, count, names);
}

PyObject* get_data(PyObject* self, PyObject* instance, PyObject* /*owner*/) {
  if (instance == nullptr) return Py_NewRef(method_of(self));
  return PyObject_CallMethod(instance, "_data_alias", nullptr);
}

// `w.data -= step` assigns the alias that it has changed. In PyTorch another tensor would replace
// the memory, and leave its former aliases unchanged, which a copy into it would not do.
int set_data(PyObject* /*self*/, PyObject* instance, PyObject* value) {
  const bool is_alias = value != nullptr && nb::isinstance<TensorData>(value);
  const st::Tensor* target = tensor_in(instance);
  if (is_alias && target != nullptr &&
      target->impl()->storage == tensor_in(value)->impl()->storage) {
    return 0;
  }
  PyErr_SetString(PyExc_AttributeError,
                  "[data] a tensor's memory cannot be replaced. To overwrite its values, write "
                  "`x.data.copy_(values)`; keep `x.data.clone()` to restore them later");
  return -1;
}

nb::object make_attribute_type() {
  static PyMemberDef members[]{
      {"__vectorcalloffset__", T_PYSSIZET, offsetof(DataAttribute, call), READONLY, nullptr}, {}};
  static char doc[] = "`x.data()` is a flat row-major list, and `x.data` a detached tensor.";
  static PyType_Slot slots[]{{Py_tp_doc, static_cast<void*>(doc)},
                             {Py_tp_members, static_cast<void*>(members)},
                             {Py_tp_call, reinterpret_cast<void*>(PyVectorcall_Call)},
                             {Py_tp_descr_get, reinterpret_cast<void*>(get_data)},
                             {Py_tp_descr_set, reinterpret_cast<void*>(set_data)},
                             {}};
  static PyType_Spec spec{"spiraltorch._core._DataAttribute", sizeof(DataAttribute), 0,
                          Py_TPFLAGS_DEFAULT | Py_TPFLAGS_METHOD_DESCRIPTOR |
                              Py_TPFLAGS_HAVE_VECTORCALL | Py_TPFLAGS_DISALLOW_INSTANTIATION,
                          slots};
  return owned(PyType_FromSpec(&spec));
}

}  // namespace

void bind_data_aliases(nb::module_& m) {
  bind_alias<st::Tensor>(m, "_TensorData");
  class_of<st::Tensor>().def("_data_alias", [](nb::pointer_and_handle<st::Tensor> x) {
    return TensorData{like(x.p->detach(), *x.p), taps_of(x.h)};
  });
  m.def(
      "_filter_taps",
      [](nb::handle x) {
        const std::optional<std::int64_t> taps = taps_of(x);
        st::require(taps || !nb::cast<const st::Tensor&>(x).impl()->storage->is_of_parameter,
                    st::Errc::invalid_value, "init",
                    "tensor: got a detached parameter, whose fans are unknown. Pass the parameter");
        return taps;
      },
      "tensor"_a, "What `detail::filter_taps` says of a parameter or its `data`, or None.");

  bind_alias<st::IndexTensor>(m, "_IndexData");
  class_of<st::IndexTensor>().def(
      "_data_alias", [](const st::IndexTensor& x) { return DataAlias<st::IndexTensor>{x}; });
}

void install_data_attributes() {
  const nb::object type = make_attribute_type();
  for (const nb::handle owner : {nb::type<st::Tensor>(), nb::type<st::IndexTensor>()}) {
    const nb::object attribute =
        owned(PyType_GenericAlloc(reinterpret_cast<PyTypeObject*>(type.ptr()), 0));
    auto* fields = reinterpret_cast<DataAttribute*>(attribute.ptr());
    fields->call = call_method;
    fields->method = nb::object(owner.attr("data")).release().ptr();
    nb::setattr(owner, "data", attribute);
  }
}
