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

/// The input of a format's reader. The bytes are already decompressed and, for text formats,
/// decoded.
struct Opening {
  const char* op;
  const std::string& path;
  std::unique_ptr<ByteSource> bytes;
  const TableOptions& options;
  std::string_view title;  ///< the format's name for messages: "an outline"

  /// Moves the bytes into a `LineReader`.
  [[nodiscard]] LineReader lines() {
    return {op, path, std::move(bytes), {.longest = options.longest, .code = options.code}};
  }
};

/// Opens the table in a zip or tar archive: the member that `TableOptions::part` names, or else the
/// only member with data. Several data members yield `ArchivedTables`, and a zip archive may be a
/// workbook. Members can have any format, so this function (archive.cpp) calls back into the format
/// registry.
[[nodiscard]] std::unique_ptr<Table> open_archive(Opening);

}  // namespace spiraltorch::io
