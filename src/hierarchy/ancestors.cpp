#include "hierarchy/ancestors.hpp"

#include <algorithm>
#include <functional>
#include <numeric>
#include <optional>
#include <span>
#include <utility>

#include "base/index.hpp"
#include "base/large_lists.hpp"
#include "base/long_call.hpp"
#include "base/shown.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

using Ids = std::vector<std::int32_t>;

constexpr std::size_t kAhead = 16;  // prefetch distance, in nodes

// Reports one cycle among the nodes that the topological sort left over, each of which has a parent
// among them.
std::string cycle_text(const Hierarchy& h, const NodeRows& parents, const Ids& order) {
  constexpr std::size_t kMostNamed = 20;
  std::vector<bool> waiting(h.nodes().size(), true);
  for (const std::int32_t placed : order) waiting[at(placed)] = false;
  std::int32_t node = 0;
  while (!waiting[at(node)]) ++node;
  Ids visited(h.nodes().size(), -1);
  Ids path;
  while (visited[at(node)] < 0) {
    visited[at(node)] = static_cast<std::int32_t>(path.size());
    path.push_back(node);
    const auto row = parents.row(node);
    node = *std::find_if(row.begin(), row.end(), [&](std::int32_t p) { return waiting[at(p)]; });
  }
  const std::size_t first = at(visited[at(node)]);
  const std::size_t named = std::min(path.size() - first, kMostNamed);
  std::string names;
  for (std::size_t i = first; i < first + named; ++i) {
    names += text("'", shown(h.nodes()[at(path[i])]), "' -> ");
  }
  if (named < path.size() - first) names += text("(", path.size() - first - named, " more) -> ");
  return text(names, "'", shown(h.nodes()[at(node)]), "'");
}

[[noreturn]] void fail_cycle(std::string_view op, const Hierarchy& h, const NodeRows& parents,
                             const Ids& order) {
  fail(Errc::invalid_value, op,
       text("edges: got the cycle ", cycle_text(h, parents, order),
            ", expected none (the hierarchy's without_cycles, or the flag --cycles: 'collapse' ",
            "merges them, 'drop' leaves out the edge that closes one). An undirected graph ",
            "needs the goal 'distances'"));
}

[[noreturn]] void fail_pairs(std::string_view op, const std::string& got, std::int64_t most) {
  fail(Errc::out_of_memory, op,
       text("closure: got ", got, ", expected at most ", most, " pairs of a node and an ancestor"));
}

// A hierarchy in which no node has two parents.
struct SingleParents {
  Ids parents;  // -1 for a root
  Ids depths;
  Ids order;  // topological, with ties by id, so that rows are written almost sequentially
};

// Returns nothing if a node has several parents, or if there is a cycle.
std::optional<SingleParents> single_parents(const Hierarchy& h) {
  const std::size_t nodes = h.nodes().size();
  if (h.edges().size() >= nodes) return {};
  SingleParents out{large_list(nodes, -1), large_list(nodes, -1), {}};
  for (const Edge& e : h.edges()) {
    if (std::exchange(out.parents[at(e.child)], e.parent) >= 0) return {};
  }
  reserve_large(out.order, nodes);
  Ids path;
  for (std::size_t i = 0; i < nodes; ++i) {
    check_interrupt();
    if (i + kAhead < nodes)
      __builtin_prefetch(&out.depths[at(std::max(0, out.parents[i + kAhead]))]);
    auto node = static_cast<std::int32_t>(i);
    for (; node >= 0 && out.depths[at(node)] < 0; node = out.parents[at(node)]) {
      if (path.size() == nodes) return {};
      path.push_back(node);
    }
    for (std::int32_t depth = node < 0 ? -1 : out.depths[at(node)]; !path.empty();
         path.pop_back()) {
      out.depths[at(path.back())] = ++depth;
      out.order.push_back(path.back());
    }
  }
  return out;
}

// Computes a forest's ancestor lists. A node's list is its parent's list plus the parent, so the
// sizes are known in advance.
AncestorLists forest_ancestors(std::string_view op, const SingleParents& forest,
                               std::int64_t most) {
  const std::size_t nodes = forest.order.size();
  AncestorLists out{large_list<std::int64_t>(nodes + 1), {}};
  for (std::size_t i = 0; i < nodes; ++i) out.offsets[i + 1] = out.offsets[i] + forest.depths[i];
  if (out.offsets.back() > most) fail_pairs(op, text(out.offsets.back()), most);
  out.ids = large_list<std::int32_t>(static_cast<std::size_t>(out.offsets.back()));
  const auto later_parent = [&](std::size_t i) {
    return std::max(0, forest.parents[at(forest.order[std::min(i, nodes - 1)])]);
  };
  for (std::size_t i = 0; i < nodes; ++i) {
    check_interrupt();
    __builtin_prefetch(&out.offsets[at(later_parent(i + 2 * kAhead))]);
    const auto later = out.row(later_parent(i + kAhead));
    __builtin_prefetch(later.data());
    __builtin_prefetch(later.data() + later.size());
    const std::int32_t node = forest.order[i], parent = forest.parents[at(node)];
    if (parent < 0) continue;
    const auto above = out.row(parent);
    const auto split = std::lower_bound(above.begin(), above.end(), parent);
    auto to = std::copy(above.begin(), split, out.ids.begin() + out.begin(node));
    *to++ = parent;
    std::copy(split, above.end(), to);
  }
  return out;
}

Ids ranks_in(const Ids& order) {
  Ids out(order.size());
  for (std::size_t i = 0; i < order.size(); ++i) out[at(order[i])] = static_cast<std::int32_t>(i);
  return out;
}

// Returns an upper bound on the number of pairs in the transitive closure: an ancestor is counted
// once for each parent that has it.
std::int64_t most_pairs(const NodeRows& parents, const Ids& order) {
  Ids counts(order.size(), 0);
  std::int64_t sum = 0;
  for (std::size_t i = 0; i < order.size(); ++i) {
    std::int64_t count = 0;
    for (const std::int32_t parent : parents.row(order[i])) count += counts[at(parent)] + 1;
    count = std::min(count, static_cast<std::int64_t>(i));
    counts[at(order[i])] = static_cast<std::int32_t>(count);
    sum += count;
  }
  return sum;
}

// Counts the ancestors of nodes in topological order without storing them. Each search follows the
// transitive reduction upwards, which is computed along the way.
class AncestorCounter {
 public:
  AncestorCounter(NodeRows parents, const Ids& order)
      : parents_(std::move(parents)), rank_(ranks_in(order)) {}

  // Returns the number of a node's ancestors. Its parents must have been counted.
  std::int32_t count(std::int32_t node) {
    check_interrupt();
    const std::span row(parents_.ids.data() + parents_.begin(node), parents_.row(node).size());

    // A single parent's count is known, which saves the search.
    if (row.size() == 1) {
      needed_[at(node)] = 1;
      return counts_[at(node)] = counts_[at(row[0])] + 1;
    }

    // Search from the nearest parent first, and skip parents that are ancestors of another.
    std::ranges::sort(row, std::greater(), [&](std::int32_t p) { return rank_[at(p)]; });
    for (const std::int32_t parent : row) {
      if (mark_[at(parent)] == node) continue;
      row[at(needed_[at(node)]++)] = parent;
      counts_[at(node)] += mark_upwards(parent, node);
    }
    return counts_[at(node)];
  }

 private:
  // Marks a node and its ancestors, and returns how many were not yet marked.
  std::int32_t mark_upwards(std::int32_t from, std::int32_t mark) {
    std::int32_t count = 0;
    mark_[at(from)] = mark;
    for (waiting_.push_back(from); !waiting_.empty(); ++count) {
      const std::int32_t node = waiting_.back();
      waiting_.pop_back();
      for (const std::int32_t parent : parents_.row(node).first(at(needed_[at(node)]))) {
        if (std::exchange(mark_[at(parent)], mark) != mark) waiting_.push_back(parent);
      }
    }
    return count;
  }

  NodeRows parents_;                   // once a node is counted, its `needed_` parents come first
  Ids rank_;                           // each node's position in the topological order
  Ids needed_ = Ids(rank_.size(), 0);  // the number of parents in the transitive reduction
  Ids counts_ = Ids(rank_.size(), 0);
  Ids mark_ = Ids(rank_.size(), -1);  // the last node whose search reached this one
  Ids waiting_;
};

// Throws `out_of_memory` as soon as the closure has more than `most` pairs.
void check_pairs(std::string_view op, NodeRows parents, const Ids& order, std::int64_t most) {
  AncestorCounter counter(std::move(parents), order);
  std::int64_t pairs = 0;
  for (std::size_t i = 0; i < order.size(); ++i) {
    pairs += counter.count(order[i]);
    if (pairs <= most) continue;
    fail_pairs(op, text(pairs, " for the first ", i + 1, " of ", order.size(), " nodes"), most);
  }
}

// Computes the ancestor lists of a DAG as unions, in topological order. Parents are taken nearest
// first, so that one that is already an ancestor can be skipped.
AncestorLists united_ancestors(const NodeRows& parents, const Ids& order) {
  LongCall closing("closure", std::ssize(order));
  const Ids rank = ranks_in(order);
  Ids ids, nearest;
  std::vector<std::pair<std::int64_t, std::int64_t>> rows(order.size());  // begin and end in `ids`
  Ids mark(order.size(), -1);  // the last node whose list includes this one
  for (const std::int32_t node : order) {
    check_interrupt();
    const auto take = [&](std::int32_t ancestor) {
      if (std::exchange(mark[at(ancestor)], node) != node) ids.push_back(ancestor);
    };
    nearest.assign(parents.row(node).begin(), parents.row(node).end());
    std::ranges::sort(nearest, std::greater(), [&](std::int32_t p) { return rank[at(p)]; });
    const std::int64_t begin = std::ssize(ids);
    for (const std::int32_t parent : nearest) {
      if (mark[at(parent)] == node) continue;
      take(parent);
      for (auto [i, end] = rows[at(parent)]; i < end; ++i) take(ids[at(i)]);
    }
    std::sort(ids.begin() + begin, ids.end());
    rows[at(node)] = {begin, std::ssize(ids)};
    closing.advance();
  }

  AncestorLists out{{0}, {}};  // the lists, reordered by node
  out.offsets.reserve(rows.size() + 1);
  reserve_large(out.ids, ids.size());
  for (const auto& [begin, end] : rows) {
    check_interrupt();
    out.ids.insert(out.ids.end(), ids.begin() + begin, ids.begin() + end);
    out.offsets.push_back(std::ssize(out.ids));
  }
  return out;
}

}  // namespace

NodeRows transpose(const NodeRows& links) {
  NodeRows out{std::vector<std::int64_t>(links.offsets.size() + 1, 0),
               std::vector<std::int32_t>(links.ids.size())};
  for (const std::int32_t id : links.ids) ++out.offsets[at(id) + 2];
  std::partial_sum(out.offsets.begin(), out.offsets.end(), out.offsets.begin());
  for (std::int32_t node = 0; std::cmp_less(node + 1, links.offsets.size()); ++node) {
    for (const std::int32_t id : links.row(node)) out.ids[at(out.offsets[at(id) + 1]++)] = node;
  }
  out.offsets.pop_back();
  return out;
}

NodeRows rows_of_parents(const Hierarchy& hierarchy) {
  return rows_by(hierarchy.size(), hierarchy.edges(), &Edge::child, &Edge::parent);
}

NodeRows rows_of_children(const Hierarchy& hierarchy) {
  return rows_by(hierarchy.size(), hierarchy.edges(), &Edge::parent, &Edge::child);
}

std::vector<std::int32_t> placed_order(const Hierarchy& hierarchy, const NodeRows& parents) {
  return placed_order(parents, rows_of_children(hierarchy));
}

std::vector<std::int32_t> placed_order(const NodeRows& parents, const NodeRows& children) {
  const auto nodes = static_cast<std::int32_t>(parents.offsets.size() - 1);
  Ids waiting = large_list(at(nodes), 0);  // number of parents not yet sorted
  Ids order;
  reserve_large(order, at(nodes));
  for (std::int32_t i = 0; i < nodes; ++i) {
    waiting[at(i)] = static_cast<std::int32_t>(parents.size(i));
    if (waiting[at(i)] == 0) order.push_back(i);
  }
  for (std::size_t k = 0; k < order.size(); ++k) {
    check_interrupt();
    if (k + 3 * kAhead < order.size()) {
      __builtin_prefetch(&children.offsets[at(order[k + 3 * kAhead])]);
      __builtin_prefetch(children.row(order[k + 2 * kAhead]).data());
      for (const std::int32_t c : children.row(order[k + kAhead]))
        __builtin_prefetch(&waiting[at(c)]);
    }
    for (const std::int32_t child : children.row(order[k])) {
      if (--waiting[at(child)] == 0) order.push_back(child);
    }
  }
  return order;
}

std::vector<std::int32_t> topological_order(std::string_view op, const Hierarchy& hierarchy,
                                            const NodeRows& parents) {
  Ids order = placed_order(hierarchy, parents);
  if (std::cmp_less(order.size(), hierarchy.len())) fail_cycle(op, hierarchy, parents, order);
  return order;
}

std::string describe_cycle(const Hierarchy& hierarchy) {
  const NodeRows parents = rows_of_parents(hierarchy);
  return cycle_text(hierarchy, parents, placed_order(hierarchy, parents));
}

std::vector<std::int64_t> longest_paths(const std::vector<std::int32_t>& order,
                                        const NodeRows& parents) {
  auto out = large_list<std::int64_t>(parents.offsets.size() - 1);
  for (std::size_t k = 0; k < order.size(); ++k) {
    check_interrupt();
    if (k + 2 * kAhead < order.size()) {
      __builtin_prefetch(&parents.offsets[at(order[k + 2 * kAhead])]);
      __builtin_prefetch(parents.row(order[k + kAhead]).data());
      __builtin_prefetch(&out[at(order[k + kAhead])]);
    }
    const std::int32_t node = order[k];
    for (const std::int32_t parent : parents.row(node)) {
      out[at(node)] = std::max(out[at(node)], out[at(parent)] + 1);
    }
  }
  return out;
}

AncestorLists ancestors_of(std::string_view op, const Hierarchy& hierarchy, std::int64_t most) {
  if (const auto forest = single_parents(hierarchy)) return forest_ancestors(op, *forest, most);
  const NodeRows parents = rows_of_parents(hierarchy);
  const Ids order = topological_order(op, hierarchy, parents);
  if (most_pairs(parents, order) > most) check_pairs(op, parents, order, most);
  return united_ancestors(parents, order);
}

void append_ancestors(const NodeRows& parents, std::int32_t node,
                      std::vector<std::int32_t>& reached_from, std::vector<std::int32_t>& out) {
  std::size_t next = out.size();
  for (std::int32_t below = node;; below = out[next++]) {
    check_interrupt();
    for (const std::int32_t above : parents.row(below)) {
      if (std::exchange(reached_from[at(above)], node) != node) out.push_back(above);
    }
    if (next == out.size()) return;
  }
}

Ids count_ancestors(const NodeRows& parents, const Ids& order) {
  Ids counts(order.size(), 0), reached_from, found;
  for (const std::int32_t node : order) {
    check_interrupt();
    if (parents.size(node) == 1) counts[at(node)] = counts[at(parents.row(node)[0])] + 1;
    if (parents.size(node) < 2) continue;
    reached_from.resize(order.size(), -1);  // a forest needs no search
    found.clear();
    append_ancestors(parents, node, reached_from, found);
    counts[at(node)] = static_cast<std::int32_t>(found.size());
  }
  return counts;
}

}  // namespace spiraltorch
