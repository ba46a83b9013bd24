// Writes the formats of graph drawing tools: DOT and GraphML.
#include <algorithm>
#include <utility>

#include "base/index.hpp"
#include "hierarchy/write/formats.hpp"
#include "hierarchy/write/notes.hpp"
#include "spiraltorch/base/escape_xml.hpp"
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

// DOT's numerals have no exponent: such a number is a quoted string.
std::string format_dot_number(double number) {
  const std::string digits = to_text(number);
  return digits.find('e') == std::string::npos ? digits : text('"', digits, '"');
}

constexpr std::string_view kBegin =
    "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
    "<graphml xmlns=\"http://graphml.graphdrawing.org/xmlns\">\n";
constexpr std::string_view kWeightKey =
    "<key id=\"weight\" for=\"edge\" attr.name=\"weight\" attr.type=\"double\"/>\n";
constexpr std::string_view kRelationKey =
    "<key id=\"relation\" for=\"edge\" attr.name=\"relation\" attr.type=\"string\">"
    "<default>child of</default></key>\n";

// Writes element or attribute text. Tabs and line ends are escaped, since parsers would normalise
// them.
void put_xml(std::string& out, std::string_view text) {
  const std::string escaped = detail::escape_xml(text, "<>&\"\t\n\r");
  if (std::ranges::any_of(escaped, [](unsigned char c) { return c < ' '; }) ||
      text.find("\xEF\xBF\xBE") != std::string_view::npos ||
      text.find("\xEF\xBF\xBF") != std::string_view::npos) {
    refuse_name(text, "one without control characters, which XML does not have");
  }
  out += escaped;
}

}  // namespace

// Graphviz draws an edge's first node above its second: parents come first.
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

// Edges point from child to parent, as in `to_networkx`, and carry that relation.
std::string graphml_text(const Hierarchy& h) {
  const bool weighted = is_weighted(h);
  NodeNotes notes = notes_of(h);
  if (h.has_labels()) notes.insert(notes.begin(), {"label"});
  for (std::int32_t i = 0; h.has_labels() && i < h.size(); ++i) notes[0].cells[i] = h.label(i);
  const auto key_id = [](const std::string& title) {  // which must be a name token
    std::string id = percent_encoded(title);
    std::ranges::replace(id, '%', '.');
    return id;
  };
  std::string out(kBegin);
  for (const auto& [key, texts] : notes) {
    put_xml(out += text("<key id=\"", key_id(key), "\" for=\"node\" attr.name=\""), key);
    out += "\" attr.type=\"string\"/>\n";
  }
  if (weighted) out += kWeightKey;
  out += kRelationKey;
  out += "<graph edgedefault=\"directed\">\n";
  for (std::int32_t i = 0; std::cmp_less(i, h.len()); ++i) {
    check_interrupt();
    put_xml(out += "<node id=\"", h.nodes()[static_cast<std::size_t>(i)]);
    out += notes.empty() ? "\"/>\n" : "\">";
    for (const auto& [key, texts] : notes) {
      if (!texts.contains(i)) continue;
      put_xml(out += text("<data key=\"", key_id(key), "\">"), texts.at(i));
      out += "</data>";
    }
    if (!notes.empty()) out += "</node>\n";
  }
  for (const Edge& e : h.edges()) {
    check_interrupt();
    put_xml(out += "<edge source=\"", h.nodes()[static_cast<std::size_t>(e.child)]);
    put_xml(out += "\" target=\"", h.nodes()[static_cast<std::size_t>(e.parent)]);
    out += weighted ? text("\"><data key=\"weight\">", e.weight, "</data></edge>\n") : "\"/>\n";
  }
  return out + "</graph>\n</graphml>\n";
}

}  // namespace spiraltorch::write
