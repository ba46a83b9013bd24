#include "io/number_cell.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include "base/small_letters.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::table {
namespace {

using namespace std::string_view_literals;

constexpr std::array kCurrencies{"US$"sv, "$"sv, "€"sv,   "£"sv,   "¥"sv,   "₹"sv,   "₽"sv,
                                 "₩"sv,   "₺"sv, "USD"sv, "EUR"sv, "GBP"sv, "CHF"sv, "JPY"sv};
// Spaces that separate thousands: no-break, thin and narrow ones.
constexpr std::array kBlanks{"\xC2\xA0"sv, "\xE2\x80\x89"sv, "\xE2\x80\xAF"sv};
constexpr std::size_t kLongest = 64;  // the longest formatted number, in bytes

bool take_front(std::string_view& text, std::string_view mark) {
  if (!text.starts_with(mark)) return false;
  text = io::trimmed(text.substr(mark.size()));
  return true;
}

bool take_back(std::string_view& text, std::string_view mark) {
  if (!text.ends_with(mark)) return false;
  text = io::trimmed(text.substr(0, text.size() - mark.size()));
  return true;
}

bool take_currency(std::string_view& text) {
  return std::any_of(kCurrencies.begin(), kCurrencies.end(), [&text](std::string_view mark) {
    return take_front(text, mark) || take_back(text, mark);
  });
}

// Replaces Unicode spaces and the minus sign by their ASCII forms.
std::string plain(std::string_view text) {
  constexpr auto kMinus = "\xE2\x88\x92"sv;
  std::string out;
  while (!text.empty()) {
    const auto* blank = std::find_if(kBlanks.begin(), kBlanks.end(),
                                     [text](auto mark) { return text.starts_with(mark); });
    const bool minus = text.starts_with(kMinus);
    out.push_back(minus ? '-' : blank != kBlanks.end() ? ' ' : text[0]);
    text.remove_prefix(minus ? kMinus.size() : blank != kBlanks.end() ? blank->size() : 1);
  }
  return out;
}

// Removes thousands separators and makes the decimal mark a point. False if the grouping is
// invalid.
bool join_thousands(std::string_view text, char decimal, std::string& out) {
  const std::size_t whole =
      std::min(text.find_first_of(decimal == '.' ? ".eE" : ",eE"), text.size());
  std::string_view digits = text.substr(0, whole);
  const std::size_t first = digits.find_first_not_of("0123456789");
  if (first != std::string_view::npos) {
    const char mark = digits[first];
    const bool known = mark == ' ' || mark == '\'' || mark == (decimal == '.' ? ',' : '.');
    if (!known || first == 0 || first > 3 || digits[0] == '0') return false;
    out.append(digits.substr(0, first));
    for (digits.remove_prefix(first); !digits.empty(); digits.remove_prefix(4)) {
      if (digits.size() < 4 || digits[0] != mark) return false;
      if (!std::all_of(digits.begin() + 1, digits.begin() + 4, io::is_digit)) return false;
      out.append(digits.substr(1, 3));
    }
  } else {
    out.append(digits);
  }
  if (whole == text.size()) return !out.empty();
  const std::string_view rest = text.substr(text[whole] == decimal ? whole + 1 : whole);
  if (text[whole] == decimal) out.push_back('.');
  out.append(rest);
  return rest.find_first_not_of("0123456789eE+-") == std::string_view::npos;
}

std::optional<double> finite(std::optional<double> value) {
  return value && std::isfinite(*value) ? value : std::nullopt;
}

}  // namespace

std::optional<double> read_number(std::string_view text, char decimal) {
  text = io::trimmed(text);
  if (text.empty() || text.size() > kLongest) return {};
  const std::optional<double> simple = io::number_of(text, decimal);
  if (simple) return finite(simple);
  if (std::none_of(text.begin(), text.end(), io::is_digit)) return {};
  const std::string written = plain(text);
  text = io::trimmed(written);
  const bool loss = text.starts_with('(') && text.ends_with(')');
  if (loss) text = io::trimmed(text.substr(1, text.size() - 2));
  bool negative = take_front(text, "-");
  const bool money = take_currency(text);
  if (money && !negative) negative = take_front(text, "-");
  const bool percent = !money && take_back(text, "%");
  if (!negative) (void)take_front(text, "+");
  std::string digits;
  if (text.empty() || !join_thousands(text, decimal, digits)) return {};
  double value = 0.0;
  const auto [end, code] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
  if (code != std::errc() || end != digits.data() + digits.size()) return {};
  if (percent) value /= 100.0;
  return finite(negative != loss ? -value : value);
}

bool may_have_thousands(std::string_view text) noexcept {
  const std::size_t mark = text.find_last_of(".,");
  if (mark == std::string_view::npos) return false;
  return std::min(text.find_first_not_of("0123456789", mark + 1), text.size()) == mark + 4;
}

std::optional<std::string_view> plain_integer(std::string_view text) noexcept {
  if (text.ends_with(".0") || text.ends_with(",0")) text.remove_suffix(2);
  const std::string_view digits = text.substr(text.starts_with('-') ? 1 : 0);
  if (!io::is_digits(digits)) return {};
  if (digits.size() > 1 && digits[0] == '0') return {};
  return text;
}

std::optional<std::string> printed_integer(std::string_view text, char decimal) {
  if (const auto whole = plain_integer(text)) return std::string(*whole);
  const std::size_t mark = text.find(decimal);
  if (mark == std::string_view::npos || mark + 1 == text.size()) return {};
  if (!plain_integer(text.substr(0, mark))) return {};
  const bool zeros = text.find_first_not_of('0', mark + 1) == std::string_view::npos;
  if (zeros) return name_of_number(text.substr(0, mark));
  const std::size_t sign = text.find_last_of("+-");
  const bool has_exponent = sign != std::string_view::npos && sign > mark &&
                            (text[sign - 1] == 'e' || text[sign - 1] == 'E');
  const auto value = has_exponent ? read_number(text, decimal) : std::nullopt;
  if (!value || *value != std::floor(*value) || !is_exact(*value)) return {};
  return to_text(static_cast<long long>(*value));
}

std::string plain_numeral(std::string_view text) {
  if (const auto whole = plain_integer(text)) return std::string(*whole);
  std::string out(text);
  if (text.find_first_not_of("-0123456789,") == std::string_view::npos) {
    std::replace(out.begin(), out.end(), ',', '.');
  }
  return out;
}

std::string name_of_number(std::string_view text) {
  const std::size_t point = std::min(text.find('.'), text.size());
  if (text.find_first_not_of('0', point + 1) == std::string_view::npos) {
    const auto whole = plain_integer(text.substr(0, point));
    if (whole) return std::string(*whole == "-0" ? "0" : *whole);
  }
  const auto value = io::number_of(text);
  if (!value) return std::string(text);
  const bool whole = *value == std::floor(*value) && is_exact(*value);
  return whole ? to_text(static_cast<long long>(*value)) : to_text(*value);
}

bool is_exact(double number) noexcept { return std::abs(number) < 0x1p53; }

std::optional<double> read_truth(std::string_view text) {
  constexpr std::size_t kLongest = 5;
  if (text.size() > kLongest) return {};
  const std::string small = small_letters(text);
  if (small == "true") return 1.0;
  if (small == "false") return 0.0;
  return {};
}

bool names_money(std::string_view text) noexcept {
  text = io::trimmed(text);
  if (text.starts_with('-')) text.remove_prefix(1);
  return take_currency(text);
}

void DecimalEvidence::add(std::string_view text, std::size_t count) {
  if (text.find_first_of(".,") == std::string_view::npos) {
    const auto value = read_number(text, '.');
    if (!value) return;
    money_ = money_ || names_money(text);
    if (io::trimmed(text).find_first_not_of("0123456789") == std::string_view::npos) {
      (*value < 1000.0 ? small_ : large_) += count;
    }
    return;
  }
  const auto with_point = read_number(text, '.');
  const auto with_comma = read_number(text, ',');
  if (with_point || with_comma) money_ = money_ || names_money(text);
  if (with_point && !with_comma) points_ += count;
  if (with_comma && !with_point) commas_ += count;
  // "1.234" is read with a decimal point, as nearly every program writes it.
  const bool comma = text.find(',') != std::string_view::npos;
  if (with_point && with_comma && comma && doubtful_.empty()) doubtful_ = text;
}

char DecimalEvidence::sure() const noexcept {
  if ((points_ == 0) == (commas_ == 0)) return 0;
  return points_ > 0 ? '.' : ',';
}

char DecimalEvidence::likely() const noexcept {
  constexpr std::size_t kEnough = 2;
  if (points_ > 0 || commas_ > 0) return points_ >= commas_ ? '.' : ',';
  if (doubtful_.empty()) return '.';
  // Money never has three decimals, so the comma in "$1,234" separates thousands.
  if (money_ || (small_ >= kEnough && large_ == 0)) return '.';
  return large_ >= kEnough && small_ == 0 ? ',' : '\0';
}

}  // namespace spiraltorch::table
