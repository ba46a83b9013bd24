// `embedding_report`: ranks ancestors as `evaluate` does, then lists the nodes and the branches
// that lose the most average precision.
#include <algorithm>
#include <atomic>
#include <tuple>

#include "base/checks.hpp"
#include "base/index.hpp"
#include "embed/evaluate/evaluation.hpp"
#include "embed/goal.hpp"
#include "embed/method.hpp"
#include "embed/state.hpp"
#include "embed/train/schedule.hpp"
#include "hierarchy/cycles.hpp"
#include "spiraltorch/embed/guess.hpp"
#include "spiraltorch/embed/report.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch {
namespace {

constexpr const char* kReport = "embedding_report";
constexpr std::int64_t kExactNodes = 100'000;

// Returns the sample size whose evaluation takes as long as a full evaluation of kExactNodes nodes.
std::int64_t default_sample(std::int64_t nodes) {
  constexpr std::int64_t kLeast = 1000;
  return nodes <= kExactNodes ? nodes : std::max(kLeast, kExactNodes * kExactNodes / nodes);
}

// Keeps the `most` items with the smallest keys, sorted by key.
template <class Item, class Key>
void keep_least(std::vector<Item>& items, std::int64_t most, const Key& key) {
  const auto last = items.begin() + std::min<std::int64_t>(most, std::ssize(items));
  std::ranges::partial_sort(items, last, {}, key);
  items.erase(last, items.end());
}

std::vector<ReportedNode> worst_nodes(const HierarchyEmbedding& embedding, const NodeRanks& ranks,
                                      std::int64_t most) {
  std::vector<std::int32_t> rows;  // omits nodes whose ancestors are ranked perfectly
  const auto nodes = static_cast<std::int32_t>(ranks.sums.size());
  for (std::int32_t row = 0; row < nodes; ++row) {
    if (ranks.sums[at(row)] > ranks.links.size(row)) rows.push_back(row);
  }
  const auto mean = [&](std::int32_t row) {
    return static_cast<double>(ranks.sums[at(row)]) / static_cast<double>(ranks.links.size(row));
  };
  keep_least(rows, most, [&](std::int32_t row) {
    return std::tuple(-mean(row), ranks.precisions[at(row)], row);
  });
  std::vector<ReportedNode> out;
  out.reserve(rows.size());
  for (const std::int32_t row : rows) {
    out.push_back({.name = embedding.names()[at(row)],
                   .label = embedding.label(row),
                   .depth = ranks.depths[at(row)],
                   .ancestors = ranks.links.size(row),
                   .mean_rank = mean(row),
                   .average_precision = ranks.precisions[at(row)]});
  }
  return out;
}

// The root of each node's branch; -1 for nodes above the branches.
std::vector<std::int32_t> find_branch_roots(const Forest& forest) {
  std::vector<std::int32_t> branch_roots(forest.parent.size(), -1);
  for (std::size_t i = 0; i < forest.preorder.size(); ++i) {
    const auto node = static_cast<std::size_t>(forest.preorder[i]);
    const std::int32_t parent = forest.parent[node];
    const std::int32_t above = parent < 0 ? -1 : branch_roots[static_cast<std::size_t>(parent)];
    const std::int64_t size = forest.sizes[i];
    const bool is_opened = size > 1 && 4 * size > 3 * std::ssize(forest.preorder);
    branch_roots[node] = above < 0 && !is_opened ? forest.preorder[i] : above;
  }
  return branch_roots;
}

// Sorts branches by the average precision that their nodes lose, and then by size.
std::vector<ReportedBranch> worst_branches(const HierarchyEmbedding& embedding,
                                           const Hierarchy& hierarchy,
                                           const std::vector<std::int64_t>& rows,
                                           const NodeRanks& ranks, std::int64_t most) {
  const auto branch_roots = find_branch_roots(TrainingLinks(kReport, hierarchy, true).forest);
  std::vector<ReportedBranch> all(branch_roots.size());  // indexed by the branch's root
  for (std::size_t i = 0; i < branch_roots.size(); ++i) {
    if (branch_roots[i] < 0) continue;
    ReportedBranch& branch = all[static_cast<std::size_t>(branch_roots[i])];
    ++branch.size;
    const auto row = static_cast<std::int32_t>(rows[i]);
    const std::int64_t pairs = ranks.links.size(row);
    if (pairs == 0) continue;
    ++branch.nodes;
    branch.pairs += pairs;
    branch.mean_rank += static_cast<double>(ranks.sums[static_cast<std::size_t>(row)]);
    branch.map += ranks.precisions[static_cast<std::size_t>(row)];
  }
  std::vector<std::size_t> order;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (all[i].nodes > 0) order.push_back(i);
  }
  keep_least(order, most, [&](std::size_t i) {
    return std::tuple(all[i].map - static_cast<double>(all[i].nodes), -all[i].size, i);
  });
  std::vector<ReportedBranch> out;
  for (const std::size_t top : order) {
    ReportedBranch branch = all[top];
    branch.name = embedding.names()[at(rows[top])];
    branch.label = embedding.label(rows[top]);
    branch.mean_rank /= static_cast<double>(branch.pairs);
    branch.map /= static_cast<double>(branch.nodes);
    out.push_back(std::move(branch));
  }
  return out;
}

// Returns the F1 score of the predictions of `ancestors` against the links that were ranked.
double ancestors_f1(const HierarchyEmbedding& embedding, const EmbeddedNodes& nodes,
                    const NodeRows& links, std::uint64_t seed) {
  std::vector<std::int32_t> rows = linked_nodes(links);
  (void)draw_sample(rows, kComparedNodes, seed);
  std::atomic<std::int64_t> hits = 0, listed = 0;
  parallel_for(std::ssize(rows), 64, [&](std::int64_t begin, std::int64_t end) {
    for (const std::int32_t row : std::span(rows).subspan(at(begin), at(end - begin))) {
      const EmbeddingGuess answer = embedding.ancestors(nodes.names[at(row)]);
      listed += std::ssize(answer.nodes) + links.size(row);
      hits += std::ranges::count_if(answer.nodes, [&](const auto& one) {
        return std::ranges::binary_search(links.row(row), nodes.find(one.first));
      });
    }
  });
  return listed == 0 ? 1.0 : 2 * static_cast<double>(hits) / static_cast<double>(listed);
}

EmbeddingReport make_report(const HierarchyEmbedding& embedding, const Hierarchy& hierarchy,
                            const ReportOptions& options, const ProgressCallback& progress) {
  const auto state = EmbeddingState::of(embedding, kReport);
  check_count(kReport, "worst", options.worst, 0);
  check_count(kReport, "sample", options.sample.value_or(1), 1);
  const std::vector<std::int64_t> rows = rows_in(*state->nodes, hierarchy);
  if (shares_rows(rows)) {
    return make_report(embedding, joined_by(hierarchy, rows, embedding.names()), options, progress);
  }
  const PointTable table(state->table.narrow, state->table.wide, 1.0,
                         embedding.options().manifold == "euclidean");
  const NodeRanks ranks =
      rank_ancestors(kReport, table, hierarchy, rows,
                     options.sample.value_or(default_sample(hierarchy.len())), options.seed);
  EmbeddingReport out;
  out.evaluation = ranks.figures();
  if (embedding.options().manifold != "euclidean") {
    out.ancestors_f1 = ancestors_f1(embedding, *state->nodes, ranks.links, options.seed);
  }
  out.worst_nodes = worst_nodes(embedding, ranks, options.worst);
  out.branches = worst_branches(embedding, hierarchy, rows, ranks, options.worst);
  if (options.compare && has_alternatives(embedding)) {
    const EmbeddingOptions& model = embedding.options();
    out.comparison =
        compare_alternatives(hierarchy, model, compared_nodes(model), options.seed, progress);
  }
  return out;
}

}  // namespace

EmbeddingReport embedding_report(const HierarchyEmbedding& embedding, const Hierarchy& hierarchy,
                                 const ReportOptions& options, const ProgressCallback& progress) {
  // A copy is unaffected if another thread trains the embedding.
  return make_report(HierarchyEmbedding(embedding), hierarchy, options, progress);
}

}  // namespace spiraltorch
