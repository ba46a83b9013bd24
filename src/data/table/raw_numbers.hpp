// Notices raw numbers that are given in place of a table's encoded rows.
#pragma once

#include <optional>
#include <string>

#include "spiraltorch/data/table_encoding.hpp"

namespace spiraltorch::table {

/// Returns the name of a column that shows it, if the first rows are far from standardised and fit
/// the table's own scales much better.
[[nodiscard]] std::optional<std::string> column_of_raw_numbers(
    const dataset::TableEncoding& encoding, const Tensor& rows);

}  // namespace spiraltorch::table
