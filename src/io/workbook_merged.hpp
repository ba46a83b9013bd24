// The merged cells of a worksheet.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "io/archive_reader.hpp"

namespace spiraltorch::io {

/// A vertical range of merged cells. The first one holds the value of all.
struct MergedCells {
  std::size_t column = 0;
  std::int64_t first = 0;  ///< the range's first and last row
  std::int64_t last = 0;
  Cell::Kind kind = Cell::Kind::null;  ///< of the value, once it is known
  std::string text{};
};

/// Reads the merged ranges, which follow a sheet's rows, sorted by first row. Ranges within one row
/// are titles, and are skipped.
[[nodiscard]] std::vector<MergedCells> read_merged(const Archive& archive, std::size_t file,
                                                   const TableOptions& options);

}  // namespace spiraltorch::io
