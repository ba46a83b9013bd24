#include <algorithm>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/base/warning.hpp>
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
#include "masks.hpp"
#include "numpy_calls.hpp"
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
  return export_buffer(
      self, view, flags, t,
      {data, t.rows(), t.cols(), is_narrow(t) ? 4 : 8, is_narrow(t) ? narrow : wide, true});
}

AnyDict array_interface(const IndexTensor& t) {
  return interface_of(*t.buffer(), t.shape(), is_narrow(t) ? "<i4" : "<i8", true);
}

std::int64_t get_item(const IndexTensor& t, const ElementKey& key) {
  const auto [row, col] = element_of(key);
  return t.at(row, col);
}

// Returns the elements where a mask of the same shape is true, as one row.
IndexTensor selected_elements(const IndexTensor& t, const st::Mask& mask) {
  const std::vector<std::int64_t> values = t.data();
  std::vector<std::int64_t> found = mask.positions().data();
  for (std::int64_t& position : found) position = values[static_cast<std::size_t>(position)];
  return IndexTensor::from_values(1, std::ssize(found), found, t.type(), t.device());
}

// A key of two numbers has the overload above.
IndexTensor get_part(const IndexTensor& t,
                     Given<"int | slice | tuple[int | slice, slice] | tuple[slice, int] | "
                           "spiraltorch.typing.Indices | Mask">
                         key) {
  if (nb::isinstance<st::Mask>(key) && t.cols() != 1) {
    const auto& mask = nb::cast<const st::Mask&>(key);
    if (mask.shape() == t.shape()) return selected_elements(t, mask);
  }
  if (lists_rows(key))
    return st::ops::select_index_rows(t, rows_named_by("index", "rows", key, t.rows()));
  const auto [rows, cols] = read_key(key, t.shape());
  return st::ops::slice_indices(t, rows.slice, cols.slice);
}

void construct_indices(IndexTensor* self, Given<"Tensor | spiraltorch.typing.RowNumbers"> data,
                       const std::optional<std::string>& device) {
  const IndexTensor given = index_tensor_of("IndexTensor", "data", data);
  const bool stays = !device && !given.device().is_cpu();
  new (self) IndexTensor(stays ? given : given.to(new_device("IndexTensor", device)));
}

auto row_lists(const IndexTensor& t) {
  const std::vector<std::int64_t> values = t.data();
  return NumberLists<std::int64_t>().rows(std::span(values), t.rows());
}

// Several elements are no error, as they are for a Tensor, because released programs may test
// whether there are any rows.
bool truth_value(const IndexTensor& t) {
  if (t.size() == 1) return t.item() != 0;
  if (t.size() > 1) {
    st::warn_usage(
        "[IndexTensor] with several elements it is true, whatever they are. Test `len(x)`, "
        "`any(x.data())` or `all(x.data())`");
  }
  return t.rows() > 0;
}

bool has_index(const IndexTensor& t, Given<"object"> element) {
  double number = 0;
  if (!nb::try_cast(element, number)) {
    return nb::cast<bool>(nb::list(nb::iter(row_lists(t))).attr("__contains__")(element));
  }
  return std::ranges::any_of(t.data(),
                             [number](std::int64_t i) { return static_cast<double>(i) == number; });
}

using State = std::tuple<std::int64_t, std::int64_t, std::vector<std::int64_t>, bool>;

State get_state(const IndexTensor& t) { return {t.rows(), t.cols(), t.data(), is_narrow(t)}; }

void set_state(IndexTensor& self, const State& state) {
  const auto& [rows, cols, values, narrow] = state;
  new (&self) IndexTensor(IndexTensor::from_values(
      rows, cols, values, narrow ? st::ElementType::i32 : st::ElementType::i64));
}

}  // namespace

void bind_index_tensor(nb::module_& m) {
  nb::class_<IndexTensor> c(
      m, "IndexTensor",
      "A two-dimensional, row-major matrix of integers: rows to select, edges, or the "
      "columns that top-k selection found.",
      nb::type_slots(buffer_slots<IndexTensor, IndexTensor, get_buffer>));
  c.def("__init__", construct_indices, "data"_a, nb::kw_only(), "device"_a = nb::none(),
        "Copies an integer array, a list, a list of rows, or a Tensor of whole numbers. One axis "
        "becomes one row.");
  c.def("to_tensor", st::ops::to_tensor, Unlocked(), "The indices as a Tensor; at most 2^24.");
  c.def_prop_ro(
      "device", [](const IndexTensor& t) { return st::to_text(t.device()); },
      "Where the elements live.");
  c.def_prop_ro("dtype", &IndexTensor::dtype, "int32 or int64.");
  c.def(
      "data",
      [](const IndexTensor& t) {
        const std::vector<std::int64_t> values = t.data();
        return NumberLists<std::int64_t>().flat(std::span(values));
      },
      "Flat row-major list.");
  c.def("tolist", row_lists, "List of rows.");
  c.def("item", &IndexTensor::item, "The element of a (1, 1) tensor.");
  c.def_prop_ro("T", &IndexTensor::transpose, "The transposed indices, a copy.");
  c.def("__array_ufunc__", apply_ufunc, nb::sig(kArrayUfunc));
  c.def("__int__", &IndexTensor::item);
  c.def("__index__", &IndexTensor::item);
  c.def("__float__", [](const IndexTensor& t) { return static_cast<double>(t.item()); });
  c.def("__bool__", truth_value);
  c.def("__contains__", has_index, "element"_a.none(), "Whether any element equals a number.");
  def_list_iterator<IndexTensor, std::int64_t>(c);
  c.def("__getitem__", get_item, "key"_a);
  c.def("__getitem__", get_part, "key"_a);
  c.def(
      "to",
      [](const IndexTensor& t, const std::string& device) {
        return t.to(st::resolve_device("to", device));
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
  c.def("__getstate__", get_state);
  c.def("__setstate__", set_state);
}
