#include <algorithm>
#include <numeric>
#include <unordered_set>
#include <utility>

#include "sharded/state.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch::distributed {
namespace {

using Ids = std::vector<std::int32_t>;

NodeRows sorted_parents_of(std::int64_t nodes, const std::vector<BareEdge>& edges) {
  NodeRows out = rows_by(nodes, edges, &BareEdge::child, &BareEdge::parent);
  for (std::int32_t node = 0; node < nodes; ++node) {
    std::sort(out.ids.begin() + out.begin(node), out.ids.begin() + out.begin(node + 1));
  }
  return out;
}

// Removes duplicate edges, keeping the first of each. Returns whether there were any.
bool drop_repeated(std::vector<BareEdge>& edges, const NodeRows& parents,
                   const std::function<void(const BareEdge&)>& repeat) {
  std::vector<bool> seen(edges.size());
  return std::erase_if(edges, [&](const BareEdge& e) {
           const auto row = parents.row(e.child);
           if (row.size() == 1) return false;
           const std::size_t i = at(&*std::ranges::lower_bound(row, e.parent) - parents.ids.data());
           const bool is_repeated = seen[i];
           seen[i] = true;
           if (is_repeated) repeat(e);
           return is_repeated;
         }) > 0;
}

// Returns a node on a cycle. Every node that is missing from the topological order has a parent
// that is missing too, so following such parents leads into a cycle.
std::int32_t node_of_cycle(const NodeRows& parents, const Ids& order) {
  std::vector<bool> placed(parents.offsets.size() - 1), seen(placed);
  for (const std::int32_t node : order) placed[at(node)] = true;
  std::int32_t node = 0;
  while (placed[at(node)]) ++node;
  while (!seen[at(node)]) {
    seen[at(node)] = true;
    node = *std::ranges::find_if(parents.row(node), [&](std::int32_t p) { return !placed[at(p)]; });
  }
  return node;
}

}  // namespace

void find_ancestors(const NodeRows& parents, std::int32_t node, Ids& out) {
  out.clear();
  while (parents.size(node) == 1) node = out.emplace_back(parents.row(node).front());
  std::unordered_set<std::int32_t> seen;
  for (std::size_t next = out.size();; node = out[next++]) {
    for (const std::int32_t parent : parents.row(node)) {
      if (seen.insert(parent).second) out.push_back(parent);
    }
    if (next == out.size()) return;
  }
}

Skeleton Skeleton::of(std::int64_t nodes, std::vector<BareEdge> edges,
                      const std::function<void(const BareEdge&)>& repeat,
                      const std::function<void(std::int32_t)>& refuse) {
  NodeRows above = sorted_parents_of(nodes, edges);
  if (drop_repeated(edges, above, repeat)) above = sorted_parents_of(nodes, edges);
  const Ids order = placed_order(
      above, rows_by(nodes, std::exchange(edges, {}), &BareEdge::parent, &BareEdge::child));
  if (std::ssize(order) < nodes) refuse(node_of_cycle(above, order));
  const Ids counts = count_ancestors(above, order);
  const std::int64_t all = std::accumulate(counts.begin(), counts.end(), std::int64_t{0});
  Forest spanning(above, order, counts);
  return {std::move(above), std::move(spanning), all};
}

Ids Skeleton::nodes_of(tiles::Partition partition) const {
  Ids out(at(partition.count(size())));
  for (std::int64_t i = 0; i < std::ssize(out); ++i)
    out[at(i)] = forest.preorder[at(partition.position(i))];
  std::ranges::sort(out);
  return out;
}

std::vector<std::uint16_t> Skeleton::owners(tiles::Partition partition) const {
  std::vector<std::uint16_t> out(at(size()));
  for (std::int64_t position = 0; position < size(); ++position) {
    out[at(forest.preorder[at(position)])] = static_cast<std::uint16_t>(partition.owner(position));
  }
  return out;
}

Ids Skeleton::depths() const {
  Ids out(at(size()), -1), open;
  for (std::int32_t first = 0; first < size(); ++first) {
    check_interrupt();
    for (open.push_back(first); !open.empty();) {
      const std::int32_t node = open.back();
      std::int32_t depth = 0;
      for (const std::int32_t parent : parents.row(node)) {
        if (out[at(parent)] < 0) open.push_back(parent);
        depth = std::max(depth, out[at(parent)] + 1);
      }
      if (open.back() != node) continue;
      out[at(node)] = depth;
      open.pop_back();
    }
  }
  return out;
}

}  // namespace spiraltorch::distributed
