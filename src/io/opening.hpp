// The argument of the functions that open a format. Readers include this header, and the table of
// formats includes the readers.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "io/bytes.hpp"
#include "io/lines.hpp"
#include "io/table.hpp"

namespace spiraltorch::io {

/// The bytes are already decompressed and, for text formats, decoded.
struct Opening {
  const char* op;
  const std::string& path;
  std::unique_ptr<ByteSource> bytes;
  const TableOptions& options;
  std::string_view title;  ///< the format's name for messages: "an outline"

  /// Hands the bytes to a reader of lines.
  [[nodiscard]] LineReader lines() {
    return {op, path, std::move(bytes), {.longest = options.longest, .code = options.code}};
  }
};

/// The table in a zip or tar archive: that of the file that `TableOptions::part` names, else of the
/// only one that holds data; several are `ArchivedTables`. A zip archive may be a workbook. Members
/// have any format, so this function (archive.cpp) calls back into the table of formats.
[[nodiscard]] std::unique_ptr<Table> open_archive(Opening);

}  // namespace spiraltorch::io
