// Excel workbooks (Office Open XML) as tables.
#pragma once

#include <memory>

#include "io/archive_reader.hpp"
#include "io/opening.hpp"

namespace spiraltorch::io {

/// Opens the sheet that `TableOptions::part` names, or else the first with several columns. A
/// single column is read as lines of text.
[[nodiscard]] std::unique_ptr<Table> open_workbook(Opening);

/// Opens a sheet of an archive for which `is_office` holds. FormatError if it is not a workbook.
[[nodiscard]] std::unique_ptr<Table> open_sheet(std::shared_ptr<const Archive> archive,
                                                const TableOptions& options);

}  // namespace spiraltorch::io
