#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "data/table/columns.hpp"
#include "io/bytes.hpp"
#include "system/mapped_file.hpp"

/// The rows of a table as records of equal size: read once from text, then by every epoch.
namespace spiraltorch::table {

/// Different texts, numbered in the order of their first rows.
class Names {
 public:
  /// The number of a text, a new one if need be; −2 once there are too many.
  [[nodiscard]] std::int32_t number_of(std::string_view text);
  [[nodiscard]] const std::vector<std::string>& texts() const noexcept { return texts_; }

 private:
  std::unordered_map<std::string, std::int32_t> numbers_;
  std::vector<std::string> texts_;
  std::string last_;  // rows of equal names often follow each other
  std::int32_t last_number_ = -1;
  std::string key_;
};

/// How the decimal marks of a column of new rows were read. It is for warnings, and has no say in
/// any value.
struct DecimalNotes {
  bool points = false;  ///< some cell is a number with a decimal point alone
  bool commas = false;
  std::string kept{};     ///< the first cell with two readings that was read with the stored mark
  std::string changed{};  ///< and with the other one

  [[nodiscard]] bool needs(char mark) const noexcept { return mark == '.' ? points : commas; }
};

/// A column within the records. A number and a date is a double, NaN for a gap; a name the number
/// of its text, −1 for a gap; a text the row of an `NgramEncoder`, scaled.
struct Field {
  std::string name{};
  std::size_t place = 0;  ///< of the table's columns
  CellFormat format{};
  std::size_t offset = 0;
  Names names{};
  std::int64_t missing_values = 0;
  double least = std::numeric_limits<double>::infinity();
  double most = -std::numeric_limits<double>::infinity();
  bool written = false;     ///< some number was a text
  bool lenient = false;     ///< a cell that cannot be read is counted in `unread`, not refused
  std::int64_t unread = 0;  ///< of a lenient field that is skipped: all cells with a value
  // Of new rows.
  bool foreign = false;  ///< the file's delimiter goes with the other decimal mark
  DecimalNotes notes{};
  /// Categories by the name of their value, for cells that are stored as numbers: 7 is "007".
  std::unordered_map<std::string, std::string> spellings{};

  [[nodiscard]] std::size_t bytes() const noexcept;
  /// Whether two rows differ, as far as single values tell.
  [[nodiscard]] bool varies() const noexcept;
};

/// Input columns of a text.
inline constexpr std::int64_t kTextWidth = 256;

/// Turns rows into records, a piece at a time.
class Packer final : public io::ByteSource {
 public:
  /// Rows whose target, field number `target`, is a gap are left out; −1: there is none.
  Packer(NamedRows& rows, std::vector<Field>& fields, std::ptrdiff_t target);
  ~Packer() override;
  std::string_view next() override;
  [[nodiscard]] std::size_t record() const noexcept { return record_; }
  [[nodiscard]] std::int64_t left_out() const noexcept { return left_out_; }
  /// The first target that was a gap and not empty, such as "NA".
  [[nodiscard]] const std::string& first_missing() const noexcept { return first_missing_; }

 private:
  void pack(Field& field, char* to);
  [[nodiscard]] std::optional<double> number_of(Field& field, std::string_view text) const;
  [[nodiscard]] double value_of(Field& field, std::string_view text) const;
  [[nodiscard]] std::int32_t name_of(Field& field, std::string_view text) const;
  [[noreturn]] void refuse(const Field& field, std::string_view text) const;

  class Texts;
  NamedRows& rows_;
  std::vector<Field>& fields_;
  std::ptrdiff_t target_;
  std::size_t record_ = 0;
  std::int64_t left_out_ = 0;
  std::string first_missing_;
  std::string piece_;
  std::unique_ptr<Texts> texts_;
};

/// The records, in memory or, where they are many, in a file without a name. Any thread may read.
class RecordStore {
 public:
  /// Takes all that the packer gives; more than `in_memory` bytes go to a file.
  RecordStore(const char* op, Packer& packer, std::size_t in_memory = std::size_t{1} << 26);

  [[nodiscard]] std::int64_t rows() const noexcept { return rows_; }
  [[nodiscard]] std::size_t record() const noexcept { return record_; }
  [[nodiscard]] const char* row(std::int64_t number) const noexcept {
    return data_ + static_cast<std::size_t>(number) * record_;
  }
  /// The records of these numbers, one behind the other; `held` keeps them where they jump about.
  [[nodiscard]] const char* gather(std::span<const std::int64_t> rows, std::string& held) const;
  /// Called behind reads of so many rows, in order or not: a pass over a large file stays small.
  void forget(std::span<const std::int64_t> rows) const;

 private:
  std::size_t record_;
  std::int64_t rows_ = 0;
  std::string held_;
  std::unique_ptr<const io::File> file_;
  const char* data_ = nullptr;
  system::MappedFile map_;
  mutable std::atomic<std::uint64_t> touched_{0};
};

}  // namespace spiraltorch::table
