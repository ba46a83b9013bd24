// `Hierarchy::problems`: what is usually a mistake in the structure of a hierarchy.
#include <map>
#include <numeric>

#include "hierarchy/cycles.hpp"
#include "hierarchy/node_lookup.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

struct ProblemList {
  const Hierarchy& h;
  std::vector<HierarchyProblem> found{};

  void add(const char* kind, const NodeIds& nodes, std::string_view joint, std::string_view what) {
    constexpr std::size_t kShown = 5;
    std::string list = label_and_name(h, nodes[0]);
    for (std::size_t i = 1; i < std::min(kShown, nodes.size()); ++i) {
      list += text(joint, label_and_name(h, nodes[i]));
    }
    if (nodes.size() > kShown) list += text(" and ", nodes.size() - kShown, " more");
    found.push_back({kind, names_at(h, nodes), text(list, ' ', what)});
  }

  // A problem for each group of several nodes with the same key.
  void add_groups(const char* kind, List<std::int32_t> nodes, const NodeIds& keys,
                  std::string_view what) {
    std::map<std::int32_t, NodeIds> groups;
    for (const std::int32_t node : nodes) groups[keys[at(node)]].push_back(node);
    for (const auto& [key, group] : groups) {
      if (group.size() > 1) add(kind, group, ", ", what);
    }
  }
};

}  // namespace

std::vector<HierarchyProblem> Hierarchy::problems() const {
  ProblemList out{*this};
  const NodeGraph& graph = graph_of(*this);
  NodeIds all(nodes().size());
  std::iota(all.begin(), all.end(), 0);
  if (graph.has_cycle())
    out.add_groups("cycle", all, strong_components(graph.parents), "form a cycle");
  for (const std::int32_t node : graph.order) {
    const auto above = graph.parents.row(node);
    for (const std::int32_t parent : above) {
      const auto is_below = [&](std::int32_t other) { return graph.is_ancestor(parent, other); };
      if (graph.children.size(parent) < 2 || std::ranges::none_of(above, is_below)) continue;
      out.add("redundant_edge", {node, parent}, " -> ", "is implied by a longer path");
    }
  }
  const NodeIds& labels = labels_of(*this).label_of;
  out.add_groups("duplicate_label", graph.roots, labels, "are roots with the same label");
  for (const std::int32_t node : all) {
    if (graph.children.size(node) < 2) continue;
    out.add_groups("duplicate_label", graph.children.row(node), labels,
                   "have the same label below " + label_and_name(*this, node));
  }
  if (graph.roots.size() < 2) return out.found;
  const auto size_of = [&](std::int32_t root) { return graph.subtree_sizes()[at(root)]; };
  const std::int32_t main = std::ranges::max(graph.roots, {}, size_of);
  const bool has_main = 3 * std::int64_t{size_of(main)} >= 2 * size();
  for (const std::int32_t root : graph.roots) {
    if (graph.children.size(root) == 0) {
      out.add("stray_root", {root}, "", "has no parent and no children");
    } else if (has_main && root != main) {
      out.add("stray_root", {root}, "", "is a second root beside " + label_and_name(*this, main));
    }
  }
  return out.found;
}

}  // namespace spiraltorch
