#include <algorithm>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "hierarchy/ancestors.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

// `Hierarchy::report` and `summary`: the counts of nodes, edges and roots, the depth, and what the
// reader skipped or warned of.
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

// Describes skipped content, in the singular for a count of 1: "line of text".
std::string describe_skipped(std::string what, std::int64_t count) {
  const std::size_t end = std::min(what.find(" of "), what.size());
  if (count == 1 && end > 0 && what[end - 1] == 's') what.erase(end - 1, 1);
  return text(count, " ", what);
}

std::string format_count(std::int64_t count, std::string_view one, std::string_view many) {
  std::string digits = text(count);
  for (std::size_t i = digits.size(); i > 3; i -= 3) digits.insert(i - 3, 1, ',');
  return digits + " " + std::string(count == 1 ? one : many);
}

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
  return out;
}

std::string Hierarchy::summary() const {
  const HierarchyReport r = report();
  std::string out = format_count(r.nodes, "node", "nodes") + ", " +
                    format_count(r.edges, "edge", "edges") + ", " +
                    format_count(r.roots, "root", "roots");
  for (std::size_t i = 0; i < r.first_roots.size(); ++i) {
    out += (i == 0 ? " (" : ", ") + shown(label(index(r.first_roots[i])));
  }
  if (!r.first_roots.empty()) out += std::cmp_less(r.first_roots.size(), r.roots) ? ", …)" : ")";
  out += r.depth ? text(", depth ", *r.depth) : ", with cycles";
  if (!r.read_as.empty()) out += "; read as " + r.read_as;
  for (std::size_t i = 0; i < r.skipped.size(); ++i) {
    out +=
        (i == 0 ? "; skipped " : ", ") + describe_skipped(r.skipped[i].first, r.skipped[i].second);
  }
  return out;
}

}  // namespace spiraltorch
