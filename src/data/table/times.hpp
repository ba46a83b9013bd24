// Durations and pandas' periods, whose cells alone do not show that they are times.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "data/table/date_cell.hpp"

namespace spiraltorch::table {

inline constexpr int kEpochYear = 1970;
inline constexpr double kNanoseconds = 1e9;  // in a second
/// A column with such large numbers takes dates as nanoseconds, in which this is the year 1973.
inline constexpr double kLeastNanosecondDate = 1e17;

/// What the numbers of a column of times count.
enum class TimeUnit : std::uint8_t { unknown, seconds, years };

/// The type of a column that arrives as times. A duration's cell has its seconds. A period's cell
/// has its printed form or, in Arrow, its ordinal, which counts from 1970.
struct TimeType {
  bool is_duration = false;
  bool has_ordinals = false;  ///< whether the cells of periods are ordinals
  int months = 0;             ///< the length of a period of whole months
  double seconds = 0.0;       ///< the length of a shorter period
  double first = 0.0;         ///< the start of such a period with the ordinal 0

  /// `name` is "duration" or a frequency of pandas. Any other name gives no type.
  [[nodiscard]] static TimeType named(std::string_view name);
  [[nodiscard]] bool is_period() const noexcept { return months > 0 || seconds > 0.0; }
  /// Returns whether these are periods that are read as dates by default. Years are numbers.
  [[nodiscard]] bool has_dates() const noexcept { return is_period() && months != 12; }
  /// Returns the start of the period in a cell, or nothing if the cell has none.
  [[nodiscard]] std::optional<Moment> start_of(std::string_view cell) const;
  /// Returns a period as pandas prints it, or the cell itself if it is no ordinal.
  [[nodiscard]] std::string printed(std::string_view cell) const;
};

/// Parses the printed form of a quarter or a week, "2015Q1" or "2015-01-05/2015-01-11".
[[nodiscard]] std::optional<Moment> read_period(std::string_view text);

}  // namespace spiraltorch::table
