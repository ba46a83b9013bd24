#include "data/table/far_dates.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <span>

#include "data/table/date_cell.hpp"

namespace spiraltorch::table {
namespace {

constexpr double kCentury = 36524.25 * kDay;
constexpr double kLeastFarGap = 2 * kCentury;

double deviation_of(std::span<const double> dates) {
  const auto count = static_cast<double>(dates.size());
  const double mean = std::accumulate(dates.begin(), dates.end(), 0.0) / count;
  double squares = 0.0;
  for (const double date : dates) squares += (date - mean) * (date - mean);
  return std::sqrt(squares / count);
}

}  // namespace

std::optional<FarDates> FarDates::find(std::vector<double> dates, double least, double most) {
  if (dates.empty() || most - least <= kLeastFarGap) return {};

  // Each date counts once, since most rows may have the placeholder.
  std::ranges::sort(dates);
  dates.erase(std::unique(dates.begin(), dates.end()), dates.end());
  auto first = dates.begin() + std::ssize(dates) / 2, last = first;
  while (first != dates.begin() && *first - first[-1] <= kLeastFarGap) --first;
  while (last + 1 != dates.end() && last[1] - *last <= kLeastFarGap) ++last;

  const bool has_far_date = *first - least > kLeastFarGap || most - *last > kLeastFarGap;
  if (!has_far_date || first == last) return {};
  return FarDates{*first, *last, deviation_of({first, last + 1})};
}

double FarDates::compressed(double date) const {
  const double edge = std::clamp(date, earliest, latest);
  const double distance = std::abs(date - edge);
  if (distance <= kLeastFarGap) return date;
  return edge + std::copysign(deviation * std::log(distance / kCentury), date - edge);
}

}  // namespace spiraltorch::table
