// Reading the classifier's examples from a table.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/long_call.hpp"
#include "classify/training.hpp"
#include "io/table.hpp"

namespace spiraltorch::classify {

/// Reads the records of a table as examples.
class TableReader {
 public:
  /// How many labels a row has.
  enum class Labels : std::uint8_t { none, one, several };
  /// The columns default to those that `model` was trained on, in the same order.
  TableReader(const char* op, const std::string& path, PathColumns columns, const Model* model,
              Labels labels);

  /// Reads the weights from this column, unless another is given, the table lacks it, or it has
  /// another role.
  void prefer_weights(const std::string& name);
  [[nodiscard]] const std::optional<std::string>& weight_column() const { return columns_.weight; }

  /// Reads the next example; false at the end. Its texts are valid until the next call.
  bool next(Example& out);
  /// Without label columns, empty rows are examples too, so that
  /// predictions keep their rows' positions. They have no features and no `record`.
  [[nodiscard]] bool is_empty_row() const { return is_empty_row_; }
  [[nodiscard]] const io::Table& record() const { return *table_; }
  /// The column names so far; later JSON objects may add keys.
  [[nodiscard]] const std::vector<std::string>& names() const;
  /// The columns, with patterns expanded.
  [[nodiscard]] PathColumnNames column_names() const {
    return {columns_.text, columns_.label, columns_.features};
  }

 private:
  [[nodiscard]] std::vector<std::size_t> places_of(const char* what,
                                                   const std::vector<std::string>& wanted,
                                                   bool must_exist) const;
  [[nodiscard]] bool is_predicting() const { return labels_wanted_ == Labels::none; }
  void name_columns();
  /// Advances to the next record that is not a repeated header.
  bool next_record();
  void read_record(Example& out) const;
  void count_lines();
  void warn_of_columns() const;
  void warn_of_omissions() const;
  void find_columns(bool must_exist);
  [[nodiscard]] double number(std::string_view cell, std::size_t place) const;
  void add_features(std::size_t place, std::vector<float>& out) const;

  const char* op_;
  PathColumns columns_;
  Labels labels_wanted_;
  LongCall call_;
  std::unique_ptr<io::Table> table_;
  std::vector<std::string> header_, patterns_;
  std::vector<std::size_t> texts_, labels_, features_, weights_;
  std::size_t known_names_ = 0;
  std::int64_t records_ = 0, last_line_ = 0, blank_lines_ = 0;  // so far, including the header
  std::int64_t dropped_rows_ = 0, rulings_ = 0, repeated_headers_ = 0;
  bool skips_headers_ = false;
  bool is_ahead_ = false;  // the current record has not been returned yet
  bool is_empty_row_ = false;
};

}  // namespace spiraltorch::classify
