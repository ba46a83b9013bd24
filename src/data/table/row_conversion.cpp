// Compares encoded rows with a model's encoding, and converts them to it.
#include <algorithm>
#include <cmath>
#include <limits>
#include <numeric>
#include <utility>
#include <vector>

#include "data/table/date_cell.hpp"
#include "data/table/encoding.hpp"
#include "data/table/reencoding.hpp"
#include "spiraltorch/base/format_error.hpp"

namespace spiraltorch {
namespace table {
namespace {

using dataset::TableEncoding;

// Returns whether some years of the given rows were read in another window than the model's.
bool has_years_to_move(const LearntColumn& given, const LearntColumn& own) {
  return given.format.first_year != own.format.first_year && given.encoded_years->has_short;
}

// Years of two digits cannot be moved if they are mixed with full ones, which have to stay.
bool is_convertible(const TableEncoding::State& given, const TableEncoding::State& own) {
  const auto is_given = [&given](const LearntColumn& column) {
    const LearntColumn* other = column_named(given.learnt, column.name);
    return other != nullptr && other->format.kind == column.format.kind &&
           !column.format.has_indicators &&
           !(has_years_to_move(*other, column) && other->encoded_years->has_full) &&
           !other->far_dates && (column.points == nullptr || other->width() == column.width());
  };
  return given.target.classes == own.target.classes && std::ranges::all_of(own.learnt, is_given);
}

double decoded_number(const LearntColumn& column, const float* inputs) {
  const bool has_value = column.deviation > 0.0;
  if (column.missing_values && inputs[has_value ? 1 : 0] != 0) {
    return std::numeric_limits<double>::quiet_NaN();
  }
  return has_value ? column.raw(inputs[0]) : column.median;
}

// Returns a number or a date, whose year of two digits is moved to the model's window.
double in_window(const LearntColumn& given, const LearntColumn& own, double value) {
  // Float32 rounds a date by up to four minutes, which may put January 1 into the year before.
  constexpr double kMostRounding = 240;
  if (!has_years_to_move(given, own) || !std::isfinite(value)) return value;
  return moved_to_window(value + kMostRounding, own.format.first_year) - kMostRounding;
}

// Returns the position in `own` of the category that the inputs of `given` encode.
std::int32_t converted_position(const LearntColumn& given, const LearntColumn& own,
                                const float* inputs) {
  const std::int64_t width = given.width();
  const auto index = static_cast<double>(
      given.indices ? *inputs - 1
                    : static_cast<float>(std::find(inputs, inputs + width, 1.0F) - inputs));
  if (index >= 0 && index < static_cast<double>(given.categories.size())) {
    return own.places().find(given.categories[static_cast<std::size_t>(index)]);
  }
  return !given.indices && given.missing_values && inputs[width - 1] != 0 ? kMissingName : -1;
}

// A mean of rows, such as the baseline of a trace, has indicators between 0 and 1.
bool is_fraction(float indicator) { return indicator > 0 && indicator < 1; }

void convert_category(const LearntColumn& given, const LearntColumn& own, const float* from,
                      float* to) {
  const std::int64_t width = given.width();
  if (given.indices || own.indices || std::none_of(from, from + width, is_fraction)) {
    return encode_name(own, converted_position(given, own, from), to);
  }

  // Add the converted indicators by their fractions. The rest belongs to unknown categories.
  std::vector<float> indicator(static_cast<std::size_t>(width) + 1);
  std::vector<float> converted(static_cast<std::size_t>(own.width()));
  std::fill_n(to, own.width(), 0.0F);
  for (std::int64_t k = 0; k <= width; ++k) {
    const float fraction = k < width ? from[k] : 1 - std::accumulate(from, from + width, 0.0F);
    std::ranges::fill(indicator, 0.0F);
    indicator.data()[k] = 1;
    encode_name(own, converted_position(given, own, indicator.data()), converted.data());
    for (std::size_t j = 0; j < converted.size(); ++j) to[j] += fraction * converted[j];
  }
}

void convert_number(const LearntColumn& given, const LearntColumn& own, const float* from,
                    float* to) {
  const bool has_value = given.deviation > 0.0;
  const float missing = given.missing_values ? from[has_value ? 1 : 0] : 0.0F;
  if (!is_fraction(missing)) {
    return encode_number(own, in_window(given, own, decoded_number(given, from)), to);
  }

  // Mix the mean of the present values with a missing one.
  const double imputed = has_value ? missing * given.standardised(given.median) : 0.0;
  encode_number(own, has_value ? given.raw((from[0] - imputed) / (1 - missing)) : given.median, to);
  std::vector<float> absent(static_cast<std::size_t>(own.width()));
  encode_number(own, std::numeric_limits<double>::quiet_NaN(), absent.data());
  for (std::size_t j = 0; j < absent.size(); ++j) to[j] = std::lerp(to[j], absent[j], missing);
}

}  // namespace

const TableEncoding* stored_encoding(const detail::Preprocessing::Entry& entry) try {
  return entry != nullptr ? &entry->parsed<TableEncoding>() : nullptr;
} catch (const FormatError&) {
  return nullptr;  // the user stores something else under this key
}

}  // namespace table

namespace dataset {

detail::RowEncoding::Match TableEncoding::State::match_with(
    const detail::Preprocessing& model) const {
  const TableEncoding* stored = table::stored_encoding(model.table);
  if (stored == nullptr) return Match::unrelated;
  const State& own = stored->state();
  if (hash == own.hash) return Match::same;
  const TableEncoding* second = table::stored_encoding(model.converted);
  if (second != nullptr && second->state().hash == hash && table::is_convertible(*this, own)) {
    return Match::convertible;
  }
  return target.name == own.target.name && width == own.width ? Match::conflicting
                                                              : Match::unrelated;
}

Tensor TableEncoding::State::converted(const Tensor& rows,
                                       const detail::Preprocessing& model) const {
  const TableEncoding& stored = *table::stored_encoding(model.table);
  const State& own = stored.state();
  const auto values = rows.host();
  Tensor out = Tensor::empty(rows.rows(), own.width, DeviceId{});
  for (std::size_t j = 0; j < own.learnt.size(); ++j) {
    const table::LearntColumn& column = own.learnt[j];
    const table::LearntColumn& given = *table::column_named(learnt, column.name);
    const float* from = values.get() + table::column_named(columns, column.name)->first;
    float* to = static_cast<float*>(host_view(*out.buffer())) + own.columns[j].first;
    for (std::int64_t i = 0; i < rows.rows(); ++i, from += width, to += own.width) {
      if (column.format.kind == ColumnKind::category) {
        table::convert_category(given, column, from, to);
      } else if (column.format.kind == ColumnKind::number ||
                 column.format.kind == ColumnKind::date) {
        table::convert_number(given, column, from, to);
      } else if (column.format.kind == ColumnKind::text) {
        table::encode_text(column, from, given.text_norm(), to);
      } else {
        std::copy_n(from, column.width(), to);
      }
    }
  }
  const std::shared_ptr<const State> encoding(model.table, &own);
  return detail::marked(out.to(rows.device()), {detail::Content::table_rows, {}, encoding});
}

}  // namespace dataset
}  // namespace spiraltorch
