#include <algorithm>
#include <array>

#include "base/index.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/write/formats.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

// Writes a forest in Newick format, one tree a line. Labels and weights go into comments, and names
// that other readers would misread are refused.
namespace spiraltorch::write {
namespace {

// Whether a name has a Unicode space, at which some readers split it. The byte prefix E2 80 also
// matches dashes and quotation marks, but quoting such names does no harm.
bool has_white_space(std::string_view name) {
  constexpr std::array kSpaces{"\xC2\xA0", "\xE2\x80", "\xE2\x81\x9F", "\xE3\x80\x80"};
  return std::ranges::any_of(kSpaces, [&](const char* s) { return name.find(s) != name.npos; });
}

// Quotes a name that has Newick's punctuation, an underscore (which means a space), or no letter.
void put_newick_name(std::string& out, std::string_view name) {
  const bool plain = read::has_letter(name) && std::ranges::all_of(name, [](char c) {
                       return read::has_letter({&c, 1}) || (c >= '0' && c <= '9') || c == '.' ||
                              c == '-' || c == '/';
                     });
  if (plain && !has_white_space(name)) {
    out += name;
    return;
  }
  if (name.ends_with('\\') || name.find("\\'") != std::string_view::npos) {
    refuse_name(name,
                "one without a backslash at its end or before a quote: some readers of Newick "
                "take it for an escape");
  }
  out += '\'';
  for (const char c : name) out.append(c == '\'' ? 2 : 1, c);
  out += '\'';
}

// Whether a text is a number, or several with slashes between them. To many programs "NaN" and
// "1_000" are numbers too.
bool is_numbers(std::string text) {
  std::erase(text, '_');
  for (;; text.erase(0, text.find('/') + 1)) {
    if (!io::number_of(std::string_view(text).substr(0, text.find('/')))) return false;
    if (text.find('/') == std::string_view::npos) return true;
  }
}

// Rejects hierarchies whose inner nodes have numeric names, unless all names are numeric. Newick
// readers would take a number after ')' for a support value.
void check_numbers(const Hierarchy& h, const NodeRows& children) {
  const auto counts = [](const std::string& name) {
    return name.find_first_not_of("0123456789") == std::string::npos;
  };
  if (std::all_of(h.nodes().begin(), h.nodes().end(), counts)) return;
  for (std::int32_t i = 0; std::cmp_less(i, h.len()); ++i) {
    check_interrupt();
    const std::string& name = h.nodes()[at(i)];
    if (children.size(i) == 0 || !is_numbers(name)) continue;
    refuse_name(name, text("one like 'n", name,
                           "': readers of Newick take the number of a node with "
                           "children for the support of its branch"));
  }
}

// Writes the label and the weight as a comment, in the style of BEAST and FigTree.
void put_newick_comment(std::string& out, std::string_view label, double weight) {
  std::string facts;
  if (!label.empty()) {
    if (label.find_first_of("[]\"") != std::string_view::npos) {
      refuse_name(label, "a label without brackets and double quotes, or another format");
    }
    facts = text("label=\"", label, '"');
  }
  if (weight != 1.0) facts += text(facts.empty() ? "" : ",", "weight=", weight);
  if (!facts.empty()) out += text("[&", facts, ']');
}

}  // namespace

// Writes one tree per line.
std::string newick_text(const Hierarchy& h) {
  if (const auto fault = find_forest_fault(h)) {
    fail(Errc::invalid_value, kWrite,
         text("format 'newick': got ", *fault,
              ", expected trees, where each node has one parent at most ('csv', 'json', 'dot' and "
              "'graphml' hold any hierarchy)"));
  }
  const NodeRows children = rows_of_children(h);
  check_numbers(h, children);
  // The weight of the edge to each node's parent.
  std::vector<double> weights(h.nodes().size(), 1.0);
  std::vector<bool> is_root(h.nodes().size(), true);
  for (const Edge& e : h.edges()) {
    check_interrupt();
    weights[at(e.child)] = e.weight;
    is_root[at(e.child)] = false;
  }
  std::string out;
  const auto enter = [&](std::int32_t node, bool first) {
    if (!first) out += ',';
    if (children.size(node) > 0) out += '(';
  };
  const auto leave = [&](std::int32_t node) {
    const std::string& name = h.nodes()[at(node)];
    if (children.size(node) > 0) out += ')';
    put_newick_name(out, name);
    put_newick_comment(out, h.label(node) == name ? "" : h.label(node), weights[at(node)]);
  };
  for (std::int32_t i = 0; std::cmp_less(i, h.len()); ++i) {
    check_interrupt();
    if (!is_root[at(i)]) continue;
    walk_tree(children, i, enter, leave);
    out += ";\n";
  }
  return out;
}

}  // namespace spiraltorch::write
