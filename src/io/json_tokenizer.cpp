#include "io/json_tokenizer.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/shown.hpp"
#include "base/unicode.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

// Valid strings and common numbers are decoded here. All other values go to the JSON library, which
// validates them and describes their errors.
namespace spiraltorch::io {
namespace {

constexpr int kEnd = -1;

bool is_space(int c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; }

bool ends_word(int c) {
  return c == kEnd || c == ',' || c == '}' || c == ']' || c == ':' || c == '{' || c == '[' ||
         c == '"' || is_space(c);
}

// Returns whether a word is a number that is too short to overflow a double.
bool is_plain_number(std::string_view word) {
  if (word.starts_with('-')) word.remove_prefix(1);
  const std::size_t e = word.size() - 4;  // the position of an exponent in the usual style: e-07
  if (word.size() > 4 && word[e] == 'e' && (word[e + 1] == '-' || word[e + 1] == '+') &&
      is_digits(word.substr(e + 2)))
    word.remove_suffix(4);
  const std::size_t point = std::min(word.find('.'), word.size());
  return point < 200 && is_digits(word.substr(0, point)) && (word[0] != '0' || point == 1) &&
         (point == word.size() || is_digits(word.substr(point + 1)));
}

// Removes an escape such as \u00e9 from the beginning of `raw`, and returns its code unit, or -1 if
// there is none.
std::int32_t take_code_unit(std::string_view& raw) {
  std::uint16_t unit = 0;
  if (raw.size() < 6 || !raw.starts_with("\\u") ||
      std::from_chars(raw.data() + 2, raw.data() + 6, unit, 16).ptr != raw.data() + 6) {
    return -1;
  }
  raw.remove_prefix(6);
  return unit;
}

// Unescapes a JSON string into `out`. Returns false for control characters and invalid escapes.
bool unescape(std::string_view raw, std::string& out) {
  constexpr std::string_view kEscapes = "\"\\/bfnrt", kMeanings = "\"\\/\b\f\n\r\t";
  constexpr std::int32_t kHigh = 0xD800, kLow = 0xDC00, kSurrogates = 0x400;
  if (std::ranges::any_of(raw, [](unsigned char c) { return c < ' '; })) return false;
  out.clear();
  for (std::size_t i = 0; (i = raw.find('\\')) != std::string_view::npos;) {
    out.append(raw.substr(0, i));
    raw.remove_prefix(i);
    if (const std::size_t escape = kEscapes.find(raw[1]); escape != std::string_view::npos) {
      out += kMeanings[escape];
      raw.remove_prefix(2);
      continue;
    }
    std::int32_t code = take_code_unit(raw);
    if (code >= kHigh && code < kLow + kSurrogates) {
      const std::int32_t low = take_code_unit(raw) - kLow;
      if (code >= kLow || low < 0 || low >= kSurrogates) return false;
      code = 0x10000 + (code - kHigh) * kSurrogates + low;
    }
    if (code < 0) return false;
    append_utf8(out, static_cast<std::uint32_t>(code));
  }
  out.append(raw);
  return true;
}

}  // namespace

JsonTokenizer::JsonTokenizer(const char* op, std::string path, std::unique_ptr<ByteSource> text,
                             std::size_t longest, Errc code)
    : op_(op), path_(std::move(path)), from_(std::move(text)), longest_(longest), code_(code) {}

int JsonTokenizer::refill(std::size_t at) {
  while (at >= limit_) {
    if (in_record_ || from_ == nullptr) return kEnd;
    check_length(at - begin_);
    const std::string_view more = from_->next();
    limit_ = buffer_.append(more).size();
    if (more.empty()) from_.reset();
  }
  return static_cast<unsigned char>(buffer_[at]);
}

// Skips white space, and returns the next byte. Outside records, it drops the consumed bytes from
// the buffer.
int JsonTokenizer::skip_space() {
  constexpr std::size_t kLeastDropped = std::size_t{1} << 18;
  for (;;) {
    if (!in_record_ && at_ >= kLeastDropped && 2 * at_ >= limit_) {
      limit_ = buffer_.erase(0, at_).size();
      base_ += std::exchange(at_, 0);
    }
    std::size_t i = at_;
    for (; i < limit_ && is_space(buffer_[i]); ++i) {
      if (buffer_[i] != '\n') continue;
      ++line_;
      line_begin_ = base_ + i + 1;
    }
    at_ = i;
    if (!in_record_) begin_ = i;
    if (const int c = peek(i); !is_space(c)) return c;
  }
}

void JsonTokenizer::skip_byte_order_mark() {
  constexpr std::size_t kSize = kByteOrderMark.size();
  if (peek(at_ + kSize - 1) == kEnd || buffer_.compare(at_, kSize, kByteOrderMark) != 0) return;
  at_ += kSize;
}

void JsonTokenizer::check_length(std::size_t bytes) const {
  if (bytes <= longest_) return;
  refuse(spiraltorch::text("a value of more than ", longest_, " bytes"), "a shorter one");
}

// Throws a syntax error. Inside a record, the JSON library reports it, since its message includes
// the column.
void JsonTokenizer::refuse(std::string_view got, std::string_view expected) const {
  if (in_record_) (void)parse_record();
  throw FormatError(op_,
                    spiraltorch::text(path_, path_.empty() ? "" : ", ", "line ", line(), ": got ",
                                      got, ", expected ", expected),
                    code_);
}

void JsonTokenizer::refuse_byte(std::string_view expected) {
  if (peek(at_) == kEnd) refuse("the end", expected);
  refuse(spiraltorch::text("'", shown(buffer_.substr(at_, 1)), "'"), expected);
}

void JsonTokenizer::expect(char sign) {
  if (skip_space() != sign) refuse_byte(spiraltorch::text("'", sign, "' (JSON)"));
  ++at_;
  skip_space();
}

// Returns the position of the closing quote, or of the byte `stop` or the end if that comes first.
std::size_t JsonTokenizer::string_end(std::size_t quote, int stop) {
  for (std::size_t i = quote + 1;; ++i) {
    const int c = peek(i);
    if (c == '"' || c == kEnd || c == stop) return i;
    if (c == '\\' && peek(i + 1) != kEnd) ++i;
  }
}

void JsonTokenizer::read_string(std::string& out) {
  if (peek(at_) != '"') refuse_byte("a name in '\"' (JSON)");
  const std::size_t quote = at_, end = string_end(quote, kEnd);
  const bool is_closed = peek(end) != kEnd;
  const std::string_view raw = std::string_view(buffer_).substr(quote + 1, end - quote - 1);
  check_length(raw.size());
  at_ = end + 1;
  const auto is_valid = [&] {  // graph readers validate strings without escapes themselves
    return (!in_record_ && out.size() == raw.size()) ||
           std::ranges::all_of(raw, [](unsigned char c) { return c < 0x80; }) ||
           !find_invalid_utf8(raw);
  };
  if (is_closed && unescape(raw, out) && is_valid()) return;
  line_ += std::ranges::count(raw, '\n');
  if (!is_closed) refuse("the end within a text", "'\"'");
  try {
    out = Json::parse(std::string_view(buffer_).substr(quote, at_ - quote)).string();
  } catch (const JsonError& e) {
    refuse(spiraltorch::text("a text with ", e.what()), "JSON");
  }
}

JsonTokenizer::Kind JsonTokenizer::read_word() {
  constexpr std::string_view kExpected = "a value of JSON";
  const std::size_t first = at_;
  while (!ends_word(peek(at_))) ++at_;
  if (at_ == first) refuse_byte(kExpected);
  const std::string_view word = text_.assign(buffer_, first, at_ - first);
  if (is_plain_number(word)) return Kind::number;
  if (word == "null" || word == "true" || word == "false") return Kind::other;
  if (!in_record_ && (word == "NaN" || word == "Infinity" || word == "-Infinity"))
    return Kind::other;
  const auto refuse_word = [&] { refuse(spiraltorch::text("'", shown(word), "'"), kExpected); };
  if (word.find_first_not_of("0123456789+-.eE") != std::string_view::npos) refuse_word();
  try {
    (void)Json::parse(word);
  } catch (const JsonError&) {
    refuse_word();
  }
  return Kind::number;
}

JsonTokenizer::Kind JsonTokenizer::read_value() {
  const int c = peek(at_);
  if (c == '"') {
    read_string(text_);
    return Kind::text;
  }
  if (c != '{' && c != '[') return read_word();
  open_.push_back(buffer_[at_++]);
  if (in_record_ && std::ssize(open_) > Json::kDepth) refuse(Json::kTooDeep, "less");
  is_first_ = true;
  return c == '{' ? Kind::object : Kind::list;
}

JsonTokenizer::Kind JsonTokenizer::next() {
  const int c = skip_space();
  const bool is_first = std::exchange(is_first_, false);
  name_.clear();
  if (open_.empty()) return kind_ = c == kEnd && !in_record_ ? Kind::finish : read_value();
  const bool in_object = open_.back() == '{';
  if (c == (in_object ? '}' : ']')) {
    ++at_;
    open_.pop_back();
    return kind_ = Kind::end;
  }
  if (!is_first) expect(',');
  if (in_object) {
    read_string(name_);
    expect(':');
  }
  return kind_ = read_value();
}

void JsonTokenizer::skip() {
  const std::size_t outside = depth() - 1;
  while (depth() > outside) (void)next();
}

// Skips the brackets and commas of the outer list; false at the end.
bool JsonTokenizer::find_record() {
  const auto begins_list = [this] {
    std::size_t i = at_ + 1;
    while (is_space(peek(i))) ++i;
    return peek(i) == '{' || peek(i) == '[' || peek(i) == ']';
  };
  for (bool needs_comma = in_list_;; ++at_) {
    const int c = skip_space();
    const bool is_first = std::exchange(record_line_, line_) == 0;
    record_column_ = offset() - line_begin_;
    if (c == kEnd && in_list_) refuse_record("got the end within a list, expected ']'");
    if (in_list_ && c == ']') {
      in_list_ = needs_comma = false;
    } else if (needs_comma) {
      if (c != ',') refuse_record("a comma is missing between the items of a list");
      needs_comma = false;
    } else if (is_first && c == '[' && begins_list()) {
      in_list_ = true;
    } else {
      if (is_first && c != kEnd) by_line_ = fills_line(value_end());
      return c != kEnd;
    }
  }
}

// Whether only white space follows `end` on its line.
bool JsonTokenizer::fills_line(std::size_t end) {
  while (peek(end) != '\n' && is_space(peek(end))) ++end;
  return (peek(end) == '\n' || peek(end) == kEnd) && buffer_.find('\n', at_) >= end;
}

// The end of the current line, before its trailing spaces.
std::size_t JsonTokenizer::line_end() {
  std::size_t end = buffer_.find('\n', at_);
  while (end == std::string::npos) {
    const std::size_t searched = limit_;
    end = peek(searched) == kEnd ? searched : buffer_.find('\n', searched);
  }
  while (end > at_ && is_space(buffer_[end - 1])) --end;
  return end;
}

// Finds the end of the current value by matching only brackets and quotes.
std::size_t JsonTokenizer::value_end() {
  std::int64_t depth = 0;
  for (std::size_t i = at_;; ++i) {
    const int c = peek(i);
    if (c == kEnd || (depth == 0 && (is_space(c) || c == ','))) return std::max(i, at_ + 1);
    if (c == '{' || c == '[') ++depth;
    if (c == '"') {
      i = string_end(i, '\n');
      if (peek(i) != '"') --i;
    }
    if (c == '"' ? depth == 0 : (c == '}' || c == ']') && --depth <= 0) return i + 1;
  }
}

bool JsonTokenizer::next_record() {
  if (const std::string_view last = record(); in_record_) {
    line_ = record_line_ + (by_line_ ? 0 : std::ranges::count(last, '\n'));
    if (line_ > record_line_) line_begin_ = offset() + last.rfind('\n') + 1;
    at_ = std::exchange(limit_, buffer_.size());
    in_record_ = false;
  }
  const bool is_line = by_line_;  // the first record decides whether the later ones are lines
  if (!find_record()) return false;
  const std::size_t end = is_line ? line_end() : value_end();
  check_length(end - begin_);
  limit_ = end;
  in_record_ = true;
  open_.clear();
  skip_byte_order_mark();  // concatenated files repeat it
  return true;
}

Json JsonTokenizer::parse_record(std::string_view expected) const {
  try {
    return Json::parse(record());
  } catch (const JsonTextError& e) {
    refuse_record(spiraltorch::text("got ", e.fault(), ", expected ", expected), e.byte());
  }
}

void JsonTokenizer::check_record_end() {
  if (skip_space() != kEnd) (void)parse_record();  // the parser accepts NUL padding
}

void JsonTokenizer::refuse_record(std::string_view message, std::size_t byte) const {
  const std::string_view before = record().substr(0, byte == 0 ? 0 : byte - 1);
  const std::size_t last = before.rfind('\n');
  const std::uint64_t column =
      last == std::string_view::npos ? record_column_ + before.size() + 1 : before.size() - last;
  throw FormatError(op_,
                    spiraltorch::text(path_, path_.empty() ? "" : ", ", "line ",
                                      record_line_ + std::ranges::count(before, '\n'), ", column ",
                                      column, ": ", message),
                    code_);
}

}  // namespace spiraltorch::io
