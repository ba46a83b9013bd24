#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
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
#include "spiraltorch/zspace/ngram_encoder.hpp"
#include "system/mapped_file.hpp"

/// Packs a table's rows into fixed-size records, so that the text is parsed once and every epoch
/// reads the records.
namespace spiraltorch::table {

/// Interns distinct texts, and numbers them in order of first appearance.
class Names {
 public:
  /// Returns the index of a text, adding the text if it is new. Returns −2 if there are too many.
  [[nodiscard]] std::int32_t number_of(std::string_view text);
  [[nodiscard]] const std::vector<std::string>& texts() const noexcept { return texts_; }

 private:
  std::unordered_map<std::string, std::int32_t> numbers_;
  std::vector<std::string> texts_;
  // caches the last lookup, since consecutive rows often have the same name
  std::int32_t last_ = -1;
  std::string key_;
};

/// The decimal marks seen in a column of new rows. They are used only for warnings, and affect no
/// value.
struct DecimalNotes {
  bool points = false;  ///< some cell parses only with a decimal point
  bool commas = false;
  std::string kept{};     ///< the first ambiguous cell read with the stored mark
  std::string changed{};  ///< the first ambiguous cell read with the other mark

  [[nodiscard]] bool needs(char mark) const noexcept { return mark == '.' ? points : commas; }
};

/// Maps a number's canonical text to its category, such as "7" to "007".
using Spellings = std::unordered_map<std::string, std::string>;

/// A column within the packed records. A number or date is a double, NaN if missing. A name is the
/// index of its text, −1 if missing. A text is a scaled `NgramEncoder` vector, followed by its
/// name if it has indicators.
struct Field {
  std::string name{};
  std::size_t place = 0;  ///< the column's index in the table
  CellFormat format{};
  bool has_repeated_texts = false;
  bool may_be_amounts = false;  ///< see `FoundColumn`
  bool prints_periods = false;  ///< see `FoundColumn`
  TimeType time{};
  std::size_t offset = 0;
  Names names{};
  std::int64_t missing_values = 0;
  double least = std::numeric_limits<double>::infinity();
  double most = -std::numeric_limits<double>::infinity();
  bool written = false;  ///< some number was parsed from text
  bool lenient = false;  ///< unparsable cells are counted in `unread` instead of raising an error
  /// unparsable cells; for a skipped lenient field, all non-missing cells
  std::int64_t unread = 0;
  std::int64_t with_zone = 0;  ///< counts the dates that have a time zone
  std::int64_t without_zone = 0;
  bool has_short_years = false;  ///< some date has a year of two digits
  bool has_full_years = false;   ///< some other date, or a time alone
  /// Cells are no longer read once there are more distinct names than this. 0 means no limit.
  std::size_t most_names = 0;
  // These members are used only for new rows.
  bool foreign = false;  ///< the file's delimiter suggests the other decimal mark
  DecimalNotes notes{};
  const Spellings* spellings = nullptr;  ///< for cells that are stored as numbers
  std::span<const double> numbers{};     ///< all rows' values, if they are not read from cells

  /// whether the cells of a CSV file lost the guards against formulas that their encoding has
  bool lacks_guards = false;

  [[nodiscard]] std::size_t bytes() const noexcept;
  /// Whether it reads a cell that is stored as a finite number as just that number.
  [[nodiscard]] bool takes_plain_numbers() const noexcept {
    return format.kind == ColumnKind::number && !prints_periods && format.missing_values.empty();
  }
  /// Returns the offset of the index of a name, or of a text with indicators.
  [[nodiscard]] std::size_t name_offset() const noexcept {
    return offset + bytes() - sizeof(std::int32_t);
  }
  [[nodiscard]] bool has_too_many_names() const noexcept {
    return most_names > 0 && names.texts().size() > most_names;
  }
  /// Whether the column has two different values, as far as the collected statistics show.
  [[nodiscard]] bool varies() const noexcept;
};

/// The number of input columns for a text column.
inline constexpr std::int64_t kTextWidth = 256;
inline constexpr std::size_t kTextBytes = kTextWidth * sizeof(float);
/// The norm of a packed text. It gives the entries the variance of standardised numbers.
inline constexpr float kPackedTextNorm = 16.0F;

/// Loads a value from a record, where it may be unaligned.
template <class T>
[[nodiscard]] T load(const char* from) {
  T out;
  std::memcpy(&out, from, sizeof out);
  return out;
}

/// Writes the `kTextWidth` floats of a text column.
void pack_text(const NgramEncoder& encoder, std::string_view text, char* to);

/// Converts rows to packed records, one chunk at a time.
class Packer final : public io::ByteSource {
 public:
  /// `target` is the index of the target field, or −1 if there is none. Rows with a missing target
  /// are dropped.
  Packer(NamedRows& rows, std::vector<Field>& fields, std::ptrdiff_t target);
  std::string_view next() override;
  [[nodiscard]] std::size_t record() const noexcept { return record_; }
  [[nodiscard]] std::int64_t left_out() const noexcept { return left_out_; }
  /// The first non-empty marker of a missing target, such as "NA".
  [[nodiscard]] const std::string& first_missing() const noexcept { return first_missing_; }

 private:
  void pack(Field& field, char* to);
  void pack_numbers(const Field& field, std::size_t count);
  [[nodiscard]] std::optional<double> number_of(Field& field, std::string_view text) const;
  [[nodiscard]] std::optional<Moment> moment_of(const Field& field, std::string_view text) const;
  [[nodiscard]] double value_of(Field& field, std::string_view text) const;
  [[nodiscard]] std::int32_t name_of(Field& field, std::string_view text) const;
  [[noreturn]] void refuse(const Field& field, std::string_view text) const;

  NamedRows& rows_;
  std::vector<Field>& fields_;
  std::ptrdiff_t target_;
  std::vector<Field*> of_cells_;
  std::size_t record_ = 0;
  std::size_t packed_ = 0;
  std::int64_t left_out_ = 0;
  std::string first_missing_;
  std::string piece_;
  NgramEncoder texts_{kTextWidth};
};

/// Stores the records in memory or, if they are large, in an anonymous temporary file. Reading is
/// thread-safe.
class RecordStore {
 public:
  static constexpr std::size_t kInMemory = std::size_t{1} << 26;

  /// Stores all records from `packer`. If they exceed `in_memory` bytes, they go to a file.
  RecordStore(const char* op, Packer& packer, std::size_t in_memory = kInMemory)
      : RecordStore(op, packer, packer.record(), in_memory) {}
  /// Stores all records from any byte source. Each record has `record` bytes.
  RecordStore(const char* op, io::ByteSource& source, std::size_t record, std::size_t in_memory);

  [[nodiscard]] std::int64_t rows() const noexcept { return rows_; }
  [[nodiscard]] std::size_t record() const noexcept { return record_; }
  [[nodiscard]] const char* row(std::int64_t number) const noexcept {
    return data_ + static_cast<std::size_t>(number) * record_;
  }
  /// Returns the records of these rows as one contiguous block. If the rows are not consecutive,
  /// their records are copied into `held`.
  [[nodiscard]] const char* gather(std::span<const std::int64_t> rows, std::string& held) const;
  /// Call after reading these rows. It releases mapped pages, so that a pass over a large file
  /// needs little memory.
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
