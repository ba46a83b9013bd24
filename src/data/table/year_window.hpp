// Chooses the hundred years that the two-digit years of a column name.
#pragma once

#include <set>

#include "data/table/date_cell.hpp"

namespace spiraltorch::table {

class YearWindow {
 public:
  void add(const Moment& moment);
  /// Returns the usual first year, unless that window tears the dates apart. The window is then
  /// centred on the reading with the shortest span.
  [[nodiscard]] int first_year() const;

 private:
  /// Returns how many years of a window are left beside the span of the dates.
  [[nodiscard]] int spare_years(int first_year) const;

  std::set<int> short_years_, full_years_;
};

}  // namespace spiraltorch::table
