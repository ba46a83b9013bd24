// Fits the encoding of a table's columns in one pass over the training rows. Numbers and dates get
// a median, mean and deviation, and an asinh transform if they are heavy-tailed. Categories get a
// vocabulary of their frequent values.
#include <algorithm>
#include <cmath>
#include <limits>
#include <numeric>

#include "data/table/encoding.hpp"
#include "io/number_cell.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch::table {
namespace {

constexpr std::int64_t kSampled = 65536;  // evenly spaced rows from which quantiles are computed

/// The training rows.
struct TrainingRows {
  const RecordStore& records;
  const std::vector<std::int64_t>* rows;

  [[nodiscard]] std::int64_t size() const {
    return rows == nullptr ? records.rows() : std::ssize(*rows);
  }
  /// Calls f(i, record) for each training row.
  template <class F>
  void for_each(F&& f) const {
    constexpr std::int64_t kBatchRows = 4096;
    std::vector<std::int64_t> numbers;
    for (std::int64_t first = 0; first < size(); first += kBatchRows) {
      numbers.resize(static_cast<std::size_t>(std::min(kBatchRows, size() - first)));
      std::iota(numbers.begin(), numbers.end(), first);
      if (rows != nullptr) {
        for (std::int64_t& number : numbers) number = (*rows)[static_cast<std::size_t>(number)];
      }
      for (std::size_t i = 0; i < numbers.size(); ++i) {
        f(first + static_cast<std::int64_t>(i), records.row(numbers[i]));
      }
      records.forget(numbers);
      check_interrupt();
    }
  }
};

/// Mean and deviation, computed relative to the first number to avoid cancellation.
struct Moments {
  double first = 0.0, sum = 0.0, squares = 0.0;
  double least = 0.0, most = 0.0;
  double mass = 0.0;
  std::int64_t count = 0;

  void add(double x, double weight = 1.0) {
    if (count++ == 0) first = least = most = x;
    const double apart = x - first;
    mass += weight;
    sum += weight * apart;
    squares += weight * apart * apart;
    least = std::min(least, x);
    most = std::max(most, x);
  }
  [[nodiscard]] double mean() const {
    if (count == 0) return 0.0;
    return std::isfinite(sum) ? first + sum / mass : std::midpoint(least, most);
  }
  /// Returns the standard deviation, or half the range if the squares overflow or underflow (beyond
  /// 1e±154).
  [[nodiscard]] double deviation() const {
    if (count == 0 || least == most) return 0.0;
    const double variance = squares / mass - sum / mass * (sum / mass);
    return variance > 0.0 && std::isfinite(variance) ? std::sqrt(variance) : most / 2 - least / 2;
  }
};

double median_of(std::vector<double>& values) {
  if (values.empty()) return 0.0;
  const auto middle = values.begin() + std::ssize(values) / 2;
  std::nth_element(values.begin(), middle, values.end());
  if (values.size() % 2 == 1) return *middle;
  return std::midpoint(*std::max_element(values.begin(), middle), *middle);
}

/// The statistics of one field.
struct ColumnStatistics {
  Moments moments{};
  std::vector<double> sample{};
  std::vector<std::int64_t> counts{};  // one for each category
  std::int64_t missing_values = 0;
  bool hours = false;  // whether some date has a time of day
};

void accumulate(const Field& field, const char* record, bool sampled, ColumnStatistics& out) {
  if (field.format.kind == ColumnKind::category || field.format.has_indicators) {
    const auto name = load<std::int32_t>(record + field.name_offset());
    if (name >= 0) ++out.counts[static_cast<std::size_t>(name)];
    if (name == -1) ++out.missing_values;
  } else if (field.format.kind == ColumnKind::number || field.format.kind == ColumnKind::date) {
    const auto value = load<double>(record + field.offset);
    if (std::isnan(value)) {
      ++out.missing_values;
      return;
    }
    out.moments.add(value);
    if (sampled) out.sample.push_back(value);
    out.hours = out.hours || (field.format.kind == ColumnKind::date && std::fmod(value, kDay) != 0);
  }
}

// Returns the median distance of the other values from `centre`.
double spread_of(const std::vector<double>& values, double centre) {
  std::vector<double> apart;
  for (const double x : values) {
    if (x != centre) apart.push_back(std::abs(x - centre));
  }
  return median_of(apart);
}

void fit_asinh(const std::vector<double>& sample, double centre, double spread, LearntColumn& out) {
  out.centre = centre;
  out.spread = spread;
  Moments scaled;
  for (const double x : sample) scaled.add(std::asinh((x - centre) / spread));
  out.mean = scaled.mean();
  out.deviation = scaled.deviation();
}

// Applies an asinh transform to numbers that span several orders of magnitude. A few outliers do
// not trigger it, since the transform would then make a linear model worse.
void fit_number(const ColumnStatistics& statistics, LearntColumn& out) {
  // deviation / spread is 1.5 for normal data, and 4 or 60 for log-normal data with σ = 1 or 2.
  constexpr double kFar = 8.0;
  if (is_rounding_noise(statistics.moments.least, statistics.moments.most)) out.deviation = 0.0;
  const double spread = spread_of(statistics.sample, out.median);
  if (spread > 0.0 && out.deviation > kFar * spread) {
    fit_asinh(statistics.sample, out.median, spread, out);
  }
}

// Applies that transform if any date of the table lies far from the others. Such a date is a
// placeholder, as 1900-01-01 is, which may occur in most rows or only in held-out ones.
void fit_date(const Field& field, const ColumnStatistics& statistics, LearntColumn& out) {
  // Evenly spaced dates lie within 2 spreads of their median, and normal ones within 8.
  constexpr double kFar = 16.0;
  std::vector<double> dates = statistics.sample;
  std::ranges::sort(dates);
  dates.erase(std::unique(dates.begin(), dates.end()), dates.end());
  const double centre = median_of(dates), spread = spread_of(dates, centre);
  double span = statistics.moments.most - statistics.moments.least;
  if (spread > 0.0 && std::max(field.most - centre, centre - field.least) > kFar * spread) {
    fit_asinh(statistics.sample, centre, spread, out);
    span = 4 * spread;
  }

  // A short range of dates gets no seasonal features, which would not generalise.
  constexpr double kFewestWeeks = 2.0, kFewestDays = 60.0;
  out.years = span >= kFewestDays * kDay;
  out.weeks = span >= kFewestWeeks * 7.0 * kDay;
  out.days = statistics.hours && out.deviation > 0.0;
}

void fit_numeric(const Field& field, ColumnStatistics& statistics, LearntColumn& out) {
  out.median = median_of(statistics.sample);
  out.mean = statistics.moments.mean();
  out.deviation = statistics.moments.deviation();
  out.missing_values = statistics.missing_values > 0 && statistics.moments.count > 0;
  if (out.format.kind == ColumnKind::number) return fit_number(statistics, out);
  fit_date(field, statistics, out);
}

// Standardises the integers that name the categories, so that a model can extrapolate to others.
void fit_amounts(const Field& field, const ColumnStatistics& statistics, LearntColumn& out) {
  Moments moments;
  for (std::size_t i = 0; i < statistics.counts.size(); ++i) {
    const auto number = read_number(field.names.texts()[i], field.format.decimal);
    if (!number || statistics.counts[i] == 0) continue;
    moments.add(*number, static_cast<double>(statistics.counts[i]));
  }
  out.mean = moments.mean();
  out.deviation = moments.deviation();
}

// Selects the frequent categories. Rare ones cannot be learnt, and too many would make the input
// wide.
void fit_categories(const Field& field, const ColumnStatistics& statistics, std::int64_t rows,
                    LearntColumn& out) {
  constexpr std::int64_t kSmallTable = 100;  // rows
  constexpr std::int64_t kFewest = 3;
  const std::size_t most = out.indices ? 65536 : 256;
  const std::int64_t fewest = rows < kSmallTable ? 1 : kFewest;
  std::vector<std::size_t> order;
  for (std::size_t i = 0; i < statistics.counts.size(); ++i) {
    if (statistics.counts[i] > 0) order.push_back(i);
  }
  const auto& texts = field.names.texts();
  std::sort(order.begin(), order.end(), [&](std::size_t a, std::size_t b) {
    if (statistics.counts[a] != statistics.counts[b])
      return statistics.counts[a] > statistics.counts[b];
    return texts[a] < texts[b];
  });
  for (const std::size_t i : order) {
    if (statistics.counts[i] < fewest || out.categories.size() == most) {
      out.others = true;
      break;
    }
    out.categories.push_back(texts[i]);
  }
  out.missing_values = statistics.missing_values > 0;
  const std::size_t different =
      out.categories.size() + (out.others ? 1 : 0) + (out.missing_values ? 1 : 0);
  if (different < 2) {  // a constant column
    out.categories.clear();
    out.others = out.missing_values = out.indices = false;
  }
}

// A large norm lets a model memorise names. A small one underfits many classes, whose weights each
// have the same penalty but fewer rows.
double scaled_norm_of(const Field& field, std::size_t classes) {
  // Texts that repeat identify no row, and a model must tell them apart like categories.
  if (field.has_repeated_texts) return kPackedTextNorm;
  return std::clamp<double>(static_cast<double>(classes) / 2, 1, kPackedTextNorm);
}

}  // namespace

// The limit is relative, so numbers in tiny units vary. So do timestamps that span a millisecond.
bool is_rounding_noise(double least, double most) {
  constexpr double kMostError = 16 * std::numeric_limits<double>::epsilon();
  return least < most && most - least <= kMostError * std::max(-least, most);
}

std::pair<double, double> moments(const RecordStore& records, const Field& field,
                                  const Field* weight, const std::vector<std::int64_t>* rows) {
  Moments out;
  TrainingRows{records, rows}.for_each([&](std::int64_t, const char* record) {
    const double mass = weight == nullptr ? 1.0 : load<double>(record + weight->offset);
    if (mass > 0.0) out.add(load<double>(record + field.offset), mass);
  });
  const double deviation = out.deviation();
  return {out.mean(), deviation > 0.0 ? deviation : 1.0};
}

std::vector<LearntColumn> fit_encoding(const RecordStore& records, std::span<const Field> fields,
                                       const std::vector<std::int64_t>* rows,
                                       const dataset::TableChoices& choices, std::size_t classes) {
  const TrainingRows training{records, rows};
  std::vector<ColumnStatistics> statistics(fields.size());
  for (std::size_t i = 0; i < fields.size(); ++i) {
    statistics[i].counts.resize(fields[i].names.texts().size());
  }
  const std::int64_t step = (training.size() + kSampled - 1) / kSampled;
  training.for_each([&](std::int64_t i, const char* record) {
    const bool sampled = i % step == 0;
    for (std::size_t f = 0; f < fields.size(); ++f)
      accumulate(fields[f], record, sampled, statistics[f]);
  });
  std::vector<LearntColumn> out;
  for (std::size_t f = 0; f < fields.size(); ++f) {
    LearntColumn column{.name = fields[f].name, .format = fields[f].format};
    if (column.format.kind == ColumnKind::number)
      column.format.set_range(fields[f].least, fields[f].most);
    if ((fields[f].with_zone > 0) != (fields[f].without_zone > 0)) {
      column.zones = fields[f].with_zone > 0;
    }
    if (fields[f].time.is_duration) column.unit = TimeUnit::seconds;
    if (fields[f].time.months == 12 && !fields[f].time.has_ordinals) column.unit = TimeUnit::years;
    switch (column.format.kind) {
      case ColumnKind::number:
      case ColumnKind::date:
        fit_numeric(fields[f], statistics[f], column);
        break;
      case ColumnKind::category:
        column.indices = choices.categories == "indices";
        fit_categories(fields[f], statistics[f], training.size(), column);
        if (fields[f].may_be_amounts && !column.indices)
          fit_amounts(fields[f], statistics[f], column);
        break;
      case ColumnKind::text:
        column.scaled_norm = scaled_norm_of(fields[f], classes);
        if (column.format.has_indicators) {
          fit_categories(fields[f], statistics[f], training.size(), column);
        }
        break;
      case ColumnKind::points:
        column.points =
            std::make_shared<const dataset::NamedPoints>(choices.points.at(column.name));
        break;
      default:
        break;
    }
    if (column.width() > 0) out.push_back(std::move(column));
  }
  return out;
}

}  // namespace spiraltorch::table
