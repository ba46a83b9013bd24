// Keeps texts from being run as formulas by the spreadsheets that open a CSV or TSV file.
#pragma once

#include <string>
#include <string_view>

namespace spiraltorch::io {

/// Puts an apostrophe before a cell that a spreadsheet would run, and before each such part after a
/// ';', since spreadsheets that separate cells by ';' ignore the quotes around it. Numbers with a
/// sign are exempt. A formula that already follows apostrophes gets one more, so no text is lost.
[[nodiscard]] std::string guarded(std::string_view cell);

/// The inverse of `guarded`. All other apostrophes stay.
[[nodiscard]] std::string unguarded(std::string_view cell);

}  // namespace spiraltorch::io
