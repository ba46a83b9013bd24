#include "data/table/cell_format.hpp"

#include <algorithm>
#include <array>
#include <cmath>

#include "base/small_letters.hpp"
#include "base/unicode_nfc.hpp"
#include "io/number.hpp"
#include "io/number_cell.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::table {
namespace {

// Whether a text is a spreadsheet's error value.
bool is_sheet_error(std::string_view text) {
  static constexpr std::array<std::string_view, 7> kErrors{"#N/A",  "#DIV/0!", "#VALUE!", "#REF!",
                                                           "#NUM!", "#NAME?",  "#NULL!"};
  return text == "#n/a" || std::find(kErrors.begin(), kErrors.end(), text) != kErrors.end();
}

}  // namespace

bool is_usual_missing(std::string_view text, bool signs) {
  static constexpr std::array<std::string_view, 11> kMissing{
      "?", "na", "n/a", "nan", "nat", "null", "--", "<na>", "n.a.", "inf", "-inf"};
  constexpr std::size_t kLongest = 4;
  if (text.empty()) return true;
  if (text == "-" || text == ".") return !signs;
  if (text[0] == '#') return is_sheet_error(text);
  if (text.size() > kLongest || (text[0] >= '0' && text[0] <= '9')) return false;
  return std::find(kMissing.begin(), kMissing.end(), small_letters(text)) != kMissing.end();
}

bool is_given_missing(std::string_view text, std::span<const std::string> missing_values,
                      bool by_value) {
  if (missing_values.empty()) return false;
  const auto number = by_value ? io::number_of(text) : std::nullopt;
  const auto whole = plain_integer(text);
  return std::any_of(missing_values.begin(), missing_values.end(), [&](const std::string& missing) {
    // Compare integers as text, so that every digit counts.
    if (whole && plain_integer(missing)) return plain_integer(missing) == whole;
    return missing == text || (number && io::number_of(missing) == number);
  });
}

bool CellFormat::is_missing(std::string_view text) const {
  return (literal ? text.empty() : is_usual_missing(text, signs)) ||
         is_given_missing(text, missing_values, by_value || !has_names()) ||
         (has_impossible_dates && is_impossible_date(text));
}

std::string CellFormat::normalised(std::string_view text) const {
  return composes && may_compose(text) ? composed(text) : std::string(text);
}

std::optional<Moment> CellFormat::moment_of(std::string_view text) const {
  auto moment = has_rare_dates ? read_rare_date(text, order) : read_date(text, order);
  if (moment && moment->has_short_year && first_year != kUsualFirstYear) {
    moment->seconds = moved_to_window(moment->seconds, first_year);
  }
  return moment;
}

std::string CellFormat::name_of(std::string_view text, bool typed) const {
  if (by_value) {
    auto number = numeric ? read_number(text, typed ? '.' : decimal) : std::nullopt;
    if (numeric && !number && !fixed_decimal) number = read_number(text, other_decimal());
    return number ? to_text(*number) : std::string(text);
  }
  if (typed) return name_of_number(text);
  const auto whole = integers ? printed_integer(text, decimal) : std::nullopt;
  if (composes && whole == "-0") return "0";  // earlier versions have a category for each
  return whole ? *whole : std::string(text);
}

void CellFormat::set_range(double least, double most) noexcept {
  if (!(least <= most)) return;
  smallest = least > 0.0 ? least : std::max(-most, 0.0);
  largest = std::max(std::abs(least), std::abs(most));
}

bool CellFormat::is_far(double number) const noexcept {
  constexpr double kHalfWay = 31.6;  // √1000, the geometric midpoint of a factor of 1000
  return std::abs(number) > kHalfWay * largest || kHalfWay * std::abs(number) < smallest;
}

}  // namespace spiraltorch::table
