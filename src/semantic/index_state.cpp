#include "semantic/index_state.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "base/checks.hpp"
#include "base/word_stream.hpp"
#include "hierarchy/node_graph.hpp"
#include "io/table_head.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch {
namespace {

using semantic::Audited;
using semantic::RankedIds;
using semantic::Rows;
using semantic::TextVectors;

constexpr std::size_t kMostExamples = 4000;  // the most leaves used to fine-tune the ranker
constexpr float kSearchNgrams = 0.2F;        // share of n-grams in the similarity of two texts
constexpr float kSearchPath = 0.2F;          // weight of the path, which disambiguates equal names
// The weight of the family similarity in the audit score, relative to a log-probability.
constexpr float kFamilyWeight = 5;
// Weights of synonyms and definitions. kDefined applies to queries and nodes. kDefinedAlone applies
// to encoded queries when the nodes have no definitions.
constexpr semantic::FurtherWeights kDefined{1.2F, 0.8F}, kDefinedAlone{1, 0};

}  // namespace

SemanticIndex::State::State(Hierarchy given, std::optional<SentenceEncoder> model,
                            semantic::NodeTexts all, const Tensor& stored)
    : hierarchy(std::move(given)), encoder(std::move(model)), texts(std::move(all)) {
  (void)hierarchy.depth();  // throws on a cycle
  if (encoder) centred.emplace(*encoder, false);
  if (encoder) centred_queries.emplace(*encoder, true);
  for (const std::string& one : texts.texts) weights.count(one);
  vectors = TextVectors(
      texts.texts, stored.defined() || !encoder ? stored : centred->encode(texts.texts), weights);
  names = std::max(hierarchy.size(), vectors.size() - std::ssize(hierarchy.parts().definitions));
  std::vector<std::int32_t> lengths(at(hierarchy.size()));
  for (std::size_t id = 0; id < lengths.size(); ++id) lengths[id] = vectors.words[id].count;
  std::ranges::sort(lengths);
  usual_words = lengths[lengths.size() / 2];
  most_words = lengths[lengths.size() * 99 / 100];
}

TextVectors SemanticIndex::State::queries(const char* op, std::vector<std::string> given,
                                          std::int64_t k, bool for_search) const {
  check_count(op, "k", k, 1);
  for (std::size_t i = 0; i < given.size(); ++i) {
    semantic::check_text(op, given[i], i);
    if (io::stripped(given[i]).empty())
      fail(Errc::invalid_value, op, text("text ", i, " is blank"));
    given[i] = semantic::readable_name(given[i]);
  }
  if (given.empty()) return {};
  const auto& model = for_search ? centred_queries : centred;
  return {given, model ? model->encode(given) : Tensor(), weights};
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

TextVectors SemanticIndex::State::leaf_queries(std::span<const std::int32_t> leaves,
                                               bool defined) const {
  const semantic::TreeSpace& space = finder(defined).space();
  if (defined) return space.nodes.select(leaves);
  std::vector<std::int32_t> ids(leaves.size());
  std::ranges::transform(leaves, ids.begin(), [&](std::int32_t v) { return space.tree[v].id; });
  return vectors.select(ids);
}

semantic::Ranker SemanticIndex::State::refined_on(std::span<const std::int32_t> leaves,
                                                  bool defined) const {
  leaves = leaves.first(std::min(leaves.size(), kMostExamples));
  semantic::RankerExamples examples;
  examples.add(finder(defined), leaf_queries(leaves, defined), leaves);
  return semantic::Ranker::pretrained(encoder.has_value()).refined(examples);
}

std::vector<RankedIds> SemanticIndex::State::rank_parents(const semantic::Ranker& by,
                                                          const TextVectors& queries,
                                                          std::span<const std::int32_t> hidden,
                                                          bool defined) const {
  std::vector<RankedIds> out;
  finder(defined).each_block(queries, hidden, [&](const semantic::Shortlists& block) {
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

std::vector<RankedIds> SemanticIndex::State::suggest(
    std::vector<std::string> given, const std::vector<std::string>& definitions) const {
  const std::size_t count = given.size();
  if (count == 0) return {};
  std::vector<std::int32_t> owners(count + definitions.size());
  for (std::size_t row = 0; row < owners.size(); ++row)
    owners[row] = static_cast<std::int32_t>(row % count);
  given.insert(given.end(), definitions.begin(), definitions.end());
  const bool defined = !definitions.empty() && names < vectors.size();
  TextVectors all = semantic::combined(queries("suggest_parents", std::move(given), 1), owners,
                                       std::ssize(owners) - std::ssize(definitions),
                                       defined || !encoder ? kDefined : kDefinedAlone);
  for (semantic::Words& words : all.words) {  // the ranker takes a long name for a deep node
    if (words.count > most_words + 1) words.count = usual_words;
  }
  return rank_parents(ranker(defined), all, {}, defined);
}

const semantic::Ranker& SemanticIndex::State::ranker(bool defined) const {
  return rankers[defined ? 1 : 0].get([&] { return refined_on(leaves(0), defined); });
}

// The ranker is not refined here: it would learn the hierarchy's mistakes.
std::vector<Audited> SemanticIndex::State::audit(const semantic::CandidateFinder& in) const {
  const semantic::Tree& tree = in.space().tree;
  const auto shipped = semantic::Ranker::pretrained(encoder.has_value());
  const std::int32_t first_node = tree[0].children == 1 ? 2 : 1;  // a sole root has no alternative
  std::vector<std::int32_t> nodes(at(tree.size() - first_node));
  std::iota(nodes.begin(), nodes.end(), first_node);
  const std::vector<std::int32_t> parents = semantic::first_parents(hierarchy);
  const NodeGraph& graph = acyclic_graph_of("audit", hierarchy);
  std::vector<Audited> out;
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
  std::ranges::stable_sort(out, std::greater{}, &Audited::suspicion);
  return out;
}

const semantic::CandidateFinder& SemanticIndex::State::finder(bool defined) const {
  defined = defined && names < vectors.size();
  return (defined ? defined_finder : candidate_finder).get([&] {
    return semantic::CandidateFinder({semantic::Tree(semantic::first_parents(hierarchy)), texts,
                                      vectors, defined ? kDefined : semantic::FurtherWeights()});
  });
}

std::string SemanticIndex::State::name_of(std::int32_t id) const {
  return id < 0 ? std::string() : hierarchy.nodes()[at(id)];
}

}  // namespace spiraltorch
