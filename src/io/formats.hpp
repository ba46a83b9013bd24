// The registry of table and graph formats, and their detection.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "io/opening.hpp"

namespace spiraltorch::io {

/// Describes a file format. Each format has one row in the table in formats.cpp, and one source
/// file that defines its `open`.
struct Format {
  std::string_view name;      ///< as `TableOptions::format` names it
  std::string_view title;     ///< for messages: "an Excel workbook"
  std::string_view suffixes;  ///< lower-case: ".csv .tsv"
  bool text;  ///< whether the bytes are decoded first (XML declares its own encoding)
  /// Detects the format by a file's beginning; null accepts any.
  bool (*begins)(std::string_view head);
  /// Null for a format that is recognised but not supported.
  std::unique_ptr<Table> (*open)(Opening);
  std::string_view instead{};  ///< advice for an unsupported format
  bool graph = false;          ///< detected only with `TableOptions::graphs`
};

/// All formats, in the order in which detection tries them.
[[nodiscard]] std::span<const Format> formats();
/// The last suffix of a path, in lower case: ".csv". Empty if its name has none.
[[nodiscard]] std::string suffix_of(std::string_view path);
/// Whether a file with this beginning is an archive or a workbook.
[[nodiscard]] bool has_parts(std::string_view head);
/// Chooses among the JSON formats for a text that is known to be JSON.
[[nodiscard]] const Format& json_format(const char* op, std::string_view head,
                                        const TableOptions& options);

}  // namespace spiraltorch::io
