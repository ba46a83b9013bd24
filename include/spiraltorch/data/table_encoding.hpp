// The fitted transformation of a table's rows into model inputs and targets.
#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/arrow_abi.hpp"
#include "spiraltorch/base/kept.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {
struct TimeColumns;
}  // namespace spiraltorch::detail

namespace spiraltorch::dataset {

/// The type of a table's column.
enum class ColumnKind : std::uint8_t {
  number,
  category,
  date,
  text,
  points,  ///< names of points, such as a hierarchy's nodes
  skip     ///< uninformative, or excluded by the user
};
/// Returns the enumerator's name.
[[nodiscard]] SPIRALTORCH_API std::string_view kind_name(ColumnKind kind) noexcept;
/// Returns the kind of that name, or null.
[[nodiscard]] SPIRALTORCH_API const ColumnKind* find_kind(std::string_view name) noexcept;

/// Named vectors, one in each row of `points`, such as the embedding of a hierarchy's nodes.
struct NamedPoints {
  std::vector<std::string> names;
  Tensor points;
  std::map<std::string, std::int64_t> also{};  ///< aliases, such as labels, and their rows
};

/// A batch of rows, stored as named columns. Each column has one type: floating-point numbers
/// (float32 or double), integers or texts. An empty text is a missing value, and so is a number
/// that is not finite.
///
/// @code
///   ColumnBatch rows;
///   rows.add("age", Tensor(2, 1, {31, 47})).add("town", std::vector<std::string>{"Bonn", "Kiel"});
///   Tensor input = encoding.encode(rows);
/// @endcode
class SPIRALTORCH_API ColumnBatch {
 public:
  /// What a column may hold.
  using Values = std::variant<Tensor, IndexTensor, std::vector<std::string>, std::vector<double>>;

  ColumnBatch() = default;
  /// A cell of a single row, which is a number or a text: {{"age", 31}, {"town", "Bonn"}}.
  using Cell = std::variant<detail::Number, std::string, std::int64_t>;
  ColumnBatch(std::initializer_list<std::pair<std::string, Cell>> row);

  /// Adds a column. Throws `InvalidArgument` if the name is taken, and `InvalidArgument`
  /// (`shape_mismatch`) if the number of rows differs or a tensor has several columns.
  ColumnBatch& add(std::string name, Values values);
  /// Adds a column that mixes numbers and texts. The cells flagged in `numbers` are always parsed
  /// with a decimal point, whatever decimal mark the other cells use. Throws `InvalidArgument`
  /// (`shape_mismatch`) unless there is one flag for each text.
  ColumnBatch& add(std::string name, std::vector<std::string> texts, std::vector<bool> numbers);
  [[nodiscard]] std::int64_t rows() const noexcept { return rows_; }
  [[nodiscard]] const std::vector<std::string>& names() const& noexcept { return names_; }
  [[nodiscard]] std::vector<std::string> names() const&& { return names(); }
  /// Returns whether there is a column of this name.
  [[nodiscard]] bool contains(std::string_view name) const noexcept;
  /// Returns the values of a column by name. Throws `OutOfRange` if there is no such column.
  [[nodiscard]] const Values& operator[](std::string_view name) const SPIRALTORCH_BOUND;
  /// Returns the values of a column by its index, from 0.
  [[nodiscard]] const Values& at(std::size_t column) const SPIRALTORCH_BOUND {
    return values_.at(column);
  }
  /// Returns the `numbers` flags of a column of mixed cells; empty for other columns.
  [[nodiscard]] const std::vector<bool>& numbers(std::size_t column) const SPIRALTORCH_BOUND {
    return numbers_.at(column);
  }

 private:
  friend struct detail::TimeColumns;
  std::vector<std::string> names_;
  std::map<std::string, std::size_t, std::less<>> places_;  // of `names_`
  std::vector<Values> values_;
  std::vector<std::vector<bool>> numbers_;
  std::map<std::string, std::string> time_types_;
  std::int64_t rows_ = 0;
};

/// How one column of a table maps to a range of input columns.
struct EncodedColumn {
  std::string name;
  ColumnKind kind = ColumnKind::number;
  std::int64_t first = 0;  ///< index of its first input column
  std::int64_t width = 0;
  /// The categories of a categorical column, most frequent first. If they were inferred from few
  /// integers, the last input column holds the standardised integer.
  std::vector<std::string> categories{};
  /// Whether the encoding is one input column that holds the category's number, from 1, or 0 for
  /// any other value. It suits an `Embedding` with categories + 1 rows.
  bool indices = false;
};

/// Returns the text that `operator<<` prints.
[[nodiscard]] SPIRALTORCH_API std::string to_text(const EncodedColumn& column);

/// The target column of a table.
struct EncodedTarget {
  std::string name{};
  /// Names of the classes, whose indices are the targets. Empty for a numeric target.
  std::vector<std::string> classes{};
  double mean = 0.0;  ///< The weighted mean of a numeric target over the training rows.
  /// The standard deviation of a numeric target; 1 if all values are equal.
  double deviation = 1.0;
};

/// The mapping from a table's rows to inputs and targets, with everything that was fitted to its
/// values: scales, categories, classes and points. It is stored as JSON in a model's file (metadata
/// "table"), so that predicting needs only that file and the new rows.
///
/// @code
///   const auto [train, check] = from_table("penguins.csv", "species").holdout(0.2);
///   Tensor input = train.encoding()->encode("new-penguins.csv");
/// @endcode
class SPIRALTORCH_API TableEncoding {
 public:
  struct State;
  explicit TableEncoding(std::shared_ptr<const State> state) noexcept;

  /// Returns the number of input columns.
  [[nodiscard]] std::int64_t width() const noexcept;
  /// Returns how each of the table's columns maps to input columns. The references from this
  /// function, `target` and `classes` are valid while any copy of the encoding exists, such as the
  /// one in a model.
  [[nodiscard]] const std::vector<EncodedColumn>& columns() const noexcept;
  /// Returns a name for each column of the input: "age", "town=Bonn", "age is a gap".
  [[nodiscard]] std::vector<std::string> names() const;
  [[nodiscard]] const EncodedTarget& target() const noexcept;
  [[nodiscard]] const std::vector<std::string>& classes() const noexcept;

  /// Encodes new rows as a model input. Columns are found by name, in any order, and others are
  /// ignored. Throws `OutOfRange` if a column is missing, and `FormatError` if a cell is
  /// unreadable. Unseen categories count as "other" or as missing. Each row is encoded
  /// independently of the others.
  [[nodiscard]] Tensor encode(const std::string& path,
                              const std::optional<std::string>& encoding = {}) const;
  [[nodiscard]] Tensor encode(const ColumnBatch& rows) const;
  /// Encodes Arrow record batches. It takes ownership of the stream, and releases it even if it
  /// throws.
  [[nodiscard]] Tensor encode(ArrowArrayStream* rows) const;

  /// Returns a copy that reads all numbers of new rows with this decimal mark, '.' or ','.
  [[nodiscard]] TableEncoding with_decimal(char mark) const;
  /// Returns whether both encodings have the same input columns, scales, categories and classes.
  [[nodiscard]] bool agrees_with(const TableEncoding& other) const;

  /// Returns the encoding as JSON.
  [[nodiscard]] std::string to_json() const;
  /// Parses what `to_json` returned. Throws `FormatError` if the text is anything else.
  [[nodiscard]] static TableEncoding from_json(std::string_view json);
  [[nodiscard]] std::string repr() const;
  [[nodiscard]] const State& state() const noexcept { return *state_; }

 private:
  detail::Kept<const State> state_;
};

}  // namespace spiraltorch::dataset

/// Gives access to the types of a batch's columns of times, by the columns' names. A type is
/// "duration" for seconds, or the frequency of pandas' periods, such as "M".
struct spiraltorch::detail::TimeColumns {
  template <class Batch>
  static auto& of(Batch& batch) noexcept {
    return batch.time_types_;
  }
};
