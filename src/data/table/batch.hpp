// Reading in-memory columns as a table.
#pragma once

#include <memory>

#include "io/table.hpp"
#include "spiraltorch/data/table_encoding.hpp"

namespace spiraltorch::table {

/// Returns a table reader over the rows of a batch, for `NamedRows`: its cells may carry numbers.
/// The batch must outlive the reader.
[[nodiscard]] std::unique_ptr<io::Table> open_batch(const char* op,
                                                    const dataset::ColumnBatch& batch);
/// Returns the batch of a table from `open_batch`, or null for another table.
[[nodiscard]] const dataset::ColumnBatch* batch_of(const io::Table& table);

}  // namespace spiraltorch::table
