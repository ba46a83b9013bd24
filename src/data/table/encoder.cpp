// Encodes a table's records as a model's input: scaled numbers, cyclic dates and categories.
#include <algorithm>
#include <cmath>
#include <cstring>
#include <numbers>
#include <unordered_map>

#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "data/table/date_cell.hpp"
#include "data/table/encoding.hpp"
#include "io/number.hpp"
#include "io/number_cell.hpp"
#include "spiraltorch/base/near_names.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::table {
namespace {

constexpr double kYear = 365.2425 * kDay;  // the mean Gregorian year

float* put_cycle(double turns, bool missing, float* to) {
  const double angle = 2.0 * std::numbers::pi * (turns - std::floor(turns));
  *to++ = missing ? 0.0F : static_cast<float>(std::sin(angle));
  *to++ = missing ? 0.0F : static_cast<float>(std::cos(angle));
  return to;
}

void warn_of_other_zones(const LearntColumn& column, const Field& field) {
  if (!column.zones) {
    warn_of_mixed_zones("encode", field);
    return;
  }
  const std::int64_t others = *column.zones ? field.without_zone : field.with_zone;
  if (others == 0) return;
  warn_data(text(
      "[encode] column '", shown(column.name), "': got ", others, others == 1 ? " time" : " times",
      *column.zones ? " without a zone, but the training's had zones. They are read as UTC: "
                      "add their zone (in pandas, by dt.tz_localize)"
                    : " with a zone, but the training's had none. They are converted to UTC: "
                      "pass the training's clock times (in pandas, by dt.tz_localize(None))"));
}

/// Looks up texts in a list of names. For a duplicate name, the first index is returned.
class Places {
 public:
  Places(const std::vector<std::string>& names, bool by_value) : by_value_(by_value) {
    for (std::size_t i = 0; i < names.size(); ++i) add(names[i], static_cast<std::int32_t>(i));
  }
  void add(const std::string& name, std::int32_t position) {
    exact_.emplace(name, position);
    const auto [same, is_new] = small_.emplace(loose(name), position);
    if (!is_new && same->second != position) same->second = -1;  // ambiguous, as "a" and "A" are
  }
  [[nodiscard]] std::vector<std::int32_t> of(const std::vector<std::string>& texts) const {
    std::vector<std::int32_t> out(texts.size());
    std::transform(texts.begin(), texts.end(), out.begin(),
                   [this](const std::string& text) { return find(text); });
    return out;
  }

 private:
  [[nodiscard]] std::int32_t find(const std::string& text) const {
    if (const auto same = exact_.find(text); same != exact_.end()) return same->second;
    const auto number = by_value_ ? io::number_of(text) : std::nullopt;
    const std::string plain = number ? to_text(*number) : plain_numeral(text);
    if (const auto same = exact_.find(plain); same != exact_.end()) return same->second;
    auto like = small_.find(loose(text));
    if (like == small_.end() && (plain == "1" || plain == "0")) {
      like = small_.find(plain == "1" ? "true" : "false");
    }
    return like == small_.end() ? -1 : like->second;
  }
  [[nodiscard]] std::string loose(const std::string& name) const {
    // Normalise ISO dates, which libraries format differently. The prefix "T" cannot collide with
    // other keys, which are lower-case.
    if (name.size() >= 10 && name[4] == '-' && name[7] == '-') {
      const auto moment = read_date(name, DateOrder::day_first);
      if (moment) return "T" + to_text(moment->seconds);
    }
    return small_letters(by_value_ ? name : plain_numeral(name));
  }

  bool by_value_;
  std::unordered_map<std::string, std::int32_t> exact_, small_;
};

}  // namespace

void warn_of_mixed_zones(std::string_view op, const Field& field) {
  if (field.with_zone == 0 || field.without_zone == 0) return;
  warn_data(text("[", op, "] column '", shown(field.name), "': got a zone for ", field.with_zone,
                 " of ", field.with_zone + field.without_zone,
                 " times. The others are read as UTC: give all of them a zone, or none"));
}

std::vector<std::int32_t> places_of(const std::vector<std::string>& texts,
                                    const std::vector<std::string>& names, bool by_value) {
  return Places(names, by_value).of(texts);
}

std::vector<std::int32_t> places_of(const std::vector<std::string>& texts,
                                    const dataset::NamedPoints& points, bool by_value) {
  Places places(points.names, by_value);
  for (const auto& [name, row] : points.also) places.add(name, static_cast<std::int32_t>(row));
  return places.of(texts);
}

std::string point_meant(const std::string& text, const dataset::NamedPoints& points) {
  std::vector<std::string> names = points.names;
  for (const auto& [name, row] : points.also) names.push_back(name);
  return did_you_mean(text, names);
}

std::int64_t LearntColumn::width() const {
  const std::int64_t marks = missing_values ? 1 : 0;
  switch (format.kind) {
    case ColumnKind::number:
      return marks + (deviation > 0.0 ? 1 : 0);
    case ColumnKind::date:
      return marks + (deviation > 0.0 ? 1 : 0) + (years ? 2 : 0) + (weeks ? 2 : 0) + (days ? 2 : 0);
    case ColumnKind::category:
      return indices ? 1 : marks + std::ssize(categories) + (others ? 1 : 0);
    case ColumnKind::text:
      return kTextWidth;
    case ColumnKind::points:
      return points->points.cols();
    case ColumnKind::skip:
      break;
  }
  return 0;
}

Encoder::Encoder(std::shared_ptr<const dataset::TableEncoding::State> encoding,
                 std::span<const Field> fields)
    : encoding_(std::move(encoding)) {
  for (const LearntColumn& column : encoding_->learnt) {
    const auto field = std::ranges::find(fields, column.name, &Field::name);
    Step step{&column, field->offset};
    if (column.format.kind == ColumnKind::category) {
      step.places = places_of(field->names.texts(), column.categories, column.format.by_value);
    } else if (column.format.kind == ColumnKind::points) {
      step.places = places_of(field->names.texts(), *column.points, column.format.by_value);
    }
    steps_.push_back(std::move(step));
  }
}

float* Encoder::encode_number(const LearntColumn& column, double value, float* to) {
  const bool missing = std::isnan(value);
  double x = missing ? column.median : value;
  if (column.spread > 0.0) x = std::asinh((x - column.centre) / column.spread);
  if (column.deviation > 0.0) *to++ = static_cast<float>((x - column.mean) / column.deviation);
  if (column.missing_values) *to++ = missing ? 1.0F : 0.0F;
  return to;
}

float* Encoder::encode_date(const LearntColumn& column, double seconds, float* to) {
  to = encode_number(column, seconds, to);
  const bool missing = std::isnan(seconds);
  if (column.years) to = put_cycle(seconds / kYear, missing, to);
  if (column.weeks) to = put_cycle(seconds / (7.0 * kDay), missing, to);
  if (column.days) to = put_cycle(seconds / kDay, missing, to);
  return to;
}

float* Encoder::encode_name(const Step& step, std::int32_t name, float* to) {
  const LearntColumn& column = *step.column;
  const std::int32_t position = name < 0 ? -1 : step.places[static_cast<std::size_t>(name)];
  if (column.format.kind == ColumnKind::points) {
    const std::int64_t width = column.points->points.cols();
    if (position < 0) return std::fill_n(to, width, 0.0F);
    return std::copy_n(column.points->points.host().get() + position * width, width, to);
  }
  if (column.indices) {
    *to = static_cast<float>(position + 1);
    return to + 1;
  }
  const auto count = std::ssize(column.categories);
  float* end = std::fill_n(to, column.width(), 0.0F);
  if (position >= 0) {
    to[position] = 1.0F;
  } else if (name == -1) {
    if (column.missing_values) end[-1] = 1.0F;
  } else if (column.others) {
    to[count] = 1.0F;
  }
  return end;
}

void Encoder::warn_of_unknown(std::span<const Field> fields) const {
  for (const Step& step : steps_) {
    const LearntColumn& column = *step.column;
    if (column.format.kind == ColumnKind::date) {
      warn_of_other_zones(column, *std::ranges::find(fields, column.name, &Field::name));
    }
    // Warn of unseen numeric categories too, since users may expect the model to interpolate.
    const bool counts =
        column.format.numeric && (!column.others || column.categories.size() <= kMostCodes);
    if (column.format.kind != ColumnKind::points && !counts) continue;
    const auto unknown = std::count(step.places.begin(), step.places.end(), -1);
    if (unknown == 0) continue;
    const auto field = std::ranges::find(fields, column.name, &Field::name);
    const auto at = std::find(step.places.begin(), step.places.end(), -1) - step.places.begin();
    const std::string& first = field->names.texts()[static_cast<std::size_t>(at)];
    warn_data(text(
        "[encode] column '", shown(column.name), "': got '", shown(first), "'",
        unknown > 1 ? text(" and ", unknown - 1, " more") : "",
        counts
            ? text(", expected one of the categories ", shown_names(column.categories),
                   ": the model knows nothing of other values. If they are amounts, "
                   "train with kinds={\"",
                   shown(column.name), "\": \"number\"}")
            : text(", expected names of points: a name without a point counts as a missing value",
                   point_meant(first, *column.points))));
  }
}

void Encoder::encode(const char* record, float* to) const {
  for (const Step& step : steps_) {
    const char* from = record + step.offset;
    switch (step.column->format.kind) {
      case ColumnKind::number:
        to = encode_number(*step.column, load<double>(from), to);
        break;
      case ColumnKind::date:
        to = encode_date(*step.column, load<double>(from), to);
        break;
      case ColumnKind::text:
        std::memcpy(to, from, kTextWidth * sizeof(float));
        to += kTextWidth;
        break;
      default:
        to = encode_name(step, load<std::int32_t>(from), to);
    }
  }
}

}  // namespace spiraltorch::table
