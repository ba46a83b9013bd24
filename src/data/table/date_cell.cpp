#include "data/table/date_cell.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>

#include "base/small_letters.hpp"
#include "io/number.hpp"

namespace spiraltorch::table {
namespace {

constexpr double kHour = 3600.0;
constexpr double kMinute = 60.0;

/// An integer and its number of digits.
struct Digits {
  int value = 0;
  std::size_t count = 0;
};

/// A cursor over the unparsed remainder of a text.
class Cursor {
 public:
  explicit Cursor(std::string_view text) : rest_(text) {}

  [[nodiscard]] bool done() const noexcept { return rest_.empty(); }
  [[nodiscard]] char at_hand() const noexcept { return rest_.empty() ? '\0' : rest_[0]; }

  bool take(char c) {
    if (at_hand() != c) return false;
    rest_.remove_prefix(1);
    return true;
  }
  void blanks() { rest_.remove_prefix(std::min(rest_.find_first_not_of(' '), rest_.size())); }

  Digits digits() {
    constexpr std::size_t kMost = 8;
    Digits out;
    for (; out.count <= kMost && at_hand() >= '0' && at_hand() <= '9'; ++out.count) {
      if (out.count < kMost) out.value = 10 * out.value + (rest_[0] - '0');
      rest_.remove_prefix(1);
    }
    return out;
  }
  /// Consumes a word, and returns it in lower case.
  std::string word() {
    std::size_t size = 0;
    while (size < rest_.size() && small_letter(rest_[size]) >= 'a' &&
           small_letter(rest_[size]) <= 'z')
      ++size;
    std::string out = small_letters(rest_.substr(0, size));
    rest_.remove_prefix(size);
    return out;
  }

 private:
  std::string_view rest_;
};

// The month number of "jan", "sept" or "january"; 0 for other words.
int month_of(std::string_view word) {
  constexpr std::array<std::string_view, 12> kMonths{
      "january", "february", "march",     "april",   "may",      "june",
      "july",    "august",   "september", "october", "november", "december"};
  if (word.size() < 3) return 0;
  const auto* found = std::ranges::find_if(
      kMonths, [word](std::string_view month) { return month.starts_with(word); });
  return found == kMonths.end() ? 0 : static_cast<int>(found - kMonths.begin()) + 1;
}

/// The year, month and day of a date.
struct Date {
  int year = 0;
  int month = 0;
  int day = 1;
  bool has_short_year = false;
};

std::optional<double> seconds_of(const Date& date) {
  using namespace std::chrono;
  const year_month_day day{year(date.year), month(static_cast<unsigned>(date.month)),
                           std::chrono::day(static_cast<unsigned>(date.day))};
  if (date.year < 1 || date.month < 1 || date.day < 1 || !day.ok()) return {};
  return kDay * static_cast<double>(sys_days(day).time_since_epoch().count());
}

std::chrono::year_month_day day_of(double seconds) {
  return std::chrono::sys_days(std::chrono::days(static_cast<int>(std::floor(seconds / kDay))));
}

int full_year(const Digits& year) {
  return year.count == 2 ? year_in_window(year.value, kUsualFirstYear) : year.value;
}

bool is_year(const Digits& digits) { return digits.count == 4; }

std::optional<Date> eight_digits(int value) {
  const Date out{value / 10000, value / 100 % 100, value % 100};
  if (out.year < 1800 || out.year > 2199) return {};
  return out;
}

// Parses the rest of a date that begins with a number: "-01-15", "/1/2023" or ". January 2023".
std::optional<Date> after_number(Cursor& text, const Digits& first, DateOrder order) {
  const char mark = text.at_hand();
  if (mark != '-' && mark != '/' && mark != '.' && mark != ' ') return {};
  (void)text.take(mark);
  text.blanks();
  if (small_letter(text.at_hand()) >= 'a' && small_letter(text.at_hand()) <= 'z') {
    const int month = month_of(text.word());
    (void)(text.take(mark) || text.take(',') || text.take(' '));
    text.blanks();
    const Digits year = text.digits();
    if (month == 0 || first.count > 2 || (!is_year(year) && year.count != 2)) return {};
    return Date{full_year(year), month, first.value, !is_year(year)};
  }
  const Digits second = text.digits();
  if (mark == ' ' || second.count == 0 || second.count > 2) return {};
  if (!text.take(mark)) {
    if (!is_year(first) || mark == '.') return {};
    return Date{first.value, second.value, 1};
  }
  const Digits third = text.digits();
  if (is_year(first) && (third.count == 1 || third.count == 2)) {
    return Date{first.value, second.value, third.value};
  }
  if (order == DateOrder::year_first) {
    if (first.count != 2 || third.count > 2) return {};
    return Date{full_year(first), second.value, third.value, true};
  }
  if (first.count > 2 || (!is_year(third) && (third.count != 2 || mark == '-'))) return {};
  const int year = full_year(third);
  const bool month_first =
      order == DateOrder::month_always || (order == DateOrder::month_first && mark != '.');
  return month_first ? Date{year, first.value, second.value, !is_year(third)}
                     : Date{year, second.value, first.value, !is_year(third)};
}

// Parses the rest of a date that begins with a month's name: "Jan 15, 2023" or "January 2023".
std::optional<Date> after_month(Cursor& text, int month) {
  (void)text.take('.');
  (void)text.take('-');
  text.blanks();
  const Digits day = text.digits();
  if (is_year(day)) return Date{day.value, month, 1};
  (void)text.take(',');
  text.blanks();
  const Digits year = text.digits();
  if (day.count == 0 || day.count > 2 || !is_year(year)) return {};
  return Date{year.value, month, day.value};
}

// Parses "+01:00", "-0530" or "Z" as the offset from UTC in seconds.
std::optional<double> zone(Cursor& text) {
  if (text.done() || text.take('Z')) return 0.0;
  const bool west = text.at_hand() == '-';
  if (!text.take('+') && !text.take('-')) {
    const std::string name = text.word();
    return name == "utc" || name == "gmt" ? std::optional(0.0) : std::nullopt;
  }
  Digits hours = text.digits();
  int minutes = 0;
  if (hours.count == 4) {
    minutes = hours.value % 100;
    hours.value /= 100;
  } else if (hours.count != 2) {
    return {};
  } else if (text.take(':')) {
    minutes = text.digits().value;
  }
  if (hours.value > 14 || minutes > 59) return {};
  const double ahead = kHour * hours.value + kMinute * minutes;
  return west ? -ahead : ahead;
}

// Parses the rest of "8:30" or "08:30:15.250 PM", after the hour.
std::optional<double> time_of(Cursor& text, const Digits& hour) {
  if (hour.count == 0 || hour.count > 2 || !text.take(':')) return {};
  const Digits minute = text.digits();
  if (minute.count != 2 || minute.value > 59) return {};
  double seconds = 0.0;
  if (text.take(':')) {
    const Digits whole = text.digits();
    if (whole.count != 2 || whole.value > 60) return {};
    seconds = whole.value;
    if (text.take('.') || text.take(',')) {
      double unit = 0.1;
      while (text.at_hand() >= '0' && text.at_hand() <= '9') {
        seconds += unit * (text.at_hand() - '0');
        unit /= 10.0;
        (void)text.take(text.at_hand());
      }
    }
  }
  int hours = hour.value;
  text.blanks();
  if (small_letter(text.at_hand()) == 'a' || small_letter(text.at_hand()) == 'p') {
    const std::string half = text.word();
    if ((half != "am" && half != "pm") || hours < 1 || hours > 12) return {};
    hours = hours % 12 + (half == "pm" ? 12 : 0);
  }
  if (hours > 23) return {};
  return kHour * hours + kMinute * minute.value + seconds;
}

// Parses an elapsed time as spreadsheets display it, such as "36:00:00" or "-0:30:00".
std::optional<double> elapsed_time(std::string_view written) {
  constexpr std::size_t kMostDigits = 8;
  Cursor text(written);
  const double sign = text.take('-') ? -1.0 : 1.0;
  const Digits hours = text.digits();
  if (hours.count == 0 || hours.count > kMostDigits) return {};
  double seconds = hours.value;
  for (int part = 0; part < 2; ++part) {
    const Digits next = text.take(':') ? text.digits() : Digits{};
    if (next.count != 2 || next.value > 59) return {};
    seconds = kMinute * seconds + next.value;
  }
  return text.done() ? std::optional(sign * seconds) : std::nullopt;
}

// Returns whether a text begins with a pattern, in which '9' is any digit and no further digit
// follows.
bool begins_like(std::string_view text, std::string_view pattern) {
  const auto fits = [](char wanted, char c) {
    return wanted == '9' ? io::is_digit(c) : c == wanted;
  };
  return std::ranges::equal(pattern, text.substr(0, pattern.size()), fits) &&
         (text.size() == pattern.size() || !io::is_digit(text[pattern.size()]));
}

// Removes a leading "Sunday, " or "Sun ".
std::string_view without_weekday(std::string_view written) {
  constexpr std::array<std::string_view, 7> kDays{"monday", "tuesday",  "wednesday", "thursday",
                                                  "friday", "saturday", "sunday"};
  const std::string word = Cursor(written).word();
  const auto is_it = [&word](std::string_view day) { return day.starts_with(word); };
  if (word.size() < 3 || std::ranges::none_of(kDays, is_it)) return written;
  return written.substr(std::min(written.find_first_not_of(",. ", word.size()), written.size()));
}

}  // namespace

bool is_date(std::string_view text) {
  return read_date(text, DateOrder::day_first) || read_date(text, DateOrder::month_always);
}

bool is_impossible_date(std::string_view text) {
  if (is_date(text)) return false;

  // Replace each number by one of the same length that is valid in any place of a date.
  constexpr std::string_view kDigits = "0123456789";
  std::string valid(text);
  for (std::size_t at = text.find_first_of(kDigits); at != std::string_view::npos;) {
    const std::size_t count = std::min(text.find_first_not_of(kDigits, at), text.size()) - at;
    valid.replace(at, count, count == 8 ? "20011111" : std::string(count, '1'));
    at = text.find_first_of(kDigits, at + count);
  }
  return is_date(valid);
}

bool has_short_year_and_hyphens(std::string_view text) {
  constexpr std::array<std::string_view, 4> kForms{"99-99-99", "9-99-99", "99-9-99", "9-9-99"};
  text = without_weekday(io::trimmed(text));
  return std::ranges::any_of(kForms, [text](auto form) { return begins_like(text, form); });
}

std::string in_usual_form(std::string_view text) {
  std::string out(without_weekday(io::trimmed(text)));
  if (has_short_year_and_hyphens(out)) {
    out[out.find('-')] = '/';
    out[out.find('-')] = '/';
  } else if (begins_like(out, "99999999T999999")) {
    out.insert(13, 1, ':').insert(11, 1, ':');
  } else if (begins_like(out, "99999999T9999")) {
    out.insert(11, 1, ':');
  }

  // A month and a year get the year first, or four digits for it.
  const std::size_t mark = out.find_first_of("-/");
  if (mark == std::string::npos) return out;
  const std::string month = out.substr(0, mark), year = out.substr(mark + 1);
  const bool is_number = begins_like(month, std::string(mark, '9')) && mark <= 2;
  if (is_number && year.size() == 4 && begins_like(year, "9999")) return year + '-' + month;
  if (month_of(small_letters(month)) != 0 && year.size() == 2 && begins_like(year, "99")) {
    return month + ' ' + std::to_string(full_year(Cursor(year).digits()));
  }
  return out;
}

double as_sheet_date(double elapsed) noexcept {
  constexpr double kDayZero = -25568 * kDay;  // 31 December 1899
  if (elapsed < kDay) return elapsed;
  return kDayZero + elapsed - (elapsed < 60 * kDay ? 0.0 : kDay);  // Excel counts 29 February 1900
}

std::optional<Moment> read_date(std::string_view written, DateOrder order) {
  constexpr std::size_t kLongest = 48;
  written = io::trimmed(written);
  // A data frame with missing values writes "20230115.0".
  if (written.size() == 10 && written.ends_with(".0")) written.remove_suffix(2);
  if (written.size() < 4 || written.size() > kLongest) return {};
  if (const auto elapsed = elapsed_time(written)) return Moment{*elapsed, false, true};
  Cursor text(written);
  std::optional<Date> date;
  if (text.at_hand() >= '0' && text.at_hand() <= '9') {
    const Digits first = text.digits();
    if (text.at_hand() == ':') {
      const auto time = time_of(text, first);
      if (!time || !text.done()) return {};
      return Moment{*time, false, true};
    }
    date = first.count == 8 ? eight_digits(first.value) : after_number(text, first, order);
  } else {
    const int month = month_of(text.word());
    if (month != 0) date = after_month(text, month);
  }
  const auto seconds = date ? seconds_of(*date) : std::nullopt;
  if (!seconds) return {};
  Moment out{.seconds = *seconds, .day = true, .has_short_year = date->has_short_year};
  if (text.done()) return out;
  (void)text.take(',');
  if (!text.take('T') && !text.take(' ')) return {};
  text.blanks();
  const auto time = time_of(text, text.digits());
  text.blanks();
  out.zone = !text.done();
  const auto ahead = time ? zone(text) : std::nullopt;
  if (!ahead || !text.done()) return {};
  out.seconds += *time - *ahead;
  out.time = true;
  return out;
}

std::optional<Moment> read_rare_date(std::string_view text, DateOrder order) {
  if (const auto moment = read_date(text, order)) return moment;
  auto moment = read_date(in_usual_form(text), order);

  // A form such as "Jan-03" has been given four digits for its year.
  if (moment && std::ranges::count_if(text, io::is_digit) == 2) moment->has_short_year = true;
  return moment;
}

int year_of(double seconds) { return int{day_of(seconds).year()}; }

int year_in_window(int year, int first_year) noexcept {
  return first_year + ((year - first_year) % 100 + 100) % 100;
}

double moved_to_window(double seconds, int first_year) {
  using std::chrono::sys_days;
  const std::chrono::year_month_day from = day_of(seconds);
  const std::chrono::year year(year_in_window(int{from.year()}, first_year));
  const auto days = sys_days(year / from.month() / from.day()) - sys_days(from);
  return seconds + kDay * static_cast<double>(days.count());
}

void DateEvidence::add(std::string_view text, std::size_t count) {
  const auto by_day = read_date(text, DateOrder::day_first);
  const auto by_month = read_date(text, DateOrder::month_first);
  if (by_day && !by_month) day_first_ += count;
  if (by_month && !by_day) month_first_ += count;
  if (by_day && by_month && by_day->seconds != by_month->seconds && doubtful_.empty()) {
    doubtful_ = text;
  }
}

std::optional<DateOrder> DateEvidence::sure() const noexcept {
  if ((day_first_ == 0) == (month_first_ == 0)) return {};
  return day_first_ > 0 ? DateOrder::day_first : DateOrder::month_first;
}

}  // namespace spiraltorch::table
