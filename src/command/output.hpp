/// What a command writes: results on standard output, all else on standard error.
#pragma once

#include <cstddef>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "base/json.hpp"
#include "base/non_copyable.hpp"
#include "base/number_text.hpp"
#include "spiraltorch/embed/embedding.hpp"

namespace spiraltorch::command {

/// Writes to standard output, with control characters escaped if that is a terminal. Throws
/// ReaderGone if the pipe is closed, and Failure on other errors.
void print(std::string_view text);
/// Writes to standard error; false if its pipe is closed.
bool alert(std::string_view text);
/// Like `alert`, for progress and status lines, which --quiet suppresses.
bool note(std::string_view text);

/// While it exists, this thread's notes are suppressed if `is_quiet`. `is_output_taken` means that
/// a file is written to standard output, so `print` writes to standard error instead.
class Quiet : NonCopyable {
 public:
  explicit Quiet(bool is_quiet, bool is_output_taken = false);
  ~Quiet();
};

/// Prints "spiraltorch: …" on standard error, as one line whatever the message contains.
void complain(std::string_view message);

/// Pads a text with spaces to `width`, aligned to the right or the left.
[[nodiscard]] std::string right(std::string_view text, std::size_t width);
[[nodiscard]] std::string left(std::string_view text, std::size_t width);

/// Returns the line width: COLUMNS if set, else the width of the descriptor's terminal, else 0.
[[nodiscard]] std::size_t line_width(int descriptor);

/// While it exists, output that libraries write to standard error is discarded.
class Silence : NonCopyable {
 public:
  Silence();
  ~Silence();

 private:
  std::unique_lock<std::mutex> alone_;
  int before_;
};

/// Prints a JSON value as one line on standard output.
void print_json(const Json& value);
template <class T>
[[nodiscard]] Json or_null(const std::optional<T>& value) {
  return value ? Json(*value) : Json();
}

[[nodiscard]] Json figures(const EmbeddingEvaluation& result);
void print_figures(const EmbeddingEvaluation& result);
[[nodiscard]] Json figures(const DistanceEvaluation& result);
void print_figures(const DistanceEvaluation& result);

}  // namespace spiraltorch::command
