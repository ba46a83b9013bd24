#include <algorithm>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/ops/indices.hpp>
#include <spiraltorch/runtime/backend.hpp>
#include <spiraltorch/tensor/index_tensor.hpp>
#include <tuple>
#include <utility>
#include <vector>

#include "buffer.hpp"
#include "dlpack.hpp"
#include "integer_arrays.hpp"
#include "lists.hpp"
#include "numpy_calls.hpp"
#include "objects.hpp"
#include "rank.hpp"
#include "tensor_parts.hpp"

using st::IndexTensor;

namespace {

bool is_narrow(const IndexTensor& t) { return t.type() == st::ElementType::i32; }

int get_buffer(const IndexTensor& t, PyObject* self, Py_buffer* view, int flags) {
  if ((flags & PyBUF_WRITABLE) != 0) return refuse_buffer(view, "indices are read-only");
  void* data = st::host_view(*t.buffer());
  if (data == nullptr) return refuse_buffer(view, "the tensor does not live in host memory");
  static char narrow[] = "i";
  static char wide[] = "q";
  return export_buffer(self, view, flags, t,
                       {data, t.sizes(), is_narrow(t) ? 4 : 8, is_narrow(t) ? narrow : wide, true});
}

AnyDict array_interface(const IndexTensor& t) {
  return interface_of(*t.buffer(), dims_of(t), is_narrow(t) ? "<i4" : "<i8", true);
}

void construct_indices(IndexTensor* self,
                       Given<"Tensor | spiraltorch.typing.RowNumbers | int"> data,
                       const std::optional<std::string>& device) {
  const bool is_number =
      PyIndex_Check(data.ptr()) != 0 && !is_row_of_numbers(data) && !nb::inst_check(data);
  const IndexTensor given =
      is_number ? with_ndim(index_tensor_of("IndexTensor", "data", nb::make_tuple(data)), 0)
                : any_indices("IndexTensor", "data", data);
  const bool stays = !device && !given.device().is_cpu();
  new (self) IndexTensor(stays ? given : moved(given, new_device("IndexTensor", device)));
}

AnyResult nested_indices(const IndexTensor& t) {
  const std::vector<std::int64_t> values = t.data();
  return NumberLists<std::int64_t>().nested(std::span(values), dims_of(t));
}

bool has_index(const IndexTensor& t, Given<"object"> element) {
  double number = 0;
  if (!nb::try_cast(element, number)) {
    return nb::cast<bool>(nb::list(nb::iter(nested_indices(t))).attr("__contains__")(element));
  }
  return std::ranges::any_of(t.data(),
                             [number](std::int64_t i) { return static_cast<double>(i) == number; });
}

using State = std::tuple<std::int64_t, std::int64_t, std::vector<std::int64_t>, bool>;

State get_state(const IndexTensor& t) { return {t.rows(), t.cols(), t.data(), is_narrow(t)}; }

IndexTensor indices_from_state(const State& state) {
  const auto& [rows, cols, values, narrow] = state;
  return IndexTensor::from_values(rows, cols, values,
                                  narrow ? st::ElementType::i32 : st::ElementType::i64);
}

}  // namespace

void bind_index_tensor(nb::module_& m) {
  nb::class_<IndexTensor> c(m, "IndexTensor",
                            "Integers with up to six axes: rows to select, edges, or the "
                            "columns that top-k selection found.",
                            nb::type_slots(buffer_slots<IndexTensor, IndexTensor, get_buffer>));
  c.def("__init__", construct_indices, "data"_a, nb::kw_only(), "device"_a = nb::none(),
        "Copies an integer, an integer array, nested lists, or a Tensor of whole numbers.");
  c.def(
      "to_tensor", [](const IndexTensor& t) { return st::ops::to_tensor(t); }, Unlocked(),
      "The indices as a Tensor; at most 2^24.");
  c.def_prop_ro(
      "device", [](const IndexTensor& t) { return st::to_text(t.device()); },
      "Where the elements live.");
  c.def_prop_ro(
      "dtype", [](const IndexTensor& t) -> AnyResult { return numpy_type(t.dtype().c_str()); },
      "int32 or int64, as NumPy has it.");
  c.def(
      "data",
      [](const IndexTensor& t) {
        const std::vector<std::int64_t> values = t.data();
        return NumberLists<std::int64_t>().flat(std::span(values));
      },
      "Flat row-major list.");
  c.def("tolist", nested_indices, "Nested lists, or a number without axes.");
  c.def("item", &IndexTensor::item, "The only element.");
  def_reshaping(c);
  c.def("__array_ufunc__", apply_ufunc, nb::sig(kArrayUfunc));
  c.def("__int__", &IndexTensor::item);
  c.def("__index__", [](const IndexTensor& t) {
    // Otherwise NumPy would drop the axis of a batch of one in `names[indices]`.
    if (t.ndim() == 0) return t.item();
    raise_type_error("only an IndexTensor without axes is an integer, but this one has the shape ",
                     st::to_text(t.sizes()), ": call item()");
  });
  c.def("__float__", [](const IndexTensor& t) { return static_cast<double>(t.item()); });
  c.def("__bool__", [](const IndexTensor& t) {
    check_truth(dims_of(t));
    return t.item() != 0;
  });
  c.def("__contains__", has_index, "element"_a.none(), "Whether any element equals a number.");
  def_selection(c);
  c.def(
      "to",
      [](const IndexTensor& t, const std::string& device) {
        return moved(t, st::resolve_device("to", device));
      },
      "device"_a, "The same tensor on a device.");
  def_dlpack(c);
  c.def_prop_ro("__array_interface__", array_interface);
  def_array(c, "IntArray",
            "A read-only NumPy array that shares the memory; a copy if the tensor is on a GPU.");
  // JAX asks for the type first, and knows no names of types.
  c.def("__jax_array__", [](nb::handle self) -> AnyResult {
    const nb::object array = nb::module_::import_("numpy").attr("asarray")(self);
    return nb::module_::import_("jax.numpy").attr("asarray")(array);
  });
  def_pickling<IndexTensor*>(c, get_state, indices_from_state);
}
