// Detects raw numbers that are passed where a table's encoded rows are expected.
#pragma once

#include <optional>
#include <string>

#include "spiraltorch/data/table_encoding.hpp"

namespace spiraltorch::table {

/// Checks whether the first rows are far from standardised and fit the table's original scales much
/// better. If so, returns the name of a column that shows the mismatch.
[[nodiscard]] std::optional<std::string> column_of_raw_numbers(
    const dataset::TableEncoding& encoding, const Tensor& rows);

}  // namespace spiraltorch::table
