#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "io/opening.hpp"

namespace spiraltorch::io {

/// A format is one row of the table in formats.cpp, and one file with its `open`.
struct Format {
  std::string_view name;      ///< as `TableOptions::format` names it
  std::string_view title;     ///< "an Excel workbook": for messages
  std::string_view suffixes;  ///< ".csv .tsv", in small letters
  bool text;                  ///< whether bytes are decoded first (XML names its encoding itself)
  bool (*begins)(std::string_view head);    ///< whether a file that begins so has it; null: any may
  std::unique_ptr<Table> (*open)(Opening);  ///< null: it is not read
  std::string_view instead{};               ///< what to do with one that is not read
  bool graph = false;                       ///< looked for only where `TableOptions::graphs`
};

/// All formats; of those that begin a file the first counts.
[[nodiscard]] std::span<const Format> formats();
/// The last suffix of a path, in lower case: ".csv". Empty if its name has none.
[[nodiscard]] std::string suffix_of(std::string_view path);
/// Whether a file that begins so is an archive or a workbook.
[[nodiscard]] bool has_parts(std::string_view head);
/// The format of a text that is known to be JSON.
[[nodiscard]] const Format& json_format(std::string_view head, bool graphs);

}  // namespace spiraltorch::io
