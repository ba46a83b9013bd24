#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// Parses dates and times in the formats that are common in tables.
namespace spiraltorch::table {

/// The order of day and month in a date such as 03/04/2021. A dotted date such as 03.04.2021 is
/// day-first unless the order is `month_always`. With `year_first`, 21/03/04 is a day of 2021.
enum class DateOrder : std::uint8_t { day_first, month_first, month_always, year_first };

inline constexpr double kDay = 86400.0;  // seconds

/// Two-digit years name one of a hundred years, which by default begin with this one, as in POSIX.
inline constexpr int kUsualFirstYear = 1969;
/// The earliest and the latest window. Between them, whether a two-digit year is a leap year does
/// not depend on the window.
inline constexpr int kLeastFirstYear = 1901, kMostFirstYear = 2000;

struct Moment {
  double seconds =
      0.0;           ///< since 1970 (UTC if a zone is given), or since midnight if there is no date
  bool day = false;  ///< a date is given
  bool time = false;            ///< a time of the day is given
  bool zone = false;            ///< a time zone is given
  bool has_short_year = false;  ///< its year has two digits
};

/// Parses a date such as "2023-01-15", "20230115", "15.01.2023", "1/15/2023", "15 Jan 2023", "Jan
/// 15, 2023" or "2023-01", optionally with a time ("2023-01-15T08:30:00Z", "1/15/2023 8:30 PM").
/// Also parses a time alone, and an elapsed time ("36:00:00"). Returns nullopt for other text and
/// for nonexistent dates. Two-digit years lie in the usual window.
[[nodiscard]] std::optional<Moment> read_date(std::string_view text, DateOrder order);
/// Parses the forms of `in_usual_form` too.
[[nodiscard]] std::optional<Moment> read_rare_date(std::string_view text, DateOrder order);

/// Returns the year of a date in seconds.
[[nodiscard]] int year_of(double seconds);
/// Returns the year with the same last two digits among the hundred from `first_year` on.
[[nodiscard]] int year_in_window(int year, int first_year) noexcept;
/// Moves a date in seconds to that year.
[[nodiscard]] double moved_to_window(double seconds, int first_year);

/// Returns whether a text is a date or a time in any order of day and month.
[[nodiscard]] bool is_date(std::string_view text);

/// Returns whether a text has the form of a date but names none, as "0000-00-00" and "2019-02-30".
[[nodiscard]] bool is_impossible_date(std::string_view text);

/// Returns whether a text begins like "12-01-06", in which the year may be first or last.
[[nodiscard]] bool has_short_year_and_hyphens(std::string_view text);

/// Rewrites the rarer forms of dates for `read_date`: "Jan-03", "01/1970",
/// "12-01-06", "20141013T000000" and a leading weekday. Other texts stay.
[[nodiscard]] std::string in_usual_form(std::string_view text);

/// Converts an elapsed time to the date with the same spreadsheet serial number. Models of format
/// version 1 read elapsed times of a day or more as such dates.
[[nodiscard]] double as_sheet_date(double elapsed) noexcept;

/// Infers the order of day and month from the cells of a column.
class DateEvidence {
 public:
  void add(std::string_view text, std::size_t count);

  /// Returns the order that the cells require, or nullopt if they are ambiguous or contradictory.
  [[nodiscard]] std::optional<DateOrder> sure() const noexcept;
  /// An ambiguous cell such as "03/04/2021"; empty if there is none.
  [[nodiscard]] std::string_view doubtful() const noexcept { return doubtful_; }

 private:
  std::size_t day_first_ = 0;
  std::size_t month_first_ = 0;
  std::string doubtful_;
};

}  // namespace spiraltorch::table
