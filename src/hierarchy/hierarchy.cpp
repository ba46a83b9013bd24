#include "spiraltorch/hierarchy/hierarchy.hpp"

#include <algorithm>

#include "base/safetensors.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/hierarchy/detail.hpp"

namespace spiraltorch {

Hierarchy::Hierarchy() : cache_(std::make_shared<HierarchyCache>()) {}

const std::vector<std::string>& Hierarchy::nodes() const& noexcept {
  static const std::vector<std::string> kNone;  // returned for a moved-from hierarchy
  return names_ ? names_->names() : kNone;
}

Hierarchy detail::hierarchy_of_edges(List<NamedEdge> edges, bool has_weights) {
  HierarchyBuilder builder("from_edges");
  builder.has_weights = has_weights;
  for (std::size_t i = 0; i < edges.size(); ++i) {
    builder.edge(edges[i].child, edges[i].parent, edges[i].weight, "edge",
                 static_cast<std::int64_t>(i));
  }
  read::add_warnings(builder);
  return builder.finish();
}

Hierarchy Hierarchy::from_edges(List<NamedEdge> edges) {
  const auto has_weight = [](const NamedEdge& edge) { return edge.weight != 1.0; };
  return detail::hierarchy_of_edges(edges, std::ranges::any_of(edges, has_weight));
}

Hierarchy Hierarchy::from_edges(std::initializer_list<NamedEdge> edges) {
  return from_edges(std::span<const NamedEdge>(edges.begin(), edges.size()));
}

Hierarchy Hierarchy::from_parents(List<std::int64_t> parents) {
  HierarchyBuilder builder("from_parents");
  const auto count = std::ssize(parents);
  builder.reserve(parents.size(), parents.size());
  for (std::int64_t i = 0; i < count; ++i) builder.node(to_text(static_cast<long long>(i)));
  for (std::int64_t i = 0; i < count; ++i) {
    const std::int64_t parent = parents[static_cast<std::size_t>(i)];
    if (parent == -1) continue;
    if (parent < 0 || parent >= count) {
      fail(Errc::out_of_range, "from_parents",
           text("parent of node ", i, ": got ", parent, ", expected -1 to ", count - 1));
    }
    builder.distinct_edge(static_cast<std::int32_t>(i), static_cast<std::int32_t>(parent));
  }
  return builder.finish();
}

std::string Hierarchy::repr() const {
  return text("Hierarchy(nodes=", len(), ", edges=", edges_.size(), ")");
}

const std::string& Hierarchy::label(NodeKey key) const {
  const std::int32_t node = key.name ? index(*key.name, "label") : key.position;
  if (node < 0 || node >= len()) {
    fail(Errc::out_of_range, "label",
         text("node: got ", node, ", expected a value in [0, ", len(), ")"));
  }
  return names_->label(node);
}

bool Hierarchy::has_labels() const noexcept { return names_ && names_->has_labels(); }

namespace {

// Returns the names of the nodes that are not the `end` (child or parent) of any edge.
std::vector<std::string> names_without(const Hierarchy& h, std::int32_t Edge::* end) {
  std::vector<bool> has(h.nodes().size(), false);
  for (const Edge& e : h.edges()) has[static_cast<std::size_t>(e.*end)] = true;
  std::vector<std::string> out;
  for (std::size_t i = 0; i < has.size(); ++i) {
    if (!has[i]) out.push_back(h.nodes()[i]);
  }
  return out;
}

}  // namespace

std::vector<std::string> Hierarchy::roots() const { return names_without(*this, &Edge::child); }

std::vector<std::string> Hierarchy::leaves() const { return names_without(*this, &Edge::parent); }

}  // namespace spiraltorch
