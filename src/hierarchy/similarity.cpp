// Similarity of nodes by Wu & Palmer (1994), path length, Jaccard, Resnik (1995) and Lin (1998).
// Information content is intrinsic: every node counts as one occurrence.
#include <cmath>
#include <iterator>
#include <queue>
#include <tuple>
#include <unordered_map>
#include <unordered_set>

#include "base/shown.hpp"
#include "hierarchy/node_lookup.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

using Scored = std::vector<std::pair<std::int32_t, double>>;

class Measure {
 public:
  Measure(std::string_view op, const Hierarchy& hierarchy, std::string_view method)
      : graph(acyclic_graph_of(op, hierarchy)) {
    constexpr std::string_view kNames[]{"wu_palmer", "path", "jaccard", "resnik", "lin"};
    const auto* found = std::ranges::find(kNames, method == "wu-palmer" ? kNames[0] : method);
    if (found == std::end(kNames)) {
      fail(Errc::invalid_value, op,
           text("unknown method '", shown(method),
                "': use wu_palmer, path, jaccard, resnik or lin"));
    }
    method_ = static_cast<Method>(found - kNames);
  }

  const NodeGraph& graph;

  // Whether the similarity is the maximum of `through` over all common ancestors.
  [[nodiscard]] bool has_best_ancestor() const { return method_ != kJaccard || graph.is_forest; }

  // The similarity through the common ancestor `top`, with `edges` edges from a to b. It never
  // grows as b moves down.
  [[nodiscard]] double through(std::int32_t top, double edges, std::int32_t a,
                               std::int32_t b) const {
    const double depth = graph[top].depth + 1.0;
    if (method_ == kWuPalmer) return 2 * depth / (2 * depth + edges);
    if (method_ == kPath) return 1 / (1 + edges);
    if (method_ == kJaccard) return depth / (depth + edges);
    if (method_ == kResnik) return content(top);
    return a == b ? 1.0 : 2 * content(top) / (content(a) + content(b));
  }

  double operator()(std::int32_t a, std::int32_t b) const {
    double best = 0;
    const double jaccard = graph.meet(a, b, [&](std::int32_t top, std::int32_t edges) {
      best = std::max(best, through(top, edges, a, b));
    });
    return method_ == kJaccard ? jaccard : best;
  }

 private:
  enum Method : std::uint8_t { kWuPalmer, kPath, kJaccard, kResnik, kLin };

  [[nodiscard]] double content(std::int32_t node) const {
    return std::log(static_cast<double>(graph.order.size()) / graph.subtree_sizes()[at(node)]);
  }

  Method method_;
};

// Searches best-first downwards from every ancestor. The score with which a node is first reached
// is its similarity.
Scored search_similar(const Measure& measure, std::int32_t node, std::size_t k, bool leaves) {
  const NodeGraph& graph = measure.graph;
  // Entries are the score, the negated node and edge count (so that smaller ones come first), and
  // the ancestor.
  std::priority_queue<std::tuple<double, std::int32_t, std::int32_t, std::int32_t>> waiting;
  const auto add = [&](std::int32_t top, std::int32_t other, std::int32_t edges) {
    const double score = measure.through(top, edges, node, other);
    if (score > 0) waiting.emplace(score, -other, -edges, top);
  };
  NodeGraph::Steps steps;
  graph.climb(node, steps);
  std::unordered_map<std::int32_t, std::int32_t> edges_up;
  for (const NodeGraph::Step& step : steps) {
    add(step.node, step.node, step.edges);
    edges_up.emplace(step.node, step.edges);
  }
  Scored out;
  std::unordered_set<std::int64_t> listed{node}, expanded;
  while (!waiting.empty() && out.size() < k) {
    check_interrupt();
    const auto [score, minus_other, minus_edges, top] = waiting.top();
    waiting.pop();
    const std::int32_t other = -minus_other;
    if (!expanded.insert(std::int64_t{top} << 32 | other).second) continue;
    const bool is_wanted = !leaves || graph.children.size(other) == 0;
    if (is_wanted && listed.insert(other).second) out.emplace_back(other, score);
    for (const std::int32_t child : graph.children.row(other)) {
      // Skip a child that is also an ancestor and no farther away: it has its own search.
      const auto lower = edges_up.find(child);
      if (lower == edges_up.end() || lower->second > 1 - minus_edges)
        add(top, child, 1 - minus_edges);
    }
  }
  return out;
}

Scored rank_similar(const Measure& measure, std::int32_t node, std::size_t k, bool leaves,
                    const NodeIds& candidates) {
  Scored out;
  for (const std::int32_t other : candidates) {
    check_interrupt();
    if (other == node || (leaves && measure.graph.children.size(other) > 0)) continue;
    if (const double score = measure(node, other); score > 0) out.emplace_back(other, score);
  }
  std::ranges::sort(out, {}, [](const auto& one) { return std::pair(-one.second, one.first); });
  out.erase(std::unique(out.begin(), out.end()), out.end());
  out.resize(std::min(k, out.size()));
  return out;
}

}  // namespace

double Hierarchy::similarity(std::string_view a, std::string_view b,
                             std::string_view method) const {
  return Measure("similarity", *this, method)(index(a, "similarity"), index(b, "similarity"));
}

std::vector<double> Hierarchy::similarity(Indices a, Indices b, std::string_view method) const {
  const Measure measure("similarity", *this, method);
  const auto query = [&](const NodeGraph&, auto x, auto y) { return measure(x, y); };
  return query_pairs<double>("similarity", *this, a, b, query);
}

std::vector<std::pair<std::string, double>> Hierarchy::most_similar(
    std::string_view node, std::int64_t k, const SimilarOptions& options) const {
  require(k >= 1, Errc::invalid_value, "most_similar", "k must be at least 1");
  const Measure measure("most_similar", *this, options.method);
  const Scored found =
      !options.among && measure.has_best_ancestor()
          ? search_similar(measure, index(node, "most_similar"), at(k), options.leaves)
          : rank_similar(
                measure, index(node, "most_similar"), at(k), options.leaves,
                options.among ? indices(*options.among, "most_similar") : measure.graph.order);
  std::vector<std::pair<std::string, double>> out;
  out.reserve(found.size());
  for (const auto& [other, score] : found) out.emplace_back(nodes()[at(other)], score);
  return out;
}

}  // namespace spiraltorch
