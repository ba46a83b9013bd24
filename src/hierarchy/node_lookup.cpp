#include "hierarchy/node_lookup.hpp"

#include <tuple>
#include <unordered_set>

#include "base/capitals.hpp"
#include "base/shown.hpp"
#include "base/unicode_nfc.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/near_names.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/unicode.hpp"

namespace spiraltorch {
namespace {

std::string_view without_blanks(std::string_view part) {
  part.remove_prefix(std::min(part.find_first_not_of(" \t"), part.size()));
  return part.substr(0, part.find_last_not_of(" \t") + 1);
}

std::string joined_path(const Hierarchy& h, std::int32_t node, std::size_t most) {
  const NodeGraph& graph = graph_of(h);
  NodeIds path;
  for (; node >= 0 && path.size() < most; node = graph[node].up) path.push_back(node);
  std::string out = node >= 0 ? "…" : "";
  for (; !path.empty(); path.pop_back()) {
    out.append(out.empty() ? "" : " > ").append(short_label(h, path.back()));
  }
  return out;
}

// Adds the children of `parent`, or the roots for -1, that a part of a path names. A path may also
// begin at any node that its first part names uniquely.
void add_named_children(const Hierarchy& h, std::int32_t parent, std::string_view part,
                        NodeIds& out) {
  const NodeGraph& graph = graph_of(h);
  const LabelIndex& index = labels_of(h);
  const auto is_child = [&](std::int32_t node) {
    const auto above = graph.parents.row(node);
    return parent < 0 ? above.empty() : std::ranges::find(above, parent) != above.end();
  };
  const std::int32_t label = index.labels.find(part);
  const auto namesakes = label < 0 ? std::span<const std::int32_t>() : index.nodes.row(label);
  const auto below = parent < 0 ? std::span(graph.roots) : graph.children.row(parent);
  const std::size_t before = out.size();
  for (const std::int32_t node : below.size() < namesakes.size() ? below : namesakes) {
    if (index.label_of[at(node)] == label && is_child(node)) out.push_back(node);
  }
  if (out.size() > before) return;
  const std::int32_t node = HierarchyBuilder::names_of(h)->find_any(part);
  if (node >= 0 && (parent < 0 || is_child(node))) out.push_back(node);
  if (node < 0 && parent < 0 && namesakes.size() == 1) out.push_back(namesakes[0]);
}

// A label may contain '>' itself, so each run of parts is tried as one.
NodeIds nodes_at_path(const Hierarchy& h, std::string_view path) {
  std::vector<std::size_t> starts{0};
  std::vector<NodeIds> reached{{-1}};  // before each part
  while (starts.back() <= path.size()) {
    const std::size_t end = std::min(path.find('>', starts.back()), path.size());
    NodeIds next;
    for (std::size_t i = starts.size() - std::min(starts.size(), labels_of(h).most_parts);
         i < starts.size(); ++i) {
      const std::string_view part = without_blanks(path.substr(starts[i], end - starts[i]));
      for (const std::int32_t parent : reached[i]) add_named_children(h, parent, part, next);
    }
    std::ranges::sort(next);
    next.erase(std::unique(next.begin(), next.end()), next.end());
    starts.push_back(end + 1);
    reached.push_back(std::move(next));
  }
  return reached.back();
}

[[noreturn]] void fail_ambiguous(const Hierarchy& h, std::string_view name, const NodeIds& nodes) {
  constexpr std::size_t kShown = 8, kLevels = 12;
  std::string list;
  for (std::size_t i = 0; i < std::min(kShown, nodes.size()); ++i) {
    list += text(i == 0 ? "'" : ", '", shown(h.nodes()[at(nodes[i])]), "' (",
                 printable(joined_path(h, nodes[i], kLevels)), ')');
  }
  if (nodes.size() > kShown) list += text(" and ", nodes.size() - kShown, " more");
  fail(Errc::out_of_range, "index",
       text("'", shown(name),
            "' is a label that several nodes have; use the id or path of one: ", list));
}

// Lower case, with blanks between words, which lose a plural s.
std::string search_form(std::string_view name) {
  std::string out;
  for (const std::uint32_t code : decode_utf8("find", composed(name) + ' ')) {
    const bool is_blank = code == ' ' || code == '_' || code == '-';
    if (is_blank && out.size() > 3 && out.back() == 's') out.pop_back();
    append_utf8(out, is_blank ? ' ' : small_code_point(code));
  }
  out.pop_back();
  return out;
}

constexpr int kWordStart = 2, kInsideWord = 100;

// Lower is better: the same text or its first words, then the start of any word, typos, and last
// the inside of a word. -1 for no match.
int match_rank(const std::string& wanted, const std::string& other) {
  constexpr std::size_t kSpare = 4;        // more letters than typos can add
  std::vector<std::string> starts{other};  // the text from each word on
  for (auto i = other.find(' '); i != std::string::npos; i = other.find(' ', i + 1)) {
    starts.push_back(other.substr(i + 1, wanted.size() + kSpare));
  }
  std::vector<int> typos = name_unlikeness(wanted, starts);
  if (typos[0] == 0 || typos[0] == 1) return typos[0];
  if (std::ranges::any_of(starts, [&](auto& s) { return s.starts_with(wanted); }))
    return kWordStart;
  std::erase(typos, -1);
  if (!typos.empty()) return std::ranges::min(typos) + 1;
  return other.find(wanted) == std::string::npos ? -1 : kInsideWord;
}

}  // namespace

std::string_view short_label(const Hierarchy& hierarchy, std::int32_t node) {
  const std::string_view label = hierarchy.label(node);
  if (label.find('>') == std::string_view::npos) return label;
  for (const std::int32_t parent : graph_of(hierarchy).parents.row(node)) {
    const std::string& above = hierarchy.label(parent);
    if (!label.starts_with(above)) continue;
    const std::string_view rest = without_blanks(label.substr(above.size()));
    if (rest.size() > 1 && rest[0] == '>' && rest[1] != '=' && rest[1] != '>')
      return without_blanks(rest.substr(1));
  }
  return label;
}

std::string label_and_name(const std::string& label, const std::string& name) {
  return printable(label == name ? name : text(label, " (", name, ')'));
}

std::string label_and_name(const Hierarchy& hierarchy, std::int32_t node) {
  return label_and_name(hierarchy.label(node), hierarchy.nodes()[at(node)]);
}

std::string listed_path(const Hierarchy& hierarchy, std::int32_t node) {
  return joined_path(hierarchy, node, 100);
}

std::string path_and_name(const Hierarchy& hierarchy, std::int32_t node) {
  const std::string path = listed_path(hierarchy, node), &name = hierarchy.nodes()[at(node)];
  return label_and_name(path, name == hierarchy.label(node) ? path : name);
}

std::vector<std::string> names_at(const Hierarchy& hierarchy, List<std::int32_t> nodes) {
  std::vector<std::string> out;
  out.reserve(nodes.size());
  for (const std::int32_t node : nodes) out.push_back(hierarchy.nodes()[at(node)]);
  return out;
}

LabelIndex::LabelIndex(const Hierarchy& hierarchy) {
  std::vector<EdgeEnd> pairs;
  labels.reserve(hierarchy.nodes().size());
  for (std::int32_t node = 0; node < hierarchy.size(); ++node) {
    const std::string_view label = short_label(hierarchy, node);
    label_of.push_back(may_compose(label) ? labels.intern(composed(label)) : labels.intern(label));
    pairs.push_back({label_of.back(), node});
    most_parts = std::max(most_parts, at(std::ranges::count(label, '>')) + 1);
  }
  nodes = rows_by(labels.size(), pairs, &EdgeEnd::node, &EdgeEnd::edge);
}

const NodeGraph& graph_of(const Hierarchy& hierarchy) {
  return HierarchyCache::of(hierarchy).graph.get([&] { return NodeGraph(hierarchy); });
}

const LabelIndex& labels_of(const Hierarchy& hierarchy) {
  return HierarchyCache::of(hierarchy).labels.get([&] { return LabelIndex(hierarchy); });
}

NodeIds nodes_called(const Hierarchy& hierarchy, std::string_view name) {
  const auto names = HierarchyBuilder::names_of(hierarchy);
  const std::int32_t known = names->find_any(name);
  if (known >= 0) return {known};
  const std::string whole = composed(name);
  NodeIds out;
  if (const std::int32_t label = labels_of(hierarchy).labels.find(whole); label >= 0) {
    const auto namesakes = labels_of(hierarchy).nodes.row(label);
    out.assign(namesakes.begin(), namesakes.end());
  }
  if (known == NodeNames::kSeveral) {
    for (const auto& [other, node] : names->synonyms()) {
      if (names->others()[other] == whole && std::ranges::count(out, node) == 0)
        out.push_back(node);
    }
  }
  return out.empty() && whole.find('>') != std::string::npos ? nodes_at_path(hierarchy, whole)
                                                             : out;
}

std::int32_t Hierarchy::index(std::string_view name) const {
  if (const std::int32_t node = names_ ? names_->find_any(name) : -1; node >= 0) return node;
  const NodeIds found = nodes_called(*this, name);
  if (found.size() == 1) return found[0];
  if (!found.empty()) fail_ambiguous(*this, name, found);
  const std::string_view last = without_blanks(name.substr(name.rfind('>') + 1));
  fail(Errc::out_of_range, "index",
       text("name: got '", shown(name), "', expected one of the ", len(), " nodes",
            did_you_mean(last, labels_of(*this).labels.names())));
}

std::vector<std::int32_t> Hierarchy::indices(List<std::string_view> names) const {
  NodeIds out = names_ ? names_->find_all(names) : NodeIds(names.size(), -1);
  for (std::size_t i = 0; i < out.size(); ++i) {
    if (out[i] < 0) out[i] = index(names[i]);
  }
  return out;
}

bool Hierarchy::contains(std::string_view name) const {
  const std::int32_t known = names_ ? names_->find_any(name) : NodeNames::kUnknown;
  return known == NodeNames::kUnknown ? nodes_called(*this, name).size() == 1 : known >= 0;
}

std::string Hierarchy::path_text(std::int32_t node) const {
  (void)label(node);
  (void)acyclic_graph_of("path_text", *this);
  return joined_path(*this, node, nodes().size());
}

std::vector<std::string> Hierarchy::find(std::string_view text, std::int64_t k) const {
  require(k >= 1, Errc::invalid_value, "find", "k must be at least 1");
  const std::string wanted = search_form(without_blanks(text));
  if (wanted.empty() || !names_) return {};
  std::vector<std::tuple<int, std::size_t, std::int32_t>> ranked;
  if (contains(text)) ranked.emplace_back(0, 0, index(text));
  const auto add = [&](std::int32_t node, std::string_view name) {
    check_interrupt();
    const int rank = match_rank(wanted, search_form(name));
    if (rank >= 0) ranked.emplace_back(rank, name.size(), node);
  };
  for (std::int32_t node = 0; node < size(); ++node) add(node, short_label(*this, node));
  for (const auto& [other, node] : names_->synonyms()) add(node, names_->others()[other]);
  std::ranges::sort(ranked);
  NodeIds best;
  std::unordered_set<std::int32_t> seen;
  for (const auto& [rank, length, node] : ranked) {
    const bool is_typo = rank > kWordStart && rank < kInsideWord;
    if (is_typo && std::get<0>(ranked[0]) == 0) continue;  // the text is spelt correctly
    if (std::ssize(best) < k && seen.insert(node).second) best.push_back(node);
  }
  return names_at(*this, best);
}

}  // namespace spiraltorch
