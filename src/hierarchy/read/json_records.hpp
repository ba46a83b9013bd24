#pragma once

#include <memory>

#include "hierarchy/readers.hpp"
#include "io/table_head.hpp"

/// Tables that one JSON object holds: by columns, as pandas' `to_json()` writes them, by rows, or
/// under a key such as "data". The JSON reader gives such an object as a single record.
namespace spiraltorch::read {

/// Opens the table inside a single JSON record. Returns null if there is none.
[[nodiscard]] std::unique_ptr<io::Table> open_json_records(const TableOrigin& origin,
                                                           const io::TableHead& sample,
                                                           bool is_item = false);

}  // namespace spiraltorch::read
