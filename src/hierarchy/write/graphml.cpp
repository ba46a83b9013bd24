// Writes GraphML.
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

// Edges point from child to parent, as in `to_networkx`, and carry that relation.
std::string graphml_text(const Hierarchy& h) {
  const bool weighted = is_weighted(h);
  NodeNotes notes = notes_of(h);
  if (h.has_labels()) notes.insert(notes.begin(), {"label"});
  for (std::int32_t i = 0; h.has_labels() && i < h.size(); ++i) notes[0].cells[i] = h.label(i);
  const auto key_id = [](const std::string& title) {  // a key's id must be an XML name token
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
