// Encodes a table's records as a model's input: scaled numbers, cyclic dates and categories.
#include <algorithm>
#include <cmath>
#include <cstring>
#include <numbers>
#include <utility>

#include "base/near_names.hpp"
#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "base/unicode_nfc.hpp"
#include "data/table/date_cell.hpp"
#include "data/table/encoding.hpp"
#include "data/table/rows.hpp"
#include "io/formulas.hpp"
#include "io/number.hpp"
#include "io/number_cell.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/tensor/mark.hpp"

namespace spiraltorch::table {
namespace {

constexpr double kYear = 365.2425 * kDay;  // the mean Gregorian year
constexpr std::int32_t kMissingName = -2;  // a missing value's position; an unknown name's is −1

float* put_cycle(double turns, bool missing, float* to) {
  const double angle = 2.0 * std::numbers::pi * (turns - std::floor(turns));
  *to++ = missing ? 0.0F : static_cast<float>(std::sin(angle));
  *to++ = missing ? 0.0F : static_cast<float>(std::cos(angle));
  return to;
}

void check_zones(const LearntColumn& column, const Field& field) {
  if (!column.zones) return check_zones_agree("encode", field);
  const std::int64_t others = *column.zones ? field.without_zone : field.with_zone;
  if (others == 0) return;
  fail(Errc::invalid_value, "encode",
       text("column '", shown(column.name), "': got ", others, others == 1 ? " time" : " times",
            *column.zones ? " without a zone, but the training's had zones: add their zone (in "
                            "pandas, by dt.tz_localize)"
                          : " with a zone, but the training's had none: pass the training's clock "
                            "times (in pandas, by dt.tz_localize(None))"));
}

// Earlier releases gave a model nanoseconds for NumPy's times, and ordinals for a frame's years.
// The functions below infer the unit that a column was trained on, unless it is stored.

constexpr double kLeastYear = 1000;  // and more than any ordinal

double other_form_of_year(double year) {
  return year < kLeastYear ? year + kEpochYear : year - kEpochYear;
}

// A column holds nanoseconds if seconds cannot explain its numbers: they exceed three centuries, or
// they are integers of the size of this duration's nanoseconds. A duration with a fraction of a
// second may exceed their range, since it would hardly belong to a column of whole seconds.
bool holds_nanoseconds(const LearntColumn& column, double seconds) {
  constexpr double kMostSeconds = 1e10, kMostGrowth = 10.0;
  const auto is_integer = [](double x) { return x == std::floor(x); };
  const double largest = column.format.largest;
  const double most = is_integer(seconds) ? largest : kMostGrowth * largest;
  return largest >= kMostSeconds || (is_integer(largest) && is_integer(2 * column.median) &&
                                     std::abs(seconds) * kNanoseconds <= most);
}

double in_trained_unit(const LearntColumn& column, const TimeType& type, double value) {
  if (column.unit == TimeUnit::years && type.has_ordinals && type.months == 12) {
    return value + kEpochYear;
  }
  if (column.unit != TimeUnit::unknown) return value;
  if (type.is_duration && holds_nanoseconds(column, value)) return std::round(value * kNanoseconds);
  const bool is_other_form = (value < kLeastYear) != (column.format.largest < kLeastYear);
  return type.months == 12 && is_other_form ? other_form_of_year(value) : value;
}

// Returns the other name that a time may have among categories, or else `name`.
std::string other_name_of_time(const TimeType& type, const std::string& name) {
  const auto number = io::number_of(name);
  if (!number) {
    const auto date = read_date(name, {});  // a double does not have all digits of its nanoseconds
    return date && date->day ? text(std::llround(date->seconds * 1e6), "000") : name;
  }
  if (type.months == 12) return to_text(other_form_of_year(*number));
  if (type.is_period()) return type.printed(name);
  const bool has_nanoseconds = type.is_duration && std::abs(*number) * kNanoseconds < 0x1p63;
  return has_nanoseconds ? text(std::llround(*number * kNanoseconds)) : name;
}

std::string loose_name(const std::string& name) {
  return composed(io::trimmed(name_as_in_file(name)));
}

// Writes a column's inputs for a number, or for a date in seconds.
inline void encode_number(const LearntColumn& column, double value, float* to) {
  const bool missing = std::isnan(value);
  if (column.deviation > 0.0) {
    *to++ = static_cast<float>(column.standardised(missing ? column.median : value));
  }
  if (column.missing_values) *to++ = missing ? 1.0F : 0.0F;
  if (column.format.kind != ColumnKind::date) return;
  if (column.years) to = put_cycle(value / kYear, missing, to);
  if (column.weeks) to = put_cycle(value / (7.0 * kDay), missing, to);
  if (column.days) put_cycle(value / kDay, missing, to);
}

// Writes a column's inputs for the position of a category or a point.
void encode_name(const LearntColumn& column, std::int32_t position, float* to) {
  const std::int64_t width = column.points || column.indices ? column.width() : column.indicators();
  std::fill_n(to, width, 0.0F);
  if (column.points) {
    if (position >= 0) {
      std::copy_n(column.points->points.host().get() + position * width, width, to);
    }
  } else if (column.indices) {
    *to = static_cast<float>(std::max(position + 1, 0));
  } else if (position >= 0) {
    to[position] = 1.0F;
  } else if (position == kMissingName) {
    if (column.missing_values) to[width - 1] = 1.0F;
  } else if (column.others) {
    to[column.categories.size()] = 1.0F;
  }
}

}  // namespace

Places::Places(const std::vector<std::string>& names, bool by_value) : by_value_(by_value) {
  for (std::size_t i = 0; i < names.size(); ++i) add(names[i], static_cast<std::int32_t>(i));
}

Places::Places(const dataset::NamedPoints& points, bool by_value) : Places(points.names, by_value) {
  for (const auto& [name, row] : points.also) add(name, static_cast<std::int32_t>(row));
}

void Places::add(const std::string& name, std::int32_t position) {
  exact_.emplace(name, position);
  const auto [same, is_new] = small_.emplace(loose(name), position);
  if (!is_new && same->second != position) same->second = -1;  // ambiguous, as "a" and "A" are
}

std::vector<std::int32_t> Places::of(const std::vector<std::string>& texts) const {
  std::vector<std::int32_t> out(texts.size());
  std::ranges::transform(texts, out.begin(),
                         [this](const std::string& text) { return find(text); });
  return out;
}

std::int32_t Places::find(const std::string& text) const {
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

std::string Places::loose(const std::string& name) const {
  // Normalise ISO dates, which libraries format differently. The prefix "T" cannot collide with
  // other keys, which are lower-case.
  if (name.size() >= 10 && name[4] == '-' && name[7] == '-') {
    const auto moment = read_date(name, DateOrder::day_first);
    if (moment) return "T" + to_text(moment->seconds);
  }
  return small_letters(by_value_ ? name : plain_numeral(name));
}

void ColumnIndex::add(const std::string& name) {
  exact_.emplace(name, size_);
  loose_.emplace(loose_name(name), size_++);
}

std::optional<std::size_t> ColumnIndex::find(const std::string& name) const {
  if (const auto found = exact_.find(name); found != exact_.end()) return found->second;
  const auto found = loose_.find(loose_name(name));
  return found != loose_.end() ? std::optional(found->second) : std::nullopt;
}

void check_zones_agree(std::string_view op, const Field& field) {
  if (field.with_zone == 0 || field.without_zone == 0) return;
  fail(Errc::invalid_value, op,
       text("column '", shown(field.name), "': got a zone for ", field.with_zone, " of ",
            field.with_zone + field.without_zone, " times: give all of them a zone, or none"));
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
      return indices ? 1 : indicators() + (deviation > 0.0 ? 1 : 0);
    case ColumnKind::text:
      return kTextWidth + (format.has_indicators ? indicators() : 0);
    case ColumnKind::points:
      return points->points.cols();
    case ColumnKind::skip:
      break;
  }
  return 0;
}

std::int64_t LearntColumn::indicators() const {
  return std::ssize(categories) + (others ? 1 : 0) + (missing_values ? 1 : 0);
}

const Places& LearntColumn::places() const {
  return lazy_places->get([this] {
    return points ? Places(*points, format.by_value) : Places(categories, format.by_value);
  });
}

double LearntColumn::standardised(double raw) const {
  if (far_dates) raw = far_dates->compressed(raw);
  return ((spread > 0.0 ? std::asinh((raw - centre) / spread) : raw) - mean) / deviation;
}

double LearntColumn::raw(double standardised) const {
  const double x = mean + standardised * deviation;
  return spread > 0.0 ? centre + spread * std::sinh(x) : x;
}

Encoder::Encoder(std::shared_ptr<const dataset::TableEncoding::State> encoding,
                 std::span<const Field> fields)
    : encoding_(std::move(encoding)) {
  const ColumnIndex index(fields);
  for (const LearntColumn& column : encoding_->learnt) {
    const std::size_t number = index.find(column.name).value();
    const Field* field = &fields[number];
    Step& step = steps_.emplace_back(
        Step{&column, number, field->offset, field->name_offset(), field->time});
    if (!column.format.has_names() && !column.format.has_indicators) continue;
    const bool may_be_time =
        column.unit != TimeUnit::seconds && (column.format.numeric || step.time.is_period());
    for (const std::string& name : field->names.texts()) {
      std::int32_t& place =
          step.places.emplace_back(column.places().find(column.format.normalised(name)));
      if (place < 0 && field->lacks_guards) place = column.places().find(io::guarded(name));
      if (place < 0 && may_be_time) {
        place = column.places().find(other_name_of_time(step.time, name));
      }
      if (!(column.deviation > 0.0)) continue;

      // An unknown time may have another unit than the categories.
      const bool is_time = step.time.is_duration || step.time.is_period();
      const std::string& known =
          place < 0 ? name : column.categories[static_cast<std::size_t>(place)];
      const auto amount = place < 0 && is_time && may_be_time
                              ? std::nullopt
                              : read_number(known, column.format.decimal);
      step.amounts.push_back(amount ? static_cast<float>(column.standardised(*amount)) : 0.0F);
    }
  }
}

inline double Encoder::Step::number(const char* record) const {
  const auto value = load<double>(record + offset);
  const bool is_time = time.is_duration || time.is_period();
  return is_time && column->format.kind == ColumnKind::number
             ? in_trained_unit(*column, time, value)
             : value;
}

std::int32_t Encoder::Step::position(const char* record) const {
  const auto name = load<std::int32_t>(record + name_offset);
  if (name == -1) return kMissingName;
  return name < 0 ? -1 : places[static_cast<std::size_t>(name)];
}

float Encoder::Step::amount(const char* record) const {
  const auto name = load<std::int32_t>(record + name_offset);
  return name < 0 ? 0.0F : amounts[static_cast<std::size_t>(name)];
}

// A much smaller unit leaves the numbers near the mean, but makes them indistinguishable.
bool Encoder::Step::is_out_of_range(const char* record) const {
  constexpr double kMostDeviations = 10.0, kMostShrinking = 1000.0;
  if (!(column->deviation > 0.0)) {
    return column->format.kind == ColumnKind::category && position(record) == -1;
  }
  if (column->format.kind == ColumnKind::category)
    return std::abs(amount(record)) > kMostDeviations;
  const double x = number(record);
  return std::abs(column->standardised(x)) > kMostDeviations ||
         (x != 0.0 && kMostShrinking * std::abs(x) < std::abs(column->median));
}

std::vector<std::string> Encoder::columns_out_of_range(const RecordStore& records) const {
  const std::int64_t rows = std::min<std::int64_t>(records.rows(), 1024);  // evenly spaced ones
  std::vector<std::string> out;
  for (const Step& step : steps_) {
    std::int64_t count = 0;
    for (std::int64_t i = 0; i < rows; ++i) {
      count += step.is_out_of_range(records.row(i * records.rows() / rows)) ? 1 : 0;
    }
    // A column with rare categories may have had unknown ones in most of its training rows.
    if (2 * count > rows && (count == rows || !step.column->others)) {
      out.push_back(step.column->name);
    }
  }
  return out;
}

void Encoder::check_unknown(std::span<const Field> fields) const {
  for (const Step& step : steps_) {
    const LearntColumn& column = *step.column;
    if (column.format.kind == ColumnKind::date) check_zones(column, fields[step.field]);
    if (column.deviation > 0.0) continue;

    // Warn of unseen numeric categories too, since users may expect the model to interpolate.
    const bool counts =
        column.format.numeric && (!column.others || column.categories.size() <= kMostCodes);
    if (column.format.kind != ColumnKind::points && !counts) continue;
    const auto unknown = std::count(step.places.begin(), step.places.end(), -1);
    if (unknown == 0) continue;
    const auto at = std::find(step.places.begin(), step.places.end(), -1) - step.places.begin();
    const std::string& first = fields[step.field].names.texts()[static_cast<std::size_t>(at)];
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

void Encoder::Step::encode_other(const char* record, float* to) const {
  if (column->format.has_names()) {
    encode_name(*column, position(record), to);
    if (column->deviation > 0.0) to[column->indicators()] = amount(record);
    return;
  }
  std::memcpy(to, record + offset, kTextBytes);
  const float factor = column->text_norm() / kPackedTextNorm;
  std::transform(to, to + kTextWidth, to, [factor](float x) { return factor * x; });
  if (column->format.has_indicators) encode_name(*column, position(record), to + kTextWidth);
}

void Encoder::Step::encode(std::span<const char* const> records, float* to,
                           std::int64_t stride) const {
  const bool has_numbers = !column->format.has_names() && column->format.kind != ColumnKind::text;
  for (const char* record : records) {
    has_numbers ? encode_number(*column, number(record), to) : encode_other(record, to);
    to += stride;
  }
}

Tensor Encoder::encode(const char* records, std::size_t size, std::int64_t count) const {
  constexpr std::int64_t kBlockRows = 32;  // they stay in the cache while each column is visited
  const std::int64_t width = encoding_->width;
  Tensor out = Tensor::empty(count, width);
  auto* const rows = static_cast<float*>(host_view(*out.buffer()));
  std::vector<const char*> block;
  for (std::int64_t first = 0; first < count; first += kBlockRows) {
    block.resize(static_cast<std::size_t>(std::min(kBlockRows, count - first)));
    for (const char*& record : block) record = std::exchange(records, records + size);
    for (std::size_t j = 0; j < steps_.size(); ++j) {
      steps_[j].encode(block, rows + first * width + encoding_->columns[j].first, width);
    }
  }
  return detail::marked(std::move(out), {detail::Content::table_rows, {}, encoding_});
}

}  // namespace spiraltorch::table
