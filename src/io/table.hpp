#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/non_copyable.hpp"
#include "io/delimiter.hpp"
#include "spiraltorch/base/error.hpp"

/// The `Table` interface, through which every reader gets the records of a file of any format.
struct ArrowArrayStream;

namespace spiraltorch::io {

class ByteSource;

/// A position in a file, counted from 1; 0 if unknown.
struct Place {
  std::int64_t line = 0;
  std::int64_t column = 0;
};

/// One value of a record.
struct Cell {
  enum class Kind : std::uint8_t {
    text,
    number,  ///< in its original spelling: "1", "1.0", "1e3"
    truth,   ///< "true" or "false"
    nested,  ///< a list or an object, as JSON
    null,    ///< "null" of JSON and Arrow
    absent   ///< the record has no such cell, or the object has no such key
  };
  std::string_view text{};  ///< UTF-8 without quotes and escapes; valid until `Table::next`
  Kind kind = Kind::text;
  bool quoted = false;  ///< whether the text was quoted
};

/// Counts of what a pass skipped.
struct Skipped {
  std::int64_t blank = 0;     ///< lines and rows without a value
  std::int64_t comments = 0;  ///< comment lines
  std::string heading{};      ///< the last comment before the first record, without its mark
  /// Other content that the format skipped, with its count: "obsolete terms", 2.
  std::vector<std::pair<std::string, std::int64_t>> others{};
  /// The number of skipped CSV lines that may have been meant as rows, and the line number of the
  /// first. These lines are comments below the first record, and table rulings or empty lines that
  /// contain the delimiter.
  std::int64_t like_rows = 0;
  std::int64_t first_like_row = 0;
  std::int64_t repeated_paths = 0;  ///< the number of paths that repeat an earlier record's path
};

/// A stream of records, whatever the file's format. A CSV table yields all its records, and the
/// caller decides whether the first is a header. If the format names its columns (`names`), cell i
/// of every record belongs to name i.
class Table : NonCopyable {
 public:
  virtual ~Table();

  /// Advances to the next record; false at the end. FormatError for malformed input.
  virtual bool next() = 0;

  /// The number of cells in the current record. Cells beyond it can be read, and are `absent`.
  [[nodiscard]] std::size_t size() const noexcept { return cells_.size(); }
  [[nodiscard]] const Cell& operator[](std::size_t cell) const noexcept {
    return cell < cells_.size() ? cells_[cell] : kAbsent;
  }
  [[nodiscard]] std::string_view text(std::size_t cell) const noexcept {
    return (*this)[cell].text;
  }
  [[nodiscard]] bool quoted(std::size_t cell) const noexcept { return (*this)[cell].quoted; }
  /// Whether there is no value: null, or no such cell.
  [[nodiscard]] bool missing(std::size_t cell) const noexcept {
    return (*this)[cell].kind >= Cell::Kind::null;
  }

  /// Whether any cell of the current record has a text.
  [[nodiscard]] bool has_value() const noexcept {
    for (std::size_t i = 0; i < size(); ++i) {
      if (!missing(i) && !text(i).empty()) return true;
    }
    return false;
  }
  /// Returns the column names if the format has them (JSON keys, Arrow fields), or else an empty
  /// list. JSON keys are added as they appear, so the list can grow until the last record.
  [[nodiscard]] const std::vector<std::string>& names() const noexcept { return names_; }
  /// Declares the columns that will be read. From now on, other cells may be empty.
  virtual void only(std::span<const std::size_t> columns) { (void)columns; }
  /// Returns the format's name for messages: "CSV", "JSON" or "Arrow".
  [[nodiscard]] virtual std::string_view format() const noexcept = 0;
  /// The delimiter, or 0 if the format has none.
  [[nodiscard]] virtual char delimiter() const noexcept { return 0; }
  [[nodiscard]] const Skipped& skipped() const noexcept { return skipped_; }

  /// The line on which the current record begins, or its number if the format has no lines.
  [[nodiscard]] virtual Place place() const noexcept = 0;
  /// The current record's raw text, valid until `next`; empty for a binary format.
  [[nodiscard]] virtual std::string_view record() const noexcept { return {}; }
  /// Describes a cell ("edges.csv, line 3, column 2") or the whole record ("edges.csv, line 3,
  /// 'dog,mammal'") for messages.
  [[nodiscard]] virtual std::string where(std::optional<std::size_t> cell = {}) const;
  /// Throws the FormatError "[op] edges.csv, line 3, column 2: got X, expected Y".
  [[noreturn]] void refuse(std::string_view got, std::string_view expected,
                           std::optional<std::size_t> cell = {}) const;
  /// Like the other overload, but with this error code instead of that of the options.
  [[noreturn]] void refuse(Errc code, std::string_view got, std::string_view expected,
                           std::optional<std::size_t> cell = {}) const;
  /// Throws the FormatError "[op] PATH: MESSAGE", for the file as a whole.
  [[noreturn]] void fail_file(std::string_view message) const;

 protected:
  static constexpr Cell kAbsent{{}, Cell::Kind::absent, false};

  std::vector<Cell> cells_;
  std::vector<std::string> names_;
  Skipped skipped_;
  const char* op_ = "";
  std::string path_;
  Errc code_ = Errc::io;
};

struct TableOptions {
  /// A format's name from formats.cpp. By default it is detected from the content, then from the
  /// suffix.
  std::optional<std::string> format{};
  /// Whether graph formats (`GraphTable`), such as outlines and ontologies, are detected too.
  bool graphs = false;
  /// Whether relations that are normally skipped are yielded, because the caller selects them by
  /// name.
  bool all_relations = false;
  /// Whether branch lengths become edge weights.
  bool lengths = false;
  /// The sheet of a workbook or the file of an archive; by default the first one with a table.
  std::optional<std::string> part{};
  /// The CSV delimiter. By default it is detected, and if there is none, each line is one cell. A
  /// detected space matches a run of spaces, but an explicit space matches only one.
  std::optional<char> delimiter{};
  /// The CSV quote character. If it is unset, either the single or the double quote is detected.
  std::optional<char> quote = '"';
  /// Keys of nested JSON and YAML. By default they are detected.
  struct Keys {
    std::vector<std::string> children{};
    std::string id{};
    std::vector<std::string> label{};  ///< joined by spaces
  } keys{};
  /// Selects the node keys in JSON and GraphML whose texts are yielded in addition to the id and
  /// label.
  bool (*is_text_key)(std::string_view) = nullptr;
  /// The preferred language of labels in RDF.
  std::string language{};
  /// The layout of an earlier CSV table that this one continues. It is used instead of `delimiter`.
  std::optional<Layout> continues{};
  /// The text encoding, such as "utf-8", "utf-16", "latin-1", "windows-1252" or "cp850". The
  /// default is UTF-8, unless a byte-order mark indicates another encoding.
  std::optional<std::string> encoding{};
  /// The prefix of CSV comment lines; empty for none. With "#", a line is still a record if no
  /// space follows the "#" and the line has as many cells as the others.
  std::string comment = "#";
  /// For numeric tables: a line "# …" with as many cells as the others is always a record, and a
  /// given space delimiter matches runs of white space if the columns are aligned.
  bool of_numbers = false;
  /// Whether the table holds samples, so that skipping a row would shift the later ones. If so,
  /// these also count as records: a sheet's empty rows and, in CSV, a line "# …" with as many cells
  /// as the others, a line of only delimiters, and an empty line between the values of a single
  /// column.
  bool of_samples = false;
  /// Lets the caller correct the CSV layout that was detected.
  std::function<Layout(std::string_view head, char line_end, const Layout& found)> relayout{};
  /// The longest line, or quoted record that spans lines, in bytes.
  std::size_t longest = std::size_t{1} << 20;
  /// The longest JSON object that spans lines or is an item of a list, in bytes.
  std::size_t longest_object = std::size_t{1} << 26;
  /// Whether text that is not UTF-8 is an error. Otherwise bytes pass unchanged.
  bool check_text = true;
  /// Whether the cells of CSV lose the apostrophes that `guarded` adds.
  bool guard_formulas = false;
  /// The code that FormatErrors carry.
  Errc code = Errc::io;
};

/// Opens a file, a pipe, or "-" for standard input, optionally compressed by gzip, zstd or xz.
/// Throws `io` if it cannot be read, and a FormatError that names its kind if it is not a table.
[[nodiscard]] std::unique_ptr<Table> open_table(const char* op, const std::string& path,
                                                const TableOptions& options = {});
/// Opens a table in a stream of bytes. `path` is for messages and may be empty.
[[nodiscard]] std::unique_ptr<Table> open_table(const char* op, const std::string& path,
                                                std::unique_ptr<ByteSource> bytes,
                                                const TableOptions& options = {});

/// Opens Arrow record batches. It takes ownership of the stream, also if it throws.
[[nodiscard]] std::unique_ptr<Table> open_table(const char* op, ArrowArrayStream* stream,
                                                const TableOptions& options = {});

}  // namespace spiraltorch::io
