#include "hierarchy/node_graph.hpp"

#include <functional>
#include <iterator>
#include <map>
#include <queue>
#include <unordered_set>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {

NodeGraph::NodeGraph(const Hierarchy& hierarchy)
    : parents(rows_of_parents(hierarchy)),
      children(rows_of_children(hierarchy)),
      order(placed_order(parents, children)),
      places_(large_list<Place>(hierarchy.nodes().size())) {
  for (const std::int32_t node : order) hang(node);
  // Compute subtree sizes bottom-up. For now, `first` is relative to the parent's interval.
  for (std::size_t i = order.size(); i-- > 0;) {
    Place& place = places_[at(order[i])];
    if (place.up < 0) continue;
    place.first = places_[at(place.up)].size;
    places_[at(place.up)].size += place.size;
  }
  std::int32_t next = 0;
  for (const std::int32_t node : order) {
    Place& place = places_[at(node)];
    place.first += place.up < 0 ? std::exchange(next, next + place.size) : (*this)[place.up].first;
  }
  is_forest = !has_cycle() && parents.ids.size() + roots.size() == order.size();
}

void NodeGraph::hang(std::int32_t node) {
  check_interrupt();
  Place& place = places_[at(node)];
  if (parents.size(node) == 0) {
    place.jump = node;
    return roots.push_back(node);
  }
  place.up = std::ranges::max(parents.row(node), {}, [&](auto p) { return (*this)[p].depth; });
  const Place &up = (*this)[place.up], &far = (*this)[up.jump];
  place.depth = up.depth + 1;
  place.jump = up.depth - far.depth == far.depth - (*this)[far.jump].depth ? far.jump : place.up;
  place.merge = parents.size(node) > 1 ? node : up.merge;
}

NodeIds NodeGraph::reach(const NodeRows& links, std::int32_t node) const {
  NodeIds out{node};
  std::unordered_set<std::int32_t> seen{node};
  for (std::size_t i = 0; i < out.size(); ++i) {
    check_interrupt();
    for (const std::int32_t next : links.row(out[i])) {
      if (is_forest || seen.insert(next).second) out.push_back(next);
    }
  }
  return out;
}

NodeIds NodeGraph::lowest_common_ancestors(List<std::int32_t> nodes) const {
  NodeIds common;
  if (nodes.size() == 2 && !has_cycle()) {
    meet(nodes[0], nodes[1], [&](auto top, auto) {
      const auto is_below = [&](std::int32_t lower) { return is_ancestor(top, lower); };
      if (std::ranges::none_of(common, is_below)) common.push_back(top);
    });
    return common;
  }
  common = reach(parents, nodes[0]);
  for (const std::int32_t node : nodes.subspan(1)) {
    NodeIds above = reach(parents, node);
    std::ranges::sort(above);
    std::erase_if(common, [&](auto one) { return !std::ranges::binary_search(above, one); });
  }
  NodeIds higher;  // the parents of a common ancestor are common ancestors too
  for (const auto node : common) std::ranges::copy(parents.row(node), std::back_inserter(higher));
  std::ranges::sort(higher);
  std::erase_if(common,
                [&](std::int32_t node) { return std::ranges::binary_search(higher, node); });
  std::ranges::sort(common, {}, [&](auto node) { return std::pair(-(*this)[node].depth, node); });
  return common;
}

std::int32_t NodeGraph::meet_in_forest(std::int32_t a, std::int32_t b) const {
  while (a >= 0 && !covers(a, b)) {
    const Place& place = (*this)[a];
    a = place.up < 0 || covers(place.jump, b) ? place.up : place.jump;
  }
  return a;
}

// The search leaves the spanning forest only at nodes with several parents. It takes the deepest
// queued node first, so that duplicates in the queue are adjacent.
bool NodeGraph::is_ancestor(std::int32_t ancestor, std::int32_t node) const {
  if (covers(ancestor, node)) return ancestor != node;
  std::priority_queue<std::pair<std::int32_t, std::int32_t>> waiting;
  std::int32_t merge = (*this)[node].merge;
  while (merge >= 0 && (*this)[merge].depth > (*this)[ancestor].depth) {
    for (const std::int32_t parent : parents.row(merge)) {
      if (covers(ancestor, parent)) return true;
      const std::int32_t next = (*this)[parent].merge;
      if (next >= 0) waiting.emplace((*this)[next].depth, next);
    }
    while (!waiting.empty() && waiting.top().second == merge) waiting.pop();
    merge = waiting.empty() ? -1 : waiting.top().second;
  }
  return false;
}

// `out` doubles as the priority queue: it is kept sorted from the current step on.
void NodeGraph::climb(std::int32_t node, Steps& out) const {
  out.assign({{(*this)[node].depth, node, 0}});
  for (std::size_t i = 0; i < out.size(); ++i) {
    const Step from = out[i];
    const Place& place = (*this)[from.node];
    const bool has_one = place.merge != from.node && place.up >= 0;
    for (const std::int32_t parent : has_one ? std::span(&place.up, 1) : parents.row(from.node)) {
      const Step step{(*this)[parent].depth, parent, from.edges + 1};
      auto to = out.end();
      while (to[-1].is_above(step)) --to;
      if (to[-1].node == parent) {
        to[-1].edges = std::min(to[-1].edges, step.edges);
      } else {
        out.insert(to, step);
      }
    }
  }
}

// Counts descendants bottom-up, by adding each node to the counts of its ancestors. A node's
// frontier holds the ancestors to visit next, as descending positions in `order`. Nodes with the
// same small frontier are processed as one group, so the time is linear if diverging paths soon
// meet again, as in a version history.
const NodeIds& NodeGraph::subtree_sizes() const {
  return subtree_sizes_.get([&] {
    constexpr std::size_t kNarrow = 8;  // bounds the memory of `waiting`
    NodeIds out(places_.size()), positions(out), counts(order.size(), 1);
    for (std::int32_t i = 0; i < std::ssize(order); ++i) positions[at(order[at(i)])] = i;
    std::map<NodeIds, std::int32_t, std::greater<>> waiting;
    const auto advance = [&](NodeIds frontier, std::int32_t count) {
      do {
        const std::int32_t node = order[at(frontier[0])], up = (*this)[node].up;
        out[at(node)] += count;
        frontier.erase(frontier.begin());
        for (const std::int32_t parent : parents.row(node)) {
          if (parent != up && covers(parent, up)) continue;  // it is reached through `up`
          const std::int32_t position = positions[at(parent)];
          const auto to = std::ranges::lower_bound(frontier, position, std::greater());
          if (to == frontier.end() || *to != position) frontier.insert(to, position);
        }
      } while (frontier.size() > kNarrow);
      if (frontier.size() == 1) counts[at(frontier[0])] += count;
      if (frontier.size() > 1) waiting[std::move(frontier)] += count;
    };
    for (auto i = static_cast<std::int32_t>(order.size()); i-- > 0;) {
      check_interrupt();
      advance({i}, counts[at(i)]);
      while (!waiting.empty() && waiting.begin()->first[0] == i) {
        auto entry = waiting.extract(waiting.begin());
        advance(std::move(entry.key()), entry.mapped());
      }
    }
    return out;
  });
}

const NodeGraph& acyclic_graph_of(std::string_view op, const Hierarchy& hierarchy) {
  const NodeGraph& graph = graph_of(hierarchy);
  if (graph.has_cycle()) (void)topological_order(op, hierarchy, graph.parents);
  return graph;
}

std::size_t count_pairs(std::string_view op, std::size_t a, std::size_t b) {
  if (a == b || a == 1 || b == 1) return a == 1 ? b : a;
  fail(Errc::length_mismatch, op,
       text("cannot pair ", a, " nodes with ", b, ": give equally many, or one on either side"));
}

}  // namespace spiraltorch
