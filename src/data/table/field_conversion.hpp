// Reading a packed column as another kind, such as numbers as categories. Kinds are inferred from a
// table's own rows, so a new table may have other ones than the table that a model was trained on.
#pragma once

#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "data/table/packed.hpp"

namespace spiraltorch::table {

/// Converts the values of one field to the format that a model has for its column.
class FieldConversion {
 public:
  /// `known` are the model's categories or classes. Returns nothing if the values cannot be read in
  /// that format.
  [[nodiscard]] static std::optional<FieldConversion> find(const Field& from,
                                                           const CellFormat& format,
                                                           const std::vector<std::string>& known);

  /// Describes the converted values. It has the names of numbers once they have been converted.
  [[nodiscard]] Field& field() noexcept { return to_; }
  /// Writes the value of `record` to its offset in `converted`.
  void convert(const char* record, char* converted);

 private:
  FieldConversion(const Field& from, const CellFormat& format);
  [[nodiscard]] bool read_names();
  void index_numbers(const std::vector<std::string>& known);
  [[nodiscard]] std::int32_t name_of(double number);
  void convert_name(std::int32_t name, char* to) const;

  const Field* from_;
  Field to_;
  std::vector<double> values_;          // for each name; NaN if the model takes it as missing
  std::vector<double> missing_values_;  // the model's markers that are numbers
  std::unordered_map<double, std::optional<std::string>> spellings_;  // of known names, if unique
  NgramEncoder texts_{kTextWidth};
};

}  // namespace spiraltorch::table
