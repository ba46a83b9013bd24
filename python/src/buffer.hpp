#pragma once

#include <algorithm>
#include <memory>
#include <spiraltorch/tensor/region.hpp>
#include <utility>

#include "bind.hpp"
#include "dimensions.hpp"
#include "observer.hpp"

/// What one export by the buffer protocol says: a C-contiguous array.
struct BufferLayout {
  void* data;
  st::Sizes sizes;
  Py_ssize_t item_size;
  char* format;  ///< static storage
  bool read_only;
};

/// What a consumer holds: a handle that keeps the memory, and the arrays that Py_buffer points to.
template <class Handle>
struct ExportedBuffer {
  Handle handle;
  Py_ssize_t shape[st::kMostAxes]{};
  Py_ssize_t strides[st::kMostAxes]{};
};

/// Refuses with a BufferError.
inline int refuse_buffer(Py_buffer* view, const char* why) {
  view->obj = nullptr;
  PyErr_SetString(PyExc_BufferError, why);
  return -1;
}

/// Calls `get` with the object, unless `__new__` alone made it and so it holds no T.
template <class T, auto get>
int get_constructed_buffer(PyObject* self, Py_buffer* view, int flags) {
  if (!nb::inst_ready(self)) return refuse_buffer(view, "the object was never constructed");
  observe_export(self);
  return get(*nb::inst_ptr<T>(self), self, view, flags);
}

/// Fills `view` with as much as a consumer asks for ("Buffer request types" of Python's C API);
/// returns what bf_getbuffer returns.
template <class Handle>
int export_buffer(PyObject* self, Py_buffer* view, int flags, Handle handle,
                  const BufferLayout& layout) {
  const auto wants = [flags](int what) { return (flags & what) == what; };
  const bool by_columns =
      wants(PyBUF_F_CONTIGUOUS) && !wants(PyBUF_C_CONTIGUOUS) && !wants(PyBUF_ANY_CONTIGUOUS);
  if (by_columns && std::ranges::count_if(layout.sizes, [](std::int64_t n) { return n > 1; }) > 1) {
    return refuse_buffer(view, "the elements are row-major, not column-major");
  }
  auto exported = std::make_unique<ExportedBuffer<Handle>>(std::move(handle));
  const int ndim = layout.sizes.ndim();
  const st::Sizes strides = st::detail::Region::of(layout.sizes).strides;
  for (int axis = 0; axis < ndim; ++axis) {
    exported->shape[axis] = layout.sizes[axis];
    exported->strides[axis] = strides[axis] * layout.item_size;
  }
  view->buf = layout.data;
  view->len = layout.sizes.numel() * layout.item_size;
  view->itemsize = layout.item_size;
  view->readonly = layout.read_only ? 1 : 0;
  view->ndim = wants(PyBUF_ND) ? ndim : 1;
  view->format = (flags & PyBUF_FORMAT) != 0 ? layout.format : nullptr;
  view->shape = wants(PyBUF_ND) && ndim > 0 ? exported->shape : nullptr;
  view->strides = wants(PyBUF_STRIDES) && ndim > 0 ? exported->strides : nullptr;
  view->suboffsets = nullptr;
  view->internal = exported.release();
  view->obj = Py_NewRef(self);
  return 0;
}

/// Python's int and float would read such an object's buffer as text.
template <class T>
void refuse_numbers(nb::class_<T>& c) {
  for (const char* name : {"__int__", "__float__"}) {
    c.def(name, [](const T&) -> double {
      throw nb::type_error("number: got an object of many numbers, expected one");
    });
  }
}

template <class Handle>
void release_buffer(PyObject*, Py_buffer* view) {
  delete static_cast<ExportedBuffer<Handle>*>(view->internal);
}

/// The memory of a tensor that must be on the host.
inline void* host_memory(const st::Buffer& buffer) {
  void* data = st::host_view(buffer);
  st::require(data != nullptr, st::Errc::device, "exchange",
              "the tensor is on a GPU: copy it to the host with tolist() or data()");
  return data;
}

/// NumPy's `__array_interface__` of a C-contiguous array. One on a GPU lacks the attribute, so
/// that NumPy calls `__array__`.
inline AnyDict interface_of(const st::Buffer& buffer, const st::Sizes& shape, const char* type,
                            bool read_only) {
  if (!buffer.device().is_cpu()) {
    throw nb::attribute_error("a tensor on a GPU has no __array_interface__: call numpy()");
  }
  nb::dict d;
  d["shape"] = shape_tuple(shape);
  d["typestr"] = type;
  d["data"] = nb::make_tuple(reinterpret_cast<std::uintptr_t>(host_memory(buffer)), read_only);
  d["strides"] = nb::none();
  d["version"] = 3;
  return d;
}

/// The slots of a class that exports by `get`, which passes a `Handle` to export_buffer.
template <class T, class Handle, auto get>
inline PyType_Slot buffer_slots[] = {
    {Py_bf_getbuffer, reinterpret_cast<void*>(get_constructed_buffer<T, get>)},
    {Py_bf_releasebuffer, reinterpret_cast<void*>(release_buffer<Handle>)},
    {0, nullptr}};
