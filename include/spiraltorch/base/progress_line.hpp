// The progress display of the trainer, the command line and Python's `progress=True`. It formats
// text, which the caller writes. This header serves the library and its bindings; it is not part of
// the public interface.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch::detail {

/// Returns whether a step is written to a log. The first step, the last, and about ten in between
/// are.
[[nodiscard]] SPIRALTORCH_API bool has_line(std::int64_t step, std::int64_t first,
                                            std::int64_t last);

/// Formats a progress display. Each function returns the text to write, which is empty if no update
/// is due.
class SPIRALTORCH_API ProgressLine {
 public:
  /// Creates a display. If `live` is true, it redraws one line of a terminal; otherwise it writes a
  /// log. If `throttled` is true, it redraws at most ten times a second.
  explicit ProgressLine(bool live, bool throttled = true) : live_(live), throttled_(throttled) {}

  /// Shows a line. If `ends` is true, the line is always shown, and the next one starts below it. A
  /// log receives only the lines for which `ends` is true.
  [[nodiscard]] std::string show(std::string_view line, bool ends);
  /// Shows a line with a progress bar, for a terminal that is `columns` wide (0 if unknown). A log
  /// also gets the steps that `has_line` selects. Nothing is shown in the first second, so a short
  /// call is silent.
  [[nodiscard]] std::string show_bar(std::int64_t done, std::int64_t total, std::string_view line,
                                     bool ends, std::size_t columns = 0);
  /// Ends an unfinished line.
  [[nodiscard]] std::string close() const { return is_open_ ? "\n" : ""; }

 private:
  bool live_, throttled_;
  bool is_open_ = false;
  std::int64_t first_ = 0;
  std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now(), next_redraw_{};
};

}  // namespace spiraltorch::detail
