#include "data/table/times.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>

#include "io/number.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::table {
namespace {

// Returns a time in the form "2023-01-15 08:30:00".
std::string printed_time(double seconds) {
  using namespace std::chrono;
  const sys_seconds time{std::chrono::seconds(std::llround(seconds))};
  const year_month_day date(floor<days>(time));
  const hh_mm_ss clock(time - floor<days>(time));
  const auto two = [](std::int64_t number) { return text(number < 10 ? "0" : "", number); };
  return text(int{date.year()}, '-', two(unsigned{date.month()}), '-', two(unsigned{date.day()}),
              ' ', two(clock.hours().count()), ':', two(clock.minutes().count()), ':',
              two(clock.seconds().count()));
}

}  // namespace

TimeType TimeType::named(std::string_view name) {
  if (name == "duration") return {.is_duration = true};
  name.remove_prefix(std::min(name.find_first_not_of("0123456789"), name.size()));
  const std::string_view unit = name.substr(0, name.find('-'));
  if (unit == "Y" || unit == "A") return {.months = 12};
  if (unit == "Q" || unit == "M") return {.months = unit == "Q" ? 3 : 1};
  if (unit == "D") return {.seconds = kDay};
  if (unit == "h" || unit == "H") return {.seconds = 3600};
  if (unit == "min" || unit == "T") return {.seconds = 60};
  if (unit == "s" || unit == "S") return {.seconds = 1};
  if (!name.starts_with("W-")) return {};

  // A week is named after its last day. With Sunday, week 0 begins ten days before 1970.
  const std::size_t last_day = std::string_view("SUNMONTUEWEDTHUFRISAT").find(name.substr(2)) / 3;
  return {.seconds = 7 * kDay, .first = (static_cast<double>(last_day) - 10) * kDay};
}

std::optional<Moment> TimeType::start_of(std::string_view cell) const {
  constexpr double kMostMonths = 12 * 8000;
  const auto ordinal = io::number_of(cell);
  if (!ordinal || !(std::abs(*ordinal * months) < kMostMonths)) return {};
  if (months == 0) return Moment{.seconds = first + *ordinal * seconds, .day = true};
  const auto start = std::chrono::year(kEpochYear) / 1 / 1 +
                     std::chrono::months(static_cast<int>(*ordinal) * months);
  const auto days = std::chrono::sys_days(start).time_since_epoch().count();
  return Moment{.seconds = static_cast<double>(days) * kDay, .day = true};
}

std::string TimeType::printed(std::string_view cell) const {
  constexpr double kMostSeconds = 8000 * 366 * kDay;
  const auto start = start_of(cell);
  if (!start || !(std::abs(start->seconds) < kMostSeconds)) return std::string(cell);

  const std::string whole = printed_time(start->seconds);
  const auto without = [](const std::string& time, std::string_view end) {
    return time.substr(0, time.size() - end.size());
  };
  if (months == 1) return without(whole, "-dd hh:mm:ss");
  if (months > 1) {
    const std::string year = without(whole, "-mm-dd hh:mm:ss");
    const int month = std::stoi(whole.substr(year.size() + 1, 2));
    return months == 12 ? year : text(year, 'Q', (month + 2) / 3);
  }
  if (seconds < kDay) return without(whole, seconds == 1 ? "" : ":ss");
  std::string day = without(whole, " hh:mm:ss");
  if (seconds == kDay) return day;
  return text(day, '/', without(printed_time(start->seconds + seconds - kDay), " hh:mm:ss"));
}

std::optional<Moment> read_period(std::string_view text) {
  if (text.size() == 21 && text[10] == '/') return read_date(text.substr(0, 10), {});
  if (text.size() != 6 || text[4] != 'Q' || text[5] < '1' || text[5] > '4') return {};
  const std::string_view month =
      std::string_view("01040710").substr(2 * static_cast<std::size_t>(text[5] - '1'), 2);
  return read_date(spiraltorch::text(text.substr(0, 4), '-', month), {});
}

}  // namespace spiraltorch::table
