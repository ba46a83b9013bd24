// Finds the rows of a table that are copies of each other.
#pragma once

#include "data/table/source.hpp"

namespace spiraltorch::table {

/// Returns for each row the first row of which it is a copy, or its own number. Rows are copies if
/// their inputs are equal and so are the targets of all rows with these inputs. The result is empty
/// if there are no copies, or if rows are equal by chance, as those of a few categories are.
[[nodiscard]] Rows first_copies(const dataset::Table::State& table);

}  // namespace spiraltorch::table
