#include "data/table/year_window.hpp"

#include <algorithm>
#include <vector>

namespace spiraltorch::table {

void YearWindow::add(const Moment& moment) {
  if (!moment.day) return;
  const int year = year_of(moment.seconds);
  if (moment.has_short_year) {
    short_years_.insert(year);
  } else if (year >= kLeastFirstYear && year < kUsualFirstYear + 100) {  // others fit no window
    full_years_.insert(year);
  }
}

std::pair<int, int> YearWindow::range(int first_year) const {
  std::vector<int> years(full_years_.begin(), full_years_.end());
  for (const int year : short_years_) years.push_back(year_in_window(year, first_year));
  const auto [earliest, latest] = std::ranges::minmax(years);
  return {earliest, latest};
}

int YearWindow::spare_years(int first_year) const {
  const auto [earliest, latest] = range(first_year);
  return std::max(99 - (latest - earliest), 0);
}

int YearWindow::first_year() const {
  if (short_years_.empty() && full_years_.empty()) return kUsualFirstYear;
  const int own = own_first_year();
  const auto [earliest, latest] = range(own);
  if (!short_years_.empty() && latest - earliest > 99) return own;
  return std::clamp((earliest + latest + 1) / 2 - 50, kLeastFirstYear, kMostFirstYear);
}

int YearWindow::own_first_year() const {
  if (short_years_.empty()) return kUsualFirstYear;

  // Find the latest run of windows that leave the most years spare.
  int most = spare_years(kUsualFirstYear), from = kUsualFirstYear, to = kUsualFirstYear;
  for (int first = kUsualFirstYear - 1; first >= kLeastFirstYear; --first) {
    const int spare = spare_years(first);
    if (spare > most) {
      most = spare;
      from = to = first;
    } else if (spare == most && first + 1 == from) {
      from = first;
    }
  }

  // A slightly shorter span proves nothing: dates of 2024 and a placeholder of 1970 have one.
  return most > 2 * spare_years(kUsualFirstYear) ? (from + to) / 2 : kUsualFirstYear;
}

}  // namespace spiraltorch::table
