#include "io/graph/newick_tokens.hpp"

#include <utility>

#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

// The end of the first value: the next comma outside quotes and braces.
std::size_t end_of_newick_value(std::string_view text) {
  bool quoted = false;
  int open = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') quoted = !quoted;
    if (quoted) continue;
    if (text[i] == '{') ++open;
    if (text[i] == '}') --open;
    if (text[i] == ',' && open == 0) return i;
  }
  return text.size();
}

constexpr std::string_view kNewickBlanks = " \t\r\n";
constexpr std::string_view kNewickSigns = "()[]:;,";

bool is_among(std::string_view set, int byte) {
  return byte != Characters::kEnd && set.find(static_cast<char>(byte)) != std::string_view::npos;
}

// Trims a label's end, and collapses its inner white space.
void tidy_newick_label(std::string& label) {
  std::size_t size = 0;
  for (const char c : label) {
    const bool blank = kNewickBlanks.find(c) != std::string_view::npos;
    if (blank && (size == 0 || label[size - 1] == ' ')) continue;
    label[size++] = blank ? ' ' : c;
  }
  if (size > 0 && label[size - 1] == ' ') --size;
  label.resize(size);
}

// Parses the label and the weight in a comment, given without its brackets. Other keys are ignored.
// Unquoted labels are ignored too, since BEAST and others use them for support values.
void add_newick_facts(std::string_view comment, NewickFacts& facts) {
  constexpr std::string_view kLabel = "label=\"", kWeight = "weight=";
  if (!comment.starts_with('&')) return;
  while (!comment.empty()) {
    comment.remove_prefix(1);
    const std::string_view fact = comment.substr(0, end_of_newick_value(comment));
    comment.remove_prefix(fact.size());
    if (fact.starts_with(kLabel) && fact.ends_with('"') && fact.size() > kLabel.size()) {
      facts.label = fact.substr(kLabel.size(), fact.size() - kLabel.size() - 1);
    } else if (fact.starts_with(kWeight)) {
      facts.weight = fact.substr(kWeight.size());
    }
  }
}

}  // namespace

NewickTokens::NewickTokens(std::unique_ptr<ByteSource> bytes, std::size_t longest)
    : bytes_(std::move(bytes)), longest_(longest) {}

Newick NewickTokens::refuse(std::string got, std::string_view expected) {
  got_ = std::move(got);
  expected_ = expected;
  return Newick::wrong;
}

// Skips white space and comments. False for an unterminated comment.
bool NewickTokens::skip_blanks() {
  for (bytes_.skip(kNewickBlanks); bytes_.peek() == '['; bytes_.skip(kNewickBlanks)) {
    if (!read_comment()) return false;
  }
  return true;
}

// Comments may be nested.
bool NewickTokens::read_comment() {
  bytes_.take();
  comment_.clear();
  for (std::int64_t open = 1;;) {
    const int byte = bytes_.take();
    if (byte == Characters::kEnd) return false;
    open += byte == '[' ? 1 : byte == ']' ? -1 : 0;
    if (open == 0) break;
    comment_ += static_cast<char>(byte);
  }
  ++comments_;
  add_newick_facts(comment_, facts_);
  return true;
}

bool NewickTokens::take_word(std::string_view word) {
  if (!skip_blanks()) return false;
  for (std::size_t i = 0; i < word.size(); ++i) {
    if (small_letter(static_cast<char>(bytes_.peek(i))) != word[i]) return false;
  }
  for (std::size_t i = 0; i < word.size(); ++i) bytes_.take();
  return true;
}

bool NewickTokens::may_follow(Newick piece) const noexcept {
  const bool within = last_ != Newick::end;
  switch (piece) {
    case Newick::open:
      return !within || last_ == Newick::open || last_ == Newick::comma;
    case Newick::label:
      return last_ != Newick::label && last_ != Newick::length;
    case Newick::length:
      return within;
    case Newick::comma:
    case Newick::close:
      return depth_ > 0;
    case Newick::end:
      return within && depth_ == 0;
    default:
      return depth_ == 0 && !alone_;
  }
}

Newick NewickTokens::next() {
  facts_ = {};
  const Newick piece = skip_blanks() ? read() : refuse("a comment that does not end", "its ']'");
  if (piece == Newick::wrong) return piece;
  if (!may_follow(piece)) {
    constexpr std::string_view kSigns[]{"'('", "')'", "','", "", "a length", "';'", "the end"};
    const std::string got = piece == Newick::label ? spiraltorch::text("'", shown(text_), "'")
                                                   : std::string(kSigns[static_cast<int>(piece)]);
    if (last_ == Newick::end) return refuse(got, "'(', with which a tree begins");
    if (depth_ == 0) return refuse(got, "';' behind the tree");
    return refuse(spiraltorch::text(got, " (open parentheses: ", depth_, ")"), "',' or ')'");
  }
  alone_ = piece != Newick::end && (alone_ || (last_ == Newick::end && piece == Newick::label));
  depth_ += piece == Newick::open ? 1 : piece == Newick::close ? -1 : 0;
  return last_ = piece;
}

Newick NewickTokens::read() {
  switch (bytes_.peek()) {
    case '(':
      bytes_.take();
      return Newick::open;
    case ')':
      bytes_.take();
      return Newick::close;
    case ':':
      bytes_.take();
      return read_length();
    case ']':
      return refuse("']'", "a '[' before it");
    default:
      return read_word(kNewickSigns);
  }
}

// Reads the tokens that trees and commands share.
Newick NewickTokens::read_word(std::string_view stops) {
  switch (bytes_.peek()) {
    case Characters::kEnd:
      return Newick::finished;
    case ',':
      bytes_.take();
      return Newick::comma;
    case ';':
      bytes_.take();
      return Newick::end;
    case '\'':
    case '"':
      return read_quoted();
    default:
      return read_plain(stops);
  }
}

// Reads a branch length, which some writers leave empty.
Newick NewickTokens::read_length() {
  if (!skip_blanks()) return refuse("a comment that does not end", "its ']'");
  if (read_plain(kNewickSigns) == Newick::wrong) return Newick::wrong;
  if (text_.empty() || number_of(text_)) return Newick::length;
  return refuse(spiraltorch::text("the branch length '", shown(text_), "'"),
                "a number, or quotes around a name that has a colon");
}

Newick NewickTokens::read_plain(std::string_view stops) {
  text_.clear();
  if (!bytes_.take_until(stops, text_, longest_)) {
    return refuse(spiraltorch::text("a name of more than ", longest_, " bytes"), "a shorter one");
  }
  tidy_newick_label(text_);
  return Newick::label;
}

// Whether the current quote closes its label.
bool NewickTokens::closes_label() {
  std::size_t ahead = 0;
  while (is_among(kNewickBlanks, bytes_.peek(ahead))) ++ahead;
  const int byte = bytes_.peek(ahead);
  return byte == Characters::kEnd || byte == '=' || is_among(kNewickSigns, byte);
}

// Reads a quoted label, in which a quote is doubled or follows a backslash.
Newick NewickTokens::read_quoted() {
  const std::int64_t first = line();
  const char quote = static_cast<char>(bytes_.take());
  text_.clear();
  while (bytes_.take_until({&quote, 1}, text_, longest_)) {
    if (bytes_.take() == Characters::kEnd) break;
    if (text_.ends_with('\\') && !closes_label()) {
      text_.back() = quote;
    } else if (bytes_.peek() == quote) {
      bytes_.take();
      text_ += quote;
    } else {
      return Newick::label;
    }
  }
  return refuse(spiraltorch::text("a quote of line ", first, " that does not end"), "its end");
}

Newick NewickTokens::next_word() {
  if (!skip_blanks()) return refuse("a comment that does not end", "its ']'");
  if (bytes_.peek() != '=') return read_word(" \t\r\n,;=[");
  bytes_.take();
  text_ = "=";
  return Newick::label;
}

// Skips the rest of a NEXUS command. A quote inside a word, as in O'Brien, does not begin a string.
void NewickTokens::skip_command() {
  constexpr std::string_view kStops = " \t\r\n[;=,()";
  const auto skip_to = [this](std::string_view stops) {
    while (bytes_.peek() != Characters::kEnd && !is_among(stops, bytes_.peek())) bytes_.take();
  };
  while (skip_blanks()) {
    const int byte = bytes_.take();
    if (byte == ';' || byte == Characters::kEnd) return;
    if (byte == '\'') {
      skip_to("'");
      bytes_.take();
    } else if (!is_among(kStops, byte)) {
      skip_to(kStops);
    }
  }
}

}  // namespace spiraltorch::io
