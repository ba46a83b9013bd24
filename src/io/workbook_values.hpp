// Converts the stored values of worksheet cells to text.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace spiraltorch::io {

constexpr std::size_t kMostSheetColumns = 16384;  // Excel's limit

struct SheetPosition {
  std::size_t column = kMostSheetColumns;
  std::int64_t row = 0;
};
/// Parses a cell reference: "AB12" is column 27, counted from 0, and row 12. An invalid column
/// becomes `kMostSheetColumns`.
[[nodiscard]] SheetPosition sheet_position(std::string_view reference);

/// Rounds a stored number to the 15 digits that Excel shows: "0.30000000000000004" becomes "0.3",
/// and "1.0" "1". Integers and other text are unchanged.
[[nodiscard]] std::string shown_number(std::string_view stored);

/// Converts a serial date to ISO 8601: "2020-01-31", "10:30:00" or "2020-01-31T10:30:00". Nothing
/// if it is not a valid date.
[[nodiscard]] std::optional<std::string> date_text(std::string_view stored, bool from_1904);

/// Converts a number of days to a duration: "1.5" becomes "36:00:00". Nothing for other text.
[[nodiscard]] std::optional<std::string> duration_text(std::string_view stored);

}  // namespace spiraltorch::io
