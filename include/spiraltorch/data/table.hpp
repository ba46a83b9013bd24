// Reading a raw table for training, with inference of its column types.
#pragma once

#include <cstdint>
#include <iosfwd>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/kept.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/data/data_loader.hpp"
#include "spiraltorch/data/sources.hpp"
#include "spiraltorch/data/table_encoding.hpp"

namespace spiraltorch::dataset {

/// Overrides for `from_table`. What is not given is inferred from the cells.
struct TableChoices {
  std::map<std::string, ColumnKind> kinds{};  ///< column types by name
  std::vector<std::string> skip{};            ///< columns that are not used as inputs
  std::optional<std::string> weight{};        ///< the column of sample weights
  std::optional<std::string> task{};          ///< "classes" or "number": the target's type
  /// How categories are encoded: "indicators" (one-hot), or "indices" for an `Embedding`.
  std::string categories = "indicators";
  /// The columns to encode as vectors, each with the vectors to use.
  std::map<std::string, NamedPoints> points{};
  std::vector<std::string> gaps{};  ///< further texts that mark a missing value
  /// The order of day, month and year in dates such as 03/04/21: "dmy", "mdy" or "ymd".
  std::optional<std::string> dates{};
  /// The maximum number of columns that sparse input may have, since it is converted to dense rows.
  std::int64_t most_columns = 4096;
  // How the file is read; see `TableOptions`.
  std::optional<char> delimiter{};
  std::optional<bool> header{};
  std::optional<char> decimal{};
  std::optional<std::string> encoding{};
  /// Whether "NA", "null", "?" and the like are missing values in columns of classes, categories
  /// and texts. In columns of numbers and dates, they always count as missing.
  bool default_gaps = true;
};

/// The inferred type of a column, and its statistics.
struct TableColumn {
  std::string name;
  ColumnKind kind = ColumnKind::number;
  std::int64_t gaps = 0;                ///< the number of missing values
  std::vector<std::string> examples{};  ///< its first distinct values
  std::string why{};                    ///< the reason for `kind`, such as "3 different texts"
};

/// Returns the text that `operator<<` prints.
[[nodiscard]] SPIRALTORCH_API std::string to_text(const TableColumn& column);

/// A table that has been read once. Its training data is held in memory or, if large, in an unnamed
/// temporary file that allows random access.
class SPIRALTORCH_API Table {
 public:
  struct State;
  explicit Table(std::shared_ptr<const State> state) noexcept;

  /// Returns the number of rows with a target.
  [[nodiscard]] std::int64_t rows() const noexcept;
  /// Returns the number of rows that were dropped, with a warning, because their target is missing.
  [[nodiscard]] std::int64_t left_out() const noexcept;
  /// Returns all columns but the target.
  [[nodiscard]] const std::vector<TableColumn>& columns() const& noexcept;
  [[nodiscard]] std::vector<TableColumn> columns() const&& { return columns(); }
  /// Returns the name of the target column.
  [[nodiscard]] const std::string& target() const noexcept SPIRALTORCH_BOUND;
  /// Returns the names of the classes; empty if the target is a number.
  [[nodiscard]] const std::vector<std::string>& classes() const& noexcept;
  [[nodiscard]] std::vector<std::string> classes() const&& { return classes(); }
  /// Returns the name of the column with the rows' weights, if there is one.
  [[nodiscard]] const std::optional<std::string>& weight() const noexcept SPIRALTORCH_BOUND;

  /// Returns all rows, with an encoding fitted to all of them.
  [[nodiscard]] DataLoader loader() const;
  /// Splits into training rows and round(share·rows) validation rows, drawn by `seed` as in
  /// `DataLoader::holdout`. `stratify` preserves the class proportions, and is the default for
  /// classes. Copies of a row stay on one side. The encoding is fitted to the training rows alone.
  [[nodiscard]] std::pair<DataLoader, DataLoader> holdout(double share, std::uint64_t seed = 0,
                                                          std::optional<bool> stratify = {}) const;
  /// Splits into the given rows and all others. The encoding is fitted to the given rows.
  [[nodiscard]] std::pair<DataLoader, DataLoader> parts(List<std::int64_t> train) const;

  /// Returns a line for the table, and one for each column with its kind, missing values, examples
  /// and the reason for its kind.
  [[nodiscard]] std::string repr() const;

 private:
  detail::Kept<const State> state_;
};

/// Reads a table and infers its column types: numbers (also "1,250.00", "$980", "45%"), categories,
/// dates, texts and missing values. Delimiter, encoding, compression and format (CSV, workbook,
/// JSON, LIBSVM) are detected. If the table is ambiguous, the exception names the option that
/// resolves the ambiguity. Dropped rows, and choices without effect, give a warning.
///
/// @code
///   const Table table = from_table("penguins.csv", "species");
///   const auto [train, check] = table.holdout(0.2);
/// @endcode
[[nodiscard]] SPIRALTORCH_API Table from_table(const std::string& path, const Column& target,
                                               const TableChoices& choices = {});
[[nodiscard]] SPIRALTORCH_API Table from_table(std::istream& in, const Column& target,
                                               const TableChoices& choices = {});
[[nodiscard]] SPIRALTORCH_API Table from_table(const ColumnBatch& rows, const Column& target,
                                               const TableChoices& choices = {});
/// Reads Arrow record batches. It takes ownership of the stream, and releases it even if it throws.
[[nodiscard]] SPIRALTORCH_API Table from_table(ArrowArrayStream* rows, const Column& target,
                                               const TableChoices& choices = {});

}  // namespace spiraltorch::dataset
