// Statistics of one column over a table's first rows: its distinct values, and how many of them
// parse as numbers, dates or text of several words. Type inference chooses the column's kind from
// this profile.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "data/table/date_cell.hpp"
#include "data/table/rows.hpp"
#include "io/number_cell.hpp"
#include "spiraltorch/data/table.hpp"

namespace spiraltorch::table {

/// The statistics of one column over the first rows.
class ColumnProfile {
 public:
  /// With `literal`, the usual markers of missing values count as values.
  ColumnProfile(const NamedRows& rows, std::size_t column, const dataset::TableChoices& choices,
                bool literal);

  /// Returns the distinct values in order of first appearance, each with its row count.
  [[nodiscard]] const std::vector<std::pair<std::string_view, std::size_t>>& values() const {
    return values_;
  }
  [[nodiscard]] std::size_t filled() const noexcept { return filled_; }
  [[nodiscard]] bool signs() const noexcept { return signs_; }

  /// Whether all values but a few words are dates.
  [[nodiscard]] bool dates() const noexcept { return dates_; }
  /// Whether that is so only with the forms of `in_usual_form`.
  [[nodiscard]] bool rare_dates() const;
  /// The first value among the dates that names no day, such as "0000-00-00"; empty if there is
  /// none.
  [[nodiscard]] std::string_view impossible_date() const noexcept { return impossible_date_; }
  [[nodiscard]] const DateEvidence& order() const noexcept { return order_; }

  [[nodiscard]] bool numbers() const noexcept { return filled_ > 0 && numbers_ == filled_; }
  /// Whether all values are numbers as programs print them, such as "-12.5" and "1.5e-07".
  [[nodiscard]] bool plain() const noexcept { return plain_; }
  /// Whether all values are numbers, apart from a few words or a small fraction of the cells.
  [[nodiscard]] bool mostly_numbers() const noexcept;
  /// Returns the number of rows that contain a number.
  [[nodiscard]] std::size_t number_rows() const noexcept { return numbers_; }
  [[nodiscard]] bool whole() const noexcept { return whole_; }
  /// Whether all numbers are plain whole numbers, such as "7" and "7.0" but not "007".
  [[nodiscard]] bool integers() const noexcept { return integers_; }
  /// Whether some number has more digits than a double holds exactly.
  [[nodiscard]] bool inexact() const noexcept { return inexact_; }
  [[nodiscard]] const DecimalEvidence& decimal() const noexcept { return decimal_; }
  /// Parses a value as a number. Values that the file format stores as numbers always use a decimal
  /// point, whatever `decimal` is.
  [[nodiscard]] std::optional<double> number(std::string_view value, char decimal) const;
  /// Whether the values look like a row index: ascending integers, which may restart as in
  /// concatenated frames.
  [[nodiscard]] bool counts_rows() const;

  /// Whether most values have several words.
  [[nodiscard]] bool several_words() const noexcept { return 2 * multi_word_ > filled_; }
  /// Whether most distinct values have five words or more.
  [[nodiscard]] bool long_texts() const;
  /// Returns a remark on the first other value, if most rows have numbers or most have dates.
  [[nodiscard]] std::string describe_misfit() const;
  /// Returns the index of the first record that contains `value`.
  [[nodiscard]] std::size_t record_of(std::string_view value) const;

 private:
  void profile_numbers();
  void profile_dates(DateOrder other_order);
  [[nodiscard]] bool is_typed(std::string_view value) const {
    return typed_ || typed_values_.contains(value);
  }

  const NamedRows& rows_;
  std::size_t column_;
  std::vector<std::pair<std::string_view, std::size_t>> values_;
  std::size_t filled_ = 0;      // rows with a value
  std::size_t numbers_ = 0;     // rows with a number
  std::size_t words_ = 0;       // distinct non-numeric values without a digit
  std::size_t malformed_ = 0;   // rows with a non-numeric value that has digits
  std::size_t multi_word_ = 0;  // rows with several words
  bool signs_ = false;
  bool plain_ = false;
  bool whole_ = true;
  bool dates_ = false;
  bool integers_ = true;
  bool inexact_ = false;
  bool typed_ = true;  // the file format stores all values as numbers
  // The values that the file format stores as numbers, if `typed_` is false.
  std::unordered_set<std::string_view> typed_values_;
  DecimalEvidence decimal_;
  DateEvidence order_;
  std::string_view impossible_date_;
};

}  // namespace spiraltorch::table
