#include "io/graph/turtle_terms.hpp"

#include <utility>

#include "base/shown.hpp"
#include "base/unicode.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

constexpr int kTurtleEnd = Characters::kEnd;
constexpr std::string_view kTurtleBlank = " \t\r\n";

bool is_turtle_name(int c) {
  return is_letter(c) || is_digit(c) || c == '_' || c == '-' || c == ':' || c == '%' || c >= 0x80;
}

int small_turtle_letter(int c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; }

}  // namespace

int TurtleTerms::peek() {
  for (;;) {
    const int c = text_.peek();
    if (c == '#') {
      while (text_.peek() != '\n' && text_.peek() != '\r' && text_.peek() != kTurtleEnd)
        text_.take();
    } else if (c == kTurtleEnd ||
               kTurtleBlank.find(static_cast<char>(c)) == std::string_view::npos) {
      return c;
    } else {
      text_.take();
    }
  }
}

bool TurtleTerms::take(char byte) {
  if (peek() != static_cast<unsigned char>(byte)) return false;
  text_.take();
  return true;
}

void TurtleTerms::refuse_next(std::string_view expected) {
  std::string next;
  for (int c = peek(); c != kTurtleEnd && next.size() < 40; c = text_.peek()) {
    if (kTurtleBlank.find(static_cast<char>(c)) != std::string_view::npos) break;
    next.push_back(static_cast<char>(text_.take()));
  }
  table_.refuse(next.empty() ? std::string("the end of the text") : text("'", shown(next), "'"),
                expected);
}

bool TurtleTerms::take_word(std::string_view word) {
  (void)peek();
  for (std::size_t i = 0; i < word.size(); ++i) {
    if (small_turtle_letter(text_.peek(i)) != word[i]) return false;
  }
  const int next = text_.peek(word.size());
  const std::string_view ends = word[0] == '@' ? " \t\r\n:<" : kTurtleBlank;  // "prefix:" is a name
  if (next == kTurtleEnd || ends.find(static_cast<char>(next)) == std::string_view::npos) {
    return false;
  }
  for (std::size_t i = 0; i < word.size(); ++i) text_.take();
  return true;
}

bool TurtleTerms::take_declaration() {
  const int first = small_turtle_letter(peek());
  if (first != '@' && first != 'p' && first != 'b' && first != 'o') return false;
  for (const std::string_view word : {"Prefix(", "Prefix: ", "Ontology(", "Ontology: "}) {
    if (!prefixes_.empty() || !text_.take(word)) continue;
    table_.refuse("an ontology in OWL's functional or Manchester syntax",
                  "Turtle or RDF/XML, as Protégé saves it too");
  }
  for (const std::string_view word : {"@prefix", "@base", "prefix", "base"}) {
    if (!take_word(word)) continue;
    declare(word.ends_with("prefix"));
    if (word[0] == '@' && !take('.')) refuse_next("a full stop");
    return true;
  }
  if (first == '@') refuse_next("@prefix or @base");
  return false;
}

void TurtleTerms::declare(bool prefix) {
  std::string name, address;
  if (prefix) {
    (void)peek();
    read_name(name);
    if (!name.ends_with(':')) {
      table_.refuse(text("a prefix '", shown(name), "'"), "one that ends with a colon");
    }
    name.pop_back();
  }
  if (peek() != '<') refuse_next("an address in < >");
  read_address(address);
  if (address.size() > kLongestRdfBase) {
    table_.refuse(text("a prefix or base of more than ", kLongestRdfBase, " bytes"),
                  "a shorter one");
  }
  (prefix ? prefixes_[name] : base_) = std::move(address);
}

void TurtleTerms::read(TurtleTerm& term) {
  term.text.clear();
  term.language.clear();
  term.datatype.clear();
  term.literal = false;
  const int c = peek();
  if (c == '<') {
    read_address(term.text);
  } else if (c == '"' || c == '\'') {
    read_literal(term);
  } else if (is_digit(c) || c == '+' || c == '-' || (c == '.' && is_digit(text_.peek(1)))) {
    term.literal = true;
    read_number(term.text);
    const auto has = [&](const char* any) {
      return term.text.find_first_of(any) != std::string::npos;
    };
    term.datatype = text(kXsdSpace, has("eE") ? "double" : has(".") ? "decimal" : "integer");
  } else if (is_turtle_name(c)) {
    read_name(term.text);
    term.literal = term.text == "true" || term.text == "false";
    if (!term.literal) return expand(term.text);
    term.datatype = text(kXsdSpace, "boolean");
  } else {
    refuse_next("an address, a name with a prefix, or a text in quotes");
  }
}

void TurtleTerms::read_predicate(std::string& address) {
  address.clear();
  const int c = peek();
  if (c == '<') {
    read_address(address);
  } else if (is_turtle_name(c)) {
    read_name(address);
    if (address == "a") {
      address = kRdfType;
    } else {
      expand(address);
    }
  } else {
    refuse_next("a predicate");
  }
}

void TurtleTerms::read_address(std::string& out) {
  text_.take();
  for (;;) {
    take_part(">\\<\"\n", out);
    if (text_.peek() != '\\') break;
    read_escape(out);
  }
  if (text_.peek() != '>') {
    table_.refuse(text("an address '", shown(out), "' without its end"), "a '>' behind it");
  }
  text_.take();
  if (!base_.empty()) out = resolved(base_, out);
}

void TurtleTerms::read_literal(TurtleTerm& term) {
  term.literal = true;
  read_string(term.text);
  if (text_.peek() == '@') {
    text_.take();
    while (is_turtle_name(text_.peek())) term.language.push_back(static_cast<char>(text_.take()));
  } else if (text_.take("^^")) {
    read_predicate(term.datatype);
  }
}

void TurtleTerms::read_string(std::string& out) {
  const auto quote = static_cast<char>(text_.take());
  bool is_long = false;
  if (text_.peek() == quote) {
    text_.take();
    if (text_.peek() != quote) return;
    text_.take();
    is_long = true;
  }
  const char stops[] = {quote, '\\', is_long ? quote : '\n', '\0'};
  const std::string end(is_long ? 3 : 1, quote);
  for (;;) {
    take_part(stops, out);
    const int c = text_.peek();
    if (c == '\\') {
      read_escape(out);
      // In a run of quotes, the last three close a long string.
    } else if (!(is_long && text_.peek(3) == quote) && text_.take(end)) {
      return;
    } else if (c == quote) {
      out.push_back(static_cast<char>(text_.take()));
    } else {
      table_.refuse(text("a text '", shown(out), "' without its end"), "a quote behind it");
    }
  }
}

void TurtleTerms::read_escape(std::string& out) {
  constexpr std::string_view kNames = "tbnrf\"'\\", kMeant = "\t\b\n\r\f\"'\\";
  text_.take();
  const int c = text_.take();
  if (c == 'u' || c == 'U') {
    append_utf8(out, read_code(c == 'u' ? 4 : 8));
    return;
  }
  const std::size_t at =
      c == kTurtleEnd ? std::string_view::npos : kNames.find(static_cast<char>(c));
  if (at == std::string_view::npos) {
    const std::string name(c == kTurtleEnd ? 0 : 1, static_cast<char>(c));
    table_.refuse(text("an escape '\\", shown(name), "'"), "one of \\t \\n \\r \\\" \\\\ \\u");
  }
  out.push_back(kMeant[at]);
}

// Some writers escape characters beyond U+FFFF as surrogate pairs.
std::uint32_t TurtleTerms::read_code(std::size_t digits) {
  const auto read = [&] {
    std::uint32_t code = 0;
    for (std::size_t i = 0; i < digits; ++i) {
      const int c = small_turtle_letter(text_.take());
      const bool letter = c >= 'a' && c <= 'f';
      if (!letter && !is_digit(c)) table_.refuse("an escape \\u", "hexadecimal digits");
      code = code * 16 + static_cast<std::uint32_t>(letter ? c - 'a' + 10 : c - '0');
    }
    return code;
  };
  std::uint32_t code = read();
  if (code >= 0xD800 && code < 0xDC00 && text_.take("\\u")) {
    const std::uint32_t low = read();
    code = low >= 0xDC00 && low < 0xE000 ? 0x10000 + ((code - 0xD800) << 10) + (low - 0xDC00) : low;
  }
  if (code >= 0x110000 || (code >= 0xD800 && code < 0xE000)) {
    table_.refuse("an escape \\u of no character", "a code point");
  }
  return code;
}

void TurtleTerms::read_number(std::string& out) {
  for (;;) {
    const int c = text_.peek();
    const int next = c == '.' ? small_turtle_letter(text_.peek(1)) : kTurtleEnd;
    const bool point = is_digit(next) || next == 'e';
    if (!is_digit(c) && small_turtle_letter(c) != 'e' && c != '+' && c != '-' && !point) return;
    out.push_back(static_cast<char>(text_.take()));
  }
}

// A full stop belongs to a name only if the name continues after it.
void TurtleTerms::read_name(std::string& out) {
  for (;;) {
    const int c = text_.peek();
    if (is_turtle_name(c)) {
      out.push_back(static_cast<char>(text_.take()));
    } else if (c == '\\' && text_.peek(1) != kTurtleEnd) {
      text_.take();
      out.push_back(static_cast<char>(text_.take()));
    } else if (c == '.') {
      std::size_t stops = 1;
      while (text_.peek(stops) == '.') ++stops;
      if (!is_turtle_name(text_.peek(stops)) && text_.peek(stops) != '\\') return;
      for (; stops > 0; --stops) out.push_back(static_cast<char>(text_.take()));
    } else {
      return;
    }
    if (out.size() > longest_) refuse_long();
  }
}

void TurtleTerms::expand(std::string& name) {
  if (name.starts_with(kRdfBlank)) return;
  const std::size_t colon = name.find(':');
  if (colon == std::string::npos) {
    table_.refuse(text("'", shown(name), "'"), "an address in < > or a name with a prefix");
  }
  const auto known = prefixes_.find(std::string_view(name).substr(0, colon));
  if (known == prefixes_.end()) {
    table_.refuse(text("a prefix '", shown(name.substr(0, colon + 1)), "' that nothing declares"),
                  "a line '@prefix " + shown(name.substr(0, colon + 1)) + " <…> .' above");
  }
  name.replace(0, colon + 1, known->second);
}

}  // namespace spiraltorch::io
