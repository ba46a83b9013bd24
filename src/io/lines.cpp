#include "io/lines.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/shown.hpp"
#include "base/unicode.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

// Returns whether a text is ASCII without NULs. It tests eight bytes at a time: subtracting 1 sets
// a byte's high bit only if the byte was 0 or above 0x80.
bool is_simple(std::string_view text) noexcept {
  constexpr std::uint64_t kOnes = 0x0101010101010101U;
  constexpr std::uint64_t kHigh = 0x8080808080808080U;
  std::uint64_t found = 0;
  std::size_t i = 0;
  for (std::uint64_t word = 0; i + sizeof word <= text.size(); i += sizeof word) {
    std::memcpy(&word, text.data() + i, sizeof word);
    found |= (word - kOnes) | word;
  }
  std::uint64_t last = kOnes;
  if (i < text.size()) std::memcpy(&last, text.data() + i, text.size() - i);
  return ((found | (last - kOnes) | last) & kHigh) == 0;
}

}  // namespace

LineReader::LineReader(const char* op, std::string path, std::unique_ptr<ByteSource> text,
                       LineRules rules)
    : op_(op), path_(std::move(path)), from_(std::move(text)), rules_(rules) {}

// Reads the next chunk if none is left; false at the end.
bool LineReader::refill() {
  if (!rest_.empty()) return true;
  check_interrupt();
  if (!finished_) rest_ = from_->next();
  finished_ = finished_ || rest_.empty();
  return !finished_;
}

void LineReader::own_line() {
  if (line_.data() == cut_.data()) {
    cut_.resize(line_.size());
  } else {
    cut_ = std::string(line_);
  }
  line_ = cut_;
}

std::string_view LineReader::ahead(std::size_t bytes) {
  if (rest_.size() >= bytes || finished_) return rest_;
  own_line();
  std::string gathered(rest_);
  while (gathered.size() < bytes && !finished_) {
    const std::string_view more = from_->next();
    finished_ = more.empty();
    gathered.append(more);
  }
  held_ = std::move(gathered);
  return rest_ = held_;
}

std::string_view LineReader::ahead_lines(std::size_t bytes) {
  const char line_end = end();
  std::string_view out = ahead(bytes);
  while (out.find(line_end) == std::string_view::npos && out.size() <= rules_.longest &&
         !finished_) {
    out = ahead(2 * out.size());
  }
  return out;
}

char LineReader::end() {
  if (rules_.end == 0) {
    const std::string_view head = ahead(kHead);
    // Classic Mac OS ends lines with CR. Concatenated files may mix endings, so the majority
    // decides.
    std::size_t feeds = 0, returns = 0;
    for (std::size_t i = head.find_first_of("\r\n"); i != std::string_view::npos;
         i = head.find_first_of("\r\n", i + 1)) {
      const char next = i + 1 < head.size() ? head[i + 1] : ' ';
      feeds += head[i] == '\n' ? 1 : 0;
      returns += head[i] == '\r' && next != '\n' && next != '\r' ? 1 : 0;
    }
    rules_.end = returns > 0 && returns >= feeds ? '\r' : '\n';
  }
  return rules_.end;
}

void LineReader::keep(std::string_view part) {
  if (cut_.size() + part.size() > rules_.longest) {
    cut_.append(part.substr(0, 100));
    line_ = cut_;
    const bool joined = count_ >= number_;
    refuse(text(where(), ": the line is longer than ", rules_.longest, " bytes",
                joined ? "; a closing quote may be missing" : ""));
  }
  cut_.append(part);
}

// Appends the rest of a line to `cut_`. Returns false if the text has already ended.
bool LineReader::read() {
  const std::uint64_t begin = next_offset_;
  while (refill()) {
    const std::size_t end = rest_.find(rules_.end);
    const std::string_view part = rest_.substr(0, end);
    if (end == std::string_view::npos || !cut_.empty() || part.size() > rules_.longest) keep(part);
    next_offset_ += part.size();
    if (end == std::string_view::npos) {
      rest_ = {};
      continue;
    }
    line_ = cut_.empty() ? part : cut_;
    rest_.remove_prefix(end + 1);
    ++next_offset_;
    if (line_.ends_with('\r')) line_.remove_suffix(1);
    return true;
  }
  line_ = cut_;  // a last line without a line ending
  if (line_.ends_with('\r')) line_.remove_suffix(1);
  return next_offset_ != begin;
}

bool LineReader::next() {
  (void)end();
  cut_.clear();
  offset_ = next_offset_;
  number_ = count_ + 1;
  if (!read()) return false;
  if (rules_.end == '\r' && line_.starts_with('\n')) {
    line_.remove_prefix(1);
    ++offset_;
  }
  ++count_;
  return true;
}

bool LineReader::join() {
  own_line();
  cut_.push_back('\n');
  if (read()) {
    ++count_;
    return true;
  }
  cut_.pop_back();
  line_ = cut_;
  return false;
}

void LineReader::check_text(std::size_t from) const {
  const std::string_view checked = line_.substr(from);
  if (is_simple(checked)) return;
  const auto invalid = find_invalid_utf8(checked);
  const std::size_t bad = invalid ? *invalid : checked.find('\0');
  if (bad == std::string_view::npos) return;
  refuse(text(place(), ": got ", invalid ? "invalid UTF-8" : "a NUL", " at byte ",
              offset_ + from + bad,
              " of the text, expected UTF-8: name the file's encoding, as in encoding=",
              invalid ? "\"windows-1252\"" : "\"utf-16\""));
}

std::string LineReader::where() const { return text(place(), ", '", shown(line_), "'"); }

void LineReader::refuse(std::string_view message) const {
  throw FormatError(op_, std::string(message), rules_.code);
}

Characters::Characters(std::unique_ptr<ByteSource> text) : from_(std::move(text)) {}

// Drops the consumed bytes and appends the next chunk.
bool Characters::refill() {
  if (finished_) return false;
  buffer_.erase(0, at_);
  at_ = 0;
  const std::string_view piece = from_->next();
  finished_ = piece.empty();
  buffer_.append(piece);
  return !finished_;
}

int Characters::beyond(std::size_t ahead) {
  while (at_ + ahead >= buffer_.size()) {
    if (!refill()) return kEnd;
  }
  return static_cast<unsigned char>(buffer_[at_ + ahead]);
}

bool Characters::take(std::string_view text) {
  if (text.empty()) return true;
  if (peek(text.size() - 1) == kEnd) return false;
  if (std::string_view(buffer_).substr(at_, text.size()) != text) return false;
  line_ += std::count(text.begin(), text.end(), '\n');
  at_ += text.size();
  return true;
}

void Characters::skip(std::string_view set) {
  while (peek() != kEnd && set.find(static_cast<char>(peek())) != std::string_view::npos) take();
}

bool Characters::take_until(std::string_view stops, std::string& out, std::size_t longest) {
  while (peek() != kEnd) {
    const std::string_view rest = std::string_view(buffer_).substr(at_);
    const std::size_t end = std::min(rest.find_first_of(stops), rest.size());
    const std::string_view part = rest.substr(0, end);
    out.append(part);
    line_ += std::count(part.begin(), part.end(), '\n');
    at_ += end;
    if (out.size() > longest) return false;
    if (end < rest.size()) return true;
  }
  return true;
}

}  // namespace spiraltorch::io
