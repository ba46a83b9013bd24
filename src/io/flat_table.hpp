// Tables of samples: records that are flattened to scalar cells, and files with one text on each
// line.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "io/bytes.hpp"
#include "io/table.hpp"
#include "io/table_head.hpp"

namespace spiraltorch {
class Json;
}

namespace spiraltorch::io {

/// Whether a column is the unnamed index that pandas writes for a filtered frame.
[[nodiscard]] inline bool is_frame_index(std::string_view name) noexcept {
  return name.starts_with("__index_level_");
}

/// Cells are trimmed, and missing values are empty. Nested JSON becomes the columns "size.w" and
/// "size.0". LIBSVM rows ("1 3:0.5") have the columns "label", "1", "2" …, and end with their last
/// value. Columns that are aligned by spaces and tabs are split.
class FlatTable final : public Table {
 public:
  /// `most_columns` limits the indices of LIBSVM rows.
  FlatTable(const char* op, std::string path, std::unique_ptr<Table> source,
            std::size_t most_columns);

  bool next() override;
  [[nodiscard]] std::string_view format() const noexcept override { return source_->format(); }
  [[nodiscard]] char delimiter() const noexcept override { return source_->delimiter(); }
  [[nodiscard]] Place place() const noexcept override { return {line_, 0}; }

  [[nodiscard]] const Table& source() const noexcept { return *source_; }
  [[nodiscard]] bool is_sparse() const noexcept { return dialect_ == Dialect::sparse; }
  /// The number of blank records and comments with which the table began.
  [[nodiscard]] std::size_t preamble() const noexcept { return preamble_; }
  /// Freezes the columns. Afterwards, a new LIBSVM index is an error, and so is a new JSON key
  /// until `ignore_new_keys` is called.
  void fix_columns() noexcept { fixed_after_ = records_; }
  void ignore_new_keys() noexcept { ignores_new_keys_ = true; }

  /// Describes a location for messages: "penguins.csv, line 3", or "row 2" for a data frame.
  [[nodiscard]] std::string where_is(std::int64_t line) const;

 private:
  enum class Dialect : std::uint8_t { plain, sparse, aligned };

  [[nodiscard]] const Table* next_record();
  void split_sparse(std::string_view record);
  void split_aligned(std::string_view record);
  void flatten(const Table& record);
  void put(const std::string& name, Cell cell);
  void put_nested(const std::string& name, const Json& value);

  std::unique_ptr<Table> source_;
  std::optional<TableHead> head_;  // the first records of a CSV file, used to detect the dialect
  Dialect dialect_ = Dialect::plain;
  std::size_t most_columns_;
  std::size_t records_ = 0, preamble_ = 0;
  std::optional<std::size_t> fixed_after_;
  bool ignores_new_keys_ = false;
  std::int64_t line_ = 0;
  std::unordered_map<std::string, std::size_t> columns_;  // column indices by name
  std::deque<std::string> nested_;                        // the storage of flattened values
};

/// Returns whether a text begins like a fastText training file.
[[nodiscard]] bool has_fasttext_labels(std::string_view head);

/// Opens a file with one text per line as a table with the column "text". With `fasttext`, words
/// that begin with "__label__" go to a column "label" instead, as a list if there are several.
[[nodiscard]] std::unique_ptr<Table> open_text_lines(const char* op, const std::string& path,
                                                     std::unique_ptr<ByteSource> text,
                                                     bool fasttext);

}  // namespace spiraltorch::io
