#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace spiraltorch::io {

constexpr std::size_t kMostSheetColumns = 16384;  // of Excel

struct SheetPosition {
  std::size_t column = kMostSheetColumns;
  std::int64_t row = 0;
};
/// "AB12" is column 27, counted from 0, and row 12. What is no column is beyond the last.
[[nodiscard]] SheetPosition sheet_position(std::string_view reference);

/// A number as a sheet shows it, with 15 digits at most: "0.3" of "0.30000000000000004", "1" of
/// "1.0". Whole numbers stay as they are, and so does what is no number.
[[nodiscard]] std::string shown_number(std::string_view stored);

/// The day, time or both that a sheet's number means, as ISO 8601 has them: "2020-01-31",
/// "10:30:00", "2020-01-31T10:30:00". Nothing where it means none.
[[nodiscard]] std::optional<std::string> date_text(std::string_view stored, bool from_1904);

/// A number of days as hours, minutes and seconds: "36:00:00" of "1.5". Nothing for other texts.
[[nodiscard]] std::optional<std::string> duration_text(std::string_view stored);

}  // namespace spiraltorch::io
