#include "table_rows.hpp"

#include <nanobind/ndarray.h>

#include <cmath>
#include <cstdint>
#include <optional>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/base/warning.hpp>
#include <type_traits>
#include <utility>
#include <vector>

#include "arrays.hpp"
#include "arrow_stream.hpp"
#include "cells.hpp"
#include "frames.hpp"
#include "objects.hpp"

using st::dataset::ColumnBatch;
using Texts = std::vector<std::string>;

namespace {

constexpr std::size_t kBetweenSignals = 65536;  // cells between two checks for signals

std::string utf8_of(const char* op, nb::handle value) {
  const nb::object text =
      PyUnicode_Check(value.ptr()) ? nb::borrow(value) : nb::object(nb::str(value));
  return utf8_bytes(op, "rows", text);
}

struct TypedCell {
  std::string text{};  // empty: a missing value
  bool number = false;
};

// Converts a float, Decimal, Fraction or NumPy scalar to a cell. Whole numbers keep all digits.
TypedCell real_cell(const char* op, nb::handle value) {
  const double number = PyFloat_AsDouble(value.ptr());
  if (PyErr_Occurred() != nullptr) nb::raise_python_error();
  if (!std::isfinite(number)) return {};
  if (PyFloat_Check(value.ptr()) || std::abs(number) < 0x1p53) return {st::to_text(number), true};
  return {utf8_of(op, nb::int_(value)), true};
}

// Returns NumPy's letter for an array of times, which is 'M' for dates and 'm' for durations, and
// 0 for anything else. Polars' durations count too.
char kind_of_times(nb::handle given) {
  const nb::object dtype = nb::getattr(given, "dtype", nb::none());
  if (dtype.is_none()) return 0;
  if (class_name(dtype) == "Duration") return 'm';
  const nb::object kind = nb::getattr(dtype, "kind", nb::none());
  if (!nb::hasattr(given.type(), "__array_interface__")) return 0;
  return nb::str("m").equal(kind) ? 'm' : nb::str("M").equal(kind) ? 'M' : '\0';
}

// The Python values of an array, a column or one of their scalars; any other object as it is.
nb::object python_values(nb::handle given) {
  if (kind_of_times(given) != 0) return frames_function("python_times")(given);
  if (!nb::hasattr(given, "tolist")) return without_arrow(given);
  const nb::object dtype = nb::getattr(given, "dtype", nb::none());
  if (class_name(dtype) == "CategoricalDtype") return frames_function("category_values")(given);
  return given.attr("tolist")();
}

// Whether it is a pyarrow scalar or a NumPy timedelta, whose `str` is not the plain value.
bool is_foreign_scalar(nb::handle value) {
  PyObject* o = value.ptr();
  if (PyUnicode_Check(o) || PyLong_Check(o) || PyFloat_Check(o) || value.is_none()) return false;
  const std::string type = class_name(value);
  return type == "timedelta64" || (type.ends_with("Scalar") && nb::hasattr(value, "as_py"));
}

// Converts a cell by its own type, regardless of its column: the string "1.234" may mean 1234, but
// the number cannot. Durations become seconds, as in Arrow, and dates use their `str`.
TypedCell cell_of(const char* op, nb::handle given) {
  using Kind = PyCell::Kind;
  const nb::object value = is_foreign_scalar(given) ? python_values(given) : nb::borrow(given);
  const PyCell cell(value);
  if (cell.kind() == Kind::missing) return {};
  if (cell.kind() == Kind::whole_float || cell.kind() == Kind::other_float) {
    return real_cell(op, value);
  }
  if (cell.kind() == Kind::other) {
    if (nb::hasattr(value, "total_seconds")) {
      // The method of pandas' durations drops their nanoseconds.
      const bool has_nanoseconds(nb::bool_(nb::getattr(value, "nanoseconds", nb::none())));
      return real_cell(op, has_nanoseconds ? value.attr("value") / nb::int_(1'000'000'000)
                                           : value.attr("total_seconds")());
    }
    if (nb::hasattr(value, "as_integer_ratio")) return real_cell(op, value);
  }
  std::string text = utf8_of(op, value);  // an enum member may print as its name
  const bool digits = text.find_first_not_of("-0123456789") == std::string::npos;
  return {std::move(text), cell.kind() == Kind::integer && digits};
}

// Declares a column's times by its first cell that is not missing.
void declare_times(ColumnBatch& to, const std::string& name, const nb::list& cells) {
  for (const nb::handle cell : cells) {
    const PyCell::Kind kind = PyCell(cell).kind();
    if (kind == PyCell::Kind::missing) continue;
    if (kind == PyCell::Kind::text || PyFloat_Check(cell.ptr()) || PyLong_Check(cell.ptr())) return;
    if (nb::hasattr(cell, "total_seconds") || kind_of_times(cell) == 'm') {
      st::detail::TimeColumns::of(to)[name] = "duration";
    } else if (class_name(cell) == "Period") {
      st::detail::TimeColumns::of(to)[name] = nb::cast<std::string>(cell.attr("freqstr"));
    }
    return;
  }
}

void add_cells(const char* op, ColumnBatch& to, std::string name, const nb::list& cells) {
  declare_times(to, name, cells);
  std::vector<double> floats;
  for (nb::handle cell : cells) {
    if (!cell.is_none() && !PyFloat_Check(cell.ptr())) break;
    floats.push_back(cell.is_none() ? std::nan("") : PyFloat_AsDouble(cell.ptr()));
  }
  if (floats.size() == cells.size()) {
    to.add(std::move(name), std::move(floats));
    return;
  }
  Texts texts;
  std::vector<bool> numbers;
  for (nb::handle value : cells) {
    if (texts.size() % kBetweenSignals == 0 && PyErr_CheckSignals() != 0) nb::raise_python_error();
    TypedCell cell = cell_of(op, value);
    texts.push_back(std::move(cell.text));
    numbers.push_back(cell.number);
  }
  to.add(std::move(name), std::move(texts), std::move(numbers));
}

nb::list cells_of(nb::handle values) {
  if (PyDict_Check(values.ptr())) return nb::borrow<nb::dict>(values).values();
  const nb::object cells = python_values(values);
  if (!PyUnicode_Check(cells.ptr()) && nb::hasattr(cells, "__iter__")) return nb::list(cells);
  nb::list one;
  one.append(cells);
  return one;
}

// Aligns columns that have row labels, such as a Series or those of `frame.to_dict()`. They are
// joined by label, in the order of the first such column.
class RowLabels {
 public:
  nb::list aligned(const char* op, const std::string& name, nb::handle column) {
    nb::list cells = cells_of(column);
    if (!nb::hasattr(column, "keys")) return cells;
    const nb::list labels(column.attr("keys")());
    if (!first_.is_valid()) first_ = labels;
    if (labels.equal(first_) || labels.size() != cells.size()) return cells;
    const nb::dict unused;
    for (std::size_t i = 0; i < labels.size(); ++i)
      unused[nb::object(labels[i])] = nb::object(cells[i]);
    nb::list out;
    for (nb::handle label : first_) {
      if (!unused.contains(label)) break;
      out.append(unused.attr("pop")(label));
    }
    if (out.size() == cells.size() && out.size() == nb::len(first_)) return out;
    st::warn_data(
        st::text("[", op, "] column '", name,
                 "' has other row labels than the columns before it, and is joined by position"));
    return cells;
  }

 private:
  nb::object first_;
};

template <class To, class From>
std::optional<std::vector<To>> elements_as(nb::handle array) {
  nb::ndarray<const From, nb::ndim<1>, nb::device::cpu> typed;
  if (!nb::try_cast(array, typed, false) || typed.size() == 0) {
    PyErr_Clear();
    return {};
  }
  const auto view = typed.view();
  std::vector<To> out(view.shape(0));
  for (std::size_t i = 0; i < out.size(); ++i) out[i] = view(i);
  return out;
}

// Reads a NumPy array of the usual numbers, or a frame's column of them, without a Python object
// for each cell. Returns nothing for other columns.
std::optional<ColumnBatch::Values> plain_numbers(nb::handle column, bool is_of_frame) {
  const bool is_series = is_of_frame && class_name(column) == "Series";
  if (!is_series && class_name(column) != "ndarray") return {};
  const std::string type = class_name(column.attr("dtype"));
  const auto array = [&] { return is_series ? column.attr("to_numpy")() : nb::borrow(column); };
  if (type == "Float64DType") return elements_as<double, double>(array());
  if (type == "Float32DType") return elements_as<double, float>(array());
  if (type != "Int64DType") return {};
  const auto whole = elements_as<std::int64_t, std::int64_t>(array());
  if (!whole) return {};
  return st::IndexTensor::from_values(std::ssize(*whole), 1, *whole, st::ElementType::i64, {});
}

ColumnBatch of_columns(const char* op, nb::handle names, nb::handle source) {
  ColumnBatch out;
  RowLabels labels;
  const bool frame = !PyDict_Check(source.ptr());  // a frame's columns are already aligned
  for (nb::handle key : names) {
    auto name = nb::cast<std::string>(nb::str(key));
    const nb::object values = source[key];
    if (nb::isinstance<st::Tensor>(values)) {
      out.add(std::move(name), nb::cast<st::Tensor>(values));
    } else if (nb::isinstance<st::IndexTensor>(values)) {
      out.add(std::move(name), nb::cast<st::IndexTensor>(values));
    } else if (auto numbers = plain_numbers(values, frame)) {
      out.add(std::move(name), *std::move(numbers));
    } else {
      const nb::list cells = frame ? cells_of(values) : labels.aligned(op, name, values);
      if (kind_of_times(values) == 'm') st::detail::TimeColumns::of(out)[name] = "duration";
      add_cells(op, out, std::move(name), cells);
    }
  }
  return out;
}

void fill(nb::list& column, std::size_t count) {
  while (column.size() < count) column.append(nb::none());
}

// Converts a list of dicts to columns. A key that a row lacks is a missing value.
ColumnBatch of_records(const char* op, nb::handle rows) {
  Texts names;
  std::vector<nb::list> columns;
  const nb::dict positions;
  std::size_t count = 0;
  for (nb::handle row : rows) {
    if (!PyDict_Check(row.ptr())) {
      raise_type_error("[", op, "] rows: got ", nb::type_name(row.type()).c_str(), " in row ",
                       count, ", expected a dict");
    }
    for (auto [key, value] : nb::borrow<nb::dict>(row)) {
      if (!positions.contains(key)) {
        positions[key] = names.size();
        names.push_back(nb::cast<std::string>(nb::str(key)));
        columns.emplace_back();
      }
      nb::list& column = columns[nb::cast<std::size_t>(positions[key])];
      fill(column, count);
      column.append(value);
    }
    ++count;
  }
  ColumnBatch out;
  for (std::size_t i = 0; i < names.size(); ++i) {
    fill(columns[i], count);
    add_cells(op, out, std::move(names[i]), columns[i]);
  }
  return out;
}

}  // namespace

st::Tensor encode_table_rows(const char* op, const st::dataset::TableEncoding& encoding,
                             nb::handle rows, const std::optional<std::string>& text_encoding,
                             const std::optional<std::string>& decimal) {
  const auto rules =
      decimal ? encoding.with_decimal(decimal->size() == 1 ? decimal->front() : '\0') : encoding;
  const bool is_path = PyUnicode_Check(rows.ptr()) || nb::hasattr(rows, "__fspath__");
  if (text_encoding && !is_path) {
    st::warn_usage(st::text("[", op, "] encoding has no effect: the rows are not a text file"));
  }
  return with_rows(rows_of(op, rows), [&](const auto& from) {
    if constexpr (std::is_same_v<std::decay_t<decltype(from)>, std::string>) {
      return rules.encode(from, text_encoding);
    } else {
      return rules.encode(from);
    }
  });
}

PyRows rows_of(const char* op, nb::handle object) {
  if (PyUnicode_Check(object.ptr()) || nb::hasattr(object, "__fspath__")) return path_of(object);
  if (PyDict_Check(object.ptr())) return of_columns(op, object, object);
  if (nb::hasattr(object, "iloc") && !nb::hasattr(object, "columns")) {  // a row of a frame
    return rows_of(op, object.attr("to_dict")());
  }
  if (nb::hasattr(object, "__arrow_c_stream__")) {
    try {
      if (!nb::hasattr(object, "iloc")) return export_arrow_stream(op, object);
      if (nb::cast<bool>(frames_function("has_only_numbers")(object))) {
        return of_columns(op, object.attr("columns"), object);  // faster than through Arrow
      }
      return export_arrow_stream(op, frames_function("with_intervals_as_texts")(object));
    } catch (nb::python_error&) {
      // pandas cannot export a stream without pyarrow, or for a column of mixed objects.
      if (!nb::hasattr(object, "columns")) throw;
    }
  }
  if (nb::hasattr(object, "columns") && nb::hasattr(object, "__getitem__")) {
    const nb::object frame = frames_function("with_named_index")(object);
    return of_columns(op, frame.attr("columns"), frame);
  }
  if (PyList_Check(object.ptr()) || PyTuple_Check(object.ptr())) return of_records(op, object);
  raise_type_error("[", op, "] rows: got ", nb::type_name(object.type()).c_str(),
                   ", expected a path, a data frame, a dict of columns or a list of "
                   "dicts");
}
