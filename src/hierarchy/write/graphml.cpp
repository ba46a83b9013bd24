#include <algorithm>
#include <utility>

#include "hierarchy/write/formats.hpp"
#include "spiraltorch/base/escape_xml.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

// Writes a hierarchy as GraphML. Edges lead from child to parent; labels and weights are data keys,
// declared only where the hierarchy has some.
namespace spiraltorch::write {
namespace {

constexpr std::string_view kBegin =
    "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
    "<graphml xmlns=\"http://graphml.graphdrawing.org/xmlns\">\n";
constexpr std::string_view kLabelKey =
    "<key id=\"label\" for=\"node\" attr.name=\"label\" attr.type=\"string\"/>\n";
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
  const bool labelled = h.has_labels(), weighted = is_weighted(h);
  std::string out(kBegin);
  if (labelled) out += kLabelKey;
  if (weighted) out += kWeightKey;
  out += kRelationKey;
  out += "<graph edgedefault=\"directed\">\n";
  for (std::int32_t i = 0; std::cmp_less(i, h.len()); ++i) {
    check_interrupt();
    put_xml(out += "<node id=\"", h.nodes()[static_cast<std::size_t>(i)]);
    if (labelled) {
      put_xml(out += "\"><data key=\"label\">", h.label(i));
      out += "</data></node>\n";
    } else {
      out += "\"/>\n";
    }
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
