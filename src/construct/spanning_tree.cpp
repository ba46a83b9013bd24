#include "construct/spanning_tree.hpp"

#include <algorithm>
#include <utility>

#include "base/index.hpp"

namespace spiraltorch::construct {

SpanningTree::SpanningTree(const NodeRows& parents, std::vector<std::int32_t> order,
                           std::int64_t most_extra)
    : order_(std::move(order)), parent_(large_list<std::int32_t>(order_.size(), -1)) {
  bool is_forest = true;
  for (std::int32_t node = 0; node < size(); ++node) {
    if (parents.size(node) > 0) parent_[at(node)] = parents.row(node)[0];
    is_forest = is_forest && parents.size(node) <= 1;
  }
  if (!is_forest) read_joins(parents, most_extra);
}

// Chooses each node's parent in the forest, and lists all ancestors of each join. `counts` has the
// number of a node's ancestors in the graph, and `depths` that in the forest.
void SpanningTree::read_joins(const NodeRows& parents, std::int64_t most_extra) {
  join_of_.assign(order_.size(), -1);
  std::vector<std::int32_t> counts(order_.size(), 0), depths = counts, seen_by = join_of_;
  std::vector<std::int32_t> all, more;
  for (const std::int32_t node : order_) {
    const std::span<const std::int32_t> own = parents.row(node);
    if (own.empty()) continue;
    const std::int32_t best = *std::ranges::max_element(
        own, {}, [&](std::int32_t p) { return std::pair(counts[at(p)], -p); });
    parent_[at(node)] = best;
    counts[at(node)] = counts[at(best)] + 1;
    depths[at(node)] = depths[at(best)] + 1;
    if (own.size() > 1) {
      check_interrupt();
      all.clear();
      const auto add_from = [&](std::int32_t p) {
        if (seen_by[at(p)] == node) return;
        ancestors(p, more);
        more.push_back(p);
        for (const std::int32_t a : more) {
          if (std::exchange(seen_by[at(a)], node) != node) all.push_back(a);
        }
      };
      add_from(best);
      std::ranges::for_each(own, add_from);
    }
    if (own.size() > 1 && std::ssize(all) > counts[at(node)]) {
      counts[at(node)] = static_cast<std::int32_t>(all.size());
      join_of_[at(node)] = static_cast<std::int32_t>(joins_.size());
      joins_.push_back(node);
      lists_.ids.insert(lists_.ids.end(), all.begin(), all.end());
      lists_.offsets.push_back(std::ssize(lists_.ids));
    }
    extra_ += counts[at(node)] - depths[at(node)];
    is_dense_ = extra_ > most_extra || std::ssize(lists_.ids) > kMostPairs;
    if (is_dense_) return;
  }
}

std::int32_t SpanningTree::depth() const {
  std::vector<std::int32_t> depths(order_.size(), 0);
  for (const std::int32_t node : order_) {
    if (parent_[at(node)] >= 0) depths[at(node)] = depths[at(parent_[at(node)])] + 1;
  }
  return std::ranges::max(depths);
}

void SpanningTree::ancestors(std::int32_t node, std::vector<std::int32_t>& out) const {
  out.clear();
  while (joins_.empty() || join_of_[at(node)] < 0) {
    node = parent_[at(node)];
    if (node < 0) return;
    out.push_back(node);
  }
  const std::span<const std::int32_t> rest = lists_.row(join_of_[at(node)]);
  out.insert(out.end(), rest.begin(), rest.end());
}

}  // namespace spiraltorch::construct
