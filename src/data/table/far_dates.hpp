// Dates that lie centuries from all others, such as the 9999-12-31 of an open end. On a linear
// scale they would make the other dates indistinguishable.
#pragma once

#include <optional>
#include <vector>

namespace spiraltorch::table {

/// Moves far dates close to the ordinary ones, and keeps their order. All numbers are seconds.
struct FarDates {
  double earliest = 0.0;   ///< of the ordinary training dates
  double latest = 0.0;     ///< of the same dates
  double deviation = 0.0;  ///< of the same dates

  /// Finds the ordinary dates among those of the training, which are connected to the median by
  /// gaps below two centuries. Returns nothing unless `least` or `most` of the table is far.
  [[nodiscard]] static std::optional<FarDates> find(std::vector<double> dates, double least,
                                                    double most);
  /// Returns a date as it is, unless it lies two centuries outside the ordinary ones.
  [[nodiscard]] double compressed(double date) const;
};

}  // namespace spiraltorch::table
