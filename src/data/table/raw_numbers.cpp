#include "data/table/raw_numbers.hpp"

#include <algorithm>
#include <cmath>
#include <vector>

#include "data/table/encoding.hpp"

namespace spiraltorch::table {
namespace {

constexpr std::int64_t kInspectedRows = 64;

// Standardised numbers have a mean square of 1. Rows count as raw only beyond these thresholds,
// which correspond to three standard deviations on average, and seven for a single number.
constexpr double kLeastMeanSquare = 9.0;
constexpr double kLeastSumOfSquares = 49.0;
// For raw rows, standardising must reduce the sum of squares by at least this factor.
constexpr double kLeastRatioOfSquares = 4.0;

}  // namespace

std::optional<std::string> column_of_raw_numbers(const dataset::TableEncoding& encoding,
                                                 const Tensor& rows) {
  if (rows.cols() != encoding.width() || rows.rows() == 0) return {};
  const bool is_short = rows.rows() <= kInspectedRows;
  const auto values = (is_short ? rows : rows.detach().slice({0, kInspectedRows}, {})).host();
  const std::int64_t inspected = std::min(rows.rows(), kInspectedRows);

  // Sum the squares of the numbers as given, and after standardising them as if they were raw.
  double as_given = 0.0, as_raw = 0.0, count = 0.0, largest = 0.0;
  const LearntColumn* furthest = nullptr;
  const std::vector<LearntColumn>& learnt = encoding.state().learnt;
  for (std::size_t j = 0; j < learnt.size(); ++j) {
    const LearntColumn& column = learnt[j];
    if (column.format.kind != dataset::ColumnKind::number || !(column.deviation > 0.0)) continue;
    for (std::int64_t i = 0; i < inspected; ++i) {
      const double x = values.get()[i * rows.cols() + encoding.columns()[j].first];
      if (!std::isfinite(x)) continue;
      as_given += x * x;
      as_raw += column.standardised(x) * column.standardised(x);
      count += 1.0;
      if (std::abs(x) > largest) furthest = &column;
      largest = std::max(largest, std::abs(x));
    }
  }

  const double least =
      std::max({kLeastSumOfSquares, kLeastMeanSquare * count, kLeastRatioOfSquares * as_raw});
  return furthest != nullptr && as_given > least ? std::optional(furthest->name) : std::nullopt;
}

}  // namespace spiraltorch::table
