#include "spiraltorch/semantic/semantic_index.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <set>

#include "base/checks.hpp"
#include "base/json.hpp"
#include "base/lazy.hpp"
#include "base/shown.hpp"
#include "base/stored_arrays.hpp"
#include "hierarchy/node_graph.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/packed_hierarchy.hpp"
#include "io/bytes.hpp"
#include "io/table_head.hpp"
#include "semantic/centred_encoder.hpp"
#include "semantic/decisions.hpp"
#include "semantic/matching.hpp"
#include "semantic/ranker.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/word_stream.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "spiraltorch/tensor/exchange.hpp"

namespace spiraltorch {
namespace {

using semantic::RankedIds;
using semantic::Rows;
using semantic::TextVectors;

constexpr std::size_t kMostExamples = 4000;  // leaves that refine the ranker
constexpr float kSearchNgrams = 0.2F;        // share of n-grams in the similarity of two texts
constexpr float kSearchPath = 0.2F;          // share of the path, which tells namesakes apart
constexpr float kFamilyWeight = 5;           // in the suspicion, beside a log-probability
// The weight of definitions in queries and nodes, and in encoded queries if the nodes have none.
constexpr semantic::FurtherWeights kDefined{1.2F, 0.8F}, kDefinedAlone{1, 0};
constexpr float kDuplicateNames = 0.8F;  // the least similarity of the names of duplicates

/// The audit's result for one node. Nodes are given by their positions.
struct Audited {
  std::int32_t node, better_parent;
  float suspicion;
  bool fits;  ///< it is a root, or one of its parents is ranked first
  std::int32_t twin;
  float twin_similarity;
};

// The first k of each ranking. The id -1, the top level, gets the empty name.
std::vector<RankedNodes> named(const Hierarchy& hierarchy,
                               const std::vector<semantic::RankedIds>& rankings, std::int64_t k) {
  std::vector<RankedNodes> out;
  for (const semantic::RankedIds& ranking : rankings) {
    RankedNodes& nodes = out.emplace_back();
    for (const auto& [id, score] : std::span(ranking).first(std::min(at(k), ranking.size()))) {
      nodes.emplace_back(id < 0 ? "" : hierarchy.nodes()[at(id)], score);
    }
  }
  return out;
}

// The equivalences that reach the threshold. Those that no reviewer confirmed get their grades.
std::vector<RankedIds> graded_equivalences(const std::vector<semantic::Equivalence>& found,
                                           double threshold, HierarchyMapping& mapping) {
  std::vector<RankedIds> out(found.size());
  for (std::size_t id = 0; id < found.size(); ++id) {
    const auto& [target, score, is_exact, reason] = found[id];
    if (target < 0 || score < threshold) continue;
    out[id] = {{target, score}};
    if (!mapping.confirmed[id])
      mapping.grades[id] = {is_exact ? semantic::kExactMatch : semantic::kCloseMatch, reason};
  }
  return out;
}

// "name: definition" and the like as their two parts. The second is empty for another text.
std::pair<std::string, std::string> name_and_definition(const std::string& text) {
  std::pair<std::string, std::string> out{text, ""};
  for (const std::string_view mark : {": ", "\t", " - ", " \u2013 ", " \u2014 ", " (", " is "}) {
    const std::size_t end = out.first.find(mark);
    if (end == text.npos || semantic::words_of(text.substr(0, end)).count == 0) continue;
    out = {text.substr(0, end), text.substr(end + mark.size())};
  }
  return out;
}

// Estimates of a SemanticIndex's accuracy on its own hierarchy.

constexpr std::size_t kMostQueries = 1000;
constexpr std::size_t kRanked = 10;

// Counts one query, whose result is right where `is_right` says so.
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
  std::vector<std::vector<std::int32_t>> inner(at(tree.size()));  // by their parent, or all at 0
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

// A SemanticIndex as safetensors: the packed hierarchy, "texts" (JSON as U8: the nodes' names, and
// the texts with their nodes) and, with an encoder, "vectors" (F32, one row per text). The refined
// rankers (F32) are optional.

constexpr const char* kIndexFormat = "spiraltorch.semantic/1";
constexpr std::array kStoredRankers{"ranker", "ranker_with_definitions"};

void check_texts(const semantic::NodeTexts& texts, std::int64_t nodes) {
  bool fit = texts.texts.size() == texts.nodes.size() && std::ssize(texts.nodes) >= nodes;
  for (std::int64_t i = 0; fit && i < std::ssize(texts.nodes); ++i) {
    const std::int32_t node = texts.nodes[at(i)];
    fit = i < nodes ? node == i : node >= 0 && node < nodes;
  }
  if (!fit) throw JsonError("texts that do not fit the nodes");
}

Tensor stored_vectors(const StoredArrays& stored, std::int64_t rows, std::int64_t cols) {
  const SafetensorsEntry& entry = stored.entry<float>("vectors", cols, rows);
  Tensor out = from_array({entry.bytes.data(), NumberType::float32, rows, cols}, kOnHost);
  if (!std::ranges::all_of(out.span(), [](float x) { return std::abs(x) <= 1.001F; })) {
    throw JsonError("vectors that are not of length 1");
  }
  return out;
}

}  // namespace

struct SemanticIndex::State {
  /// `stored` holds the encoded texts from a file. If it is undefined, they are encoded now.
  State(Hierarchy given, std::optional<SentenceEncoder> model, semantic::NodeTexts all,
        const Tensor& stored)
      : hierarchy(std::move(given)), encoder(std::move(model)), texts(std::move(all)) {
    (void)hierarchy.depth();  // refuses a cycle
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

  /// Checks a user's texts and k. They are encoded for search, or else like the nodes' texts.
  [[nodiscard]] TextVectors queries(const char* op, std::vector<std::string> given, std::int64_t k,
                                    bool for_search = false) const {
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

  /// Searches the first `rows` rows of `vectors`.
  [[nodiscard]] std::vector<RankedIds> search(const TextVectors& queries, std::int64_t rows,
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

  /// The shuffled positions of the leaves that can be held out.
  [[nodiscard]] std::vector<std::int32_t> leaves(std::uint64_t seed) const {
    const semantic::Tree& tree = finder().space().tree;
    std::vector<std::int32_t> out;
    for (std::int32_t v = 1; v < tree.size(); ++v) {
      if (tree[v].children == 0 && tree[v].depth > 1) out.push_back(v);
    }
    WordStream random(seed, 0, PhiloxDomain::split);
    shuffle_in_place(out.data(), out.size(), random);
    return out;
  }

  /// With `defined`, here and below, the queries include definitions.
  [[nodiscard]] TextVectors leaf_queries(std::span<const std::int32_t> leaves, bool defined) const {
    const semantic::TreeSpace& space = finder(defined).space();
    if (defined) return space.nodes.select(leaves);
    std::vector<std::int32_t> ids(leaves.size());
    std::ranges::transform(leaves, ids.begin(), [&](std::int32_t v) { return space.tree[v].id; });
    return vectors.select(ids);
  }

  [[nodiscard]] semantic::Ranker refined_on(std::span<const std::int32_t> leaves,
                                            bool defined) const {
    leaves = leaves.first(std::min(leaves.size(), kMostExamples));
    semantic::RankerExamples examples;
    examples.add(finder(defined), leaf_queries(leaves, defined), leaves);
    return semantic::Ranker::pretrained(encoder.has_value()).refined(examples);
  }

  [[nodiscard]] std::vector<RankedIds> rank_parents(const semantic::Ranker& by,
                                                    const TextVectors& queries,
                                                    std::span<const std::int32_t> hidden,
                                                    bool defined) const {
    std::vector<RankedIds> out;
    finder(defined).each_block(queries, hidden, [&](const semantic::Shortlists& block) {
      const Tensor logs = by.log_probabilities(block);
      for (std::int64_t i = 0; i < logs.rows(); ++i) {
        const auto& query = block.queries[at(i)];
        const auto row =
            Rows(logs)[i].first(query.candidates.size() - (query.parent_added ? 1 : 0));
        RankedIds& ranked = out.emplace_back();
        for (const std::int32_t c : semantic::best_positions(row, row.size())) {
          ranked.emplace_back(finder().space().tree[query.candidates[at(c)]].id,
                              std::exp(row[at(c)]));
        }
      }
    });
    return out;
  }

  /// `definitions` has one for each name, or none.
  [[nodiscard]] std::vector<RankedIds> suggest(std::vector<std::string> given,
                                               const std::vector<std::string>& definitions) const {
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
    for (semantic::Words& words :
         all.words) {  // to the ranker, a long name is a sign of a deep node
      if (words.count > most_words + 1) words.count = usual_words;
    }
    return rank_parents(ranker(defined), all, {}, defined);
  }

  [[nodiscard]] const semantic::Ranker& ranker(bool defined) const {
    return rankers[defined ? 1 : 0].get([&] { return refined_on(leaves(0), defined); });
  }

  /// Audits all nodes, most suspect first, using their synonyms and definitions too.
  // The ranker is not refined here: it would learn the hierarchy's mistakes.
  [[nodiscard]] std::vector<Audited> audit(const semantic::CandidateFinder& in) const {
    const semantic::Tree& tree = in.space().tree;
    const auto shipped = semantic::Ranker::pretrained(encoder.has_value());
    const std::int32_t first_node =
        tree[0].children == 1 ? 2 : 1;  // a sole root has no alternative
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

  [[nodiscard]] const semantic::CandidateFinder& finder(bool defined = false) const {
    defined = defined && names < vectors.size();
    return (defined ? defined_finder : candidate_finder).get([&] {
      return semantic::CandidateFinder({semantic::Tree(semantic::first_parents(hierarchy)), texts,
                                        vectors, defined ? kDefined : semantic::FurtherWeights()});
    });
  }

  [[nodiscard]] std::string name_of(std::int32_t id) const {
    return id < 0 ? std::string() : hierarchy.nodes()[at(id)];
  }

  Hierarchy hierarchy;
  std::optional<SentenceEncoder> encoder;
  semantic::NodeTexts texts;
  std::optional<semantic::CentredEncoder> centred, centred_queries;
  std::int64_t names = 0;  ///< how many of the texts are no definitions
  std::int32_t usual_words = 0,
               most_words = 0;  ///< of the nodes' names: the median and the 99th percentile
  semantic::NgramWeights weights;
  TextVectors vectors;  ///< of `texts`
  mutable Lazy<semantic::SparseIndex> text_index;
  mutable Lazy<semantic::CandidateFinder> candidate_finder, defined_finder;
  /// Refined on this hierarchy, without and with definitions.
  mutable std::array<Lazy<semantic::Ranker>, 2> rankers;
};

SemanticIndex::SemanticIndex(Hierarchy hierarchy, std::optional<SentenceEncoder> encoder) {
  semantic::NodeTexts texts = semantic::node_texts(hierarchy);
  state_ = std::make_shared<const State>(std::move(hierarchy), std::move(encoder), std::move(texts),
                                         Tensor());
}

const Hierarchy& SemanticIndex::hierarchy() const noexcept { return state_->hierarchy; }
const std::optional<SentenceEncoder>& SemanticIndex::encoder() const noexcept {
  return state_->encoder;
}

std::string SemanticIndex::repr() const {
  return text("SemanticIndex(", hierarchy().size(), " nodes, ",
              encoder() ? text("encoder='", encoder()->name(), "')")
                        : "n-grams only: a SentenceEncoder would also relate different words)");
}

std::vector<RankedNodes> SemanticIndex::search(List<std::string> texts, std::int64_t k) const {
  const State& s = *state_;
  const semantic::TextVectors queries = s.queries("search", {texts.begin(), texts.end()}, k, true);
  return named(hierarchy(), s.search(queries, s.vectors.size(), at(k)), k);
}

std::vector<RankedNodes> SemanticIndex::suggest_parents(List<std::string> names, std::int64_t k,
                                                        List<std::string> definitions) const {
  constexpr const char* kOp = "suggest_parents";
  const State& s = *state_;
  check_count(kOp, "k", k, 1);
  if (!definitions.empty() && definitions.size() != names.size()) {
    fail(Errc::length_mismatch, kOp,
         text("definitions: got ", definitions.size(), ", expected ", names.size(),
              ", one for each name"));
  }
  std::vector<std::string> plain, defined, meanings;
  std::vector<bool> is_defined;
  for (std::size_t i = 0; i < names.size(); ++i) {
    std::string name = names[i], definition = definitions.empty() ? "" : definitions[i];
    semantic::check_text(kOp, text(name, definition), i);
    if (io::stripped(name).empty()) fail(Errc::invalid_value, kOp, text("text ", i, " is blank"));
    if (io::stripped(definition).empty() && semantic::words_of(name).count > s.most_words + 1)
      std::tie(name, definition) = name_and_definition(name);
    is_defined.push_back(!io::stripped(definition).empty());
    (is_defined.back() ? defined : plain).push_back(std::move(name));
    if (is_defined.back()) meanings.push_back(std::move(definition));
  }
  const std::array found{s.suggest(std::move(plain), {}), s.suggest(std::move(defined), meanings)};
  std::array next{found[0].begin(), found[1].begin()};
  std::vector<semantic::RankedIds> rankings;
  rankings.reserve(is_defined.size());
  for (const bool has_definition : is_defined) rankings.push_back(*next[has_definition ? 1 : 0]++);
  return named(hierarchy(), rankings, k);
}

HierarchyAudit SemanticIndex::audit(std::int64_t k) const {
  const State& s = *state_;
  check_count("audit", "k", k, 1);
  const semantic::Tree& tree = s.finder().space().tree;
  const semantic::Rows routes(s.finder().routes());
  const auto name = [&](std::int32_t v) { return s.name_of(tree[v].id); };
  HierarchyAudit out;
  std::set<std::pair<std::int32_t, std::int32_t>> listed;
  for (const Audited& a : s.audit(s.finder())) {
    if (!a.fits && std::ssize(out.suspects) < k) {
      out.suspects.push_back(
          {name(a.node), name(tree[a.node].parent), name(a.better_parent), a.suspicion});
    }
    const auto [first, second] = std::minmax(a.node, a.twin);
    // Different definitions must not hide equal names.
    const bool is_namesake =
        a.twin > 0 && s.texts.texts[at(tree[first].id)] == s.texts.texts[at(tree[second].id)];
    const double similarity = is_namesake ? 1 : a.twin_similarity;
    if (similarity < kDuplicateNames || !listed.emplace(first, second).second) continue;
    // Namesakes in distant branches are often intended.
    const std::int32_t one = tree[first].parent, other = tree[second].parent;
    const float location = one == other ? 1 : semantic::dot(routes[one], routes[other]);
    out.duplicates.push_back(
        {name(first), name(second), std::min(0.75 * similarity + 0.25 * location, 1.0)});
  }
  std::ranges::stable_sort(out.duplicates, std::greater{}, &DuplicateNodes::score);
  out.duplicates.resize(std::min(out.duplicates.size(), at(k)));
  return out;
}

std::vector<NodeMark> HierarchyAudit::marks(const Hierarchy& hierarchy) const {
  const auto path = [&](const std::string& node) {
    return node.empty() ? "the top level" : listed_path(hierarchy, hierarchy.index(node));
  };
  std::vector<NodeMark> out;
  for (const SuspectNode& suspect : suspects) {
    out.push_back({suspect.node, "suspect", "Fits better under " + path(suspect.better_parent)});
  }
  for (const DuplicateNodes& pair : duplicates) {
    out.push_back({pair.first, "duplicate", "Resembles " + path(pair.second)});
    out.push_back({pair.second, "duplicate", "Resembles " + path(pair.first)});
  }
  return out;
}

HierarchyMapping SemanticIndex::match(const SemanticIndex& other, std::int64_t k,
                                      const NodePairs& confirmed) const {
  return match(other, MatchOptions{k, confirmed});
}

HierarchyMapping SemanticIndex::match(const SemanticIndex& other,
                                      const MatchOptions& options) const {
  const auto& [k, confirmed, equivalent, threshold, decisions] = options;
  check_count("match", "k", k, 1);
  check_range("match", "threshold", threshold.value_or(0), 0.0, 1.0);
  require(equivalent ? k == 1 : !threshold, Errc::invalid_value, "match",
          equivalent ? "a node has at most one equivalent: leave k out"
                     : "only equivalences have a threshold: add equivalent=True (--equivalent)");
  const auto model = [](const SemanticIndex& x) {
    return x.encoder() ? x.encoder()->fingerprint() : "";
  };
  require(model(*this) == model(other), Errc::invalid_value, "match",
          "the two indexes have different encoders: build both with the same one");

  semantic::NgramWeights weights;  // of both hierarchies
  for (const State* s : {state_.get(), other.state_.get()}) {
    for (const std::string& one : s->texts.texts) weights.count(one);
  }
  const auto side_of = [&](const State& s) {
    semantic::TextVectors vectors(s.texts.texts, s.vectors.dense, weights);
    if (options.equivalent) vectors.fill_dense();
    semantic::TreeSpace space(semantic::Tree(semantic::first_parents(s.hierarchy)), s.texts,
                              vectors);
    std::vector<semantic::NameKey> keys(at(s.names));
    for (std::size_t i = 0; i < keys.size(); ++i) keys[i] = semantic::name_key(s.texts.texts[i]);
    const std::int64_t proper = s.names - semantic::count_related(s.hierarchy, s.texts);
    return semantic::MatchSide{
        s.texts, proper, s.names, std::move(keys), std::move(vectors), std::move(space)};
  };
  semantic::MatchSide source = side_of(*state_), target = side_of(*other.state_);

  HierarchyMapping out{hierarchy(), other.hierarchy(), {}, {}, equivalent};
  const semantic::Tree &ours = source.space.tree, &theirs = target.space.tree;
  const semantic::MatchConstraints given = semantic::apply_decisions(options, ours, theirs, out);
  std::vector<RankedIds> ranked =
      semantic::match_trees(source, target, given, encoder().has_value());
  if (equivalent) {
    const auto found = semantic::equivalences(source, target, ranked, given);
    ranked = graded_equivalences(found, threshold.value_or(semantic::kEquivalence), out);
  }
  for (std::size_t id = 0; id < ranked.size(); ++id) {
    std::erase_if(ranked[id], [&](const auto& one) {
      return !given.allows(ours.position[id], theirs.position[at(one.first)]);
    });
  }
  out.matches = named(other.hierarchy(), ranked, k);
  return out;
}

std::string SemanticIndex::train_ranker(List<SemanticIndex> indexes) {
  semantic::RankerExamples examples;
  for (const SemanticIndex& index : indexes) {
    const std::vector<std::int32_t> leaves = index.state_->leaves(0);
    examples.add(index.state_->finder(), index.state_->leaf_queries(leaves, false), leaves);
  }
  require(!examples.sizes.empty(), Errc::empty_input, "train_ranker",
          "there are no leaves to train on");
  return semantic::Ranker::trained(examples).json();
}

RankingScores SemanticIndex::evaluate_search(std::uint64_t seed) const {
  const State& s = *state_;
  std::vector<std::int32_t> rows(at(s.vectors.size() - hierarchy().size()));
  require(!rows.empty(), Errc::invalid_value, "evaluate_search",
          "the hierarchy has no synonyms or definitions to hold out as queries");
  std::iota(rows.begin(), rows.end(), static_cast<std::int32_t>(hierarchy().size()));
  WordStream random(seed, 0, PhiloxDomain::split);
  shuffle_in_place(rows.data(), rows.size(), random);
  rows.resize(std::min(rows.size(), kMostQueries));
  const auto found = s.search(s.vectors.select(rows), hierarchy().size(), kRanked);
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
    std::vector<Audited> audited = s.audit(finder);
    std::erase_if(audited, [](const Audited& a) { return a.fits; });
    audited.resize(std::min(audited.size(), 2 * count));
    const auto found = std::ranges::count_if(audited, [&](const Audited& a) {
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
  std::ranges::sort(pairs);
  pairs.erase(std::unique(pairs.begin(), pairs.end()), pairs.end());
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

void SemanticIndex::save(const std::string& path) const {
  const State& s = *state_;
  const std::string texts = Json{
      {"names", s.hierarchy.nodes()},
      {"texts", s.texts.texts},
      {"nodes", s.texts.nodes}}.dump();
  std::vector<SafetensorsEntry> entries{
      {"texts", "U8", {std::ssize(texts)}, std::as_bytes(std::span(texts))}};
  SafetensorsMetadata metadata{{"format", kIndexFormat}, {kSafetensorsChecksum, ""}};
  const PackedHierarchy packed(s.hierarchy, {}, true);
  packed.put(entries);
  if (s.encoder) {
    const Tensor& dense = s.vectors.dense;
    entries.push_back(entry_of("vectors", dense.span(), dense.cols()));
    semantic::record_encoder(*s.encoder, metadata);
  }
  std::array<std::vector<float>, 2> rankers;
  for (std::size_t i = 0; i < (s.names < s.vectors.size() ? 2U : 1U); ++i) {
    rankers[i] = s.ranker(i == 1).parameters();
    entries.push_back(entry_of(kStoredRankers[i], rankers[i]));
  }
  write_safetensors("save", path, std::move(entries), metadata);
}

bool SemanticIndex::is_saved(const std::string& path) { return io::has_format(path, "semantic"); }

SemanticIndex SemanticIndex::load(const std::string& path, std::optional<SentenceEncoder> encoder) {
  SafetensorsFile file = read_safetensors("load", path);
  if (file.metadata["format"] != kIndexFormat) {
    throw FormatError("load",
                      text("'", path, "' is not a SemanticIndex, or one of a later release"));
  }
  encoder = semantic::recorded_encoder(path, file.metadata, std::move(encoder));
  const StoredArrays stored{"load", path, "a SemanticIndex that is not damaged", file};
  try {
    const auto bytes = stored.view<char>("texts");
    const Json json = Json::parse({bytes.data(), bytes.size()});
    Hierarchy hierarchy =
        unpack_hierarchy(file, json.at("names").get<std::vector<std::string>>(), {});
    semantic::NodeTexts texts;
    json.at("texts").get_to(texts.texts);
    json.at("nodes").get_to(texts.nodes);
    check_texts(texts, hierarchy.size());
    Tensor vectors;
    if (encoder) {
      vectors = stored_vectors(stored, std::ssize(texts.texts), encoder->dim().value_or(0));
    }
    const auto shipped = semantic::Ranker::pretrained(encoder.has_value());
    const auto state = std::make_shared<const State>(std::move(hierarchy), std::move(encoder),
                                                     std::move(texts), vectors);
    for (std::size_t i = 0; i < kStoredRankers.size(); ++i) {
      if (find_entry(file, kStoredRankers[i]) == nullptr) continue;
      std::vector<float> values;
      stored.copy(kStoredRankers[i], shipped.parameters().size(), values);
      (void)state->rankers[i].get([&] { return shipped.with_parameters(values); });
    }
    return SemanticIndex(state);
  } catch (const JsonError& error) {
    stored.refuse(error.what());
  }
}

}  // namespace spiraltorch
