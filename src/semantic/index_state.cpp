#include "semantic/index_state.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "base/checks.hpp"
#include "hierarchy/node_graph.hpp"
#include "io/table_head.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/word_stream.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch {
namespace {

using semantic::RankedIds;
using semantic::Rows;
using semantic::TextVectors;

constexpr std::size_t kMostExamples = 4000;  // leaves that refine the ranker
constexpr float kSearchNgrams = 0.2F;        // share of n-grams in the similarity of two texts
constexpr float kSearchPath = 0.2F;          // share of the path, which tells namesakes apart
constexpr float kFamilyWeight = 5;           // in the suspicion, beside a log-probability

}  // namespace

SemanticIndex::State::State(Hierarchy given, std::optional<SentenceEncoder> model,
                            semantic::NodeTexts all, const Tensor& stored)
    : hierarchy(std::move(given)), encoder(std::move(model)), texts(std::move(all)) {
  (void)hierarchy.depth();  // refuses a cycle
  if (encoder) centred.emplace(*encoder);
  for (const std::string& one : texts.texts) weights.count(one);
  vectors = TextVectors(texts.texts, stored.defined() ? stored : encode(texts.texts), weights);
}

Tensor SemanticIndex::State::encode(List<std::string> given) const {
  return centred ? centred->encode(given) : Tensor();
}

TextVectors SemanticIndex::State::queries(const char* op, std::vector<std::string> given,
                                          std::int64_t k) const {
  check_count(op, "k", k, 1);
  for (std::size_t i = 0; i < given.size(); ++i) {
    semantic::check_text(op, given[i], i);
    if (io::stripped(given[i]).empty())
      fail(Errc::invalid_value, op, text("text ", i, " is blank"));
    given[i] = semantic::readable_name(given[i]);
  }
  return given.empty() ? TextVectors() : TextVectors(given, encode(given), weights);
}

const semantic::CandidateFinder& SemanticIndex::State::finder() const {
  return candidate_finder.get([this] {
    return semantic::CandidateFinder(
        {semantic::Tree(semantic::first_parents(hierarchy)), texts, vectors});
  });
}

std::string SemanticIndex::State::name_of(std::int32_t id) const {
  return id < 0 ? std::string() : hierarchy.nodes()[at(id)];
}

std::vector<RankedIds> SemanticIndex::State::search(const TextVectors& queries, std::int64_t rows,
                                                    std::size_t k) const {
  const auto& index = text_index.get([this] { return semantic::SparseIndex(vectors.sparse); });
  const std::vector<std::int32_t> parents = semantic::first_parents(hierarchy);
  const float ngrams = encoder ? kSearchNgrams : 1;
  std::vector<RankedIds> out(at(queries.size()));
  const std::int64_t block = semantic::block_rows(vectors.size());
  for (std::int64_t first = 0; first < queries.size(); first += block) {
    check_interrupt();
    const std::int64_t count = std::min(block, queries.size() - first);
    const Tensor products =
        encoder ? ops::matmul(queries.dense.slice({first, first + count}, {}).scale(1 - ngrams),
                              vectors.dense, false, true)
                : Tensor::zeros(count, vectors.size(), kOnHost);
    parallel_for(count, 4, [&](std::int64_t begin, std::int64_t end) {
      std::vector<float> scores(parents.size());
      for (std::int64_t i = begin; i < end; ++i) {
        const std::span<float> s = Rows(products)[i];
        index.add_products(queries.sparse[at(first + i)], ngrams, s);
        for (std::size_t row = parents.size(); row < at(rows); ++row) {
          s[at(texts.nodes[row])] = std::max(s[at(texts.nodes[row])], s[row]);
        }
        for (std::size_t id = 0; id < parents.size(); ++id) {
          const float above = parents[id] < 0 ? 0 : std::max(s[at(parents[id])], 0.0F);
          scores[id] = std::min(s[id] + kSearchPath * s[id] * above * (1 - s[id]), 1.0F);
        }
        for (const std::int32_t id : semantic::best_positions(scores, k)) {
          if (scores[at(id)] > 0) out[at(first + i)].emplace_back(id, scores[at(id)]);
        }
      }
    });
  }
  return out;
}

std::vector<std::int32_t> SemanticIndex::State::leaves(std::uint64_t seed) const {
  const semantic::Tree& tree = finder().space().tree;
  std::vector<std::int32_t> out;
  for (std::int32_t v = 1; v < tree.size(); ++v) {
    if (tree[v].children == 0 && tree[v].depth > 1) out.push_back(v);
  }
  WordStream random(seed, 0, PhiloxDomain::split);
  shuffle_in_place(out.data(), out.size(), random);
  return out;
}

semantic::Ranker SemanticIndex::State::refined_on(std::span<const std::int32_t> leaves) const {
  semantic::RankerExamples examples;
  examples.add(finder(), vectors, leaves.first(std::min(leaves.size(), kMostExamples)));
  return semantic::Ranker::pretrained(encoder.has_value()).refined(examples);
}

std::vector<RankedIds> SemanticIndex::State::rank_parents(
    const semantic::Ranker& by, const TextVectors& queries,
    std::span<const std::int32_t> hidden) const {
  std::vector<RankedIds> out;
  finder().each_block(queries, hidden, [&](const semantic::Shortlists& block) {
    const Tensor logs = by.log_probabilities(block);
    for (std::int64_t i = 0; i < logs.rows(); ++i) {
      const auto& query = block.queries[at(i)];
      const auto row = Rows(logs)[i].first(query.candidates.size() - (query.parent_added ? 1 : 0));
      RankedIds& ranked = out.emplace_back();
      for (const std::int32_t c : semantic::best_positions(row, row.size())) {
        ranked.emplace_back(finder().space().tree[query.candidates[at(c)]].id,
                            std::exp(row[at(c)]));
      }
    }
  });
  return out;
}

// The ranker is not refined here: it would learn the hierarchy's mistakes.
std::vector<semantic::Audited> SemanticIndex::State::audit(
    const semantic::CandidateFinder& in) const {
  const semantic::Tree& tree = in.space().tree;
  const auto shipped = semantic::Ranker::pretrained(encoder.has_value());
  const std::int32_t first_node = tree[0].children == 1 ? 2 : 1;  // a sole root has no alternative
  std::vector<std::int32_t> nodes(at(tree.size() - first_node));
  std::iota(nodes.begin(), nodes.end(), first_node);
  const std::vector<std::int32_t> parents = semantic::first_parents(hierarchy);
  const NodeGraph& graph = acyclic_graph_of("audit", hierarchy);
  std::vector<semantic::Audited> out;
  const auto judge = [&](const semantic::Shortlists::Query& query, std::span<const float> logs) {
    const std::int32_t v = nodes[out.size()], id = tree[v].id;
    std::pair<float, std::int32_t> present{-HUGE_VALF, 0}, other = present;
    for (std::size_t c = 0; c < query.candidates.size(); ++c) {
      const std::int32_t u = query.candidates[c], above = tree[u].id;
      const bool is_further =
          above != parents[at(id)] && std::ranges::count(graph.parents.row(id), above) > 0;
      if (u == tree[v].parent || is_further) {
        present = std::max(present, {logs[c], u});
      } else if (logs[c] > other.first && (u == 0 || !graph.is_ancestor(id, above))) {
        other = {logs[c], u};  // a descendant through a further parent would close a cycle
      }
    }
    out.push_back({v, other.second, -present.first - kFamilyWeight * in.family_similarity(v),
                   tree[v].depth == 1 || present.first >= other.first, query.twin,
                   query.twin_similarity});
  };
  in.each_block(in.space().nodes.select(nodes), nodes, [&](const semantic::Shortlists& block) {
    const Tensor logs = shipped.log_probabilities(block);
    for (std::int64_t i = 0; i < logs.rows(); ++i) judge(block.queries[at(i)], Rows(logs)[i]);
  });
  std::ranges::stable_sort(out, std::greater{}, &semantic::Audited::suspicion);
  return out;
}

}  // namespace spiraltorch
