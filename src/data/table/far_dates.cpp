#include "data/table/far_dates.hpp"

#include <algorithm>
#include <cmath>

#include "data/table/date_cell.hpp"

namespace spiraltorch::table {
namespace {

constexpr double kCentury = 36524.25 * kDay;
constexpr double kLeastFarGap = 2 * kCentury;

}  // namespace

double FarDates::compressed(double date) const {
  const double edge = std::clamp(date, earliest, latest);
  const double distance = std::abs(date - edge);
  if (distance <= kLeastFarGap) return date;
  return edge + std::copysign(deviation * std::log(distance / kCentury), date - edge);
}

}  // namespace spiraltorch::table
