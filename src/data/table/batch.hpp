// Reading in-memory columns as a table.
#pragma once

#include <memory>
#include <span>
#include <string>

#include "io/table.hpp"
#include "spiraltorch/data/table_encoding.hpp"

namespace spiraltorch::table {

/// Returns a table reader over the rows of a batch, for `NamedRows`: its cells may carry numbers.
/// The batch must outlive the reader.
[[nodiscard]] std::unique_ptr<io::Table> open_batch(const char* op,
                                                    const dataset::ColumnBatch& batch);
/// Returns the batch of a table from `open_batch`, or null for another table.
[[nodiscard]] const dataset::ColumnBatch* batch_of(const io::Table& table);

/// Returns a column of doubles or integers of such a table, and leaves it out of the later rows.
/// The result is empty for another table or column.
[[nodiscard]] std::span<const double> take_numbers(io::Table& table, const std::string& name);

}  // namespace spiraltorch::table
