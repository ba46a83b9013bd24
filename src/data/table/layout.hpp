// Choosing the CSV dialect of the rows to predict for.
#pragma once

#include <string_view>

#include "data/table/encoding.hpp"
#include "io/delimiter.hpp"

namespace spiraltorch::table {

/// The dialect of a CSV file of new rows. The header decides, or without one the training file's
/// delimiter, so that commas and spaces within cells do not mislead. If neither fits, the result is
/// `found`, the dialect detected from the first lines.
[[nodiscard]] io::Layout layout_of_new_rows(const dataset::TableEncoding::State& encoding,
                                            std::string_view head, char line_end,
                                            const io::Layout& found);

}  // namespace spiraltorch::table
