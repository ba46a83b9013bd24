#include <cmath>
#include <cstring>
#include <spiraltorch/base/columnar.hpp>
#include <stdexcept>

#include "arrow_stream.hpp"
#include "tables.hpp"

// The C++ side of spiraltorch/_columnar.py: Parquet, Feather and data frames.
namespace {

template <class F>
auto with_columnar_module(F&& f) {
  const Lock lock;
  try {
    return f(nb::module_::import_("spiraltorch._columnar"));
  } catch (nb::python_error& error) {
    if (!error.matches(PyExc_Exception)) throw;
    throw std::runtime_error(nb::str(error.value()).c_str());
  }
}

nb::bytes bytes_object(std::string_view bytes) { return nb::bytes(bytes.data(), bytes.size()); }

std::vector<std::size_t> read_columnar(const std::string& path, std::string_view bytes,
                                       ArrowArrayStream* out) {
  return with_columnar_module([&](const nb::module_& columnar) {
    const nb::object opened = columnar.attr("read")(bytes_object(path), bytes_object(bytes));
    auto nested = nb::cast<std::vector<std::size_t>>(nb::object(opened[1]));
    *out = export_arrow_stream("read", nb::object(opened[0]));
    return nested;
  });
}

std::string encode_columnar(const st::ColumnarTable& table) {
  return with_columnar_module([&](const nb::module_& columnar) {
    const auto file = nb::cast<nb::bytes>(
        columnar.attr("encode")(table.format, bytes_object(table.csv), table.numbers,
                                bytes_object(table.source), table.integers, table.booleans));
    return std::string(file.c_str(), file.size());
  });
}

using Cell = st::ResultTable::Cell;

// A batch of a column in Arrow's memory layout. All numbers are doubles, with NaN where missing.
struct ColumnBatch {
  std::vector<char> data = std::vector<char>(1);
  std::vector<std::int64_t> offsets{0};

  // The bindings are optimised for size, which makes std::string's copies of short texts slow.
  [[gnu::always_inline]] void append(const void* bytes, std::size_t count) {
    const auto begin = static_cast<std::size_t>(offsets.back());
    if (begin + count > data.size()) data.resize(2 * (begin + count));
    if (count > 0) std::memmove(&data[begin], bytes, count);
    offsets.push_back(static_cast<std::int64_t>(begin + count));
  }

  void add(const Cell& cell, st::ResultTable::Type type) {
    if (type == st::ResultTable::Type::text)
      return append(std::get<0>(cell).data(), std::get<0>(cell).size());
    double number = NAN;
    if (const auto* value = std::get_if<double>(&cell)) number = *value;
    if (const auto* value = std::get_if<std::int64_t>(&cell)) number = static_cast<double>(*value);
    if (const auto* value = std::get_if<bool>(&cell)) number = *value ? 1 : 0;
    append(&number, sizeof number);
  }
};

}  // namespace

ColumnDict columns_of(const st::ResultTable& table) {
  nb::dict out;
  std::vector<nb::list> lists(table.columns.size());
  for (std::size_t i = 0; i < lists.size(); ++i) out[table.columns[i].name.c_str()] = lists[i];
  table.for_each_row([&](const st::ResultTable::Row& row) {
    if (PyErr_CheckSignals() != 0) nb::raise_python_error();
    for (std::size_t i = 0; i < row.size(); ++i)
      lists[i].append(row[i] == Cell() ? nb::none() : nb::cast(row[i]));
  });
  return {out};
}

AnyResult frame_of(const st::ResultTable& table, nb::handle index) {
  constexpr std::size_t kBatchRows = 1 << 15;
  constexpr std::array kArrowTypes{"large_string", "int64", "float64", "bool"};
  const nb::module_ columnar = nb::module_::import_("spiraltorch._columnar");
  const nb::object frame = nb::module_::import_("pandas").attr("DataFrame");
  if (!nb::cast<bool>(columnar.attr("has_pyarrow")())) return {frame(columns_of(table), index)};
  std::vector<ColumnBatch> batch(table.columns.size());
  nb::dict chunks;
  for (const auto& column : table.columns) chunks[column.name.c_str()] = nb::list();
  const auto flush = [&] {
    for (std::size_t i = 0; i < batch.size(); ++i) {
      auto& [data, offsets] = batch[i];
      chunks[table.columns[i].name.c_str()].attr("append")(columnar.attr("arrow_array")(
          kArrowTypes[static_cast<std::size_t>(table.columns[i].type)],
          nb::bytes(data.data(), static_cast<std::size_t>(offsets.back())),
          nb::bytes(offsets.data(), offsets.size() * sizeof offsets[0])));
      offsets.resize(1);
    }
  };
  unlocked([&] {
    table.for_each_row([&, rows = std::size_t{0}](const st::ResultTable::Row& row) mutable {
      for (std::size_t i = 0; i < row.size(); ++i) batch[i].add(row[i], table.columns[i].type);
      if (++rows % kBatchRows != 0) return;
      const Lock lock;
      flush();
    });
  });
  flush();
  return {columnar.attr("data_frame")(chunks, index)};
}

void install_columnar_codec() {
  static constexpr st::ColumnarCodec kCodec{read_columnar, encode_columnar};
  st::set_columnar_codec(&kCodec);
}
