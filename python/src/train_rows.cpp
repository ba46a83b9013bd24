#include "train_rows.hpp"

#include <memory>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/tensor/samples.hpp>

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

nb::object input_in(nb::handle item) {
  return is_list(item) && nb::len(item) > 0 ? nb::object(item[0]) : nb::borrow(item);
}

// Numbers and arrays of one axis are rather parts of a nested list.
bool is_input(nb::handle object) {
  return tensor_in(object) != nullptr || nb::isinstance<st::IndexTensor>(object) ||
         (!is_list(object) && axes_of(object).value_or(0) > 1);
}

st::Batch batch_to_predict(nb::handle item, bool is_in_list) {
  const nb::object given = input_in(item);
  if (!is_input(given) && !(is_list(item) && is_array(given) && is_array_like(given))) {
    raise_type_error("[predict] batch: got a ", nb::type_name(item.type()).c_str(),
                     ", expected a Tensor, an array or a tuple that begins with one");
  }
  Tensor input = *try_tensor_like(given);
  if (is_list(item))
    return {as_samples(std::move(input)), Tensor(1, 1), {}, lengths_of_batch(item)};

  // A matrix that stands alone is one sequence.
  input = as_rows(std::move(input));
  if (input.ndim() == 2) return {input, Tensor(1, 1), {}, st::Sequences{input.rows()}};
  const bool lacks_first = is_in_list && st::detail::sample_count(input) != 1;
  const st::Sizes sizes = lacks_first ? input.sizes().replaced(0, 0, {1}) : input.sizes();
  return {st::detail::relabelled(std::move(input), sizes), Tensor(1, 1)};
}

st::NextBatch pass_over(const std::shared_ptr<nb::object>& iterable) {
  const Lock lock;
  const auto iterator = keep_alive(nb::iter(*iterable));
  return [iterator, is_in_list = is_list(*iterable)]() -> std::optional<st::Batch> {
    const Lock held;
    const nb::object item = nb::steal(PyIter_Next(iterator->ptr()));
    if (!item.is_valid()) {
      if (PyErr_Occurred() != nullptr) nb::raise_python_error();
      return {};
    }
    return batch_to_predict(item, is_in_list);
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

std::variant<Tensor, st::EpochSource> rows_to_predict(nb::handle object) {
  if (nb::isinstance<PyDataLoader>(object)) {
    return st::EpochSource(nb::cast<const PyDataLoader&>(object).loader);
  }
  if (Tensor* tensor = tensor_in(object)) return *tensor;
  st::require(!is_list(object) || nb::len(object) > 0, st::Errc::empty_input, "predict",
              "rows must not be empty");
  const bool batches = is_list(object) && is_input(input_in(nb::object(object[0])));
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
