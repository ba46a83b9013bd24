#include <cstring>
#include <optional>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/runtime/placeholder.hpp>
#include <spiraltorch/tensor/detail.hpp>
#include <spiraltorch/tensor/exchange.hpp>
#include <spiraltorch/tensor/origins.hpp>
#include <spiraltorch/tensor/tensor.hpp>
#include <tuple>

#include "arrays.hpp"
#include "buffer.hpp"
#include "dlpack.hpp"
#include "numpy_calls.hpp"
#include "stored.hpp"
#include "tensor_parts.hpp"

using st::Tensor;

namespace {

// What a consumer holds. Graphs keep copies of what it may write.
struct Export {
  Export(const Tensor& t, bool writes) : tensor(t) {
    if (writes) writer.emplace(t);
  }
  Tensor tensor;
  std::optional<st::detail::OutsideWriter> writer;
};

int get_buffer(const Tensor& t, PyObject* self, Py_buffer* view, int flags) {
  if (st::detail::is_placeholder(*t.buffer())) {  // no exception may leave this function
    return refuse_buffer(view, "the parameter has no values: load it, or do without skip_init");
  }
  if (st::is_recorded({&t})) {
    return refuse_buffer(view,
                         "the tensor is tracked, and its gradient would be lost: detach() it");
  }
  st::detail::pin(t);
  void* data = st::host_view(*t.buffer());
  if (data == nullptr) return refuse_buffer(view, "the tensor does not live in host memory");
  const bool frozen = st::detail::is_read_only(t);
  if (frozen && (flags & PyBUF_WRITABLE) != 0) {
    return refuse_buffer(
        view, "the tensor is read-only: it is tracked, saved by a live graph, or a selection");
  }
  static char format[] = "f";
  return export_buffer(self, view, flags, Export(t, !frozen),
                       {data, t.sizes(), sizeof(float), format, frozen});
}

AnyDict array_interface(const Tensor& t) {
  if (st::is_recorded({&t})) {  // NumPy then calls `__array__`, which explains it
    throw nb::attribute_error("a tracked tensor has no __array_interface__: call numpy()");
  }
  st::detail::pin(t);
  // Nothing tells when its consumer lets go.
  if (!st::detail::is_read_only(t)) st::detail::add_outside_writer(t);
  return interface_of(*t.buffer(), dims_of(t), "<f4", st::detail::is_read_only(t));
}

// Pickled: shape, little-endian float32 bytes and, for leaves, requires_grad.
using State = std::tuple<std::int64_t, std::int64_t, nb::bytes, bool>;

State get_state(const Tensor& t) {
  const auto values = t.host();
  return {t.rows(), t.cols(),
          nb::bytes(values.get(), static_cast<std::size_t>(t.size()) * sizeof(float)),
          t.is_leaf() && t.requires_grad()};
}

Tensor tensor_from_state(const State& state) {
  const auto& [rows, cols, bytes, requires_grad] = state;
  const std::span values(static_cast<const float*>(bytes.data()), bytes.size() / sizeof(float));
  if (values.empty() && (rows == 0 || cols == 0)) {
    Tensor out = Tensor::empty(rows, cols);
    out.requires_grad_(requires_grad);
    return out;
  }
  return {rows, cols, values, {.requires_grad = requires_grad, .device = {}}};
}

}  // namespace

nb::type_slots tensor_slots() {
  const PyType_Slot* buffer = buffer_slots<Tensor, Export, get_buffer>;
  static const PyType_Slot kSlots[]{{Py_tp_traverse, reinterpret_cast<void*>(traverse_tensor)},
                                    buffer[0],
                                    buffer[1],
                                    {0, nullptr}};
  return nb::type_slots(kSlots);
}

void bind_tensor_exchange(nb::class_<Tensor>& c) {
  def_dlpack(c);
  c.def_prop_ro("__array_interface__", array_interface);
  c.def_prop_ro(
      "dtype",
      [](const Tensor&)->Result<"spiraltorch.typing.Float32Type"> { return numpy_type("float32"); },
      "float32, as NumPy has it.");
  def_array(c, "Float32Array",
            "A NumPy array that shares the memory, read-only if the tensor is tracked or a "
            "selection; a copy if "
            "it is on a GPU.");
  c.def("save", on_file(&Tensor::save), "path"_a,
        "Writes a safetensors file that holds the elements as 'tensor', replaced whole or not at "
        "all.");
  c.def_static(
      "load", on_file(static_cast<Tensor (*)(const std::string&)>(Tensor::load)), "path"_a,
      "The tensor of such a file, or of any that holds one tensor; other number types are rounded "
      "to float32.");
  def_pickling<NewTensor>(c, get_state, tensor_from_state);
  c.def("__copy__", [](const Tensor& t) { return t; });
  c.def(
      "__deepcopy__",
      [](const Tensor& t, GivenMemo) {
        Tensor out = t.detach().clone();
        if (t.is_leaf() && t.requires_grad()) out.requires_grad_();
        return out;
      },
      "memo"_a);
}
