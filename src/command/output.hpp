#pragma once

#include <cstddef>
#include <mutex>
#include <string>
#include <string_view>

#include "base/number_text.hpp"

/// What a command writes: results on standard output, all else on standard error.
namespace spiraltorch::command {

/// Writes to standard output; ReaderGone, or a Failure where it cannot be written.
void print(std::string_view text);
/// Writes to standard error; false where nobody reads it any more.
bool alert(std::string_view text);
/// The same for progress and status lines, which --quiet leaves out.
bool note(std::string_view text);

/// While it lives, this thread's notes are left out if `is_quiet`.
class Quiet {
 public:
  explicit Quiet(bool is_quiet);
  ~Quiet();
  Quiet(const Quiet&) = delete;
  Quiet& operator=(const Quiet&) = delete;
};

/// One line "spiraltorch: …" on standard error, whatever the message holds.
void complain(std::string_view message);

/// With so many digits that count, however small or large it is: "0.0031415".
[[nodiscard]] std::string significant(double value, int digits);
/// Blanks before or behind the text, up to `width`.
[[nodiscard]] std::string right(std::string_view text, std::size_t width);
[[nodiscard]] std::string left(std::string_view text, std::size_t width);

/// Characters a line: COLUMNS, else the terminal's on this file descriptor; 0 where there is none.
[[nodiscard]] std::size_t line_width(int descriptor);

/// While it lives, what libraries write to standard error is dropped.
class Silence {
 public:
  Silence();
  ~Silence();
  Silence(const Silence&) = delete;
  Silence& operator=(const Silence&) = delete;

 private:
  std::unique_lock<std::mutex> alone_;
  int before_;
};

}  // namespace spiraltorch::command
