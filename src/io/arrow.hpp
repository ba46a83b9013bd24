// Arrow record batches as a `Table`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/arrow.hpp"
#include "io/arrow_values.hpp"
#include "io/table.hpp"

namespace spiraltorch::io {

/// Throws `invalid_value` if the stream has been released.
void check_live(const char* op, const ArrowArrayStream* stream);
/// Returns the schema of a stream of record batches. Throws a FormatError for any other stream, and
/// `io` if the stream fails.
[[nodiscard]] data::ArrowOwned<ArrowSchema> batch_schema(const char* op, ArrowArrayStream* stream);
/// Fetches the next batch; false at the end. FormatError if it is not a struct array.
[[nodiscard]] bool next_batch(const char* op, ArrowArrayStream* stream,
                              data::ArrowOwned<ArrowArray>& batch);
/// The validity bitmap of a batch's rows, or null if all are valid.
[[nodiscard]] const unsigned char* valid_rows(const ArrowArray& batch);

/// A cursor over the rows of all record batches of a stream. It takes ownership of the stream.
class ArrowRows {
 public:
  ArrowRows(const char* op, ArrowArrayStream* stream) : op_(op) {
    check_live(op, stream);
    stream_.take(stream);
  }

  [[nodiscard]] data::ArrowOwned<ArrowSchema> schema() { return batch_schema(op_, stream_.get()); }
  /// Advances to the next row, and returns false at the end. Calls `bind` for each new non-empty
  /// batch.
  template <class Bind>
  bool next(const Bind& bind) {
    for (++in_batch_; in_batch_ >= batch_rows_; batch_rows_ = batch_->length) {
      batch_rows_ = in_batch_ = 0;
      if (stream_.released() || !next_batch(op_, stream_.get(), batch_)) {
        stream_.reset();
        return false;
      }
      if (batch_->length > 0) bind(*batch_);
    }
    ++number_;
    return true;
  }
  /// The current row's index among all rows (-1 before the first), and within its batch.
  [[nodiscard]] std::int64_t number() const noexcept { return number_; }
  [[nodiscard]] std::int64_t in_batch() const noexcept { return in_batch_; }
  /// Returns the current row's index in the batch's column arrays.
  [[nodiscard]] std::int64_t element() const noexcept { return batch_->offset + in_batch_; }
  [[nodiscard]] bool is_null() const {
    const unsigned char* valid = valid_rows(*batch_);
    return valid != nullptr && !data::arrow_bit(valid, element());
  }

 private:
  const char* op_;
  data::ArrowStreamOwned stream_;
  data::ArrowOwned<ArrowArray> batch_;
  std::int64_t batch_rows_ = 0, in_batch_ = 0, number_ = -1;
};

/// Reads Arrow record batches as a table. Strings, dictionary-encoded strings, numbers and booleans
/// are returned as text. Selecting a column of another type with `only` is an error.
class ArrowTable final : public Table {
 public:
  ArrowTable(const char* op, ArrowArrayStream* stream, const TableOptions& options);

  bool next() override;
  void only(std::span<const std::size_t> columns) override;
  [[nodiscard]] std::string_view format() const noexcept override { return "Arrow"; }
  [[nodiscard]] Place place() const noexcept override { return {rows_.number() + 1, 0}; }
  [[nodiscard]] std::string where(std::optional<std::size_t> cell = {}) const override;
  [[nodiscard]] const ArrowSchema& field(std::size_t i) const { return *schema_->children[i]; }
  /// Declares that this column's strings are lists and objects encoded as JSON.
  void mark_as_json(std::size_t column) { columns_.at(column).is_json = true; }
  /// Lets the cells of float64 columns carry their numbers: see io/carried_number.hpp.
  void carry_numbers();

 private:
  struct Column {
    ArrowValues values;
    std::optional<ArrowValues> entries{};  // the dictionary, of a dictionary-encoded column
    bool wanted = true;
    bool is_json = false;
    bool carries_numbers = false;
    double number = 0.0;  // that the current cell carries

    /// The array that holds the strings: the dictionary if there is one.
    [[nodiscard]] ArrowValues& named() { return entries ? *entries : values; }
  };

  void bind(const ArrowArray& batch);
  [[nodiscard]] Cell cell(Column& column);

  ArrowRows rows_;
  data::ArrowOwned<ArrowSchema> schema_;
  std::vector<Column> columns_;
  std::size_t longest_;
};

}  // namespace spiraltorch::io
