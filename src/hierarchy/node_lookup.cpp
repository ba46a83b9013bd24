#include "hierarchy/node_lookup.hpp"

#include <queue>
#include <unordered_set>

#include "base/near_names.hpp"
#include "base/shown.hpp"
#include "base/unicode.hpp"
#include "base/unicode_nfc.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

constexpr std::size_t kListedLevels = 100;

// Joins the last `most` labels of a node's path. With `exact`, a label that a sibling shares is
// replaced by the node's id.
std::string joined_path(const Hierarchy& h, std::int32_t node, std::size_t most, bool exact) {
  const NodeGraph& graph = graph_of(h);
  NodeIds path;
  for (; node >= 0 && path.size() < most; node = graph[node].up) path.push_back(node);
  std::string out = node >= 0 ? "…" : "";
  for (; !path.empty(); path.pop_back()) {
    const std::int32_t step = path.back();
    const bool needs_id = exact && labels_of(h).has_twin[at(step)];
    out.append(out.empty() ? "" : " > ");
    out.append(needs_id ? h.nodes()[at(step)] : short_label(h, step));
  }
  return out;
}

// Returns the node's path, or its id if the path would resolve to another node. An abbreviated path
// resolves to no node.
std::string checked_path(const Hierarchy& h, std::int32_t node, std::size_t most) {
  std::string path = joined_path(h, node, most, true);
  std::atomic<bool>& is_checked = labels_of(h).is_path_checked[at(node)];
  if (is_checked || at(graph_of(h)[node].depth) >= most) return path;
  if (nodes_meant(h, path) != NodeIds{node}) return h.nodes()[at(node)];
  is_checked = true;
  return path;
}

// Normalises a name for searching: lower case, single spaces, straight apostrophes, and no plural
// s.
std::string search_form(std::string_view name) {
  std::string out;
  for (const std::uint32_t code : decode_utf8("find", composed(name) + ' ')) {
    const bool is_blank = code == ' ' || code == '_' || code == '-';
    if (is_blank && out.size() > 3 && out.back() == 's') out.pop_back();
    const bool is_apostrophe = code == U'\u2018' || code == U'\u2019' || code == U'\u02BC';
    append_utf8(out, is_blank ? ' ' : is_apostrophe ? '\'' : small_code_point(base_letter(code)));
  }
  out.pop_back();
  return out;
}

// Returns the rank of a match (see `kSameText`), or -1 for no match.
int match_rank(const std::string& wanted, const std::string& other) {
  constexpr std::size_t kSpare = 4;        // exceeds the letters that typos can add
  std::vector<std::string> starts{other};  // the suffixes that begin at a word
  for (auto i = other.find(' '); i != std::string::npos; i = other.find(' ', i + 1)) {
    starts.push_back(other.substr(i + 1, wanted.size() + kSpare));
  }
  std::vector<int> typos = name_unlikeness(wanted, starts);
  if (typos[0] == kSameText || typos[0] == kFirstWords) return typos[0];
  if (std::ranges::any_of(starts, [&](auto& s) { return s.starts_with(wanted); }))
    return kWordStart;
  std::erase(typos, -1);
  if (!typos.empty()) return std::ranges::min(typos) + 1;
  return other.find(wanted) == std::string::npos ? -1 : kInsideWord;
}

WordIndex index_words(const Hierarchy& hierarchy, const NodeNames& names) {
  std::vector<WordIndex::Entry> entries;
  const auto add = [&](std::int32_t node, std::string_view name) {
    check_interrupt();
    entries.push_back({name.size(), node, search_form(name)});
  };
  for (std::int32_t node = 0; node < hierarchy.size(); ++node)
    add(node, short_label(hierarchy, node));
  for (const auto& [other, node] : names.synonyms()) add(node, names.others()[other]);
  return WordIndex(std::move(entries));
}

}  // namespace

std::string_view short_label(const Hierarchy& hierarchy, std::int32_t node) {
  const std::string_view label = hierarchy.label(node);
  if (label.find('>') == std::string_view::npos) return label;
  for (const std::int32_t parent : graph_of(hierarchy).parents.row(node)) {
    const std::string& above = hierarchy.label(parent);
    if (!label.starts_with(above)) continue;
    const std::string_view rest = io::trimmed(label.substr(above.size()));
    if (rest.size() > 1 && rest[0] == '>' && rest[1] != '=' && rest[1] != '>')
      return io::trimmed(rest.substr(1));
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
  return checked_path(hierarchy, node, kListedLevels);
}

std::string path_and_name(const Hierarchy& hierarchy, std::int32_t node) {
  const std::string& name = hierarchy.nodes()[at(node)];
  if (name == hierarchy.label(node)) return printable(listed_path(hierarchy, node));
  return label_and_name(joined_path(hierarchy, node, kListedLevels, false), name);
}

std::string listed_candidates(const Hierarchy& hierarchy, const NodeIds& nodes) {
  constexpr std::size_t kShown = 8, kLevels = 12;
  std::string out;
  for (std::size_t i = 0; i < std::min(kShown, nodes.size()); ++i) {
    out += text(i == 0 ? "'" : ", '", shown(hierarchy.nodes()[at(nodes[i])]), "' (",
                printable(joined_path(hierarchy, nodes[i], kLevels, false)), ')');
  }
  return nodes.size() > kShown ? text(out, " and ", nodes.size() - kShown, " more") : out;
}

std::vector<std::string> names_at(const Hierarchy& hierarchy, List<std::int32_t> nodes) {
  std::vector<std::string> out;
  out.reserve(nodes.size());
  for (const std::int32_t node : nodes) out.push_back(hierarchy.nodes()[at(node)]);
  return out;
}

const NodeGraph& graph_of(const Hierarchy& hierarchy) {
  return HierarchyCache::of(hierarchy).graph.get([&] { return NodeGraph(hierarchy); });
}

const LabelIndex& labels_of(const Hierarchy& hierarchy) {
  return HierarchyCache::of(hierarchy).labels.get([&] { return LabelIndex(hierarchy); });
}

bool has_id(const Hierarchy& hierarchy, std::int32_t node) {
  return HierarchyBuilder::names_of(hierarchy)->has_id(node);
}

std::string Hierarchy::path_text(std::int32_t node) const {
  (void)label(node);
  (void)acyclic_graph_of("path_text", *this);
  return checked_path(*this, node, nodes().size());
}

std::vector<std::string> Hierarchy::find(std::string_view text, std::int64_t k) const {
  require(k >= 1, Errc::invalid_value, "find", "k must be at least 1");
  const std::string wanted = search_form(io::trimmed(text));
  if (wanted.empty() || !names_) return {};
  const WordIndex& words =
      HierarchyCache::of(*this).words.get([this] { return index_words(*this, *names_); });
  NodeIds best = contains(text) ? NodeIds{index(text)} : NodeIds();
  std::unordered_set<std::int32_t> seen(best.begin(), best.end());
  bool is_spelt_right = !best.empty();
  for (const bool is_thorough : {false, true}) {  // the starts of words often suffice
    if (std::ssize(best) == k) break;
    WordIndex::Bounds bounds;
    words.add_word_starts(wanted, is_thorough && !is_spelt_right, bounds);
    if (is_thorough) words.add_substrings(wanted, bounds);
    std::priority_queue queue(std::greater{}, std::move(bounds));
    while (!queue.empty() && std::ssize(best) < k) {
      check_interrupt();
      const auto [bound, i] = queue.top();
      while (!queue.empty() && queue.top() == std::pair(bound, i)) queue.pop();
      const int rank = match_rank(wanted, words[i].text);
      is_spelt_right |= rank == kSameText;
      const bool is_typo = rank > kWordStart && rank < kInsideWord;
      if (rank < 0 || (is_typo && is_spelt_right) || (rank > kWordStart && !is_thorough)) continue;
      if (rank > bound) {
        queue.emplace(rank, i);
      } else if (seen.insert(words[i].node).second) {
        best.push_back(words[i].node);
      }
    }
  }
  return names_at(*this, best);
}

}  // namespace spiraltorch
