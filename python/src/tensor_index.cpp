#include <limits>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/ops/compare.hpp>
#include <spiraltorch/ops/gather.hpp>
#include <spiraltorch/ops/matrix.hpp>
#include <spiraltorch/tensor/autograd.hpp>
#include <utility>
#include <vector>

#include "arrays.hpp"
#include "integer_arrays.hpp"
#include "masks.hpp"
#include "numpy_calls.hpp"
#include "paired_results.hpp"
#include "rank.hpp"
#include "sample_losses.hpp"
#include "tensor_parts.hpp"

using st::IndexTensor;
using st::Tensor;

namespace {

std::optional<std::int64_t> slice_part(nb::handle slice, const char* name) {
  const nb::object value = slice.attr(name);
  if (value.is_none()) return {};
  return nb::cast<std::int64_t>(value);
}

constexpr const char* kTwoDimensions =
    ". A tensor has two dimensions: write `x[:, 0]` for a column, and `v.T` to make one of a "
    "vector";

AxisIndex read_axis(nb::handle key, const char* axis, std::int64_t length) {
  if (PySlice_Check(key.ptr())) {
    return {
        {slice_part(key, "start"), slice_part(key, "stop"), slice_part(key, "step").value_or(1)},
        false};
  }
  if (PyIndex_Check(key.ptr()) == 0) {
    raise_type_error("[index] ", axis, ": expected a number or a slice",
                     key.is_none() || key.is(nb::ellipsis()) ? kTwoDimensions : "",
                     nb::isinstance<st::Mask>(key) ? ". For a mask, index `x.numpy()`" : "");
  }
  const Py_ssize_t i = PyNumber_AsSsize_t(key.ptr(), PyExc_IndexError);
  if (i == -1 && PyErr_Occurred() != nullptr) nb::raise_python_error();
  return {st::ops::index_slice("index", axis, i, length), true};
}

// What names positions of an axis one by one, or by truth values. An array of no axis is a number.
bool is_list_key(nb::handle part) {
  if (PyLong_Check(part.ptr()) != 0 || PySlice_Check(part.ptr()) != 0) return false;
  if (PyList_Check(part.ptr()) != 0 || nb::isinstance<st::Mask>(part)) return true;
  const nb::object axes = nb::getattr(part, "ndim", nb::none());
  if (PyLong_Check(axes.ptr()) != 0) return nb::cast<int>(axes) > 0;
  return PyTuple_Check(part.ptr()) == 0 && is_array_like(part);
}

bool has_list(nb::handle key) {
  if (PyTuple_Check(key.ptr()) == 0) return is_list_key(key);
  const Py_ssize_t size = PyTuple_Size(key.ptr());
  for (Py_ssize_t i = 0; i < size; ++i) {
    if (is_list_key(PyTuple_GetItem(key.ptr(), i))) return true;
  }
  return false;
}

using Positions = std::vector<std::int64_t>;

// A key with a list on one of its axes, or on both.
struct ListKey {
  std::optional<st::Mask> elements{};  // a mask of the whole tensor: nothing else then
  std::optional<Positions> rows{}, cols{};
  st::Slice row_slice{}, col_slice{};
};

ListKey read_list_key(nb::handle key, st::Shape shape) {
  ListKey out;
  if (PyTuple_Check(key.ptr()) == 0) {
    auto mask = try_mask(key);
    if (mask && mask->shape() == shape && shape.cols != 1) {
      out.elements = std::move(mask);
    } else if (mask && mask->cols() != 1 && mask->shape() == st::Shape{1, shape.cols}) {
      out.cols = positions_in(key, "column", shape.cols);
    } else if (mask && mask->cols() != 1 && mask->shape() == st::Shape{1, shape.rows}) {
      st::fail(
          st::Errc::shape_mismatch, "index",
          st::text("mask: got shape ", st::to_text(mask->shape()), " for a tensor of ",
                   st::to_text(shape), ", expected a column to select rows: write `x[mask.T]`"));
    } else if (mask && mask->cols() != 1) {
      st::check_same_shape("index", "mask", mask->shape(), shape);
    } else {
      out.rows = positions_in(key, "row", shape.rows);
    }
    return out;
  }
  const auto parts = nb::borrow<nb::tuple>(key);
  if (parts.size() != 2) throw nb::type_error("[index] expected one or two indices");
  const auto read = [](nb::handle part, const char* axis, std::int64_t length,
                       std::optional<Positions>& list, st::Slice& slice) {
    if (is_list_key(part)) {
      list = positions_in(part, axis, length);
    } else {
      slice = read_axis(part, axis, length).slice;
    }
  };
  read(parts[0], "row", shape.rows, out.rows, out.row_slice);
  read(parts[1], "column", shape.cols, out.cols, out.col_slice);
  if (out.rows && out.cols && out.rows->size() != out.cols->size()) {
    st::fail(st::Errc::shape_mismatch, "index",
             st::text("lists: got ", out.rows->size(), " rows and ", out.cols->size(),
                      " columns, expected pairs"));
  }
  return out;
}

IndexTensor tensor_of(const Positions& list, const Tensor& table) {
  const bool narrow = table.size() <= std::numeric_limits<std::int32_t>::max();
  return IndexTensor::from_values(1, std::ssize(list), list,
                                  narrow ? st::ElementType::i32 : st::ElementType::i64,
                                  table.device());
}

Tensor select(const Tensor& t, const ListKey& key) {
  if (key.elements) return st::ops::masked_select(t, *key.elements);
  if (key.rows && key.cols) {
    Positions flat;
    for (std::size_t i = 0; i < key.rows->size(); ++i) {
      flat.push_back((*key.rows)[i] * t.cols() + (*key.cols)[i]);
    }
    return st::ops::take(t, tensor_of(flat, t));
  }
  if (key.rows) {
    const Tensor rows = st::ops::index_select(t, tensor_of(*key.rows, t));
    const bool whole = !key.col_slice.start && !key.col_slice.stop && key.col_slice.step == 1;
    return whole ? rows : rows.slice({}, key.col_slice);
  }
  const Tensor columns = t.slice(key.row_slice, {}).transpose();
  return st::ops::index_select(columns, tensor_of(*key.cols, t)).transpose();
}

// The i-th of `count` parts of a value, or the whole where it is the same for all.
Tensor part_of(const Tensor& value, std::int64_t i, std::int64_t count, st::Axis axis) {
  const std::int64_t length = axis == st::Axis::rows ? value.rows() : value.cols();
  if (length == 1) return value;
  if (length != count) {
    st::fail(st::Errc::shape_mismatch, "index",
             st::text("value: got shape ", st::to_text(value.shape()), " for ", count,
                      axis == st::Axis::rows ? " rows" : " columns",
                      ", expected one for each, or one for all"));
  }
  const st::Slice one{.start = i, .stop = i + 1};
  return axis == st::Axis::rows ? value.slice(one, {}) : value.slice({}, one);
}

void assign(Tensor& t, const ListKey& key, const Tensor& given) {
  if (key.elements) return st::ops::masked_assign(t, *key.elements, given);
  const Tensor value = given.size() > 1 ? given.clone() : given;  // it may lie in t's memory
  const auto at = [](const Positions& list, std::int64_t i) {
    const std::int64_t place = list[static_cast<std::size_t>(i)];
    return st::Slice{.start = place, .stop = place + 1};
  };
  const std::int64_t count = std::ssize(key.rows ? *key.rows : *key.cols);
  for (std::int64_t i = 0; i < count; ++i) {
    const st::Slice rows = key.rows ? at(*key.rows, i) : key.row_slice;
    const st::Slice cols = key.cols ? at(*key.cols, i) : key.col_slice;
    const bool by_row = key.rows && !key.cols;  // pairs take the numbers of one row
    t.assign(rows, cols, part_of(value, i, count, by_row ? st::Axis::rows : st::Axis::cols));
  }
}

// Selects rows of a GPU's tensor by a column mask or by indices of that GPU, without reading them
// on the host. Returns nullopt for other keys, which include negative and invalid indices.
std::optional<Tensor> rows_on_gpu(const Tensor& t, nb::handle key) {
  if (t.device().is_cpu()) return {};
  if (nb::isinstance<st::Mask>(key)) {
    const auto mask = try_mask(key);
    if (!mask || mask->shape() != st::Shape{t.rows(), 1}) return {};
    return unlocked([&] { return st::ops::masked_select(t, *mask); });
  }
  if (!nb::isinstance<IndexTensor>(key)) return {};
  const auto& rows = nb::cast<const IndexTensor&>(key);
  if (rows.device() != t.device() || (rows.rows() != 1 && rows.cols() != 1)) return {};
  try {
    return unlocked([&] { return st::ops::index_select(t, rows); });
  } catch (const st::Error& error) {
    if (error.code() != st::Errc::out_of_range) throw;
    return {};
  }
}

nb::object get(const Tensor& t, nb::handle key) {
  warn_of_pair_index(t, key);
  const auto selection = [&t](Tensor x) { return nb::cast(like_sample_losses(t, std::move(x))); };
  if (has_list(key)) {
    if (auto rows = rows_on_gpu(t, key)) return selection(*std::move(rows));
    const ListKey list = read_list_key(key, t.shape());
    return selection(unlocked([&] { return select(t, list); }));
  }
  const auto [rows, cols] = read_key(key, t.shape());
  if (!rows.is_number || !cols.is_number) return selection(t.slice(rows.slice, cols.slice));
  if (!st::is_recorded({&t})) return nb::cast(t.at(*rows.slice.start, *cols.slice.start));
  return make_tracked_number(t, *rows.slice.start, *cols.slice.start);
}

void set(Tensor& t,
         Given<"spiraltorch.typing.Key | tuple[spiraltorch.typing.Key, "
               "spiraltorch.typing.Key]">
             key,
         GivenArray value) {
  const auto operand = try_operand(value, t);
  const auto source = [&] {
    return operand ? *operand : import_array(value, CopyPolicy::if_needed).to(t.device());
  };
  if (has_list(key)) {
    const ListKey list = read_list_key(key, t.shape());
    return assign(t, list, source());
  }
  const auto [rows, cols] = read_key(key, t.shape());
  t.assign(rows.slice, cols.slice, source());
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

}  // namespace

std::pair<AxisIndex, AxisIndex> read_key(nb::handle key, st::Shape shape) {
  if (std::int64_t i = 0; shape.rows == 1 && PyLong_Check(key.ptr()) != 0 && nb::try_cast(key, i) &&
                          i != 0 && i != -1 && i < shape.cols) {
    st::fail(
        st::Errc::out_of_range, "index",
        st::text("row index: got ", i, ", expected -1 to 0. A vector is a row, so write `v[0, ", i,
                 "]` for its element"));
  }
  if (PyTuple_Check(key.ptr()) == 0) return {read_axis(key, "row", shape.rows), AxisIndex{}};
  const auto parts = nb::borrow<nb::tuple>(key);
  if (parts.size() != 2) raise_type_error("[index] expected one or two indices", kTwoDimensions);
  return {read_axis(parts[0], "row", shape.rows), read_axis(parts[1], "column", shape.cols)};
}

void bind_tensor_index(nb::class_<Tensor>& c) {
  c.def("__getitem__", get, "key"_a,
        nb::sig("def __getitem__(self, key: spiraltorch.typing.Key | tuple[spiraltorch.typing.Key, "
                "spiraltorch.typing.Key]) -> Tensor | float"));
  c.def("__setitem__", set, "key"_a, "value"_a);
  c.def(
      "index_select",
      [](const Tensor& t, Given<"spiraltorch.typing.Indices"> rows) {
        const IndexTensor numbers = rows_of("index_select", rows, t);
        const Unlock unlock;
        return st::ops::index_select(t, numbers);
      },
      "rows"_a,
      "The rows that an IndexTensor, (1, m) or (m, 1), or an array or list of integers names.");
  c.def(
      "index_add",
      [](const Tensor& t, Given<"spiraltorch.typing.Indices"> rows, const Tensor& source) {
        const IndexTensor numbers = rows_of("index_add", rows, t);
        const Unlock unlock;
        return st::ops::index_add(t, numbers, source);
      },
      "rows"_a, "source"_a,
      "A copy with row i of source added to row rows[i], for every i ascending.");
}
