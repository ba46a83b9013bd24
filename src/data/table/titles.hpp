// Finding the header of a table for training.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "data/table/rows.hpp"

namespace spiraltorch::table {

/// Finds the header record, if any, and sets the column names. `wanted` are names that the caller
/// expects. Returns whether there is a header.
bool find_titles(NamedRows& rows, std::span<const std::string> wanted,
                 const std::optional<bool>& header);

/// The index of a column by name; `out_of_range` for an unknown one.
[[nodiscard]] std::size_t place_of(const NamedRows& rows, const std::string& name,
                                   const char* what);

}  // namespace spiraltorch::table
