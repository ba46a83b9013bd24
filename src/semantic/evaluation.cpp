// Estimates of a SemanticIndex's accuracy on its own hierarchy.
#include <algorithm>
#include <array>
#include <numeric>

#include "base/word_stream.hpp"
#include "hierarchy/sort_distinct.hpp"
#include "semantic/index_state.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

constexpr std::size_t kMostQueries = 1000;
constexpr std::size_t kRanked = 10;

// Adds one query to the scores. `is_right` decides whether a result is correct.
template <class Ranking, class IsRight>
void count_query(RankingScores& sums, const Ranking& ranking, IsRight is_right) {
  ++sums.queries;
  for (std::size_t i = 0; i < std::min(kRanked, ranking.size()); ++i) {
    if (!is_right(ranking[i].first)) continue;
    sums.top1 += i == 0 ? 1 : 0;
    sums.top5 += i < 5 ? 1 : 0;
    sums.mrr += 1 / static_cast<double>(i + 1);
    return;
  }
}

RankingScores means_of(const RankingScores& sums) {
  const auto n = static_cast<double>(sums.queries);
  return {sums.queries, sums.top1 / n, sums.top5 / n, sums.mrr / n};
}

// Moves up to `count` of the leaves to another inner node, or to an inner sibling of their parent.
// Returns their ids.
std::vector<std::int32_t> move_leaves(const semantic::Tree& tree, std::vector<std::int32_t> leaves,
                                      std::size_t count, bool near, WordStream& random,
                                      std::vector<std::int32_t>& parents) {
  // Inner nodes, grouped by parent if `near`, and else all at index 0.
  std::vector<std::vector<std::int32_t>> inner(at(tree.size()));
  for (std::int32_t v = 1; v < tree.size(); ++v) {
    if (tree[v].children > 0) inner[at(near ? tree[v].parent : 0)].push_back(v);
  }
  std::vector<std::int32_t> moved;
  for (; !leaves.empty() && moved.size() < count; leaves.pop_back()) {
    const semantic::Tree::Node& leaf = tree[leaves.back()];
    const std::vector<std::int32_t>& choices = inner[at(near ? tree[leaf.parent].parent : 0)];
    if (choices.size() < 2) continue;
    const std::int32_t drawn = choices[random.below(choices.size() - 1)];
    parents[at(leaf.id)] = tree[drawn == leaf.parent ? choices.back() : drawn].id;
    moved.push_back(leaf.id);
  }
  return moved;
}

}  // namespace

RankingScores SemanticIndex::evaluate_search(std::uint64_t seed) const {
  const State& s = *state_;
  std::vector<std::int32_t> rows(at(s.vectors.size() - hierarchy().size()));
  require(!rows.empty(), Errc::invalid_value, "evaluate_search",
          "the hierarchy has no synonyms or definitions to hold out as queries");
  std::iota(rows.begin(), rows.end(), static_cast<std::int32_t>(hierarchy().size()));
  WordStream random(seed, 0, PhiloxDomain::split);
  shuffle_in_place(rows.data(), rows.size(), random);
  if (rows.size() > kMostQueries) rows.erase(rows.begin() + kMostQueries, rows.end());

  // The stored vectors have the document prompt, but a search uses the query prompt.
  semantic::TextVectors queries = s.vectors.select(rows);
  if (s.encoder && s.encoder->query_prompt() != s.encoder->document_prompt()) {
    std::vector<std::string> texts(rows.size());
    for (std::size_t i = 0; i < rows.size(); ++i) texts[i] = s.texts.texts[at(rows[i])];
    queries.dense = s.centred_queries->encode(texts);
  }

  const auto found = s.search(queries, hierarchy().size(), kRanked);
  RankingScores sums;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    count_query(sums, found[i], [&](std::int32_t id) { return id == s.texts.nodes[at(rows[i])]; });
  }
  return means_of(sums);
}

RankingScores SemanticIndex::evaluate_suggestions(std::uint64_t seed, bool definitions) const {
  const State& s = *state_;
  require(!definitions || s.names < s.vectors.size(), Errc::invalid_value, "evaluate_suggestions",
          "the hierarchy has no definitions to hold out");
  const std::vector<std::int32_t> leaves = s.leaves(seed);
  require(leaves.size() >= 5, Errc::invalid_value, "evaluate_suggestions",
          "the hierarchy needs at least 5 leaves to hold some out");
  const auto held = std::span(leaves).first(std::min(leaves.size() / 5, kMostQueries));
  const semantic::Tree& tree = s.finder().space().tree;
  const auto found =
      s.rank_parents(s.refined_on(std::span(leaves).subspan(held.size()), definitions),
                     s.leaf_queries(held, definitions), held, definitions);
  RankingScores sums;
  for (std::size_t i = 0; i < held.size(); ++i) {
    const std::vector<std::string> parents = hierarchy().parents(s.name_of(tree[held[i]].id));
    count_query(sums, found[i],
                [&](std::int32_t id) { return std::ranges::count(parents, s.name_of(id)) > 0; });
  }
  return means_of(sums);
}

AuditScores SemanticIndex::evaluate_audit(std::uint64_t seed) const {
  const State& s = *state_;
  const std::size_t count = std::max<std::size_t>(1, at(hierarchy().size() / 100));
  WordStream random(seed, 1, PhiloxDomain::split);
  AuditScores out;
  const auto recall = [&](bool near) -> std::optional<double> {
    std::vector<std::int32_t> parents = semantic::first_parents(hierarchy());
    const auto moved =
        move_leaves(s.finder().space().tree, s.leaves(seed), count, near, random, parents);
    if (moved.empty()) return {};
    if (!near) out.moved = std::ssize(moved);
    const semantic::CandidateFinder finder({semantic::Tree(parents), s.texts, s.vectors});
    std::vector<semantic::Audited> audited = s.audit(finder);
    std::erase_if(audited, [](const semantic::Audited& a) { return a.fits; });
    audited.resize(std::min(audited.size(), 2 * count));
    const auto found = std::ranges::count_if(audited, [&](const semantic::Audited& a) {
      return std::ranges::count(moved, finder.space().tree[a.node].id) > 0;
    });
    return static_cast<double>(found) / static_cast<double>(moved.size());
  };
  const std::optional<double> far = recall(false);
  require(far.has_value(), Errc::invalid_value, "evaluate_audit",
          "the hierarchy needs two nodes with children to move a leaf between them");
  out.far_recall = *far;
  out.near_recall = recall(true);
  return out;
}

RankingScores SemanticIndex::evaluate_match(const SemanticIndex& other, const NodePairs& confirmed,
                                            std::uint64_t seed) const {
  NodePairs pairs;  // a repeated pair must not be in both halves
  for (const auto& [from, to] : confirmed) {
    pairs.emplace_back(state_->name_of(hierarchy().index(from)),
                       other.state_->name_of(other.hierarchy().index(to)));
  }
  sort_distinct(pairs);
  require(pairs.size() >= 2, Errc::invalid_value, "evaluate_match",
          "at least 2 confirmed pairs are needed to hold some out");
  WordStream random(seed, 0, PhiloxDomain::split);
  shuffle_in_place(pairs.data(), pairs.size(), random);
  const auto middle = pairs.begin() + std::ssize(pairs) / 2;
  const std::array<NodePairs, 2> halves{NodePairs(pairs.begin(), middle),
                                        NodePairs(middle, pairs.end())};
  RankingScores sums;
  for (std::size_t half = 0; half < 2; ++half) {
    const HierarchyMapping mapping = match(other, kRanked, halves[1 - half]);
    for (const auto& pair : halves[half]) {
      count_query(sums, mapping.matches[at(hierarchy().index(pair.first))],
                  [&](const std::string& name) { return name == pair.second; });
    }
  }
  return means_of(sums);
}

std::string to_text(const RankingScores& scores) {
  return text("RankingScores(queries=", scores.queries, ", top1=", scores.top1,
              ", top5=", scores.top5, ", mrr=", scores.mrr, ")");
}

std::string to_text(const AuditScores& scores) {
  return text("AuditScores(moved=", scores.moved, ", far_recall=", scores.far_recall,
              scores.near_recall ? text(", near_recall=", *scores.near_recall) : "", ")");
}

}  // namespace spiraltorch
