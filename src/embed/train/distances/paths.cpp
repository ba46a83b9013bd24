#include "embed/train/distances/paths.hpp"

#include <algorithm>
#include <functional>
#include <limits>
#include <queue>
#include <utility>

#include "base/index.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch {
namespace {

constexpr double kFar = std::numeric_limits<double>::infinity();
constexpr double kMinWeight = 1e-300;  // edges with smaller weights get the length 0
constexpr double kMinLength = 1e-30;   // relative to the mean edge length, which is about 1

// Union-find, for the connected components of a hierarchy.
class DisjointSets {
 public:
  explicit DisjointSets(std::size_t nodes) : above_(nodes, -1) {}
  std::int32_t find(std::int32_t node) {
    while (above_[at(node)] >= 0) {
      const std::int32_t up = above_[at(node)];
      if (above_[at(up)] >= 0) above_[at(node)] = above_[at(up)];
      node = up;
    }
    return node;
  }
  void join(std::int32_t a, std::int32_t b) {
    a = find(a);
    b = find(b);
    if (a == b) return;
    // a root stores −1 − its size; the larger set wins
    if (above_[at(a)] > above_[at(b)]) std::swap(a, b);
    above_[at(a)] += above_[at(b)];
    above_[at(b)] = a;
  }

 private:
  std::vector<std::int32_t> above_;
};

}  // namespace

PathLengths::PathLengths(const Hierarchy& hierarchy) : nodes_(hierarchy.size()) {
  join(hierarchy);
  build_tree();
}

std::span<const PathLengths::Neighbour> PathLengths::edges_of(std::int32_t vertex) const {
  const std::int64_t begin = begins_[at(vertex)];
  return {edges_.data() + begin, at(begins_[at(vertex) + 1] - begin)};
}

double PathLengths::length_of(double weight) const {
  const double length = std::ldexp(weight, -exponent_);
  return weight < kMinWeight || length < kMinLength ? 0.0 : length;
}

void PathLengths::join(const Hierarchy& hierarchy) {
  const std::vector<Edge>& given = hierarchy.edges();
  DisjointSets parts(at(nodes_));
  std::vector<bool> has_parent(at(nodes_), false);
  double mean = given.empty() ? 1.0 : 0.0;
  for (const Edge& e : given) {
    check_interrupt();
    parts.join(e.child, e.parent);
    has_parent[at(e.child)] = true;
    mean += e.weight / static_cast<double>(given.size());
  }
  exponent_ = std::ilogb(mean);
  mean_edge_ = std::ldexp(mean, -exponent_);
  std::vector<Edge> all(given);
  for (Edge& e : all) e.weight = length_of(e.weight);
  // Each component is represented by its first root, or by its first node if it has no root.
  std::vector<std::int32_t> tops(at(nodes_), -1);
  for (const bool rounds : {false, true}) {
    for (std::int32_t i = 0; i < nodes_; ++i) {
      check_interrupt();
      std::int32_t& top = tops[at(parts.find(i))];
      if (top < 0 && (rounds || !has_parent[at(i)])) top = i;
    }
  }
  std::erase(tops, -1);
  const bool several = tops.size() > 1;
  if (several) {
    for (const std::int32_t top : tops) {
      all.push_back({top, static_cast<std::int32_t>(nodes_), length_of(mean)});
    }
  }
  begins_.assign(at(nodes_) + (several ? 2 : 1), 0);
  std::vector<std::int64_t> next(begins_.size(), 0);
  for (const Edge& e : all) {
    ++next[at(e.child)];
    ++next[at(e.parent)];
  }
  for (std::size_t i = 0; i + 1 < begins_.size(); ++i) begins_[i + 1] = begins_[i] + next[i];
  next = begins_;
  edges_.resize(2 * all.size());
  for (const Edge& e : all) {
    check_interrupt();
    edges_[at(next[at(e.child)]++)] = {e.parent, e.weight};
    edges_[at(next[at(e.parent)]++)] = {e.child, e.weight};
  }
  sort_edges(next);
  is_tree_ = std::ssize(edges_) == 2 * (vertices() - 1);
  has_equal_lengths_ =
      std::ranges::adjacent_find(edges_, std::not_equal_to<>(), &Neighbour::length) == edges_.end();
}

// Sorts the edges, and keeps only the shortest of parallel edges. `ends` has the end of each
// vertex's list.
void PathLengths::sort_edges(const std::vector<std::int64_t>& ends) {
  auto retained = edges_.begin();
  for (std::size_t i = 0; i + 1 < begins_.size(); ++i) {
    check_interrupt();
    const auto first = edges_.begin() + begins_[i], last = edges_.begin() + ends[i];
    std::sort(first, last, [](const Neighbour& x, const Neighbour& y) {
      return std::pair(x.vertex, x.length) < std::pair(y.vertex, y.length);
    });
    const auto end = std::unique(
        first, last, [](const Neighbour& x, const Neighbour& y) { return x.vertex == y.vertex; });
    std::sort(first, end, [](const Neighbour& x, const Neighbour& y) {
      return std::pair(x.length, x.vertex) < std::pair(y.length, y.vertex);
    });
    begins_[i] = retained - edges_.begin();
    retained = retained == first ? end : std::move(first, end, retained);
  }
  edges_.erase(retained, edges_.end());
  begins_.back() = std::ssize(edges_);
}

// Dijkstra's algorithm. Of equally long paths, the first one found wins.
void PathLengths::run_dijkstra(std::int32_t vertex, std::span<double> lengths,
                               std::vector<std::int32_t>* order,
                               std::vector<std::int32_t>* parent) const {
  using Found = std::pair<double, std::int32_t>;
  std::priority_queue<Found, std::vector<Found>, std::greater<>> open;
  std::fill(lengths.begin(), lengths.end(), kFar);
  lengths[at(vertex)] = 0.0;
  open.emplace(0.0, vertex);
  std::vector<bool> done(lengths.size(), false);
  while (!open.empty()) {
    check_interrupt();
    const auto [length, from] = open.top();
    open.pop();
    if (done[at(from)]) continue;
    done[at(from)] = true;
    if (order != nullptr) order->push_back(from);
    for (const Neighbour& to : edges_of(from)) {
      if (!(length + to.length < lengths[at(to.vertex)])) continue;
      lengths[at(to.vertex)] = length + to.length;
      if (parent != nullptr) (*parent)[at(to.vertex)] = from;
      open.emplace(length + to.length, to.vertex);
    }
  }
}

// Computes the same lengths as Dijkstra's algorithm without a heap. All edges must be equally long.
void PathLengths::run_breadth_first(std::int32_t vertex, std::span<double> lengths) const {
  std::ranges::fill(lengths, kFar);
  lengths[at(vertex)] = 0.0;
  std::vector<std::int32_t> queue{vertex};
  queue.reserve(lengths.size());
  for (std::size_t next = 0; next < queue.size(); ++next) {
    check_interrupt();
    const std::int32_t from = queue[next];
    for (const Neighbour& to : edges_of(from)) {
      if (lengths[at(to.vertex)] < kFar) continue;
      lengths[at(to.vertex)] = lengths[at(from)] + to.length;
      queue.push_back(to.vertex);
    }
  }
}

// Builds a shortest-path tree from the centre, which is found by two farthest-vertex searches. That
// is exact for a tree.
void PathLengths::build_tree() {
  const std::size_t count = at(vertices());
  std::vector<double> a(count), b(count);
  const auto farthest = [](const std::vector<double>& lengths) {
    return static_cast<std::int32_t>(std::ranges::max_element(lengths) - lengths.begin());
  };
  run_dijkstra(0, a, nullptr, nullptr);
  run_dijkstra(farthest(a), b, nullptr, nullptr);
  run_dijkstra(farthest(b), a, nullptr, nullptr);
  std::size_t middle = 0;
  for (std::size_t i = 1; i < count; ++i) {
    const std::pair here(std::max(a[i], b[i]), a[i] + b[i]);
    if (here < std::pair(std::max(a[middle], b[middle]), a[middle] + b[middle])) middle = i;
  }
  tree_.parent.assign(count, -1);
  run_dijkstra(static_cast<std::int32_t>(middle), a, &tree_.order, &tree_.parent);
  tree_.length.resize(count, 0.0);
  for (std::size_t i = 0; i < count; ++i) {
    if (tree_.parent[i] < 0) continue;
    const auto edges = edges_of(static_cast<std::int32_t>(i));
    tree_.length[i] = std::find_if(edges.begin(), edges.end(), [&](const Neighbour& to) {
                        return to.vertex == tree_.parent[i];
                      })->length;
  }
  tree_.radius = *std::max_element(a.begin(), a.end());
}

void PathLengths::lengths_from(std::int32_t vertex, std::span<double> lengths) const {
  if (!is_tree_ && has_equal_lengths_) {
    run_breadth_first(vertex, lengths);
    return;
  }
  if (!is_tree_) {
    run_dijkstra(vertex, lengths, nullptr, nullptr);
    return;
  }
  constexpr double kOpen = -1.0;
  std::fill(lengths.begin(), lengths.end(), kOpen);
  double length = 0.0;
  for (std::int32_t up = vertex; up >= 0; up = tree_.parent[at(up)]) {
    lengths[at(up)] = length;
    length += tree_.length[at(up)];
  }
  for (const std::int32_t i : tree_.order) {
    if (lengths[at(i)] < 0) lengths[at(i)] = lengths[at(tree_.parent[at(i)])] + tree_.length[at(i)];
  }
}

// Finds the nearest vertices by Dijkstra's algorithm with lazy edge relaxation, so that a vertex of
// high degree costs no more than others.
std::vector<PathLengths::Neighbour> PathLengths::find_nearest(std::int32_t vertex,
                                                              std::size_t count) const {
  constexpr std::size_t kTurn = 7919;  // a prime, which spreads vertices over any number of edges
  struct Step {
    double length;
    std::int32_t vertex;
    std::int32_t from;  // the index in `out` of the vertex at which `edge` begins
    std::size_t edge;
    bool operator>(const Step& other) const {
      return std::pair(length, vertex) > std::pair(other.length, other.vertex);
    }
  };
  std::priority_queue<Step, std::vector<Step>, std::greater<>> open;
  std::vector<Neighbour> out{{vertex, 0.0}};
  const auto go = [&](std::int32_t from, std::size_t edge) {
    const auto [last, length] = out[at(from)];
    const auto edges = edges_of(last);
    if (edge >= edges.size()) return;
    // Start among equally long edges at an offset per vertex, so siblings get other neighbours.
    const auto [first, end] = std::equal_range(
        edges.begin(), edges.end(), edges[edge],
        [](const Neighbour& a, const Neighbour& b) { return a.length < b.length; });
    const std::size_t turned = edge + at(vertex) * kTurn;
    const Neighbour& to = first[static_cast<std::ptrdiff_t>(turned % at(end - first))];
    open.push({length + to.length, to.vertex, from, edge});
  };
  go(0, 0);
  while (!open.empty() && out.size() <= count) {
    const Step step = open.top();
    open.pop();
    go(step.from, step.edge + 1);
    const bool known = std::any_of(out.begin(), out.end(),
                                   [&](const Neighbour& one) { return one.vertex == step.vertex; });
    if (known) continue;
    out.push_back({step.vertex, step.length});
    go(static_cast<std::int32_t>(out.size()) - 1, 0);
  }
  out.erase(out.begin());
  std::erase_if(out, [&](const Neighbour& one) { return one.vertex >= nodes_; });
  return out;
}

}  // namespace spiraltorch
