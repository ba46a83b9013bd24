// Binds indexing: it converts Python's keys to those of ops/indexing.hpp.
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/ops/gather.hpp>
#include <spiraltorch/ops/indexing.hpp>
#include <spiraltorch/ops/matrix.hpp>
#include <spiraltorch/tensor/autograd.hpp>
#include <utility>
#include <vector>

#include "arrays.hpp"
#include "integer_arrays.hpp"
#include "linked_copies.hpp"
#include "masks.hpp"
#include "numpy_calls.hpp"
#include "objects.hpp"
#include "observer.hpp"
#include "rank.hpp"
#include "tensor_parts.hpp"

using st::IndexTensor;
using st::Tensor;
using st::detail::Region;

namespace {

// Reads a number or a slice.
st::Index read_position(nb::handle key) {
  if (PySlice_Check(key.ptr())) {
    Py_ssize_t start = 0, stop = 0, step = 0;
    if (PySlice_Unpack(key.ptr(), &start, &stop, &step) != 0) {
      if (PyErr_ExceptionMatches(PyExc_ValueError) == 0) nb::raise_python_error();
      PyErr_Clear();
      st::fail(st::Errc::invalid_value, "index", "slice step: got 0, expected another number");
    }
    return st::Slice{start, stop, step};
  }
  if (PyIndex_Check(key.ptr()) == 0 || PyBool_Check(key.ptr())) {
    raise_type_error("[index] key: got ", class_name(key), ", expected a number or a slice");
  }
  const Py_ssize_t i = PyNumber_AsSsize_t(key.ptr(), PyExc_IndexError);
  if (i == -1 && PyErr_Occurred() != nullptr) nb::raise_python_error();
  return std::int64_t{i};
}

// What names positions of an axis one by one, or by truth values. An array of no axis is a number.
bool is_list_key(nb::handle part) {
  if (PyLong_Check(part.ptr()) != 0 || PySlice_Check(part.ptr()) != 0) return false;
  if (PyList_Check(part.ptr()) != 0 || nb::isinstance<st::Mask>(part)) return true;
  if (nb::isinstance<Tensor>(part)) return true;  // which is refused with advice
  const nb::object axes = nb::getattr(part, "ndim", nb::none());
  if (PyLong_Check(axes.ptr()) != 0) return nb::cast<int>(axes) > 0;
  return is_array_like(part);
}

std::vector<st::Index> key_of(nb::handle given) {
  std::vector<st::Index> key;
  const auto add = [&key](nb::handle part) {
    key.push_back(part.is_none()              ? st::NewAxis()
                  : part.ptr() == Py_Ellipsis ? st::Ellipsis()
                  : is_list_key(part)         ? listed_index(part)
                                              : read_position(part));
  };
  if (PyTuple_Check(given.ptr()) == 0) {
    add(given);
  } else {
    key.reserve(nb::len(given));
    for (const nb::handle part : nb::borrow<nb::tuple>(given)) add(part);
  }
  return key;
}

// PyTorch's biases are vectors, and ours rows, of which such a slice would select all or nothing.
void check_slice_of_bias(const Tensor& x, const std::vector<st::Index>& key) {
  const auto* slice = key.size() == 1 ? std::get_if<st::Slice>(key.data()) : nullptr;
  if (slice == nullptr || x.ndim() != 2 || x.rows() != 1 || !x.impl()->storage->is_of_parameter) {
    return;
  }
  const auto is_beyond_row = [](std::optional<std::int64_t> bound) {
    return bound && (*bound > 1 || *bound < -1) && *bound != PY_SSIZE_T_MAX &&
           *bound != PY_SSIZE_T_MIN;
  };
  st::require(!is_beyond_row(slice->start) && !is_beyond_row(slice->stop), st::Errc::out_of_range,
              "index",
              "a bias is a matrix of one row, so slice its columns, as in `bias[:, 8:16]`");
}

template <class T>
nb::object element_at(const T& x, std::int64_t position) {
  const auto element = x.ndim() <= 2 ? x.at(position / x.cols(), position % x.cols())
                                     : st::detail::viewed(x, st::Sizes{x.size()}).at(0, position);
  if constexpr (std::is_same_v<T, st::Mask>) {
    return nb::bool_(element);
  } else {
    return element_object(element);
  }
}

template <class T>
AnyResult get(const T& x, nb::handle given) {
  const std::vector<st::Index> key = key_of(given);
  if constexpr (std::is_same_v<T, Tensor>) check_slice_of_bias(x, key);
  if (!st::detail::is_basic(key)) return nb::cast(unlocked([&] { return st::ops::index(x, key); }));
  const auto select = [&key](const Region& all) { return st::detail::sliced(all, key); };
  const Region region = select(Region::of(x.sizes()));

  // An element stays a tensor where a gradient or a recording has to follow it.
  bool is_number = region.sizes.ndim() == 0;
  if constexpr (std::is_same_v<T, Tensor>) {
    is_number = is_number && !st::is_recorded({&x}) && !thread_recorder().is_valid();
  }
  if (is_number) return element_at(x, region.offset);
  const auto copy = [&] { return st::detail::selected(x, region); };
  return nb::cast(linked(unlocked_if_large(region.sizes.numel(), copy), x, select));
}

void set(Tensor& t, Given<"spiraltorch.typing.Subscript"> given, GivenOperand value) {
  const std::vector<st::Index> key = key_of(given);
  check_slice_of_bias(t, key);
  auto operand = try_operand(value, t);
  if (!operand) operand = import_array(value, CopyPolicy::if_needed).to(t.device());
  st::detail::put_through(t, key, *operand);
}

AxisIndex read_axis(nb::handle key, const char* axis, std::int64_t length) {
  const st::Index index = read_position(key);
  if (const auto* slice = std::get_if<st::Slice>(&index)) return {*slice, false};
  return {st::ops::index_slice("index", axis, std::get<std::int64_t>(index), length), true};
}

// An IndexTensor as it is; integers are copied to the device.
IndexTensor rows_of(const char* op, nb::handle object, const Tensor& table) {
  if (nb::isinstance<IndexTensor>(object)) return nb::cast<const IndexTensor&>(object);
  if (const auto array = try_integer_array(op, object)) return array->to(table.device());
  if (PySequence_Check(object.ptr()) == 0 || PyUnicode_Check(object.ptr())) {
    raise_type_error("[", op, "] rows: expected an IndexTensor or a sequence of integers");
  }
  std::vector<std::int64_t> values;
  bool narrow = true;
  for (nb::handle item : unframed(object)) {
    values.push_back(row_number(op, item, std::ssize(values), table.rows()));
    narrow = narrow && values.back() == static_cast<std::int32_t>(values.back());
  }
  return IndexTensor::from_values(1, std::ssize(values), values,
                                  narrow ? st::ElementType::i32 : st::ElementType::i64,
                                  table.device());
}

// Returns the items along the first axis as rows.
Tensor items_as_rows(const Tensor& t) {
  const int first = std::min(t.ndim(), 1);
  return st::detail::viewed(
      t, st::Shape{t.sizes().product(0, first), t.sizes().product(first, t.ndim())});
}

}  // namespace

std::pair<AxisIndex, AxisIndex> read_key(nb::handle key, st::Shape shape) {
  if (PyTuple_Check(key.ptr()) == 0) return {read_axis(key, "row", shape.rows), AxisIndex{}};
  const auto parts = nb::borrow<nb::tuple>(key);
  if (parts.size() != 2) throw nb::type_error("[index] expected one or two indices");
  return {read_axis(parts[0], "row", shape.rows), read_axis(parts[1], "column", shape.cols)};
}

template <class T>
void def_selection(nb::class_<T>& c) {
  c.def("__getitem__", get<T>, "key"_a.none(),
        nb::sig("def __getitem__(self, key: spiraltorch.typing.Subscript) -> typing.Any"));
  c.def("__iter__", [](nb::pointer_and_handle<T> self) -> nb::typed<nb::iterator, nb::any> {
    const nb::dict builtins = nb::builtins();
    return nb::iter(builtins["map"](self.h.attr("__getitem__"),
                                    builtins["range"](length_of(dims_of(*self.p)))));
  });
}

template void def_selection(nb::class_<IndexTensor>& c);
template void def_selection(nb::class_<st::Mask>& c);

void bind_tensor_index(nb::class_<Tensor>& c) {
  def_selection(c);
  c.def("__setitem__", set, "key"_a.none(), "value"_a);
  c.def(
      "index_select",
      [](const Tensor& t, Given<"spiraltorch.typing.Indices"> rows) {
        const Tensor items = items_as_rows(t);
        const IndexTensor numbers = rows_of("index_select", rows, items);
        const Unlock unlock;
        const st::Sizes sizes = t.sizes().replaced(0, std::min(t.ndim(), 1), {numbers.size()});
        return st::detail::relabelled(st::ops::index_select(items, numbers), sizes);
      },
      "rows"_a, "The items of the first axis that the integers `rows` list.");
  c.def(
      "index_add",
      [](const Tensor& t, Given<"spiraltorch.typing.Indices"> rows, const Tensor& source) {
        const Tensor items = items_as_rows(t);
        const IndexTensor numbers = rows_of("index_add", rows, items);
        if (std::max(t.ndim(), source.ndim()) > 2) {
          st::detail::check_same_sizes(
              "index_add", "source", source.sizes(),
              t.sizes().replaced(0, std::min(t.ndim(), 1), {numbers.size()}));
        }
        const Unlock unlock;
        const Tensor added = t.ndim() == 2 ? source : items_as_rows(source);
        return like(st::ops::index_add(items, numbers, added), t);
      },
      "rows"_a, "source"_a, "A copy with source[i] added to self[rows[i]], for every i ascending.");
}
