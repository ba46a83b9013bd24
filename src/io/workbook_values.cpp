#include "io/workbook_values.hpp"

#include <array>
#include <charconv>
#include <chrono>
#include <cmath>
#include <cstdint>

#include "io/number.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

constexpr double kLastSheetDay = 2958466;  // the first of January 10000
constexpr std::int64_t kSheetDay = 86400, kSheetHour = 3600, kSheetMinute = 60;

std::string two_digits(std::int64_t number) {
  return {static_cast<char>('0' + number / 10), static_cast<char>('0' + number % 10)};
}

std::string clock_text(std::int64_t seconds) {
  return text(seconds < 10 * kSheetHour ? "0" : "", seconds / kSheetHour, ':',
              two_digits(seconds / kSheetMinute % 60), ':', two_digits(seconds % kSheetMinute));
}

}  // namespace

SheetPosition sheet_position(std::string_view reference) {
  std::size_t column = 0, at = 0;
  for (; at < reference.size() && column <= kMostSheetColumns; ++at) {
    if (reference[at] < 'A' || reference[at] > 'Z') break;
    column = column * 26 + static_cast<std::size_t>(reference[at] - 'A') + 1;
  }
  SheetPosition out;
  if (column > 0) out.column = column - 1;
  std::from_chars(reference.data() + at, reference.data() + reference.size(), out.row);
  return out;
}

std::string shown_number(std::string_view stored) {
  constexpr int kDigits = 15;      // Excel's precision
  constexpr double kExact = 1e15;  // smaller integers need no exponent
  const auto value = number_of(stored);
  const bool whole = stored.find_first_not_of("-0123456789") == std::string_view::npos;
  if (!value || !std::isfinite(*value) || whole) return std::string(stored);
  std::array<char, 32> buffer{};
  const auto format = std::abs(*value) < kExact && *value == std::floor(*value)
                          ? std::chars_format::fixed
                          : std::chars_format::general;
  const int digits = format == std::chars_format::fixed ? 0 : kDigits;
  const auto end =
      std::to_chars(buffer.data(), buffer.data() + buffer.size(), *value, format, digits).ptr;
  return {buffer.data(), end};
}

std::optional<std::string> date_text(std::string_view stored, bool from_1904) {
  const auto value = number_of(stored);
  if (!value || !(*value >= 0 && *value < kLastSheetDay)) return {};
  const auto seconds =
      static_cast<std::int64_t>(std::llround(*value * static_cast<double>(kSheetDay)));
  std::int64_t day = seconds / kSheetDay;
  const std::int64_t time = seconds % kSheetDay;
  const std::string clock = clock_text(time);
  if (day == 0) return clock;
  // Excel counts a nonexistent 29 February 1900 as day 60.
  if (!from_1904 && day < 60) ++day;
  const std::chrono::sys_days first =
      from_1904 ? std::chrono::year{1904} / 1 / 1 : std::chrono::year{1899} / 12 / 30;
  const std::chrono::year_month_day date{first + std::chrono::days{day}};
  const int year = static_cast<int>(date.year());
  const std::string out = text(two_digits(year / 100), two_digits(year % 100), '-',
                               two_digits(static_cast<unsigned>(date.month())), '-',
                               two_digits(static_cast<unsigned>(date.day())));
  return time == 0 ? out : text(out, 'T', clock);
}

std::optional<std::string> duration_text(std::string_view stored) {
  const auto value = number_of(stored);
  if (!value || !(std::abs(*value) < kLastSheetDay)) return {};
  const auto seconds =
      static_cast<std::int64_t>(std::llround(*value * static_cast<double>(kSheetDay)));
  return text(seconds < 0 ? "-" : "", clock_text(std::abs(seconds)));
}

}  // namespace spiraltorch::io
