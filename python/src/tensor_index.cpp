// Binds indexing by NumPy's rules. A vector is stored as a row, so its axis is that of the columns.
#include <algorithm>
#include <array>
#include <limits>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/ops/compare.hpp>
#include <spiraltorch/ops/gather.hpp>
#include <spiraltorch/ops/indices.hpp>
#include <spiraltorch/ops/matrix.hpp>
#include <spiraltorch/tensor/autograd.hpp>
#include <utility>
#include <vector>

#include "arrays.hpp"
#include "integer_arrays.hpp"
#include "masks.hpp"
#include "numpy_calls.hpp"
#include "objects.hpp"
#include "observer.hpp"
#include "rank.hpp"
#include "tensor_parts.hpp"

using st::IndexTensor;
using st::Tensor;
using st::detail::relabelled;

namespace {

using Positions = std::vector<std::int64_t>;

// Reads a number or a slice, and returns it with the number of positions that it selects.
std::pair<AxisIndex, std::int64_t> read_axis(nb::handle key, const char* axis,
                                             std::int64_t length) {
  if (PySlice_Check(key.ptr())) {
    Py_ssize_t start = 0, stop = 0, step = 0;
    if (PySlice_Unpack(key.ptr(), &start, &stop, &step) != 0) {
      if (PyErr_ExceptionMatches(PyExc_ValueError) == 0) nb::raise_python_error();
      PyErr_Clear();
      st::fail(st::Errc::invalid_value, "index", "slice step: got 0, expected another number");
    }
    const AxisIndex index{{start, stop, step}, false};
    return {index, PySlice_AdjustIndices(length, &start, &stop, step)};
  }
  if (PyIndex_Check(key.ptr()) == 0 || PyBool_Check(key.ptr())) {
    raise_type_error("[index] ", axis, ": expected a number or a slice");
  }
  const Py_ssize_t i = PyNumber_AsSsize_t(key.ptr(), PyExc_IndexError);
  if (i == -1 && PyErr_Occurred() != nullptr) nb::raise_python_error();
  return {{st::ops::index_slice("index", axis, i, length), true}, 1};
}

// What names positions of an axis one by one, or by truth values. An array of no axis is a number.
bool is_list_key(nb::handle part) {
  if (PyLong_Check(part.ptr()) != 0 || PySlice_Check(part.ptr()) != 0) return false;
  if (part.is_none() || part.ptr() == Py_Ellipsis) return false;
  if (PyList_Check(part.ptr()) != 0 || nb::isinstance<st::Mask>(part)) return true;
  if (nb::isinstance<Tensor>(part)) return true;  // which is refused with advice
  const nb::object axes = nb::getattr(part, "ndim", nb::none());
  if (PyLong_Check(axes.ptr()) != 0) return nb::cast<int>(axes) > 0;
  return is_array_like(part);
}

// What a key selects on one axis of the stored matrix.
struct AxisSelection {
  st::Slice slice{};
  std::int64_t count = 1;  // of the slice's positions
  std::optional<ListedPositions> list{};
};

struct Selection {
  std::array<AxisSelection, 2> axes{};
  std::optional<Positions> flat{};     // row-major positions, in place of the axes
  std::optional<st::Mask> elements{};  // a mask of the whole tensor, in place of all else
  Dims shape{0};                       // of the result; a mask's is not counted

  [[nodiscard]] bool has_list() const { return elements || flat || axes[0].list || axes[1].list; }

  void insert_axis(int place, std::int64_t length) {
    if (shape.ndim == 2) fail_axes("index", 3);
    const std::int64_t other = shape.sides.cols;
    shape = shape.ndim == 0
                ? Dims{1, {1, length}}
                : Dims{2, place == 0 ? st::Shape{length, other} : st::Shape{other, length}};
  }
  void add_axis(std::int64_t length) { insert_axis(shape.ndim, length); }
};

// Lists on both axes broadcast to pairs of a row and a column.
Dims pair_up(Selection& key, std::int64_t cols) {
  const ListedPositions rows = *std::exchange(key.axes[0].list, std::nullopt);
  const ListedPositions columns = *std::exchange(key.axes[1].list, std::nullopt);
  const Dims shape = broadcast_dims("index", rows.shape, columns.shape);
  const auto at = [](const ListedPositions& list, std::int64_t i, std::int64_t j) {
    const st::Shape own = list.shape.sides;
    return list.positions[static_cast<std::size_t>((own.rows > 1 ? i : 0) * own.cols +
                                                   (own.cols > 1 ? j : 0))];
  };
  st::check_axes("index", shape.sides.rows, shape.sides.cols);
  Positions& flat = key.flat.emplace();
  flat.reserve(static_cast<std::size_t>(shape.sides.size()));
  for (std::int64_t i = 0; i < shape.sides.rows; ++i) {
    for (std::int64_t j = 0; j < shape.sides.cols; ++j)
      flat.push_back(at(rows, i, j) * cols + at(columns, i, j));
  }
  return shape;
}

// Inserts the axes of the key's lists at `place`.
void add_axes_of_lists(Selection& key, Dims x, int place) {
  auto& [rows, cols] = key.axes;
  if (!rows.list && !cols.list) return;
  const Dims shape =
      rows.list && cols.list ? pair_up(key, x.sides.cols) : (rows.list ? rows : cols).list->shape;
  if (shape.ndim == 2 && key.shape.ndim > 0) {
    st::fail(
        st::Errc::invalid_shape, "index",
        st::text("indices: got shape ", shape_text(shape),
                 ", which would give three axes, expected a vector such as `indices.flatten()`"));
  }
  if (shape.ndim == 2) key.insert_axis(place++, shape.sides.rows);
  key.insert_axis(place, shape.sides.cols);
  if (x.ndim == 1) key.flat = std::exchange(cols.list, std::nullopt)->positions;
}

Selection read_selection(nb::handle key, Dims x) {
  Selection out;
  const bool is_tuple = PyTuple_Check(key.ptr()) != 0;
  if (!is_tuple && is_list_key(key)) {
    auto mask = try_mask(key);
    if (mask && ndim_of(*mask) == x.ndim && mask->shape() == x.sides) {
      return {.elements = std::move(mask), .shape = {1}};
    }
  }
  const Py_ssize_t count = is_tuple ? PyTuple_Size(key.ptr()) : 1;
  const auto part_at = [&](Py_ssize_t i) {
    return is_tuple ? PyTuple_GetItem(key.ptr(), i) : key.ptr();
  };
  int unnamed = x.ndim;  // the axes that `...` stands for
  for (Py_ssize_t i = 0; i < count; ++i)
    unnamed -= part_at(i) != Py_None && part_at(i) != Py_Ellipsis ? 1 : 0;
  if (unnamed < 0) {
    st::fail(st::Errc::out_of_range, "index",
             st::text("indices: got ", x.ndim - unnamed, " for a tensor of shape ", shape_text(x),
                      ", expected at most ", x.ndim,
                      x.ndim == 0   ? ". Its number is `x.item()`"
                      : x.ndim == 1 ? ". An element of a vector is `v[j]`"
                                    : ""));
  }

  // As in NumPy, the axes of lists stand in the place of the first number or list.
  const std::array lengths{x.sides.rows, x.sides.cols};
  const std::array names{"row", x.ndim == 2 ? "column" : "element"};
  auto axis = static_cast<std::size_t>(2 - x.ndim);
  int place_of_lists = 2;
  const auto take_unnamed = [&] {
    for (; unnamed > 0; --unnamed, ++axis) out.add_axis(out.axes.at(axis).count = lengths.at(axis));
  };
  for (Py_ssize_t i = 0; i < count; ++i) {
    const nb::handle part = part_at(i);
    if (part.is_none() || part.ptr() == Py_Ellipsis) {
      part.is_none() ? out.add_axis(1) : take_unnamed();
      continue;
    }
    AxisSelection& selected = out.axes.at(axis);
    if (is_list_key(part)) {
      selected.list = positions_in(part, names.at(axis), lengths.at(axis));
    } else {
      const auto [index, length] = read_axis(part, names.at(axis), lengths.at(axis));
      selected = {index.slice, length};
    }
    if (PySlice_Check(part.ptr()) == 0) place_of_lists = std::min(place_of_lists, out.shape.ndim);
    if (PySlice_Check(part.ptr()) != 0) out.add_axis(selected.count);
    ++axis;
  }
  take_unnamed();
  add_axes_of_lists(out, x, place_of_lists);
  return out;
}

Tensor rows_at(const Tensor& x, const IndexTensor& rows) { return st::ops::index_select(x, rows); }
IndexTensor rows_at(const IndexTensor& x, const IndexTensor& rows) {
  return st::ops::select_index_rows(x, rows);
}

template <class T>
T rows_at(const T& x, const Positions& list) {
  const bool narrow = x.size() <= std::numeric_limits<std::int32_t>::max();
  return rows_at(x, IndexTensor::from_values(1, std::ssize(list), list,
                                             narrow ? st::ElementType::i32 : st::ElementType::i64,
                                             x.device()));
}

// Returns each element as a row.
template <class T>
T element_rows(const T& x) {
  return relabelled(x, {x.size(), 1}, 2);
}

// Returns the selected elements in their order, as a matrix of any shape.
template <class T>
T selected_block(const T& x, const Selection& key) {
  const auto& [rows, cols] = key.axes;
  if (key.elements) {
    if constexpr (std::is_same_v<T, Tensor>) {
      return st::ops::masked_select(element_rows(x), element_rows(*key.elements));
    } else {
      return rows_at(element_rows(x), key.elements->positions(x.device()));
    }
  }
  if (key.flat) return rows_at(element_rows(x), *key.flat);
  if (rows.list) {
    T found = rows_at(x, rows.list->positions);
    return cols.count == x.cols() && cols.slice.step == 1 ? found : T(found.slice({}, cols.slice));
  }
  if (!cols.list) return x.slice(rows.slice, cols.slice);
  return rows_at(T(x.slice(rows.slice, {}).transpose()), cols.list->positions).transpose();
}

template <class T>
T selected(const T& x, const Selection& key) {
  if constexpr (std::is_same_v<T, st::Mask>) {
    Tensor flags = selected(st::detail::flags_of(x), key);
    return like(flags > 0.0, flags);
  } else {
    T block = selected_block(x, key);
    const st::Shape sides = key.elements ? st::Shape{1, block.size()} : key.shape.sides;
    return relabelled(std::move(block), sides, key.shape.ndim);
  }
}

// Selects along the first axis of a GPU's tensor by a vector of that GPU, without reading it on the
// host. Returns nullopt for other keys, which include negative and invalid indices.
template <class T>
std::optional<T> rows_on_gpu(const T& t, nb::handle key) {
  if (t.device().is_cpu() || ndim_of(t) == 0) return {};
  const auto select_by = [&t](const auto& select) {
    const Unlock unlock;
    return with_ndim(select(ndim_of(t) == 1 ? element_rows(t) : t), ndim_of(t));
  };
  if constexpr (std::is_same_v<T, Tensor>) {
    if (nb::isinstance<st::Mask>(key)) {
      const auto& mask = nb::cast<const st::Mask&>(key);
      if (ndim_of(mask) != 1 || mask.size() != length_of(dims_of(t))) return {};
      return select_by([&](const T& x) { return st::ops::masked_select(x, element_rows(mask)); });
    }
  }
  if (!nb::isinstance<IndexTensor>(key)) return {};
  const auto& rows = nb::cast<const IndexTensor&>(key);
  if (rows.device() != t.device() || ndim_of(rows) != 1) return {};
  try {
    return select_by([&](const T& x) { return rows_at(x, rows); });
  } catch (const st::Error& error) {
    if (error.code() != st::Errc::out_of_range) throw;
    return {};
  }
}

// Only a subscript is assigned back after `+=`, and a loop's row is none.
template <class T, bool is_subscript>
AnyResult get(const T& x, nb::handle given) {
  constexpr bool kIsTensor = std::is_same_v<T, Tensor>;
  if constexpr (!std::is_same_v<T, st::Mask>) {
    if (auto rows = rows_on_gpu(x, given)) return nb::cast(*std::move(rows));
  }
  const Selection key = read_selection(given, dims_of(x));
  if (key.has_list()) return nb::cast(unlocked([&] { return selected(x, key); }));

  // An element stays a tensor where a gradient or a recording has to follow it.
  bool is_number = key.shape.ndim == 0;
  if constexpr (kIsTensor)
    is_number = is_number && !st::is_recorded({&x}) && !thread_recorder().is_valid();
  if (is_number) {
    const auto element =
        x.at(key.axes[0].slice.start.value_or(0), key.axes[1].slice.start.value_or(0));
    if constexpr (std::is_same_v<T, st::Mask>) {
      return nb::object(nb::bool_(element));
    } else {
      return nb::object(element_object(element));
    }
  }
  T out = selected(x, key);
  if constexpr (kIsTensor) {
    out.impl()->storage->is_read_only_copy = true;
    out.impl()->is_subscript = is_subscript;
  }
  return nb::cast(std::move(out));
}

// Returns a value that broadcasts to the selection. If it has an element for each selected one, or
// is for listed elements, it has the shape of the selected block.
Tensor value_for(const Selection& key, Tensor value) {
  const st::Shape given = value.shape(), wanted = key.shape.sides;
  if ((given.rows != 1 && given.rows != wanted.rows) ||
      (given.cols != 1 && given.cols != wanted.cols)) {
    st::fail(st::Errc::shape_mismatch, "index",
             st::text("value: got shape ", shape_text(dims_of(value)),
                      ", expected one that broadcasts to ", shape_text(key.shape)));
  }
  if (value.size() == 1 || wanted.size() == 0) return value;
  if (key.flat && given != wanted)
    value = value + Tensor(wanted.rows, wanted.cols, {.device = value.device()});
  if (value.size() != wanted.size()) return value;
  const auto count = [](const AxisSelection& axis) {
    return axis.list ? std::ssize(axis.list->positions) : axis.count;
  };
  return relabelled(
      std::move(value),
      key.flat ? st::Shape{1, wanted.size()} : st::Shape{count(key.axes[0]), count(key.axes[1])},
      2);
}

void assign_listed(Tensor& t, const Selection& key, const Tensor& given) {
  const auto& [rows, cols] = key.axes;
  const Tensor value = given.size() > 1 ? given.clone() : given;  // it may lie in t's memory
  const auto one = [](std::int64_t place) { return st::Slice{.start = place, .stop = place + 1}; };
  std::int64_t i = 0;
  for (const std::int64_t place :
       key.flat ? *key.flat : (rows.list ? rows : cols).list->positions) {
    const bool is_for_all = (rows.list ? value.rows() : value.cols()) == 1;
    const Tensor part =
        is_for_all ? value : Tensor(rows.list ? value.slice(one(i), {}) : value.slice({}, one(i)));
    t.assign(key.flat    ? one(place / t.cols())
             : rows.list ? one(place)
                         : rows.slice,
             key.flat    ? one(place % t.cols())
             : cols.list ? one(place)
                         : cols.slice,
             part);
    ++i;
  }
}

void set(Tensor& t, Given<"spiraltorch.typing.Subscript"> given, GivenOperand value) {
  const Selection key = read_selection(given, dims_of(t));
  auto operand = try_operand(value, t);
  if (!operand) operand = moved(import_array(value, CopyPolicy::if_needed), t.device());
  if (key.elements) return st::ops::masked_assign(t, *key.elements, *operand);
  const Tensor source = value_for(key, *std::move(operand));
  key.has_list() ? assign_listed(t, key, source)
                 : t.assign(key.axes[0].slice, key.axes[1].slice, source);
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

// Returns a tensor's items, which are the rows of a matrix or the elements of a vector, as rows.
Tensor items_as_rows(const Tensor& t) { return ndim_of(t) == 2 ? t : element_rows(t); }

}  // namespace

std::pair<AxisIndex, AxisIndex> read_key(nb::handle key, st::Shape shape) {
  if (PyTuple_Check(key.ptr()) == 0) return {read_axis(key, "row", shape.rows).first, AxisIndex{}};
  const auto parts = nb::borrow<nb::tuple>(key);
  if (parts.size() != 2) throw nb::type_error("[index] expected one or two indices");
  return {read_axis(parts[0], "row", shape.rows).first,
          read_axis(parts[1], "column", shape.cols).first};
}

template <class T>
void def_selection(nb::class_<T>& c) {
  c.def("__getitem__", get<T, true>, "key"_a.none(),
        nb::sig("def __getitem__(self, key: spiraltorch.typing.Subscript) -> typing.Any"));
  c.def("_item", get<T, false>);
  c.def("__iter__", [](nb::pointer_and_handle<T> self) -> nb::typed<nb::iterator, nb::any> {
    const nb::dict builtins = nb::builtins();
    return nb::iter(
        builtins["map"](self.h.attr("_item"), builtins["range"](length_of(dims_of(*self.p)))));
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
        return with_ndim(st::ops::index_select(items, numbers), std::max(ndim_of(t), 1));
      },
      "rows"_a, "The `rows` of a matrix, or elements of a vector, that integers list.");
  c.def(
      "index_add",
      [](const Tensor& t, Given<"spiraltorch.typing.Indices"> rows, const Tensor& source) {
        const Tensor items = items_as_rows(t);
        const IndexTensor numbers = rows_of("index_add", rows, items);
        const Unlock unlock;
        return like(
            st::ops::index_add(items, numbers, ndim_of(t) == 2 ? source : items_as_rows(source)),
            t);
      },
      "rows"_a, "source"_a, "A copy with source[i] added to self[rows[i]], for every i ascending.");
}
