// Matches the nodes of a newer version to those of an older one, for `diff` and `extend`.
#include <map>
#include <set>
#include <unordered_map>

#include "base/unicode_nfc.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/node_lookup.hpp"

namespace spiraltorch {
namespace {

// Returns the short label in Unicode NFC.
std::string_view composed_label(const Hierarchy& h, std::int32_t node) {
  const std::string_view label = short_label(h, node);
  return may_compose(label) ? labels_of(h).labels.names()[at(labels_of(h).label_of[at(node)])]
                            : label;
}

class Matcher {
 public:
  Matcher(const Hierarchy& older, const Hierarchy& newer)
      : older_(older),
        newer_(newer),
        old_of_(newer.nodes().size(), -1),
        new_of_(older.nodes().size(), -1) {}

  NodeIds match(bool renames) && {
    const std::vector<std::string_view> names(newer_.nodes().begin(), newer_.nodes().end());
    const NodeIds same_name = HierarchyBuilder::names_of(older_)->find_all(names);
    const bool names_suffice = names_are_labels(older_) && names_are_labels(newer_);
    if (renames) match_record_ids();
    for (std::int32_t node = 0; node < newer_.size(); ++node) {
      const std::int32_t old = same_name[at(node)];
      if (is_free(old, node) && (names_suffice || has_id(older_, old) || has_id(newer_, node)))
        join(old, node);
    }
    if (!names_suffice && std::ranges::any_of(old_of_, [](auto old) { return old < 0; })) {
      match_siblings(graph_of(older_).roots, graph_of(newer_).roots);
      match_paths();
      match_labels();
    }
    for (std::int32_t node = 0; node < newer_.size(); ++node) {
      if (is_free(same_name[at(node)], node)) join(same_name[at(node)], node);
    }
    const NodeIds& order = graph_of(newer_).order;
    for (std::size_t i = renames ? order.size() : 0; i-- > 0;) match_by_children(order[i]);
    if (renames && !names_suffice) match_paths();
    return std::move(old_of_);
  }

 private:
  static bool names_are_labels(const Hierarchy& h) {
    const auto is_plain = [](auto& name) {
      return name.find('>') == name.npos && !may_compose(name);
    };
    return !h.has_labels() && std::ranges::all_of(h.nodes(), is_plain);
  }

  void join(std::int32_t old, std::int32_t node) {
    old_of_[at(node)] = old;
    new_of_[at(old)] = node;
    to_descend_.push_back(node);
  }

  // Whether two nodes may still be matched. Nodes with different ids never are.
  [[nodiscard]] bool is_free(std::int32_t old, std::int32_t node) const {
    if (old < 0 || new_of_[at(old)] >= 0 || old_of_[at(node)] >= 0) return false;
    return !has_id(older_, old) || !has_id(newer_, node) ||
           composed(older_.nodes()[at(old)]) == composed(newer_.nodes()[at(node)]);
  }

  // Matches nodes without an id by their aliases from the id column of a table of levels. That
  // column may only hold row numbers, which shift between versions, so it is used only if most of
  // the resulting pairs have equal labels.
  void match_record_ids() {
    const auto before = HierarchyBuilder::names_of(older_),
               after = HierarchyBuilder::names_of(newer_);
    std::vector<std::pair<std::int32_t, std::int32_t>> pairs;
    std::size_t alike = 0;
    for (const auto& [alias, node] : after->synonyms()) {
      if (has_id(newer_, node) || after->meant(alias) != node) continue;
      const std::int32_t known = before->others().find(after->others()[alias]);
      const std::int32_t old = known < 0 ? -1 : before->meant(known);
      if (old < 0 || has_id(older_, old)) continue;
      pairs.emplace_back(old, node);
      alike += composed_label(older_, old) == composed_label(newer_, node) ? 1 : 0;
    }
    constexpr double kLeastAlike = 0.8;
    if (static_cast<double>(alike) < kLeastAlike * static_cast<double>(pairs.size())) return;
    for (const auto& [old, node] : pairs) {
      if (is_free(old, node)) join(old, node);
    }
  }

  // Matches siblings by label. Siblings with the same label are paired in order.
  void match_siblings(List<std::int32_t> olds, List<std::int32_t> nodes) {
    std::multimap<std::string_view, std::int32_t> by_label;
    for (const std::int32_t old : olds) {
      if (new_of_[at(old)] < 0) by_label.emplace(composed_label(older_, old), old);
    }
    for (std::size_t i = 0; i < nodes.size() && !by_label.empty(); ++i) {
      const std::string_view label = composed_label(newer_, nodes[i]);
      const auto found = by_label.lower_bound(label);
      if (found == by_label.end() || found->first != label) continue;
      if (!is_free(found->second, nodes[i])) continue;
      join(found->second, nodes[i]);
      by_label.erase(found);
    }
  }

  void match_paths() {
    const NodeGraph &before = graph_of(older_), &after = graph_of(newer_);
    while (!to_descend_.empty()) {
      check_interrupt();
      const std::int32_t node = to_descend_.back();
      to_descend_.pop_back();
      match_siblings(before.children.row(old_of_[at(node)]), after.children.row(node));
    }
  }

  // Matches nodes whose label is unique among the unmatched nodes of both versions. It works top
  // down, so that a moved node's subtree is matched with it. This may make other labels unique, so
  // there are two passes.
  void match_labels() {
    std::unordered_map<std::string_view, std::pair<NodeIds, NodeIds>> unmatched;
    for (int pass = 0; pass < 2; ++pass, unmatched.clear()) {
      for (std::int32_t old = 0; old < older_.size(); ++old) {
        if (new_of_[at(old)] < 0) unmatched[composed_label(older_, old)].first.push_back(old);
      }
      NodeIds nodes = graph_of(newer_).order;
      std::erase_if(nodes, [&](std::int32_t node) { return old_of_[at(node)] >= 0; });
      for (const auto node : nodes) unmatched[composed_label(newer_, node)].second.push_back(node);
      for (const std::int32_t node : nodes) {
        const auto& [olds, news] = unmatched[composed_label(newer_, node)];
        if (olds.size() == 1 && news.size() == 1 && is_free(olds[0], node)) join(olds[0], node);
        match_paths();
      }
    }
  }

  // Matches a renamed node by its children. The node must have kept most of its children. It must
  // also have kept at least two children, or else its parent.
  void match_by_children(std::int32_t node) {
    if (old_of_[at(node)] >= 0) return;
    const NodeGraph &before = graph_of(older_), &after = graph_of(newer_);
    std::map<std::int32_t, std::int64_t> votes;
    for (const std::int32_t child : after.children.row(node)) {
      if (old_of_[at(child)] < 0) continue;
      for (const std::int32_t old : before.parents.row(old_of_[at(child)])) ++votes[old];
    }
    std::erase_if(votes, [&](const auto& vote) { return !is_free(vote.first, node); });
    if (votes.empty()) return;
    const auto old = std::ranges::max_element(votes, {}, [](auto& v) { return v.second; })->first;
    const auto count = std::max(before.children.size(old), after.children.size(node));
    // Return early, since the old node may have many children.
    if (2 * after.children.size(node) <= count) return;
    std::set<std::string_view> labels;
    for (const auto child : before.children.row(old)) labels.insert(composed_label(older_, child));
    const auto same = std::ranges::count_if(after.children.row(node), [&](std::int32_t child) {
      const std::int32_t former = old_of_[at(child)];  // it may have been renamed too
      return labels.contains(composed_label(newer_, child)) ||
             (former >= 0 && std::ranges::count(before.parents.row(former), old) > 0);
    });
    const std::int32_t up = after[node].up, old_up = before[old].up;
    const bool has_stayed = up < 0 ? old_up < 0 : old_up >= 0 && old_of_[at(up)] == old_up;
    if (2 * same > count && (same > 1 || has_stayed)) join(old, node);
  }

  const Hierarchy &older_, &newer_;
  NodeIds old_of_, new_of_;
  NodeIds to_descend_;  // matched nodes whose children are yet to be compared
};

}  // namespace

NodeIds match_nodes(const Hierarchy& older, const Hierarchy& newer, bool renames) {
  return Matcher(older, newer).match(renames);
}

}  // namespace spiraltorch
