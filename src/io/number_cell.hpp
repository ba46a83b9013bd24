#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

/// Parses formatted numbers in table cells: thousands separators, currencies and percentages.
namespace spiraltorch::table {

/// Parses a finite number such as "1,250.00", "$980", "45%" (0.45), "(3.50)" (−3.5) or "1 250".
/// `decimal` is '.' or ','. The other mark, spaces and apostrophes are thousands separators.
[[nodiscard]] std::optional<double> read_number(std::string_view text, char decimal);

/// Whether exactly three digits follow the last point or comma, which may then separate thousands.
[[nodiscard]] bool may_have_thousands(std::string_view text) noexcept;

/// Returns "7" for "7", "7.0" and "7,0", as data frames with missing values write integers. Nothing
/// for other text, such as "007", "+7" and "7.5".
[[nodiscard]] std::optional<std::string_view> plain_integer(std::string_view text) noexcept;

/// Like `plain_integer`, and also accepts integers printed as floats: "7.00", "7.000000e+00".
[[nodiscard]] std::optional<std::string> printed_integer(std::string_view text, char decimal);

/// Normalises a numeral: a decimal comma becomes a point, and a final ".0" is dropped. Other text,
/// "007", "1.10" and long ids are unchanged.
[[nodiscard]] std::string plain_numeral(std::string_view text);

/// Returns the canonical name of a value that the file format stores as a number: "7" for 7.0, and
/// "100000" for 1e+05.
[[nodiscard]] std::string name_of_number(std::string_view text);

/// Whether a double represents every integer of this magnitude exactly.
[[nodiscard]] bool is_exact(double number) noexcept;

/// Parses "true" and "false", in any case, as 1 and 0. Nothing for other text.
[[nodiscard]] std::optional<double> read_truth(std::string_view text);

/// Whether the text begins or ends with a currency symbol or code.
[[nodiscard]] bool names_money(std::string_view text) noexcept;

/// Infers a column's decimal mark from its cells.
class DecimalEvidence {
 public:
  /// Adds `count` cells with this text.
  void add(std::string_view text, std::size_t count);

  /// The decimal mark that some cells require; 0 if none does, or if they contradict each other.
  [[nodiscard]] char sure() const noexcept;
  /// Whether no cell requires one of the two marks.
  [[nodiscard]] bool silent() const noexcept { return points_ == 0 && commas_ == 0; }
  /// Returns the decimal mark that most cells require. If all cells with a mark are ambiguous, the
  /// other cells decide: it is a point for money or if all plain integers are below 1000, a comma
  /// if they are all larger, and otherwise 0.
  [[nodiscard]] char likely() const noexcept;
  /// An ambiguous cell such as "1,234", or an empty text if there was none.
  [[nodiscard]] std::string_view doubtful() const noexcept { return doubtful_; }

 private:
  std::size_t points_ = 0;  // cells that are numbers only with a decimal point
  std::size_t commas_ = 0;
  std::size_t small_ = 0;  // integers below 1000 without any mark
  std::size_t large_ = 0;  // larger integers without any mark
  bool money_ = false;
  std::string doubtful_;
};

}  // namespace spiraltorch::table
