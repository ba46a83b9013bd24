// The rules for parsing the cells of a column, and for recognising missing values.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "data/table/date_cell.hpp"
#include "spiraltorch/data/table_encoding.hpp"

namespace spiraltorch::table {

using dataset::ColumnKind;

/// Whether a text marks a missing value: "", "?", "NA", "nan", "inf", "null", "#DIV/0!", and unless
/// `signs` also "-" and ".".
[[nodiscard]] bool is_usual_missing(std::string_view text, bool signs);
/// Whether a text is one of the caller's markers of missing values. "-999" also matches "-999.0",
/// as data frames write it. With `by_value` any spelling of the same number matches.
[[nodiscard]] bool is_given_missing(std::string_view text,
                                    std::span<const std::string> missing_values, bool by_value);

/// The rules by which the cells of a column are read, in training and in prediction. They are
/// stored with a model, and each sees one cell alone.
struct CellFormat {
  ColumnKind kind = ColumnKind::skip;
  char decimal = '.';
  bool fixed_decimal = false;  ///< new rows cannot have the other mark
  DateOrder order = DateOrder::day_first;
  bool numeric = false;   ///< the names of the categories are numbers
  bool integers = false;  ///< they are plain whole numbers, so "1.00" is "1"
  bool by_value = false;  ///< names that are equal as doubles are one, as in format version 1
  bool signs = false;     ///< "-" and "." are values, as "+" is
  bool literal = false;   ///< "NA" and the other usual markers are values
  std::vector<std::string> missing_values{};  ///< further markers of missing values
  double smallest = 0.0;                      ///< the range of magnitudes in the training table
  double largest = 0.0;

  [[nodiscard]] bool has_names() const noexcept {
    return kind == ColumnKind::category || kind == ColumnKind::points;
  }
  [[nodiscard]] char other_decimal() const noexcept { return decimal == '.' ? ',' : '.'; }
  [[nodiscard]] bool is_missing(std::string_view text) const;
  /// The category or point that a cell names. `typed`: its format stores it as a number.
  [[nodiscard]] std::string name_of(std::string_view text, bool typed) const;
  /// Sets `smallest` and `largest` for numbers in [least, most].
  void set_range(double least, double most) noexcept;
  /// Whether a number is closer to the training range when scaled by 1000, as after a misread
  /// decimal mark.
  [[nodiscard]] bool is_far(double number) const noexcept;
};

}  // namespace spiraltorch::table
