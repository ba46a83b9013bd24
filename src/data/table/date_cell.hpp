#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// Dates and times as people write them in tables.
namespace spiraltorch::table {

/// What 03/04/2021 means. 03.04.2021 begins with the day unless the order is `month_always`.
enum class DateOrder : std::uint8_t { day_first, month_first, month_always };

inline constexpr double kDay = 86400.0;  // seconds

struct Moment {
  double seconds =
      0.0;            ///< since 1970, in UTC where a zone is given; of a time alone since midnight
  bool day = false;   ///< a date is given
  bool time = false;  ///< a time of the day is given
  bool zone = false;  ///< a time zone is given
};

/// "2023-01-15", "20230115", "15.01.2023", "1/15/2023", "15 Jan 2023", "Jan 15, 2023", "2023-01",
/// each also with a time ("2023-01-15T08:30:00Z", "1/15/2023 8:30 PM"), a time alone, and an
/// elapsed time ("36:00:00"). Nothing for other text, and for dates that no calendar has.
[[nodiscard]] std::optional<Moment> read_date(std::string_view text, DateOrder order);

/// The date with the same serial number in a sheet. Models of format version 1 were trained on it
/// for elapsed times of a day or more.
[[nodiscard]] double as_sheet_date(double elapsed) noexcept;

/// What the cells of a column say about the order of day and month.
class DateEvidence {
 public:
  void add(std::string_view text, std::size_t count);

  /// The order that the cells prove; nullopt if they prove neither, or both.
  [[nodiscard]] std::optional<DateOrder> sure() const noexcept;
  /// An ambiguous cell such as "03/04/2021"; empty if there is none.
  [[nodiscard]] std::string_view doubtful() const noexcept { return doubtful_; }

 private:
  std::size_t day_first_ = 0;
  std::size_t month_first_ = 0;
  std::string doubtful_;
};

}  // namespace spiraltorch::table
