// Chooses the hundred years that the two-digit years of a column name.
#pragma once

#include <set>
#include <utility>

#include "data/table/date_cell.hpp"

namespace spiraltorch::table {

class YearWindow {
 public:
  void add(const Moment& moment);
  /// Returns the first year of the window that is centred on the dates.
  [[nodiscard]] int first_year() const;
  /// Returns the window in which the dates themselves are read: the usual one, unless that tears
  /// them apart. It is then centred on the reading with the shortest span.
  [[nodiscard]] int own_first_year() const;

 private:
  /// Returns the earliest and the latest year of the dates in a window.
  [[nodiscard]] std::pair<int, int> range(int first_year) const;
  /// Returns how many years of a window are left beside the span of the dates.
  [[nodiscard]] int spare_years(int first_year) const;

  std::set<int> short_years_, full_years_;
};

}  // namespace spiraltorch::table
