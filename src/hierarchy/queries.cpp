// The exact queries of `Hierarchy`, by name and over arrays of indices.
#include <cmath>
#include <limits>
#include <unordered_set>

#include "hierarchy/node_lookup.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch {

using Names = std::vector<std::string>;

Names Hierarchy::parents(std::string_view node) const {
  return names_at(*this, graph_of(*this).parents.row(index(node, "parents")));
}

Names Hierarchy::children(std::string_view node) const {
  return names_at(*this, graph_of(*this).children.row(index(node, "children")));
}

Names Hierarchy::ancestors(std::string_view node) const {
  const NodeIds all = graph_of(*this).reach(graph_of(*this).parents, index(node, "ancestors"));
  return names_at(*this, std::span(all).subspan(1));
}

Names Hierarchy::descendants(std::string_view node) const {
  const NodeIds all = graph_of(*this).reach(graph_of(*this).children, index(node, "descendants"));
  return names_at(*this, std::span(all).subspan(1));
}

Names Hierarchy::siblings(std::string_view node) const {
  const NodeGraph& graph = graph_of(*this);
  const std::int32_t self = index(node, "siblings");
  NodeIds out = graph.parents.size(self) == 0 ? graph.roots : NodeIds();
  std::unordered_set<std::int32_t> seen;
  for (const std::int32_t parent : graph.parents.row(self)) {
    for (const std::int32_t child : graph.children.row(parent)) {
      if (seen.insert(child).second) out.push_back(child);
    }
  }
  std::erase(out, self);
  return names_at(*this, out);
}

Names Hierarchy::path(std::string_view node) const {
  const NodeGraph& graph = acyclic_graph_of("path", *this);
  NodeIds out;
  for (std::int32_t i = index(node, "path"); i >= 0; i = graph[i].up) out.push_back(i);
  std::ranges::reverse(out);
  return names_at(*this, out);
}

bool Hierarchy::is_ancestor(std::string_view ancestor, std::string_view node) const {
  return acyclic_graph_of("is_ancestor", *this)
      .is_ancestor(index(ancestor, "is_ancestor"), index(node, "is_ancestor"));
}

Names Hierarchy::lowest_common_ancestors(List<std::string> nodes) const {
  constexpr const char* kOp = "lowest_common_ancestors";
  require(!nodes.empty(), Errc::empty_input, kOp, "give at least one node");
  return names_at(*this, acyclic_graph_of(kOp, *this).lowest_common_ancestors(indices(nodes, kOp)));
}

std::optional<std::string> Hierarchy::lowest_common_ancestor(std::string_view a,
                                                             std::string_view b) const {
  constexpr const char* kOp = "lowest_common_ancestor";
  const auto top = lowest_common_ancestor(Indices{index(a, kOp)}, Indices{index(b, kOp)})[0];
  return top < 0 ? std::nullopt : std::optional(nodes()[at(top)]);
}

std::optional<std::int64_t> Hierarchy::distance(std::string_view a, std::string_view b) const {
  const double edges = distance(Indices{index(a, "distance")}, Indices{index(b, "distance")})[0];
  return std::isinf(edges) ? std::nullopt : std::optional(static_cast<std::int64_t>(edges));
}

std::vector<std::uint8_t> Hierarchy::is_ancestor(Indices ancestors, Indices nodes) const {
  const auto query = [](const NodeGraph& graph, auto x, auto y) { return graph.is_ancestor(x, y); };
  return query_pairs<std::uint8_t>("is_ancestor", *this, ancestors, nodes, query);
}

std::vector<NodeIds> Hierarchy::lowest_common_ancestors(Indices a, Indices b) const {
  const auto query = [](const NodeGraph& graph, auto x, auto y) {
    return graph.lowest_common_ancestors({x, y});
  };
  return query_pairs<NodeIds>("lowest_common_ancestors", *this, a, b, query);
}

NodeIds Hierarchy::lowest_common_ancestor(Indices a, Indices b) const {
  const auto query = [](const NodeGraph& graph, auto x, auto y) {
    std::int32_t first = -1;
    graph.meet(x, y, [&](auto top, auto) { first = first < 0 ? top : first; });
    return first;
  };
  return query_pairs<std::int32_t>("lowest_common_ancestor", *this, a, b, query);
}

std::vector<double> Hierarchy::distance(Indices a, Indices b) const {
  const auto query = [](const NodeGraph& graph, auto x, auto y) {
    double least = std::numeric_limits<double>::infinity();
    graph.meet(x, y, [&](auto, double edges) { least = std::min(least, edges); });
    return least;
  };
  return query_pairs<double>("distance", *this, a, b, query);
}

}  // namespace spiraltorch
