#include "data/table/column_profile.hpp"

#include <algorithm>
#include <cmath>

#include "base/shown.hpp"
#include "base/unicode.hpp"
#include "data/table/cell_format.hpp"
#include "data/table/value_counts.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::table {

namespace {

// The maximum number of distinct words that are treated as missing values among numbers or dates.
constexpr std::size_t kMostWords = 3;

// Returns whether a code point is in a script written without spaces: Thai, Lao, Tibetan, Myanmar,
// Khmer, kana or Chinese.
bool is_unspaced_script(std::uint32_t code) {
  return (code >= 0x0E00 && code <= 0x109F) || (code >= 0x1780 && code <= 0x17FF) ||
         (code >= 0x3000 && code <= 0x9FFF) || (code >= 0x20000 && code <= 0x323AF);
}

// Whether an integer has more digits than a double holds. Trailing zeros do not count, since times
// in nanoseconds have them.
bool is_long_integer(std::string_view text) {
  constexpr std::size_t kDoubleDigits = 15;
  return plain_integer(text) == text && text.find_last_not_of('0') >= kDoubleDigits;
}

// Whether a text is a finite number as programs print it, such as "-12.5" or "1.5e-07", and has too
// few digits for a long integer.
bool is_plain_number(std::string_view text) {
  constexpr std::size_t kWholeDigits = 15, kFractionDigits = 30, kExponentDigits = 2;
  const auto take = [&text](char one, char other) {
    const bool is_next = !text.empty() && (text[0] == one || text[0] == other);
    text.remove_prefix(is_next ? 1 : 0);
    return is_next;
  };
  const auto take_digits = [&text](std::size_t most) {
    std::size_t count = 0;
    while (count < text.size() && io::is_digit(text[count])) ++count;
    text.remove_prefix(count);
    return count >= 1 && count <= most;
  };
  take('-', '+');
  if (!take_digits(kWholeDigits)) return false;
  if (take('.', '.') && !take_digits(kFractionDigits)) return false;
  if (!take('e', 'E')) return text.empty();
  take('-', '+');
  return take_digits(kExponentDigits) && text.empty();
}

bool has_several_words(std::string_view text) {
  constexpr std::size_t kLongestWord = 4;  // in characters, for scripts without spaces
  std::size_t unspaced = 0;
  while (!text.empty()) {
    const auto code = first_code_point(text);
    if (!code) return false;
    if (is_white_space(*code)) return true;
    if (is_unspaced_script(*code) && ++unspaced > kLongestWord) return true;
    text.remove_prefix(utf8_length(text[0]));
  }
  return false;
}

// In scripts without spaces, two characters count as a word.
std::size_t count_words(std::string_view text) {
  std::size_t words = 0, unspaced = 0;
  bool is_in_word = false;
  for (auto code = first_code_point(text); code; code = first_code_point(text)) {
    const bool is_unspaced = is_unspaced_script(*code);
    const bool is_letter = !is_unspaced && !is_white_space(*code);
    unspaced += is_unspaced ? 1 : 0;
    words += is_letter && !is_in_word ? 1 : 0;
    is_in_word = is_letter;
    text.remove_prefix(utf8_length(text[0]));
  }
  return words + unspaced / 2;
}

// Returns how many records a profile needs. A frame's column of numbers is one of measurements as
// soon as it has shown a fraction, and the first distinct values serve as its examples.
std::size_t records_to_profile(const NamedRows& rows, std::size_t column,
                               const dataset::TableChoices& choices) {
  constexpr std::size_t kFirstRecords = 64, kFewestFractions = 8;
  if (rows.seen() <= kFirstRecords || !choices.gaps.empty() ||
      rows.declared(column).is_categorical || choices.kinds.contains(rows.names()[column])) {
    return rows.seen();
  }
  std::unordered_set<std::string_view> fractions;
  std::size_t needed = 0;
  for (std::size_t r = 0; r < rows.seen(); ++r) {
    if (!rows.seen_number(r, column) && !rows.seen(r, column).empty()) return rows.seen();
    if (r >= kFirstRecords || fractions.size() == kFewestFractions) continue;
    if (rows.seen_fraction(r, column)) fractions.insert(rows.seen(r, column));
    needed = r + 1;
  }
  return fractions.size() == kFewestFractions ? needed : rows.seen();
}

}  // namespace

ColumnProfile::ColumnProfile(const NamedRows& rows, std::size_t column,
                             const dataset::TableChoices& choices, bool literal)
    : rows_(rows), column_(column) {
  const std::size_t records = records_to_profile(rows, column, choices);
  ValueCounts counts(records);
  for (std::size_t r = rows.first_row(); r < records; ++r) {
    const std::string_view value = rows.seen(r, column);
    counts.add(value);
    signs_ = signs_ || value == "+";
    typed_ = typed_ && (value.empty() || rows.seen_number(r, column));
  }
  for (std::size_t r = rows.first_row(); r < rows.seen() && !typed_; ++r) {
    if (rows.seen_number(r, column)) typed_values_.insert(rows.seen(r, column));
  }
  check_interrupt();
  values_ = std::move(counts).values();
  const auto is_missing = [&](const auto& value) {
    return (literal ? value.first.empty() : is_usual_missing(value.first, signs_)) ||
           is_given_missing(value.first, choices.gaps, true);
  };
  values_.erase(std::remove_if(values_.begin(), values_.end(), is_missing), values_.end());
  for (const auto& [value, count] : values_) filled_ += count;
  profile_dates(choices.dates == "ymd"   ? DateOrder::year_first
                : choices.dates == "mdy" ? DateOrder::month_always
                                         : DateOrder::month_first);
  profile_numbers();
  if (!numbers()) {
    for (const auto& [value, count] : values_) multi_word_ += has_several_words(value) ? count : 0;
  }
  check_interrupt();
}

void ColumnProfile::profile_dates(DateOrder other_order) {
  std::size_t dated = 0;  // number of rows with a date
  std::size_t words = 0;  // number of distinct other words
  std::vector<std::string_view> impossible;
  for (const auto& [value, count] : values_) {
    if (read_date(value, DateOrder::day_first) || read_date(value, other_order) ||
        (other_order == DateOrder::year_first && read_date(value, DateOrder::month_first))) {
      dated += count;
    } else if (value.find_first_of("0123456789") == std::string_view::npos) {
      ++words;
    } else if (is_impossible_date(value)) {
      impossible.push_back(value);
      if (20 * impossible.size() > values_.size()) return;
    } else {
      return;
    }
  }

  // Codes that resemble dates stay apart, since 95% of the values and of the rows must be dates.
  if (!impossible.empty() && 100 * dated < 95 * filled_) return;
  dates_ = dated > 0 && words <= kMostWords && 10 * dated >= 8 * filled_;
  if (!dates_) return;
  if (!impossible.empty()) impossible_date_ = impossible.front();
  for (const auto& [value, count] : values_) order_.add(value, count);
}

bool ColumnProfile::rare_dates() const {
  if (dates_) return false;
  std::size_t dated = 0, words = 0;
  for (const auto& [value, count] : values_) {
    if (is_date(in_usual_form(value))) {
      dated += count;
    } else if (std::ranges::any_of(value, io::is_digit) || ++words > kMostWords) {
      return false;
    }
  }
  return dated > 0 && 10 * dated >= 8 * filled_;
}

std::optional<double> ColumnProfile::number(std::string_view value, char decimal) const {
  return read_number(value, is_typed(value) ? '.' : decimal);
}

void ColumnProfile::profile_numbers() {
  // Plain numbers are parsed only until one has shown the decimal point, and one a fraction. The
  // others cannot change the profile.
  plain_ = std::ranges::all_of(values_, [](const auto& one) { return is_plain_number(one.first); });
  for (const auto& [value, count] : values_) {
    if (plain_ && !decimal_.silent()) break;
    if (!is_typed(value)) decimal_.add(value, count);
  }
  const char decimal = decimal_.likely() == ',' ? ',' : '.';
  // Programs format numbers consistently, so "250.0" and "250.00" in one column are codes.
  std::unordered_set<std::string> with_fraction;
  const auto is_integer = [&](std::string_view value) {
    const auto name = printed_integer(value, decimal);
    return name && (name->size() == value.size() || with_fraction.insert(*name).second);
  };
  for (const auto& [value, count] : values_) {
    if (plain_ && !whole_ && !integers_) {
      numbers_ = filled_;
      break;
    }
    const auto read = number(value, decimal);
    if (read) {
      numbers_ += count;
      whole_ = whole_ && *read == std::floor(*read);
      integers_ = integers_ && (is_typed(value) ? whole_ : is_integer(value));
      inexact_ = inexact_ || (!is_exact(*read) && is_long_integer(value));
    } else if (value.find_first_of("0123456789") == std::string_view::npos) {
      ++words_;
    } else {
      malformed_ += count;
    }
  }
}

bool ColumnProfile::mostly_numbers() const noexcept {
  constexpr std::size_t kFewest = 20;  // with fewer rows, a word cannot be called a typo
  if (numbers()) return true;
  if (words_ > kMostWords) return false;
  if (malformed_ == 0) return 10 * numbers_ >= 8 * filled_;
  return filled_ >= kFewest && 100 * numbers_ >= 95 * filled_;
}

bool ColumnProfile::counts_rows() const {
  if (!numbers() || !whole_) return false;
  double first = 0.0, before = 0.0;
  for (std::size_t r = rows_.first_row(); r < rows_.seen(); ++r) {
    if (rows_.is_blank(r)) continue;
    const auto value = io::number_of(rows_.seen(r, column_));
    if (!value) return false;
    if (r == rows_.first_row()) first = *value;
    if (*value <= before && *value != first) return false;
    before = *value;
  }
  return true;
}

bool ColumnProfile::long_texts() const {
  constexpr std::size_t kFewestWords = 5;
  const auto is_long = [](const auto& value) { return count_words(value.first) >= kFewestWords; };
  return 2 * std::ranges::count_if(values_, is_long) > std::ssize(values_);
}

std::string ColumnProfile::describe_misfit() const {
  const bool of_numbers = 2 * numbers_ > filled_;
  const char decimal = decimal_.likely() == ',' ? ',' : '.';
  std::string_view first;
  std::size_t misfits = 0;
  for (const auto& [value, count] : values_) {
    if (of_numbers ? number(value, decimal).has_value() : is_date(value)) continue;
    if (misfits == 0) first = value;
    misfits += count;
    if (2 * misfits >= filled_) return {};
  }
  return misfits == 0 ? "" : text("; '", shown(first), "' is no ", of_numbers ? "number" : "date");
}

std::size_t ColumnProfile::record_of(std::string_view value) const {
  std::size_t r = rows_.first_row();
  while (r + 1 < rows_.seen() && rows_.seen(r, column_) != value) ++r;
  return r;
}

}  // namespace spiraltorch::table
