// Fitting and applying the encoding of table rows as model inputs.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/lazy.hpp"
#include "base/preprocessing.hpp"
#include "data/table/columns.hpp"
#include "data/table/far_dates.hpp"
#include "data/table/packed.hpp"
#include "io/number.hpp"
#include "spiraltorch/data/table_encoding.hpp"
#include "spiraltorch/tensor/mark.hpp"

namespace spiraltorch::table {

/// Looks up texts in a list of names. "true" also matches "True" and 1, "9606.0" matches "9606",
/// and "1,5" matches "1.5". For `by_value`, see `CellFormat`.
class Places {
 public:
  Places(const std::vector<std::string>& names, bool by_value);
  Places(const dataset::NamedPoints& points, bool by_value);
  /// Returns the first index of a text, or −1 if it is absent.
  [[nodiscard]] std::int32_t find(const std::string& text) const;
  [[nodiscard]] std::vector<std::int32_t> of(const std::vector<std::string>& texts) const;

 private:
  void add(const std::string& name, std::int32_t position);
  [[nodiscard]] std::string loose(const std::string& name) const;

  bool by_value_;
  std::unordered_map<std::string, std::int32_t> exact_, small_;
};

/// The fitted encoding of one column. A missing number is imputed, and each number x is
/// standardised to mean 0 and deviation 1. If `spread` is set, asinh((x − centre)/spread) is
/// standardised instead. Categories with a deviation are integers, whose number follows their
/// indicators.
struct LearntColumn {
  std::string name;
  CellFormat format{};
  double median = 0.0;  ///< imputed for missing values
  double centre = 0.0;
  double spread = 0.0;
  double mean = 0.0;
  double deviation = 0.0;               ///< 0 if the value itself is not a model input
  bool missing_values = false;          ///< whether an input column marks missing values
  bool years = false;                   ///< adds sine and cosine of the day of the year
  bool weeks = false;                   ///< adds sine and cosine of the day of the week
  bool days = false;                    ///< adds sine and cosine of the time of day
  std::optional<FarDates> far_dates{};  ///< in stored encodings, compresses a date first
  /// Whether the training dates had time zones. It is unset if only some did, and in encodings from
  /// before version 0.9.0.
  std::optional<bool> zones{};
  /// It is unknown if the training had plain numbers, and in encodings from before version 0.11.0.
  TimeUnit unit = TimeUnit::unknown;
  std::vector<std::string> categories{};
  bool others = false;       ///< an input column flags values outside the categories
  bool indices = false;      ///< a single input column holds the category's index, counted from 1
  double scaled_norm = 0.0;  ///< the norm of a text's inputs; 0 stands for the packed norm
  std::shared_ptr<const dataset::NamedPoints> points{};
  // These maps are built on first use, and copies of the column share them.
  std::shared_ptr<Lazy<Places>> lazy_places = std::make_shared<Lazy<Places>>();
  std::shared_ptr<Lazy<Spellings>> lazy_spellings = std::make_shared<Lazy<Spellings>>();

  [[nodiscard]] std::int64_t width() const;
  /// Returns the number of indicators: of the categories, of other values and of missing ones.
  [[nodiscard]] std::int64_t indicators() const;
  /// Returns the look-up of the categories or points.
  [[nodiscard]] const Places& places() const;
  [[nodiscard]] bool is_scaled_text() const noexcept { return scaled_norm > 0.0; }
  [[nodiscard]] float text_norm() const noexcept {
    return is_scaled_text() ? static_cast<float>(scaled_norm) : kPackedTextNorm;
  }
  /// Converts a number to the column's scale, and back. A far date stays compressed.
  [[nodiscard]] double standardised(double raw) const;
  [[nodiscard]] double raw(double standardised) const;
};

/// Returns a suggestion to append to a message about an unknown point name, such as "; did you mean
/// 'pug'?", or an empty string.
[[nodiscard]] std::string point_meant(const std::string& text, const dataset::NamedPoints& points);

/// Throws if some of a field's times have a zone and others have none.
void check_zones_agree(std::string_view op, const Field& field);

/// Returns whether the numbers in [least, most] differ only by the rounding of a few operations.
[[nodiscard]] bool is_rounding_noise(double least, double most);

/// Finds a column by its name, or else by one that differs only in what a data frame changes in a
/// file's names: surrounding spaces, and the name of a column without a title. Unicode forms count
/// as one.
class ColumnIndex {
 public:
  explicit ColumnIndex(const std::vector<std::string>& names) {
    for (const std::string& name : names) add(name);
  }
  template <class Columns>
  explicit ColumnIndex(const Columns& columns) {
    for (const auto& column : columns) add(column.name);
  }
  [[nodiscard]] std::optional<std::size_t> find(const std::string& name) const;

 private:
  void add(const std::string& name);

  std::unordered_map<std::string, std::size_t> exact_, loose_;
  std::size_t size_ = 0;
};

/// Encodes packed records as rows of model input.
class Encoder {
 public:
  /// `fields` describe the records.
  Encoder(std::shared_ptr<const dataset::TableEncoding::State> encoding,
          std::span<const Field> fields);
  /// Returns the rows of `count` consecutive records, of `size` bytes each.
  [[nodiscard]] Tensor encode(const char* records, std::size_t size, std::int64_t count) const;
  /// Throws for times that have a zone when the training times had none, or vice versa. Warns of
  /// unknown point names, and of numbers that match no category.
  void check_unknown(std::span<const Field> fields) const;
  /// Returns the columns in which most records lie outside what the encoding was fitted to.
  [[nodiscard]] std::vector<std::string> columns_out_of_range(const RecordStore& records) const;

 private:
  struct Step {
    const LearntColumn* column;
    std::size_t field;
    std::size_t offset;
    std::size_t name_offset;
    TimeType time;
    std::vector<std::int32_t> places{};  // the category or point index of each of the field's names
    std::vector<float> amounts{};  // the standardised number of each name, if the column has one

    void encode(std::span<const char* const> records, float* to, std::int64_t stride) const;
    void encode_other(const char* record, float* to) const;
    [[nodiscard]] double number(const char* record) const;
    [[nodiscard]] std::int32_t position(const char* record) const;
    [[nodiscard]] float amount(const char* record) const;
    [[nodiscard]] bool is_out_of_range(const char* record) const;
  };

  std::shared_ptr<const dataset::TableEncoding::State> encoding_;
  std::vector<Step> steps_;
};

/// Implements `TableEncoding::encode` for any reader. `path` is for messages and may be empty.
[[nodiscard]] Tensor encode_rows(
    const std::shared_ptr<const dataset::TableEncoding::State>& encoding,
    std::unique_ptr<io::Table> opened, const std::string& path);

/// Returns the mean and standard deviation of a numeric field over `rows`, or over all rows if
/// `rows` is null. The deviation is 1 if all numbers are equal. `weight` may be null.
[[nodiscard]] std::pair<double, double> moments(const RecordStore& records, const Field& field,
                                                const Field* weight,
                                                const std::vector<std::int64_t>* rows);

/// Fits an encoding of the input fields to the given rows, or to all if `rows` is null. `classes`
/// is the number of the target's classes.
[[nodiscard]] std::vector<LearntColumn> fit_encoding(const RecordStore& records,
                                                     std::span<const Field> fields,
                                                     const std::vector<std::int64_t>* rows,
                                                     const dataset::TableChoices& choices,
                                                     std::size_t classes);

}  // namespace spiraltorch::table

namespace spiraltorch::dataset {

struct TableEncoding::State final : detail::RowEncoding {
  std::vector<table::LearntColumn> learnt;  ///< the columns that produce inputs
  EncodedTarget target;
  bool positional = false;      ///< the table's columns are unnamed, and are identified by position
  std::size_t table_width = 0;  ///< the number of columns in the table
  std::size_t target_index = 0;  ///< the index of the target column
  char delimiter = 0;            ///< the training file's delimiter, if it had one
  std::string text_encoding{};   ///< the training file's text encoding, if one was given
  /// the encoding was stored in format version 1, and follows that version's rules
  bool first_version = false;
  /// before format version 7, cells kept their Unicode form and their guard against formulas
  bool has_raw_cells = false;
  std::vector<EncodedColumn> columns{};
  std::int64_t width = 0;
  std::uint64_t hash = 0;  ///< of the input columns with their scales and categories

  /// Fills `columns`, `width` and `hash`.
  void count();
  [[nodiscard]] bool differs_from(const detail::Preprocessing& model) const override;
};

}  // namespace spiraltorch::dataset
