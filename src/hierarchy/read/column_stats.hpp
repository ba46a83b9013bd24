#pragma once

#include <optional>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "io/table_head.hpp"

/// Statistics of the columns in the first records of a table: types, distinct values, and the
/// inclusion and functional dependencies between columns. Titles play no part here.
namespace spiraltorch::read {

/// Whether a value is a date such as 2020-01-31, 31/1/2020 or 31.1.2020, perhaps with a time.
[[nodiscard]] bool is_date(std::string_view value);

/// The part of a table that detection uses. By default it uses each distinct record once, so that a
/// repeated row changes nothing.
struct TableView {
  std::vector<std::size_t> hidden{};  ///< columns to treat as untitled and unusable
  std::optional<std::size_t> key{};   ///< use only the first record for each value of this column
  bool has_all_rows = false;          ///< include repeated rows, for layouts in which order matters
};

class ColumnStats {
 public:
  struct Column {
    std::size_t filled = 0;  ///< records with a value
    std::size_t distinct = 0;
    bool whole = false;    ///< all are whole numbers, "2.0" included
    bool numbers = false;  ///< all are numbers
    bool signs = false;    ///< all are punctuation, such as "|" or "->"
  };

  /// Computes the statistics of the records from `first` on.
  ColumnStats(const io::TableHead& sample, std::size_t first, const TableView& view = {});

  [[nodiscard]] std::size_t rows() const noexcept { return records_.size(); }
  /// The number of a row's record in the sample.
  [[nodiscard]] std::size_t record(std::size_t row) const noexcept { return records_[row]; }
  [[nodiscard]] const Column& operator[](std::size_t column) const { return columns_[column]; }
  /// A cell as it is written, without the white space around it.
  [[nodiscard]] std::string_view cell(std::size_t row, std::size_t column) const noexcept {
    return sample_.value(records_[row], column);
  }
  /// Returns a cell's value, with "2.0" normalized to "2" so that columns can be compared.
  [[nodiscard]] std::string_view value(std::size_t row, std::size_t column) const noexcept;
  /// The value, if it is a whole number of at most nine digits without a sign.
  [[nodiscard]] std::optional<std::size_t> small_number(std::size_t row, std::size_t column) const;

  template <class Predicate>
  [[nodiscard]] bool any_row(Predicate&& holds) const {
    for (std::size_t r = 0; r < rows(); ++r) {
      if (holds(r)) return true;
    }
    return false;
  }
  template <class Predicate>
  [[nodiscard]] bool any_value(std::size_t column, Predicate&& holds) const {
    return any_row([&](std::size_t r) { return holds(value(r, column)); });
  }
  template <class Predicate>
  [[nodiscard]] std::size_t count_rows(Predicate&& holds) const {
    std::size_t out = 0;
    for (std::size_t r = 0; r < rows(); ++r) out += holds(r) ? 1 : 0;
    return out;
  }
  [[nodiscard]] std::size_t count(std::size_t column, std::string_view wanted) const {
    return count_rows([&](std::size_t r) { return value(r, column) == wanted; });
  }

  /// Whether no value appears in the column twice, and no record lacks one.
  [[nodiscard]] bool is_key(std::size_t column) const {
    return columns_[column].distinct == rows();
  }
  /// Whether a column is a key except for a few repeated records, as in a job share.
  [[nodiscard]] bool is_nearly_key(std::size_t column) const {
    return columns_[column].filled == rows() && 5 * columns_[column].distinct >= 4 * rows();
  }
  /// Whether at least 90% of the records have a value.
  [[nodiscard]] bool is_filled(std::size_t column) const {
    return 10 * columns_[column].filled >= 9 * rows();
  }
  [[nodiscard]] bool holds_dates(std::size_t column) const;
  /// Whether some record has no value, or one that means "no parent".
  [[nodiscard]] bool marks_roots(std::size_t column) const;

  /// Returns the fraction of the column's distinct values that also appear in `among`. Root marks
  /// are not counted.
  [[nodiscard]] double found(std::size_t column, std::size_t among) const;
  /// Whether all of the column's values appear in `among`, except for one word that occurs in a few
  /// records. That word may mark the roots, like "XX" or "Board".
  [[nodiscard]] bool is_found_but_for_mark(std::size_t column, std::size_t among) const;
  [[nodiscard]] bool overlap(std::size_t one, std::size_t other) const {
    return found(one, other) > 0 || found(other, one) > 0;
  }
  /// Whether some record has the same name in both columns, such as the city and state of New York.
  [[nodiscard]] bool has_equal_cells(std::size_t one, std::size_t other) const;
  /// Tests a functional dependency: whether each value of `column` occurs with one value of `of`,
  /// for 90% of the records or values. The tolerance allows a name such as "Other" under several
  /// parents.
  [[nodiscard]] bool determines(std::size_t column, std::size_t of) const;
  [[nodiscard]] bool is_one_to_one(std::size_t one, std::size_t other) const {
    return determines(one, other) && determines(other, one);
  }
  /// Maps each value of a column to the value of `to` in its first record.
  [[nodiscard]] std::unordered_map<std::string_view, std::string_view> map_values(
      std::size_t column, std::size_t to) const;
  /// Maps each value that extends another by a step to that one: "Assets:Cash" to "Assets".
  [[nodiscard]] std::unordered_map<std::string_view, std::string_view> map_extensions(
      std::size_t column) const;
  /// Returns the first value of a column that occurs with several values of `of`.
  [[nodiscard]] std::optional<std::string_view> find_conflict(std::size_t column,
                                                              std::size_t of) const;

 private:
  const io::TableHead& sample_;
  std::vector<std::size_t> records_;
  std::vector<Column> columns_;
  std::vector<std::unordered_set<std::string_view>> sets_;
};

}  // namespace spiraltorch::read
