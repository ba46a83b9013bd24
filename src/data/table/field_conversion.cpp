#include "data/table/field_conversion.hpp"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <limits>

#include "io/number_cell.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::table {
namespace {

constexpr double kMissingNumber = std::numeric_limits<double>::quiet_NaN();

template <class T>
void put_value(char* to, T value) {
  std::memcpy(to, &value, sizeof value);
}

std::optional<double> number_in(std::string_view text, const CellFormat& format) {
  if (const auto number = read_number(text, format.decimal)) return number;
  if (const auto number = read_number(text, format.other_decimal())) return number;
  return read_truth(text);
}

}  // namespace

FieldConversion::FieldConversion(const Field& from, const CellFormat& format)
    : from_(&from), to_(from) {
  to_.format = format;
}

std::optional<FieldConversion> FieldConversion::find(const Field& from, const CellFormat& format,
                                                     const std::vector<std::string>& known) {
  FieldConversion out(from, format);
  if (from.format.has_names()) return out.read_names() ? std::optional(out) : std::nullopt;
  const bool names_numbers = from.format.kind == ColumnKind::number && format.has_names();
  const bool has_nanoseconds = from.format.kind == ColumnKind::date &&
                               format.kind == ColumnKind::number &&
                               format.largest >= kLeastNanosecondDate;
  if (from.format.kind != format.kind && !names_numbers && !has_nanoseconds) return {};
  if (format.has_indicators && !from.format.has_indicators) return {};
  if (out.has_other_window() && from.has_full_years) return {};  // only the texts say which to move
  if (from.format.kind == ColumnKind::number) out.index_numbers(known);
  return out;
}

bool FieldConversion::has_other_window() const {
  if (to_.format.kind != ColumnKind::date || !from_->has_short_years) return false;
  const int first = to_.format.first_year;
  return from_->format.first_year != first &&
         (year_of(from_->least) < first || year_of(from_->most) >= first + 100);
}

// Converts the field's names, and returns whether all of them are valid in the model's format.
bool FieldConversion::read_names() {
  const CellFormat& format = to_.format;
  for (const std::string& name : from_->names.texts()) {
    std::optional<double> value = 0.0;
    if (format.is_missing(name)) {
      value = kMissingNumber;
    } else if (format.kind == ColumnKind::number) {
      value = number_in(name, format);
    } else if (format.kind == ColumnKind::date) {
      auto moment = format.moment_of(name);
      if (!moment) moment = read_period(name);
      if (!moment && from_->time.has_dates()) moment = from_->time.start_of(name);
      if (moment) (moment->has_short_year ? to_.has_short_years : to_.has_full_years) = true;
      value = moment ? std::optional(moment->seconds) : std::nullopt;
    }
    if (!value) return false;
    values_.push_back(*value);
  }
  return true;
}

void FieldConversion::index_numbers(const std::vector<std::string>& known) {
  for (const std::string& marker : to_.format.missing_values) {
    if (const auto number = read_number(marker, '.')) missing_values_.push_back(*number);
  }
  for (const std::string& name : known) {
    const auto number = number_in(name, to_.format);
    if (!number) continue;
    const auto [place, is_new] = spellings_.emplace(*number, name);
    if (!is_new) place->second.reset();
  }
}

std::int32_t FieldConversion::name_of(double number) {
  if (std::isnan(number)) return -1;
  const auto found = spellings_.find(number);
  if (found != spellings_.end() && found->second) return to_.names.number_of(*found->second);
  return to_.names.number_of(name_of_number(to_text(number)));
}

void FieldConversion::convert_name(std::int32_t name, char* to) const {
  const auto index = static_cast<std::size_t>(name);
  const double value = name < 0 ? kMissingNumber : values_[index];
  const std::int32_t converted = name >= 0 && std::isnan(value) ? -1 : name;
  if (to_.format.has_indicators) put_value(to + kTextBytes, converted);
  if (to_.format.has_names()) {
    put_value(to, converted);
  } else if (to_.format.kind != ColumnKind::text) {
    put_value(to, value);
  } else if (std::isnan(value)) {
    std::memset(to, 0, kTextBytes);
  } else {
    pack_text(texts_, to_.format.normalised(from_->names.texts()[index]), to);
  }
}

void FieldConversion::convert(const char* record, char* converted) {
  const char* from = record + from_->offset;
  char* to = converted + to_.offset;
  if (from_->format.has_names()) return convert_name(load<std::int32_t>(from), to);
  if (from_->format.kind == ColumnKind::date && to_.format.kind == ColumnKind::number) {
    return put_value(to, load<double>(from) * kNanoseconds);
  }
  if (has_other_window() && !std::isnan(load<double>(from))) {
    return put_value(to, moved_to_window(load<double>(from), to_.format.first_year));
  }
  if (from_->format.kind != ColumnKind::number) {
    std::memcpy(to, from, to_.bytes());
    return;
  }

  const auto given = load<double>(from);
  const double number = std::ranges::count(missing_values_, given) > 0 ? kMissingNumber : given;
  to_.format.has_names() ? put_value(to, name_of(number)) : put_value(to, number);
}

}  // namespace spiraltorch::table
