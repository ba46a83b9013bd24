// Converts Python's tables and rows for tabular models.
#pragma once

#include <optional>
#include <spiraltorch/data/table_encoding.hpp>
#include <string>
#include <variant>

#include "bind.hpp"

/// The sources of a table's rows: a path, an Arrow stream or columns.
using PyRows = std::variant<std::string, ArrowArrayStream, st::dataset::ColumnBatch>;

/// The rows of a path, a data frame, a dict of columns, or a list of dicts; TypeError for others.
[[nodiscard]] PyRows rows_of(const char* op, nb::handle object);

/// Encodes a table's rows as a model's input. `text_encoding` and `decimal` describe a text file.
[[nodiscard]] st::Tensor encode_table_rows(const char* op,
                                           const st::dataset::TableEncoding& encoding,
                                           nb::handle rows,
                                           const std::optional<std::string>& text_encoding,
                                           const std::optional<std::string>& decimal);

/// Calls f(path), f(stream) or f(columns) without the interpreter's lock. The stream is released.
template <class F>
auto with_rows(PyRows rows, F&& f) {
  const Unlock unlock;
  if (const auto* path = std::get_if<std::string>(&rows)) return f(*path);
  if (const auto* columns = std::get_if<st::dataset::ColumnBatch>(&rows)) return f(*columns);
  return f(&std::get<ArrowArrayStream>(rows));
}
