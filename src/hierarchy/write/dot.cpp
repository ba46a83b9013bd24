// Writes Graphviz's DOT.
#include <utility>

#include "base/index.hpp"
#include "hierarchy/write/formats.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::write {
namespace {

// Writes a quoted string. DOT cannot represent an odd number of backslashes before a quote or a
// line end.
void put_dot_text(std::string& out, std::string_view text) {
  out += '"';
  std::size_t slashes = 0;  // consecutive backslashes
  for (std::size_t i = 0; i <= text.size(); ++i) {
    const char c = i < text.size() ? text[i] : '"';
    if (slashes % 2 == 1 && (c == '"' || c == '\n' || c == '\r')) {
      refuse_name(text, "one without a backslash at its end, before a quote or before a line end");
    }
    slashes = c == '\\' ? slashes + 1 : 0;
    if (i == text.size()) break;
    if (c == '"') out += '\\';
    out += c;
  }
  out += '"';
}

// Escapes backslashes and ampersands, which begin escapes and entities in a label.
std::string escape_dot_label(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    out += text[i];
    if (text[i] == '\\') out += '\\';
    if (text[i] != '&') continue;
    const std::size_t end = text.find_first_of(" &;", i + 1);
    if (end != std::string_view::npos && text[end] == ';') out += "amp;";
  }
  return out;
}

// Formats a number. DOT's numerals have no exponent, so a number with one is quoted.
std::string format_dot_number(double number) {
  const std::string digits = to_text(number);
  return digits.find('e') == std::string::npos ? digits : text('"', digits, '"');
}

}  // namespace

// Graphviz draws an edge's first node above its second, so parents are written first.
std::string dot_text(const Hierarchy& h) {
  std::string out = "digraph hierarchy {\nedge [relation=\"parent of\"];\n";
  for (std::int32_t i = 0; std::cmp_less(i, h.len()); ++i) {
    check_interrupt();
    const std::string& name = h.nodes()[at(i)];
    put_dot_text(out, name);
    if (const std::string label = escape_dot_label(h.label(i)); label != name) {
      put_dot_text(out += " [label=", label);
      out += ']';
    }
    out += ";\n";
  }
  for (const Edge& e : h.edges()) {
    check_interrupt();
    put_dot_text(out, h.nodes()[at(e.parent)]);
    put_dot_text(out += " -> ", h.nodes()[at(e.child)]);
    if (e.weight != 1.0) out += " [weight=" + format_dot_number(e.weight) + ']';
    out += ";\n";
  }
  return out + "}\n";
}

}  // namespace spiraltorch::write
