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

#include "io/delimiter.hpp"
#include "spiraltorch/base/error.hpp"

/// Files as bytes, lines and tables: what every reader of the layers above stands on.
struct ArrowArrayStream;

namespace spiraltorch::io {

class ByteSource;

/// Where something stands in a file, counted from 1; 0: unknown.
struct Place {
  std::int64_t line = 0;
  std::int64_t column = 0;
};

/// One value of a record.
struct Cell {
  enum class Kind : std::uint8_t {
    text,
    number,  ///< as its source spells it: "1", "1.0", "1e3"
    truth,   ///< "true" or "false"
    nested,  ///< a list or an object, as JSON
    null,    ///< "null" of JSON and Arrow
    absent   ///< the record has no such cell, an object no such key
  };
  std::string_view text{};  ///< UTF-8 without quotes and escapes; holds until `Table::next`
  Kind kind = Kind::text;
  bool quoted = false;  ///< the text stood in quotes
};

/// What a pass went over without making a record of it.
struct Skipped {
  std::int64_t blank = 0;     ///< lines and rows without a value
  std::int64_t comments = 0;  ///< lines that begin as a comment does
  std::string heading{};      ///< the last comment before the first record, without its mark
  /// What else a format leaves out: "obsolete terms", 2.
  std::vector<std::pair<std::string, std::int64_t>> others{};
  /// Lines of CSV that may have been meant as rows: comments below the first record, and rulings
  /// and lines without a value that have the table's delimiters. With the number of the first.
  std::int64_t like_rows = 0;
  std::int64_t first_like_row = 0;
};

/// The records of a file from first to last, whatever its format.
///
/// A CSV table gives all its records: whether the first is a header is the caller's question. Where
/// the format itself names its columns (`names`), cell i of every record belongs to name i.
class Table {
 public:
  Table() = default;
  virtual ~Table();
  Table(const Table&) = delete;
  Table& operator=(const Table&) = delete;

  /// Goes to the next record; false at the end. FormatError for what the format does not allow.
  virtual bool next() = 0;

  /// Cells of the record at hand. Those beyond are `absent`, so a short record can be read as well.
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
  /// Names of the columns where the format has them (keys of JSON, fields of Arrow), else none.
  /// Keys are added as objects bring them, so the list can grow until the last record.
  [[nodiscard]] const std::vector<std::string>& names() const noexcept { return names_; }
  /// Says which columns will be asked for: the cells of others may come empty from now on.
  virtual void only(std::span<const std::size_t> columns) { (void)columns; }
  /// "CSV", "JSON", "Arrow": for messages.
  [[nodiscard]] virtual std::string_view format() const noexcept = 0;
  /// What separates cells; 0 where the format has no such character.
  [[nodiscard]] virtual char delimiter() const noexcept { return 0; }
  [[nodiscard]] const Skipped& skipped() const noexcept { return skipped_; }

  /// The line where the record at hand begins; of a format without lines its number.
  [[nodiscard]] virtual Place place() const noexcept = 0;
  /// The record at hand as its file has it; empty where the format is no text. Holds until `next`.
  [[nodiscard]] virtual std::string_view record() const noexcept { return {}; }
  /// "edges.csv, line 3, column 2" of a cell, "edges.csv, line 3, 'dog,mammal'" of the record.
  [[nodiscard]] virtual std::string where(std::optional<std::size_t> cell = {}) const;
  /// Throws the FormatError "[op] edges.csv, line 3, column 2: got X, expected Y".
  [[noreturn]] void refuse(std::string_view got, std::string_view expected,
                           std::optional<std::size_t> cell = {}) const;
  /// The same with a code of its own instead of the options'.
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
  /// "csv" or "json", a name of `formats.hpp`; by default the first bytes tell, then the name.
  std::optional<std::string> format{};
  /// Whether forms that tell of a graph (`GraphTable`) are looked for: outlines, ontologies.
  bool graphs = false;
  /// Whether relations are asked for by name, so that those that are left out as a rule are told.
  bool all_relations = false;
  /// Whether lengths of branches are the weights of edges.
  bool lengths = false;
  /// The sheet of a workbook or the file of an archive; by default the first one with a table.
  std::optional<std::string> part{};
  /// Of CSV; by default what gives nearly all of the first lines equally many cells. Where nothing
  /// does, a record is a whole line. Several spaces count as one where spaces were found, not
  /// given.
  std::optional<char> delimiter{};
  /// Of CSV: the layout of the table that this one continues, instead of `delimiter`.
  std::optional<Layout> continues{};
  /// "utf-8", "utf-16", "latin-1", "windows-1252", "cp850", …; by default the byte-order mark
  /// tells, and without one the text is UTF-8.
  std::optional<std::string> encoding{};
  /// Lines of CSV that begin so are skipped; empty: none. With "#", a line is a record all the same
  /// where no blank follows and it has as many cells as the others.
  std::string comment = "#";
  /// A table of numbers: a line "# …" with as many cells as the others is a record in any case, and
  /// a given space stands for any blanks where single spaces cut the lines unevenly.
  bool of_numbers = false;
  /// A table of samples, where a skipped row would shift the later ones. A sheet's empty rows are
  /// records. In CSV these are records
  /// too: a line "# …" with as many cells as the others, a line of delimiters alone, and an empty
  /// line between the values of a single column.
  bool of_samples = false;
  /// Of CSV: corrects the layout that was found in the first lines, by what the caller knows.
  std::function<Layout(std::string_view head, char line_end, const Layout& found)> relayout{};
  /// Most bytes of a line, and of a record whose quotes span lines.
  std::size_t longest = std::size_t{1} << 20;
  /// Most bytes of a JSON object that spans lines or stands in a list.
  std::size_t longest_object = std::size_t{1} << 26;
  /// Whether text that is not UTF-8 is refused; without, bytes pass as they are.
  bool check_text = true;
  /// The code that FormatErrors carry.
  Errc code = Errc::io;
};

/// Opens a file: a path, a pipe, or "-" for standard input; compressed by gzip, zstd or xz or not.
/// `io` where it cannot be read, FormatError naming what it is where it is no table.
[[nodiscard]] std::unique_ptr<Table> open_table(const char* op, const std::string& path,
                                                const TableOptions& options = {});
/// The same of bytes from anywhere; `path` is for messages and may be empty.
[[nodiscard]] std::unique_ptr<Table> open_table(const char* op, const std::string& path,
                                                std::unique_ptr<ByteSource> bytes,
                                                const TableOptions& options = {});

/// The same of record batches. The stream is taken, and released with the table or by an error.
[[nodiscard]] std::unique_ptr<Table> open_table(const char* op, ArrowArrayStream* stream,
                                                const TableOptions& options = {});

}  // namespace spiraltorch::io
