#pragma once

#include <string_view>

#include "data/table/encoding.hpp"
#include "io/delimiter.hpp"

namespace spiraltorch::table {

/// How a CSV file of new rows is laid out. The header decides, or without one the delimiter of the
/// training file, so that commas and spaces within cells have no say. `found`: what the first
/// lines suggest, which holds where neither fits.
[[nodiscard]] io::Layout layout_of_new_rows(const dataset::TableEncoding::State& encoding,
                                            std::string_view head, char line_end,
                                            const io::Layout& found);

}  // namespace spiraltorch::table
