#include "arrays.hpp"

#include <nanobind/ndarray.h>

#include <atomic>
#include <cmath>
#include <cstdlib>
#include <optional>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/tensor/autograd.hpp>
#include <spiraltorch/tensor/exchange.hpp>
#include <string>
#include <utility>

#include "dimensions.hpp"
#include "dlpack.hpp"
#include "linked_copies.hpp"
#include "objects.hpp"
#include "observer.hpp"

using st::ArrayView;
using st::CopyPolicy;
using st::detail::StridedArray;

namespace {

using Array = nb::ndarray<>;
using ReadOnly = nb::ndarray<nb::ro>;

void check_on_host(const char* op, const ReadOnly& array) {
  if (!is_in_host_memory(array)) {
    st::fail(st::Errc::device, op,
             st::text("the array is on DLPack device type ", array.device_type(),
                      ": copy it to the CPU first"));
  }
}

ArrayView view_of(const char* op, const ReadOnly& array) {
  check_on_host(op, array);
  return layout_of(op, array);
}

// The array interface (version 3) of objects that offer neither DLPack nor a buffer.
struct InterfaceArray {
  StridedArray array;
  std::shared_ptr<Py_buffer> buffer{};  ///< where the elements are, unless they have an address
};

std::shared_ptr<Py_buffer> buffer_of(nb::handle object) {
  auto held = std::make_unique<Py_buffer>();
  if (PyObject_GetBuffer(object.ptr(), held.get(), PyBUF_SIMPLE) != 0) nb::raise_python_error();
  return {held.release(), [](Py_buffer* b) {
            PyBuffer_Release(b);
            delete b;
          }};
}

// Of the interface's texts such as "<f4".
std::optional<st::NumberType> type_of(const std::string& name) {
  if (name.size() < 3 || name[0] == '>') return {};
  const int bits = 8 * std::atoi(name.c_str() + 2);
  const std::string_view letters = "iufb";
  constexpr int kCodes[] = {0, 1, 2, 6};  // DLPack's
  const std::size_t place = letters.find(name[1]);
  return place == std::string_view::npos ? std::nullopt : st::number_type(kCodes[place], bits);
}

std::optional<InterfaceArray> try_interface(const char* op, nb::handle object) {
  if (!nb::hasattr(object, "__array_interface__")) return {};
  const nb::dict d = nb::cast<nb::dict>(object.attr("__array_interface__"));
  const auto name = nb::cast<std::string>(d["typestr"]);
  const st::Sizes sizes = nb::cast<std::vector<std::int64_t>>(d["shape"]);
  st::detail::check_sizes(op, sizes);
  const auto type = type_of(name);
  if (!type) {
    const bool is_real =
        name.size() > 1 && std::string_view("fiu").find(name[1]) != std::string::npos;
    // Numbers of another byte order or width, and Python's objects, are read from their list.
    if (is_real || (name == "|O" && nb::hasattr(object, "tolist"))) return {};
    fail_dtype(op, st::text("type '", name, "'"));
  }

  StridedArray array{nullptr, *type, sizes, st::detail::Region::of(sizes).strides};
  for (int axis = 0; axis < sizes.ndim(); ++axis) {
    const bool is_given = d.contains("strides") && !d["strides"].is_none();
    array.strides[axis] = is_given ? nb::cast<std::int64_t>(d["strides"][axis])
                                   : array.strides[axis] * st::byte_size(*type);
  }
  const nb::object data = d.get("data", nb::none());
  if (nb::isinstance<nb::tuple>(data)) {
    array.data = reinterpret_cast<const void*>(nb::cast<std::uintptr_t>(data[0]));
    array.writable = !nb::cast<bool>(data[1]);
    return InterfaceArray{array};
  }

  // The elements are in a buffer, whose bounds are checked for a matrix.
  auto buffer = buffer_of(data.is_none() ? object : nb::handle(data));
  const std::span memory(static_cast<const std::byte*>(buffer->buf),
                         static_cast<std::size_t>(buffer->len));
  const std::optional<ArrayView> matrix = array.as_matrix();
  if (!matrix) fail_axes(op, static_cast<std::size_t>(sizes.ndim()));
  array.data = matrix->within(memory, nb::cast<std::int64_t>(d.get("offset", nb::int_(0)))).data;
  return InterfaceArray{array, buffer};
}

// Whether an array may be written as far as its library says. DLPack before 1.0 had no word for
// that: PyTorch and NumPy gave writable arrays alone, others (JAX) also immutable ones.
bool is_writable(nb::handle object) {
  static std::atomic<PyTypeObject*> known{nullptr};  // NumPy's, most of the time
  if (Py_TYPE(object.ptr()) == known.load()) return true;
  if (!nb::hasattr(object, "__dlpack__")) return true;  // a buffer says it itself
  const auto module = nb::cast<std::string>(
      nb::str(nb::handle(reinterpret_cast<PyObject*>(Py_TYPE(object.ptr()))).attr("__module__")));
  if (module.starts_with("numpy") || module.starts_with("torch")) {
    known = Py_TYPE(object.ptr());
    return true;
  }
  try {
    const nb::object capsule =
        object.attr("__dlpack__")(nb::arg("max_version") = nb::make_tuple(1, 0));
    return PyCapsule_IsValid(capsule.ptr(), "dltensor_versioned") != 0;
  } catch (nb::python_error&) {
    return false;
  }
}

[[noreturn]] void fail_no_copy(const char* what) {
  st::fail(st::Errc::no_copy, "from_array",
           st::text("copy=False: got ", what,
                    ", expected aligned, C-contiguous, writable float32 in host memory"));
}

// Dates and spans of time, whose buffers no consumer can describe: nanobind dies of a single one.
void check_no_time(const char* op, nb::handle object) {
  if (!nb::hasattr(object, "dtype")) return;
  const nb::object type = object.attr("dtype");
  if (!nb::hasattr(type, "kind")) return;
  const nb::object kind = type.attr("kind");
  if (nb::str("M").equal(kind) || nb::str("m").equal(kind)) {
    fail_dtype(op, nb::str(type).c_str());
  }
}

// Returns a copy on the CPU of a Tensor or IndexTensor that is on a GPU, and else null.
nb::object host_copy_of(nb::handle object) {
  const auto copy_of = [object](const auto& x) {
    if (x.device().is_cpu()) return nb::object();
    observe_export(object.ptr());
    const st::NoGrad guard;
    return nb::cast(unlocked([&] { return moved(x, {}); }));
  };
  if (!nb::inst_check(object)) return {};
  if (const st::Tensor* tensor = tensor_in(object)) return copy_of(*tensor);
  if (!nb::isinstance<st::IndexTensor>(object)) return {};
  return copy_of(nb::cast<const st::IndexTensor&>(object));
}

// WebGPU's tensors export no memory. Like the others, they are shared unless they are read-only.
st::Tensor from_webgpu(nb::handle object, const st::Tensor& x, CopyPolicy copy) {
  observe_export(object.ptr());
  const bool is_read_only = st::detail::is_read_only(x);
  if (is_read_only && copy == CopyPolicy::never) fail_no_copy("a read-only tensor");
  return is_read_only || copy == CopyPolicy::always ? x.detach().clone() : x.detach();
}

// An array whose elements are read; nothing for lists and other objects.
std::optional<ReadOnly> try_read(const char* op, nb::handle object) {
  if (PyList_Check(object.ptr()) || PyTuple_Check(object.ptr())) return {};
  if (const nb::object copy = host_copy_of(object)) return try_read(op, copy);
  const bool foreign = tensor_in(object) == nullptr;
  if (foreign) {
    check_no_time(op, object);
    if (const nb::object values = written_out(object)) return try_read(op, values);
  }
  ReadOnly array;
  if (!nb::try_cast(object, array, false)) {
    PyErr_Clear();
    return {};
  }
  if (foreign) check_untracked(op, object);
  return array;
}

// Shares or copies an array whose memory `owner` keeps.
template <class Owner>
st::Tensor taken(const StridedArray& array, Owner&& owner, CopyPolicy copy) {
  const std::optional<ArrayView> matrix = array.as_matrix();
  if (copy != CopyPolicy::always && matrix && matrix->is_shareable()) {
    return st::detail::adopt_strided(array, {}, keep_alive(std::forward<Owner>(owner)), copy);
  }
  if (copy == CopyPolicy::never) fail_no_copy("another type, layout or read-only memory");
  return unlocked_if_large(array.sizes.numel(), [&] {
    return st::detail::adopt_strided(array, {}, nullptr, CopyPolicy::always);
  });
}

// Any object that has a buffer or speaks DLPack.
std::optional<st::Tensor> try_array(nb::handle object, CopyPolicy copy) {
  Array array;
  if (copy != CopyPolicy::always && nb::try_cast(object, array, false)) {
    check_on_host("from_array", ReadOnly(array));
    StridedArray strided = strided_layout_of("from_array", ReadOnly(array));
    strided.writable = strided.type == st::NumberType::float32 && is_writable(object);
    return taken(strided, array, copy);
  }
  ReadOnly fixed;
  if (nb::try_cast(object, fixed, false)) {
    check_on_host("from_array", fixed);
    return taken(strided_layout_of("from_array", fixed), fixed, copy);
  }
  PyErr_Clear();
  return {};
}

// Returns whether it is a plain array of NumPy, which has no mask, gradient or device.
bool is_plain_ndarray(nb::handle object) {
  static std::atomic<PyObject*> type{nullptr};  // NumPy is never unloaded
  if (type == nullptr) {
    const nb::handle numpy = PyDict_GetItemString(PyImport_GetModuleDict(), "numpy");
    if (numpy.is_valid()) type = nb::getattr(numpy, "ndarray", nb::handle()).ptr();
  }
  return object.type().ptr() == type;
}

st::Tensor from_sequence(nb::handle object) {
  if (PyFloat_Check(object.ptr()) || PyLong_Check(object.ptr())) {
    const double value = number("from_array", object);
    return with_ndim(st::Tensor(1, 1, std::span<const double>(&value, 1)), 0);
  }
  refuse_sparse("from_array", object);
  if (!is_sequence(object)) fail_type("from_array", object, "an array or a sequence of numbers");
  const st::Sizes sizes = nested_sizes(object);
  const auto [rows, cols] = sizes.matrix();
  st::detail::check_sizes("from_array", sizes);
  std::vector<double> values;
  each_row("from_array", object, sizes, [&](nb::handle row) {
    const std::vector<double> own = numbers("from_array", row, sizes[-1]);
    values.insert(values.end(), own.begin(), own.end());
  });
  return st::detail::relabelled(st::Tensor(rows, cols, std::span<const double>(values)), sizes);
}

}  // namespace

st::Tensor import_placed(nb::handle object, bool only_read) {
  const st::Tensor x = import_array(object, CopyPolicy::if_needed, false, only_read);
  return x.device().is_cpu() ? moved(x, st::default_device()) : x;
}

st::Tensor import_array(nb::handle object, CopyPolicy copy, bool only_dlpack, bool only_read) {
  if (only_dlpack && !nb::hasattr(object, "__dlpack__")) {
    fail_type("from_dlpack", object, "an object with __dlpack__");
  }
  if (is_plain_ndarray(object)) {
    if (auto found = try_array(object, copy)) return *std::move(found);
  }
  st::Tensor* own = tensor_in(object);
  if (own != nullptr && st::is_recorded({own})) {
    if (copy == CopyPolicy::never) fail_no_copy("a tracked tensor");
    return own->clone();  // with its gradient
  }
  if (own != nullptr && own->device().type == st::DeviceType::wgpu) {
    return from_webgpu(object, *own, copy);
  }
  if (own == nullptr) {
    check_no_time("from_array", object);
    check_untracked("from_array", object);
    if (const nb::object values = written_out(object, copy)) return import_array(values, copy);
  }
  if (auto found = try_gpu_array(object, copy, only_read)) return *std::move(found);
  if (auto found = try_array(object, copy)) return *std::move(found);
  if (const auto found = try_interface("from_array", object)) {
    return taken(found->array, nb::borrow(object), copy);
  }
  if (copy == CopyPolicy::never) fail_no_copy("a sequence");
  if (nb::hasattr(object, "tolist") && nb::hasattr(object, "__array_interface__")) {
    return from_sequence(nb::object(object.attr("tolist")()));
  }
  // Frames and their columns, whose items go by labels.
  if (!PyType_Check(object.ptr()) && nb::hasattr(object, "__array__")) {
    const nb::object array = object.attr("__array__")();
    if (!nb::hasattr(array, "dtype")) return from_sequence(object);
    if (nb::str("O").equal(array.attr("dtype").attr("kind"))) {
      return from_sequence(nb::object(array.attr("tolist")()));
    }
    if (!array.type().is(object.type())) return import_array(array, CopyPolicy::always, false);
  }
  return from_sequence(object);
}

std::optional<std::size_t> axes_of(nb::handle object) {
  ReadOnly array;
  if (nb::try_cast(object, array, false)) return array.ndim();
  PyErr_Clear();
  return {};
}

std::optional<ArrayNumbers> try_numbers(const char* op, nb::handle object) {
  const auto array = try_read(op, object);
  if (!array) return {};
  const ArrayView view = view_of(op, *array);
  std::vector<double> out(static_cast<std::size_t>(view.rows * view.cols));
  unlocked_if_large(view.rows * view.cols, [&] { st::copy_array(view, out); });
  return ArrayNumbers{std::move(out), view.rows};
}

std::optional<st::Tensor> try_tensor(const char* op, nb::handle object, st::Shape shape,
                                     st::TensorOptions options) {
  const auto array = try_read(op, object);
  if (!array) return {};
  ArrayView view = view_of(op, *array);
  if (view.rows * view.cols != shape.size()) return {};
  if (view.is_contiguous()) view = {view.data, view.type, shape.rows, shape.cols};
  if (view.rows != shape.rows) return {};
  return unlocked_if_large(view.rows * view.cols, [&] { return st::from_array(view, options); });
}
