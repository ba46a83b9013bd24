#include "train_rows.hpp"

#include <memory>
#include <spiraltorch/base/error.hpp>

#include "arrays.hpp"
#include "data_loader.hpp"
#include "objects.hpp"
#include "sequences.hpp"

using st::Tensor;

namespace {

bool is_list(nb::handle object) {
  return nb::isinstance<nb::list>(object) || nb::isinstance<nb::tuple>(object);
}

const Tensor* input_in(nb::handle item) {
  const nb::object first =
      is_list(item) && nb::len(item) > 0 ? nb::object(item[0]) : nb::borrow(item);
  return tensor_in(first);  // valid as long as the item lives
}

st::NextBatch pass_over(const std::shared_ptr<nb::object>& iterable) {
  const Lock lock;
  const auto iterator = keep_alive(nb::iter(*iterable));
  return [iterator]() -> std::optional<st::Batch> {
    const Lock held;
    const nb::object item = nb::steal(PyIter_Next(iterator->ptr()));
    if (!item.is_valid()) {
      if (PyErr_Occurred() != nullptr) nb::raise_python_error();
      return {};
    }
    if (const Tensor* input = input_in(item)) return st::Batch{*input, Tensor(1, 1)};
    raise_type_error("[predict] batch: got a ", nb::type_name(item.type()).c_str(),
                     ", expected a Tensor or a tuple that begins with one");
  };
}

}  // namespace

bool is_array(nb::handle object) {
  if (PyObject_CheckBuffer(object.ptr()) != 0 || PyNumber_Check(object.ptr()) != 0) return true;
  for (const char* protocol : {"__dlpack__", "__array__", "__array_interface__"}) {
    if (nb::hasattr(object, protocol)) return true;
  }
  return false;
}

bool is_one_dimensional(nb::handle object) {
  if (nb::isinstance<Tensor>(object)) return false;
  if (nb::hasattr(object, "ndim")) return nb::int_(1).equal(object.attr("ndim"));
  const nb::object shape = nb::getattr(object, "shape", nb::none());
  if (PyTuple_Check(shape.ptr()) != 0) return nb::len(shape) == 1;
  if (const auto axes = axes_of(object)) return *axes == 1;
  if (PySequence_Check(object.ptr()) == 0 || nb::len(object) == 0) return false;
  return !is_list(object[0]) && !nb::hasattr(object[0], "__len__");
}

Tensor rows_or_column(nb::handle object) {
  if (const Tensor* tensor = tensor_in(object)) return *tensor;  // keeps its manifold
  const bool flat = is_one_dimensional(object);
  Tensor out = import_array(object, CopyPolicy::if_needed);
  // A column whose items are vectors also looks one-dimensional, but must not be reshaped.
  const bool is_row = flat && out.rows() == 1 && out.cols() > 1 && length_or_zero(object) != 1;
  return is_row ? out.reshape(out.cols(), 1) : out;
}

Tensor samples_in(const char* op, nb::handle object) {
  if (const Tensor* tensor = tensor_in(object)) return *tensor;
  if (!is_array_like(object)) fail_type(op, object, "a Tensor or an array");
  const Tensor rows = rows_or_column(object);
  return rows.device().is_cpu() ? rows.to(st::default_device()) : rows;
}

std::variant<Tensor, st::EpochSource> rows_to_predict(nb::handle object) {
  if (nb::isinstance<PyDataLoader>(object)) {
    return st::EpochSource(nb::cast<const PyDataLoader&>(object).loader);
  }
  if (Tensor* tensor = tensor_in(object)) return *tensor;
  st::require(!is_list(object) || nb::len(object) > 0, st::Errc::empty_input, "predict",
              "rows must not be empty");
  const bool batches = is_list(object) && input_in(object[0]) != nullptr;
  if (!batches && (is_list(object) || is_array(object))) {
    return import_array(object, CopyPolicy::if_needed);
  }
  if (PyUnicode_Check(object.ptr()) != 0 || PyDict_Check(object.ptr()) != 0 ||
      PyType_GetSlot(Py_TYPE(object.ptr()), Py_tp_iter) == nullptr) {
    raise_type_error("[predict] rows: got a ", nb::type_name(object.type()).c_str(),
                     ", expected a Tensor, an array, a DataLoader or batches");
  }
  const auto iterable = keep_alive(nb::borrow(object));
  return st::EpochSource([iterable] { return pass_over(iterable); });
}
