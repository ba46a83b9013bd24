// Typed access to the elements of an array of the Arrow C data interface.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/arrow.hpp"
#include "io/elements.hpp"

namespace spiraltorch::io {

/// Reads the elements of one array at a time, with the type that the schema's field declares.
class ArrowValues {
 public:
  /// `decimal` and `span` (a duration in seconds) are available through `text` only.
  enum class Type : std::uint8_t {
    other,
    nothing,
    truth,
    whole,
    real,
    text,
    moment,
    decimal,
    span
  };

  /// `label` is the prefix of error messages, such as "column 0 'parent'".
  ArrowValues(const char* op, std::string label, const ArrowSchema& field);

  [[nodiscard]] Type type() const noexcept { return type_; }
  /// The column's description for messages: "column 0 'parent'".
  [[nodiscard]] const std::string& label() const noexcept { return label_; }
  /// The type's format string in the C data interface.
  [[nodiscard]] const std::string& format() const noexcept { return format_; }
  /// Throws the FormatError "[op] label: message".
  [[noreturn]] void refuse(std::string_view message) const;

  /// Prepares to read elements [0, needed) of an array, which must stay alive while they are read.
  /// Throws a FormatError if the array does not match the field.
  void bind(const ArrowArray& array, std::int64_t needed);
  [[nodiscard]] std::int64_t size() const noexcept { return length_; }
  [[nodiscard]] bool has(std::int64_t i) const noexcept {
    return type_ != Type::nothing && (valid_ == nullptr || data::arrow_bit(valid_, offset_ + i));
  }

  /// The element as a double. A boolean is 1 or 0.
  [[nodiscard]] double number(std::int64_t i) const {
    const std::int64_t at = offset_ + i;
    return read_ == nullptr ? (data::arrow_bit(first_, at) ? 1.0 : 0.0)
                            : read_(first_ + at * bytes_, false);
  }
  /// The element as an integer, which must be below 2⁶³.
  [[nodiscard]] std::int64_t whole(std::int64_t i) const;
  /// The element as text, valid until the next call: whole floating-point numbers end in ".0",
  /// decimals have all their digits, and dates and times follow ISO 8601. `row` is for messages.
  [[nodiscard]] std::string_view text(std::int64_t i, std::int64_t row);

 private:
  [[nodiscard]] std::string_view moment(std::int64_t value, std::int64_t row);
  [[nodiscard]] std::string_view decimal(std::int64_t at);
  [[nodiscard]] std::string_view ranged(std::int64_t at, std::int64_t row) const;
  [[nodiscard]] std::string_view viewed(std::int64_t at, std::int64_t row) const;

  const char* op_;
  std::string label_;
  std::string format_;
  Type type_ = Type::other;
  ReadElement read_ = nullptr;  // reads a number; null for booleans
  std::int64_t bytes_ = 0;      // size of an element
  int scale_ = 0;               // decimal places, of a decimal type

  const unsigned char* valid_ = nullptr;  // validity bitmap; null if all are valid
  std::int64_t offset_ = 0;
  std::int64_t length_ = 0;
  const unsigned char* first_ = nullptr;  // numbers, offsets or views
  const unsigned char* text_ = nullptr;   // bytes of strings
  const void** buffers_ = nullptr;        // the data buffers of string views
  std::int64_t buffer_count_ = 0;
  std::array<char, 64> digits_{};
};

/// Returns the value of a key in a field's metadata, or an empty string.
[[nodiscard]] std::string_view field_metadata(const ArrowSchema& field, std::string_view key);

/// A column's description for messages: "column 0 'parent'".
[[nodiscard]] std::string arrow_label(const ArrowSchema& field, std::int64_t index);

}  // namespace spiraltorch::io
