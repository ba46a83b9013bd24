// The compression of dates that lie centuries from all others, as stored encodings of format
// version 5 define it.
#pragma once

namespace spiraltorch::table {

/// Moves far dates close to the ordinary ones, and keeps their order. All numbers are seconds.
struct FarDates {
  double earliest = 0.0;   ///< of the ordinary training dates
  double latest = 0.0;     ///< of the same dates
  double deviation = 0.0;  ///< of the same dates

  /// Returns a date as it is, unless it lies two centuries outside the ordinary ones.
  [[nodiscard]] double compressed(double date) const;
};

}  // namespace spiraltorch::table
