#include <exception>
#include <memory>
#include <optional>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/runtime/backend.hpp>
#include <spiraltorch/tensor/autograd.hpp>
#include <spiraltorch/tensor/detail.hpp>
#include <string>
#include <utility>
#include <vector>

#include "array_values.hpp"
#include "arrays.hpp"
#include "objects.hpp"

namespace {
PyTypeObject* tracked_type = nullptr;  // once there is one
bool is_tracked_number(nb::handle object) {
  return tracked_type != nullptr && Py_TYPE(object.ptr()) == tracked_type;
}
}  // namespace

nb::object make_tracked_number(const st::Tensor& x, std::int64_t i, std::int64_t j) {
  const st::Tensor element = x.slice({.start = i, .stop = i + 1}, {.start = j, .stop = j + 1});
  const nb::object type = nb::module_::import_("spiraltorch._element").attr("TrackedNumber");
  tracked_type = reinterpret_cast<PyTypeObject*>(type.ptr());
  nb::dict parts;  // an element of a leaf is the same each time it is read
  const std::uintptr_t from = x.is_leaf() ? x.identity() : element.identity();
  parts[nb::make_tuple(from, i, j)] = nb::make_tuple(element, 1.0);
  return type(element.item(), parts);
}

std::optional<st::Tensor> tracked_number(nb::handle object) {
  if (!is_tracked_number(object)) return {};
  return nb::cast<st::Tensor>(object.attr("tensor"));
}

bool warn_of_constant(nb::handle number) {
  if (PyFloat_CheckExact(number.ptr()) != 0 || PyLong_CheckExact(number.ptr()) != 0) return true;
  if (is_dual(number)) {
    return PyErr_WarnEx(PyExc_RuntimeWarning,
                        "a tensor with a tangent of forward mode is used as a plain number here: "
                        "the tangent is lost (detach() it if that is meant)",
                        1) == 0;
  }
  if (!is_tracked_number(number)) {
    const st::Tensor* tensor = tensor_in(number);
    if (tensor == nullptr || !st::is_recorded({tensor})) return true;
  }
  return PyErr_WarnEx(
             PyExc_RuntimeWarning,
             "a tracked tensor, or an element of one, is taken for a plain number here: its "
             "gradient stays behind (float() it if that is meant)",
             1) == 0;
}

st::Tensor* tensor_in(nb::handle object) {
  st::Tensor* tensor = nullptr;
  if (nb::try_cast(object, tensor, false)) return tensor;
  PyErr_Clear();
  return nullptr;
}

std::optional<st::Tensor> try_operand(nb::handle object, const st::Tensor& beside) {
  if (const st::Tensor* tensor = tensor_in(object)) return *tensor;
  if (auto element = tracked_number(object)) return element;
  if (PyComplex_Check(object.ptr()) || PyUnicode_Check(object.ptr())) return {};
  if (PyFloat_Check(object.ptr()) == 0 && PyLong_Check(object.ptr()) == 0 &&
      !(nb::hasattr(object, "__float__") && !nb::hasattr(object, "__len__"))) {
    return {};
  }
  const double value = number("operand", object);
  return st::Tensor::full(1, 1, value, {.requires_grad = false, .device = beside.device()});
}

bool is_array_like(nb::handle object) {
  PyObject* o = object.ptr();
  if (PyList_Check(o) != 0 || PyTuple_Check(o) != 0) {  // of numbers or rows, not of names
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
  return import_array(object, CopyPolicy::if_needed).to(beside.device());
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
    return nullptr;  // no memory for the little that it takes
  }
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
  if (const st::Tensor* tensor = tensor_in(object)) return *tensor;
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
