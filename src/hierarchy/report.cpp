// `Hierarchy::report`, `summary` and `problems`: a hierarchy's size and shape, how it was read, and
// what is usually a mistake in it.
#include <algorithm>
#include <map>
#include <numeric>

#include "base/index.hpp"
#include "base/number_text.hpp"
#include "base/shown.hpp"
#include "base/strings.hpp"
#include "hierarchy/ancestors.hpp"
#include "hierarchy/cycles.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/read/table_layout.hpp"
#include "hierarchy/readers.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch {
namespace {

constexpr std::size_t kMostRoots = 3;  // roots that the summary names

// The number of edges on the longest path from a root; nothing if there is a cycle.
std::optional<std::int64_t> measure_depth(const Hierarchy& h) {
  const NodeRows parents = rows_of_parents(h);
  const auto order = placed_order(h, parents);
  if (order.size() != h.nodes().size()) return {};
  const std::vector<std::int64_t> depths = longest_paths(order, parents);
  return *std::max_element(depths.begin(), depths.end());
}

std::string format_count(std::int64_t count, std::string_view one, std::string_view many) {
  return text(grouped(static_cast<double>(count)), ' ', count == 1 ? one : many);
}

// The paths to the first, the middle and the last leaf, with at most their last six names.
std::vector<std::string> sample_paths(const Hierarchy& h) {
  constexpr int kLevels = 6;
  std::vector<std::int32_t> above(h.nodes().size(), -1), leaves;
  std::vector<bool> is_parent(above.size(), false);
  for (const Edge& e : h.edges()) {
    if (above[at(e.child)] < 0) above[at(e.child)] = e.parent;
    is_parent[at(e.parent)] = true;
  }
  for (std::int32_t node = 0; node < h.size(); ++node) {
    if (!is_parent[at(node)] && above[at(node)] >= 0) leaves.push_back(node);
  }
  if (leaves.size() > 3) leaves = {leaves.front(), leaves[leaves.size() / 2], leaves.back()};
  std::vector<std::string> out;
  for (std::int32_t node : leaves) {
    std::string path = shown(h.label(node));
    for (int level = 1; level <= kLevels && (node = above[at(node)]) >= 0; ++level) {
      path.insert(0, (level < kLevels ? shown(h.label(node)) : "…") + " > ");
    }
    out.push_back(std::move(path));
  }
  return out;
}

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

  // Adds a problem for each group of several nodes with the same key.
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

HierarchyReport Hierarchy::report() const {
  HierarchyReport out = report_;
  std::vector<bool> has_parent(nodes().size(), false);
  for (const Edge& e : edges_) has_parent[at(e.child)] = true;
  out.roots = std::count(has_parent.begin(), has_parent.end(), false);
  for (std::size_t i = 0; i < has_parent.size() && out.first_roots.size() < kMostRoots; ++i) {
    if (!has_parent[i]) out.first_roots.push_back(nodes()[i]);
  }
  if (len() > 0) out.depth = measure_depth(*this);
  out.sample_paths = sample_paths(*this);
  return out;
}

std::string Hierarchy::summary() const {
  return join(summary_parts(*this, python_arguments), "; ");
}

std::vector<std::string> summary_parts(const Hierarchy& h,
                                       std::string (*spell)(const ReadOptions&)) {
  const HierarchyReport r = h.report();
  std::string out = format_count(r.nodes, "node", "nodes") + ", " +
                    format_count(r.edges, "edge", "edges") + ", " +
                    format_count(r.roots, "root", "roots");
  for (std::size_t i = 0; i < r.first_roots.size(); ++i) {
    out += (i == 0 ? " (" : ", ") + shown(h.label(h.index(r.first_roots[i])));
  }
  if (!r.first_roots.empty()) out += std::cmp_less(r.first_roots.size(), r.roots) ? ", …)" : ")";
  out += r.depth ? text(", depth ", *r.depth) : ", with cycles";
  if (!r.read_as.empty()) out += "; read as " + r.read_as;
  for (std::size_t i = 0; i < r.skipped.size(); ++i) {
    out += text(i == 0 ? "; skipped " : ", ", r.skipped[i].first, ": ", r.skipped[i].second);
  }
  std::vector<std::string> parts{out};
  if (r.read_as.empty()) return parts;
  if (!r.unused_columns.empty()) {
    const std::string unused = read::describe_unused(r.unused_columns);
    if (!r.read_as.ends_with(unused)) parts.push_back(unused);
  }
  if (r.records_without_node > 0) {
    parts.push_back(format_count(r.records_without_node, "record without a node of its own",
                                 "records without a node of their own"));
  }
  if (!r.sample_paths.empty()) parts.push_back("paths: " + join(r.sample_paths, " | "));
  if (const std::string options = spell(r.options); !options.empty())
    parts.push_back("options: " + options);
  return parts;
}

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
