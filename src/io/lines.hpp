// Scanners of text with a line count: by lines, and byte by byte for free-form formats such as DOT
// and Turtle.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "io/bytes.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {

struct LineRules {
  /// The longest line, or run of joined lines, in bytes.
  std::size_t longest = std::size_t{1} << 20;
  char end = 0;          ///< LF or CR; 0 detects it from the first lines
  Errc code = Errc::io;  ///< the error code of FormatErrors
};

/// Reads a text line by line, with memory bounded by `LineRules::longest`.
class LineReader {
 public:
  /// `path` is for messages and may be empty.
  LineReader(const char* op, std::string path, std::unique_ptr<ByteSource> text,
             LineRules rules = {});

  /// Advances to the next line; false at the end. FormatError for a line that is too long.
  bool next();
  /// Appends a line feed and the next line to the current one; false at the end.
  bool join();
  /// The current line, without its ending. Valid until `next` or `join`.
  [[nodiscard]] std::string_view line() const noexcept { return line_; }
  /// The current line's number, counted from 1. For joined lines, that of the first.
  [[nodiscard]] std::int64_t number() const noexcept { return number_; }
  /// The byte offsets of the current line and of the next one.
  [[nodiscard]] std::uint64_t offset() const noexcept { return offset_; }
  [[nodiscard]] std::uint64_t next_offset() const noexcept { return next_offset_; }

  /// Peeks at `bytes` or more of the following bytes, or fewer near the end. Valid as long as
  /// `line`.
  std::string_view ahead(std::size_t bytes);
  /// Like `ahead`, but includes at least one whole line, unless that is too long.
  std::string_view ahead_lines(std::size_t bytes);
  /// Whether `ahead` has reached the end of the text.
  [[nodiscard]] bool at_end() const noexcept { return finished_; }
  /// The line terminator: LF (also for CR LF) or CR.
  [[nodiscard]] char end();

  /// Throws a FormatError with the byte offset if the line, from byte `from` on, is not UTF-8 or
  /// has a NUL.
  void check_text(std::size_t from = 0) const;
  /// Describes the current location for messages: "edges.csv, line 7".
  [[nodiscard]] std::string place() const {
    return text(path_, path_.empty() ? "" : ", ", "line ", number_);
  }
  /// Like `place`, followed by the beginning of the line.
  [[nodiscard]] std::string where() const;
  [[noreturn]] void refuse(std::string_view message) const;

  [[nodiscard]] const char* op() const noexcept { return op_; }
  [[nodiscard]] const std::string& path() const noexcept { return path_; }

 private:
  [[nodiscard]] bool read();
  [[nodiscard]] bool refill();
  void keep(std::string_view part);
  void own_line();

  const char* op_;
  std::string path_;
  std::unique_ptr<ByteSource> from_;
  LineRules rules_;
  std::string_view rest_;  // bytes that were read but not yet consumed
  std::string held_;       // the storage of `rest_` after `ahead`
  bool finished_ = false;  // whether the source ends with `rest_`
  std::string cut_;        // the storage of joined lines, and of a line that spans chunks
  std::string_view line_;
  std::int64_t number_ = 0;
  std::int64_t count_ = 0;  // lines read
  std::uint64_t offset_ = 0;
  std::uint64_t next_offset_ = 0;
};

class Characters {
 public:
  static constexpr int kEnd = -1;

  explicit Characters(std::unique_ptr<ByteSource> text);

  /// Returns the byte `ahead` positions after the current one, or `kEnd` past the end.
  [[nodiscard]] int peek(std::size_t ahead = 0) {
    return at_ + ahead < buffer_.size() ? static_cast<unsigned char>(buffer_[at_ + ahead])
                                        : beyond(ahead);
  }
  /// Consumes and returns the current byte.
  int take() {
    const int byte = peek();
    if (byte == kEnd) return kEnd;
    if (byte == '\n') ++line_;
    ++at_;
    return byte;
  }
  /// Consumes `text` if it comes next.
  bool take(std::string_view text);
  /// Skips all bytes that are in `set`.
  void skip(std::string_view set);
  /// Appends bytes to `out` until one of `stops` or the end. Returns false if `out` grows beyond
  /// `longest`.
  bool take_until(std::string_view stops, std::string& out, std::size_t longest);
  /// The current line, counted from 1.
  [[nodiscard]] std::int64_t line() const noexcept { return line_; }

 private:
  [[nodiscard]] int beyond(std::size_t ahead);
  [[nodiscard]] bool refill();

  std::unique_ptr<ByteSource> from_;
  std::string buffer_;
  std::size_t at_ = 0;
  std::int64_t line_ = 1;
  bool finished_ = false;
};

}  // namespace spiraltorch::io
