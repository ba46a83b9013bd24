// The rules for parsing the cells of a column, and for recognising missing values.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "data/table/date_cell.hpp"
#include "spiraltorch/data/table_encoding.hpp"

namespace spiraltorch::table {

using dataset::ColumnKind;

/// Returns whether a text is a standard missing-value marker: "", "?", "NA", "nan", "inf", "null"
/// or "#DIV/0!". Unless `signs` is set, "-" and "." are markers too.
[[nodiscard]] bool is_usual_missing(std::string_view text, bool signs);
/// Whether a text is one of the caller's markers of missing values. "-999" also matches "-999.0",
/// as data frames write it. With `by_value` any spelling of the same number matches.
[[nodiscard]] bool is_given_missing(std::string_view text,
                                    std::span<const std::string> missing_values, bool by_value);

/// The rules for parsing a column's cells, in training and in prediction. They are stored with the
/// model, and each rule depends only on the cell being parsed.
struct CellFormat {
  ColumnKind kind = ColumnKind::skip;
  char decimal = '.';
  bool fixed_decimal = false;  ///< new rows must use the same decimal mark
  DateOrder order = DateOrder::day_first;
  int first_year = kUsualFirstYear;  ///< of the hundred that two-digit years name
  bool numeric = false;              ///< the names of the categories are numbers
  bool integers = false;  ///< the category names are plain integers, so "1.00" is read as "1"
  bool by_value = false;  ///< names that are equal as doubles are merged, as in format version 1
  bool signs = false;     ///< "-" and "." are ordinary values like "+", not missing values
  bool literal = false;   ///< "NA" and the other standard missing-value markers are ordinary values
  bool has_indicators = false;  ///< a text is a category too, whose indicators follow its n-grams
  bool composes = false;  ///< names and texts are read in NFC and -0 as 0, as from version 7 on
  bool has_rare_dates = false;                ///< the forms of `in_usual_form` are dates too
  bool has_impossible_dates = false;          ///< dates such as "0000-00-00" are missing values
  std::vector<std::string> missing_values{};  ///< further markers of missing values
  double smallest = 0.0;                      ///< the range of magnitudes in the training table
  double largest = 0.0;

  [[nodiscard]] bool has_names() const noexcept {
    return kind == ColumnKind::category || kind == ColumnKind::points;
  }
  [[nodiscard]] char other_decimal() const noexcept { return decimal == '.' ? ',' : '.'; }
  [[nodiscard]] bool is_missing(std::string_view text) const;
  /// Returns a name or a text in the column's Unicode form.
  [[nodiscard]] std::string normalised(std::string_view text) const;
  /// Parses a date or a time.
  [[nodiscard]] std::optional<Moment> moment_of(std::string_view text) const;
  /// Returns the name of the category or point in a cell. `typed` means that the file format stores
  /// the cell as a number.
  [[nodiscard]] std::string name_of(std::string_view text, bool typed) const;
  /// Sets `smallest` and `largest` for numbers in [least, most].
  void set_range(double least, double most) noexcept;
  /// Returns whether scaling a number up or down by 1000 brings it closer to the training range,
  /// which suggests a misread decimal mark.
  [[nodiscard]] bool is_far(double number) const noexcept;
};

}  // namespace spiraltorch::table
