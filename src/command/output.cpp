#include "command/output.hpp"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <cstring>

#include "base/checksum.hpp"
#include "base/shown.hpp"
#include "command/outcome.hpp"
#include "embed/evaluate/evaluation.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/file.hpp"
#include "system/process.hpp"

namespace spiraltorch::command {
namespace {

// Writes the whole text. Returns 0, or the error number.
int write_all(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const std::int64_t written = system::write(descriptor, text.data(), text.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0 && errno == EAGAIN) {  // another process made it non-blocking
      while (!system::is_ready(descriptor, system::Ready::to_write)) {
      }
      continue;
    }
    if (written < 0) return errno;
    text.remove_prefix(static_cast<std::size_t>(written));
  }
  return 0;
}

thread_local bool quiet_here = false;
thread_local bool output_taken_here = false;
// Allows one `Silence` at a time: a second one would save the null device as the stream to restore.
std::mutex silences;

}  // namespace

void print(std::string_view text) {
  if (output_taken_here) {
    alert(printable_lines(text));
    return;
  }
  const bool is_seen = system::is_terminal(system::kOutput);
  const int error = write_all(system::kOutput, is_seen ? printable_lines(text) : text);
  if (error == EPIPE) throw ReaderGone();
  if (error != 0 && error != EBADF) {  // EBADF: closed on purpose, as by >&-
    throw Failure(spiraltorch::text("standard output: got '", std::strerror(error),
                                    "', expected that it can be written"));
  }
}

bool alert(std::string_view text) { return write_all(system::kError, text) != EPIPE; }

bool note(std::string_view text) { return quiet_here || alert(text); }

Quiet::Quiet(bool is_quiet, bool is_output_taken) {
  quiet_here = is_quiet;
  output_taken_here = is_output_taken;
}

Quiet::~Quiet() { quiet_here = output_taken_here = false; }

void complain(std::string_view message) {
  std::string line = "spiraltorch:";
  bool gap = true;
  for (const char c : message) {
    const bool blank = std::string_view(" \t\r\n\v\f").find(c) != std::string_view::npos;
    if (!blank) {
      if (gap) line += ' ';
      line += c;
    }
    gap = blank;
  }
  alert(printable(line) + '\n');
}

std::string right(std::string_view text, std::size_t width) {
  return std::string(width - std::min(width, text.size()), ' ').append(text);
}

std::string left(std::string_view text, std::size_t width) {
  return std::string(text).append(width - std::min(width, text.size()), ' ');
}

std::size_t line_width(int descriptor) {
  if (const char* given = std::getenv("COLUMNS")) {
    const std::string_view digits = given;
    std::size_t width = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), width);
    if (width > 0) return width;
  }
  return system::terminal_width(descriptor);
}

Silence::Silence() : alone_(silences), before_(system::duplicate(system::kError)) {
  const int nowhere = system::open_nowhere();
  if (nowhere < 0) return;
  if (before_ >= 0) system::redirect(nowhere, system::kError);
  system::close(nowhere);
}

Silence::~Silence() {
  if (before_ < 0) return;
  system::redirect(before_, system::kError);
  system::close(before_);
}

void print_json(const Json& value) {
  std::string line = value.dump({.spaced = true, .repair = true});
  // JSON escapes control characters up to U+001F, but terminals also interpret U+0080 to U+009F.
  constexpr char kLead = '\xC2';
  for (std::size_t at = line.find(kLead); at != std::string::npos; at = line.find(kLead, at + 1)) {
    const auto code = static_cast<unsigned char>(line[at + 1]);
    if (code < 0xA0) line.replace(at, 2, "\\u" + hex_digits(code, 4));
  }
  print(line + '\n');
}

Json figures(const EmbeddingEvaluation& result) { return evaluation_json(result); }

void print_figures(const EmbeddingEvaluation& result) {
  print(text("MAP        ", fixed(result.map, 4), "\nmean rank  ", fixed(result.mean_rank, 4),
             "\nnodes      ", result.nodes, "   pairs ", result.pairs,
             result.sampled ? "   (a sample)\n" : "\n"));
  if (result.implied_fraction) {
    print(text("implied    ", fixed(100 * *result.implied_fraction, 1),
               "% of the pairs follow from the training edges by transitivity\n"));
  }
  if (const auto& rest = result.not_implied) {
    print(text("the others MAP ", fixed(rest->map, 4), "   mean rank ", fixed(rest->mean_rank, 4),
               "   pairs ", rest->pairs, '\n'));
  }
}

Json figures(const DistanceEvaluation& result) {
  return {{"average_distortion", result.average_distortion},
          {"worst_distortion", result.worst_distortion},
          {"scale", result.scale},
          {"pairs", result.pairs},
          {"sampled", result.sampled}};
}

void print_figures(const DistanceEvaluation& result) {
  print(text("distortion  ", fixed(result.average_distortion, 4), " on average, ",
             fixed(result.worst_distortion, 2), " at worst\nscale       ",
             number_text(result.scale, std::chars_format::general, 5), "\npairs       ",
             result.pairs, result.sampled ? "   (a sample)\n" : "\n"));
}

}  // namespace spiraltorch::command
