#include <exception>
#include <memory>
#include <optional>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/ops/compare.hpp>
#include <spiraltorch/runtime/backend.hpp>
#include <spiraltorch/tensor/detail.hpp>
#include <string>
#include <utility>
#include <vector>

#include "arrays.hpp"
#include "dimensions.hpp"
#include "objects.hpp"

std::optional<st::Tensor> try_operand(nb::handle object, const st::Tensor& beside) {
  if (const st::Tensor* tensor = tensor_in(object)) return *tensor;
  if (PyComplex_Check(object.ptr()) || PyUnicode_Check(object.ptr())) return {};
  if (PyFloat_Check(object.ptr()) == 0 && PyLong_Check(object.ptr()) == 0 &&
      !(nb::hasattr(object, "__float__") && !nb::hasattr(object, "__len__"))) {
    return {};
  }
  const double value = number("operand", object);
  return st::detail::beside(beside, value);
}

bool is_array_like(nb::handle object) {
  PyObject* o = object.ptr();
  if (PyList_Check(o) != 0 || PyTuple_Check(o) != 0) {  // accept numbers or rows, but not names
    return nb::len(object) == 0 || PyUnicode_Check(nb::object(object[0]).ptr()) == 0;
  }
  if (object.is_none() || PyFloat_Check(o) != 0 || PyLong_Check(o) != 0 || PyType_Check(o) != 0 ||
      PyUnicode_Check(o) != 0 || PyBytes_Check(o) != 0 || PyDict_Check(o) != 0) {
    return false;
  }
  if (nb::hasattr(object, "__float__") && !nb::hasattr(object, "__len__")) return false;
  if (PySequence_Check(o) != 0 || PyObject_CheckBuffer(o) != 0) return true;
  for (const char* protocol : {"__dlpack__", "__array_interface__", "__array__"}) {
    if (nb::hasattr(object, protocol)) return true;
  }
  return false;
}

std::optional<st::Tensor> try_tensor_like(nb::handle object) {
  if (const st::Tensor* tensor = tensor_in(object)) return *tensor;
  if (!is_array_like(object)) return {};
  return import_placed(object);
}

std::optional<st::Tensor> try_any_operand(nb::handle object, const st::Tensor& beside) {
  if (auto operand = try_operand(object, beside)) return operand;
  if (!is_array_like(object)) return {};
  return moved(import_array(object, CopyPolicy::if_needed), beside.device());
}

std::unique_ptr<ImportedTensor> import_argument(nb::handle object) noexcept {
  try {
    auto found = std::make_unique<ImportedTensor>();
    try {
      if (!is_array_like(object)) return nullptr;
      found->source = object;
      found->tensor = import_placed(object);
    } catch (...) {
      found->error = std::current_exception();
    }
    return found;
  } catch (...) {
    return nullptr;  // out of memory
  }
}

std::optional<nb::handle> vector_object(const st::Tensor& x) noexcept try {
  if (!st::detail::is_flat_column(x)) return {};
  return nb::cast(with_ndim(x, 1)).release();
} catch (...) {
  return nb::handle(PyErr_NoMemory());
}

st::Tensor& changed_argument(ImportedTensor& argument) {
  if (argument.error != nullptr) std::rethrow_exception(argument.error);
  try {
    const bool is_gpu_copy =
        !argument.tensor.device().is_cpu() && argument.tensor.impl()->storage->writers.load() == 0;
    st::Tensor shared = import_array(argument.source, CopyPolicy::never);
    st::require(shared.device().is_cpu() || !is_gpu_copy, st::Errc::no_copy, "argument",
                "the array is immutable");
    argument.tensor = std::move(shared);
  } catch (const st::Error& error) {
    if (error.code() != st::Errc::no_copy) throw;
    st::fail(st::Errc::no_copy, "argument",
             st::text("tensor: got a ", class_name(argument.source),
                      " that can't be changed in place, expected a Tensor or an aligned, "
                      "C-contiguous, writable array of float32"));
  }
  return argument.tensor;
}

st::Weights weights_of(nb::handle object) {
  if (object.is_none()) return {};
  if (const st::Tensor* tensor = tensor_in(object)) {
    st::detail::check_matrices("weights", *tensor);
    return as_samples(*tensor);
  }
  return numbers("weights", object);
}

std::optional<std::vector<double>> optional_numbers(const char* op, nb::handle object) {
  if (object.is_none()) return {};
  return numbers(op, object);
}

std::vector<st::Tensor> tensors_of(nb::handle object) {
  if (!is_sequence(object)) fail_type("tensors", object, "a sequence of tensors");
  std::vector<st::Tensor> out;
  for (nb::handle item : object) {
    auto tensor = try_tensor_like(item);
    if (!tensor) fail_type("tensors", item, "a Tensor or an array in the sequence");
    out.push_back(*std::move(tensor));
  }
  return out;
}

st::TensorOptions tensor_options(bool requires_grad, const std::optional<std::string>& device) {
  return {requires_grad, new_device("Tensor", device)};
}

st::DeviceId new_device(const char* op, const std::optional<std::string>& device) {
  return device ? st::resolve_device(op, *device) : st::default_device();
}
