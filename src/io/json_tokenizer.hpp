// The streaming JSON tokenizer of all readers. `next` yields the tokens of a file of any size, and
// holds only the current one and the open brackets. Tables call `next_record` instead, which finds
// a record's extent without validating it, so that a bad record can be skipped.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/json.hpp"
#include "io/bytes.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch::io {

class JsonTokenizer {
 public:
  enum class Kind : std::uint8_t {
    object,  ///< the start of an object
    list,
    end,  ///< the end of the innermost open object or list
    text,
    number,
    other,  ///< null, true, false; outside records also Python's NaN and Infinity
    finish  ///< the end of the file
  };

  /// `path` is for messages and may be empty. `longest` is the maximum size of a token or a record
  /// in bytes.
  JsonTokenizer(const char* op, std::string path, std::unique_ptr<ByteSource> text,
                std::size_t longest, Errc code = Errc::io);

  /// Reads a token, within the current record if there is one. FormatError for invalid JSON.
  Kind next();
  /// Skips the rest of the object or list that has just begun.
  void skip();
  [[nodiscard]] Kind kind() const noexcept { return kind_; }
  /// The key of the current value; empty in a list and for `end`.
  [[nodiscard]] const std::string& name() const noexcept { return name_; }
  /// Returns the current string, unescaped, or a number or literal in its original spelling.
  [[nodiscard]] const std::string& text() const noexcept { return text_; }
  /// The number of open objects and lists.
  [[nodiscard]] std::size_t depth() const noexcept { return open_.size(); }
  /// Returns the line on which the current record begins or, outside records, that of the current
  /// token.
  [[nodiscard]] std::int64_t line() const noexcept { return in_record_ ? record_line_ : line_; }

  /// Finds the next record: a line of JSON Lines, an item of the outer list, or a value over
  /// several lines. False at the end.
  bool next_record();
  /// Returns the current record's raw text, which is valid until `next_record`.
  [[nodiscard]] std::string_view record() const noexcept {
    return std::string_view(buffer_).substr(begin_, in_record_ ? limit_ - begin_ : 0);
  }
  /// Returns the byte offset of the current record in the text.
  [[nodiscard]] std::uint64_t offset() const noexcept { return base_ + begin_; }
  /// Parses the current record. A FormatError gives the line, the column and `expected`.
  [[nodiscard]] Json parse_record(std::string_view expected = "a JSON object") const;
  /// Throws a FormatError if text follows the record's last token.
  void check_record_end();
  /// Throws the FormatError "[op] edges.jsonl, line 7, column 3: message" for a byte of the record,
  /// counted from 1.
  [[noreturn]] void refuse_record(std::string_view message, std::size_t byte = 1) const;

 private:
  [[nodiscard]] int peek(std::size_t at) {
    return at < limit_ ? static_cast<unsigned char>(buffer_[at]) : refill(at);
  }
  int refill(std::size_t at);
  int skip_space();
  void skip_byte_order_mark();
  void check_length(std::size_t bytes) const;
  [[noreturn]] void refuse(std::string_view got, std::string_view expected) const;
  [[noreturn]] void refuse_byte(std::string_view expected);
  void expect(char sign);
  [[nodiscard]] std::size_t string_end(std::size_t quote, int stop);
  void read_string(std::string& out);
  [[nodiscard]] Kind read_word();
  [[nodiscard]] Kind read_value();
  [[nodiscard]] bool find_record();
  [[nodiscard]] bool fills_line(std::size_t end);
  [[nodiscard]] std::size_t line_end();
  [[nodiscard]] std::size_t value_end();

  const char* op_;
  std::string path_;
  std::unique_ptr<ByteSource> from_;  // null once it is exhausted
  std::size_t longest_;
  Errc code_;

  std::string buffer_;
  std::uint64_t base_ = 0;        // offset of the buffer in the text
  std::size_t begin_ = 0;         // the start of the current record, or else of the current token
  std::size_t at_ = 0;            // the next byte to read
  std::size_t limit_ = 0;         // the end of the current record, or else of the buffer
  std::int64_t line_ = 1;         // the line that contains `at_`
  std::uint64_t line_begin_ = 0;  // the offset of the start of `line_`

  Kind kind_ = Kind::finish;
  std::string name_, text_;
  std::string open_;       // the stack of open brackets
  bool is_first_ = false;  // the next value is the first of its object or list

  std::int64_t record_line_ = 0;  // 0 before the first record
  std::uint64_t record_column_ = 0;
  bool in_record_ = false;
  bool in_list_ = false;  // records are the items of a list
  bool by_line_ = false;  // records are lines
};

}  // namespace spiraltorch::io
