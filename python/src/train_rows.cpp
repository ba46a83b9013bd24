#include "train_rows.hpp"

#include <memory>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/tensor/layout.hpp>

#include "arrays.hpp"
#include "batches.hpp"
#include "data_loader.hpp"
#include "dimensions.hpp"
#include "objects.hpp"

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

// A tensor that stands alone is one sequence, as in a call of the module.
st::Batch batch_to_predict(nb::handle item, const Tensor& rows) {
  st::Batch out{rows, Tensor(1, 1), {}, lengths_of_batch(item)};
  if (!is_list(item) && !st::detail::joins_sequences(rows))
    out.lengths = st::Sequences{rows.rows()};
  return out;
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
    if (const Tensor* input = input_in(item)) return batch_to_predict(item, as_rows(*input));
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

Tensor rows_or_column(nb::handle object) {
  const Tensor* tensor = tensor_in(object);  // it keeps its manifold
  return as_samples(tensor != nullptr ? *tensor : import_array(object, CopyPolicy::if_needed));
}

Tensor samples_in(const char* op, nb::handle object) {
  auto tensor = try_tensor_like(object);
  if (!tensor) fail_type(op, object, "a Tensor or an array");
  return as_samples(*std::move(tensor));
}

Tensor inputs_in(const char* op, nb::handle object) {
  return with_ndim(samples_in(op, images_as_rows(op, object)), 2);
}

std::variant<Tensor, st::EpochSource> rows_to_predict(nb::handle object) {
  if (nb::isinstance<PyDataLoader>(object)) {
    return st::EpochSource(nb::cast<const PyDataLoader&>(object).loader);
  }
  const nb::object rows = [object] {
    const st::DeviceScope on_host(st::DeviceId{});  // only a batch at a time goes to a GPU
    return images_as_rows("predict", object);
  }();
  if (Tensor* tensor = tensor_in(rows)) return as_rows(*tensor);
  st::require(!is_list(object) || nb::len(object) > 0, st::Errc::empty_input, "predict",
              "rows must not be empty");
  const bool batches = is_list(object) && input_in(object[0]) != nullptr;
  if (!batches && (is_list(object) || is_array(object))) {
    return as_rows(import_array(object, CopyPolicy::if_needed));
  }
  if (PyUnicode_Check(object.ptr()) != 0 || PyDict_Check(object.ptr()) != 0 ||
      PyType_GetSlot(Py_TYPE(object.ptr()), Py_tp_iter) == nullptr) {
    raise_type_error("[predict] rows: got a ", nb::type_name(object.type()).c_str(),
                     ", expected a Tensor, an array, a DataLoader or batches");
  }
  const auto iterable = keep_alive(nb::borrow(object));
  return st::EpochSource([iterable] { return pass_over(iterable); });
}
