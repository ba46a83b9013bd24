// A byte-by-byte scanner with lookahead and a line count, for free-form formats such as DOT and
// Turtle.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "io/bytes.hpp"

namespace spiraltorch::io {

class Characters {
 public:
  static constexpr int kEnd = -1;

  explicit Characters(std::unique_ptr<ByteSource> text);

  /// The current byte, or a later one; `kEnd` past the end.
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
  /// Appends to `out` up to the first byte of `stops`, or the end. False once `out` exceeds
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
