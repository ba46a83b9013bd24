// Converts a packed column to another kind, such as numbers to categories. This is needed because
// kinds are inferred from each table's own rows, and may differ between a new table and the
// training table.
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

  /// Returns the field that describes the converted values. When a number is converted to a name,
  /// the name is added to this field.
  [[nodiscard]] Field& field() noexcept { return to_; }
  /// Converts the field's value in `record`, and writes it at the field's offset in `converted`.
  void convert(const char* record, char* converted);

 private:
  FieldConversion(const Field& from, const CellFormat& format);
  /// Whether the field has two-digit years that the model reads in other centuries.
  [[nodiscard]] bool has_other_window() const;
  [[nodiscard]] bool read_names();
  void index_numbers(const std::vector<std::string>& known);
  [[nodiscard]] std::int32_t name_of(double number);
  void convert_name(std::int32_t name, char* to) const;

  const Field* from_;
  Field to_;
  // the numeric value of each name; NaN if the model treats it as missing
  std::vector<double> values_;
  std::vector<double> missing_values_;  // the model's numeric missing-value markers
  // Maps a number to the known name with that value, if the name is unique.
  std::unordered_map<double, std::optional<std::string>> spellings_;
  NgramEncoder texts_{kTextWidth};
};

}  // namespace spiraltorch::table
