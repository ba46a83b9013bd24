#include "semantic/ranker.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "base/json.hpp"
#include "base/long_call.hpp"
#include "base/word_stream.hpp"
#include "ops/linear.hpp"
#include "semantic/resources.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/loss.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/optim/optimizer.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "spiraltorch/tensor/recording.hpp"

// The shipped rankers were trained on exactly these features: after a change, run
// tools/train_ranker.py, and rename the rankers in saved indexes.
namespace spiraltorch::semantic {
namespace {

constexpr float kExcluded = -9;
// The weight of the n-gram similarity in the rough score, where it is added to the dense one.
constexpr float kNgramShare = 0.3F;

// How much of a large tree a query examines: similar nodes, and children of each candidate.
constexpr CandidateIndex::Counts kSeeds{40, 24};
constexpr std::int32_t kSeenChildren = 8;

constexpr std::int64_t kHiddenUnits = 64;
constexpr std::int64_t kBatch = 64;
constexpr std::int64_t kRowSize = kCandidates * kFeatures;

Tensor tensor_of(const Json& json, std::int64_t rows) {
  const auto values = json.get<std::vector<float>>();
  return {rows, std::ssize(values) / rows, std::span<const float>(values), kOnHost};
}

}  // namespace

// One kind of similarity between a query and all nodes, aggregated over children and subtrees.
struct Channel {
  std::span<float> at_node;
  std::vector<float> best_child, child_sum;
  std::vector<double> before, votes_before;  // prefix sums of similarity and of exp(20 similarity)

  void summarize(const Tree& tree) {
    const std::size_t n = at_node.size();
    best_child.assign(n, 0);
    child_sum.assign(n, 0);
    before.resize(n + 1);
    votes_before.resize(n + 1);
    for (std::size_t v = 0; v < n; ++v) {
      const float s = at_node[v];
      const std::size_t parent = at(tree.nodes[v].parent);
      best_child[parent] = std::max(best_child[parent], s);
      child_sum[parent] += s;
      before[v + 1] = before[v] + s;
      votes_before[v + 1] = votes_before[v] + (s == 0 ? 1 : std::exp(20 * s));
    }
  }
  [[nodiscard]] double votes(std::int32_t begin, std::int32_t end) const {
    return (votes_before[at(end)] - votes_before[at(begin)]) / votes_before.back();
  }
};

// Processes one query at a time, reusing its memory. In a large tree it examines only a part:
// similar nodes, their ancestors, and the candidates' children. Then v is a position in that part.
class CandidateFinder::Query {
 public:
  explicit Query(const CandidateFinder& finder)
      : finder_(finder), whole_(finder.space_.tree), tree_(finder.index_ ? part_ : whole_) {}

  void start(const TextVectors& queries, std::int64_t row, std::int32_t hidden) {
    dense_ = Rows(queries.dense)[row];
    sparse_ = &queries.sparse[at(row)];
    by_hash_ = NgramQuery(*sparse_);
    words_ = queries.words[at(row)];
    hidden_ = hidden;
  }

  // Builds the shortlist by exhaustive search. `dense` holds the query's dot products with all
  // nodes, and `fit` those of its predicted route (see `TreeSpace::routes`) with all routes.
  [[nodiscard]] Shortlists::Query shortlist_of_all(std::span<float> dense,
                                                   std::span<const float> fit) {
    fit_ = fit;
    ngrams_.assign(dense.size(), 0);
    finder_.space_.index.add_products(*sparse_, 1, ngrams_);
    channels_[0].at_node = dense;
    channels_[1].at_node = ngrams_;
    for (Channel& channel : channels_) {
      std::fill_n(channel.at_node.begin() + hidden_, hidden_size(), 0.0F);
      channel.summarize(tree_);
    }
    return shortlist();
  }

  // Builds the shortlist from the part of the tree around the similar `nodes`. The parent of a
  // held-out node is a candidate only if those nodes lead to it.
  [[nodiscard]] Shortlists::Query shortlist_around(std::vector<std::int32_t> nodes,
                                                   std::span<const float> route) {
    part_ = {};
    look_at(nodes, route);
    Shortlists::Query out = shortlist();
    for (const std::int32_t u : out.candidates) {
      nodes.push_back(u);
      std::ranges::remove_copy(finder_.some_children_[at(u)], std::back_inserter(nodes), hidden_);
    }
    look_at(nodes, route);
    return out;
  }

  void write_features(std::int32_t candidate, float* out) const {
    const std::int32_t v = place_of(candidate);
    const auto put = [&out](auto... values) { ((*out++ = static_cast<float>(values)), ...); };
    const std::int32_t above = tree_[v].parent, end = v + tree_[v].size;
    const int descendants =
        whole_[candidate].size - 1 - (whole_.in_subtree(candidate, hidden_) ? hidden_size() : 0);
    for (const Channel& c : channels_) {
      double path = 0, child_votes = 0;
      for (std::int32_t u = v; u > 0; u = tree_[u].parent) path += c.at_node[at(u)];
      tree_.each_child(v, [&](std::int32_t child) { child_votes += c.votes(child, child + 1); });
      for (const std::int32_t u : {v, above})
        put(c.at_node[at(u)], c.best_child[at(u)], child_mean(c, u));
      put(path / std::max(tree_[v].depth, 1),
          finder_.index_ && &c == channels_.data()
              ? seen_subtree_mean(v)
              : (c.before[at(end)] - c.before[at(v + 1)]) / std::max(descendants, 1));
      for (const double votes : {c.votes(v, v + 1), child_votes, c.votes(v, end)}) {
        put(std::log(votes + 1e-4));
      }
    }
    put(family_cosine(v), fit_[at(v)]);
    put(std::log1p(children(v)), children(v) == 0, std::log1p(descendants),
        std::log1p(children(above)), static_cast<float>(tree_[v].depth) / finder_.mean_depth_,
        v == 0);
    const TextVectors& nodes = finder_.space_.nodes;
    const Overlap shared = overlap(nodes.sparse[at(candidate)], *sparse_);
    const Words& words = nodes.words[at(candidate)];
    put(shared.of_first, shared.of_second, words.last == words_.last,
        std::clamp(words_.count - words.count, -kMostWords, kMostWords));
    std::ranges::copy(sibling_features(v), out);
  }

 private:
  static constexpr std::int32_t kMostWords = 8;  // clamps a difference in word count

  // A node's dot products with the query. `children` is the sum of the dense products of all its
  // children. `path` is the sum of the predicted route's products with the nodes on its path, which
  // avoids loading the node's own route.
  struct Seen {
    float dense, ngrams, children, path;
  };

  // Extends the examined part of the tree to these nodes, which include those examined before.
  void look_at(const std::vector<std::int32_t>& positions, std::span<const float> route) {
    const Tree former = std::exchange(part_, whole_.part(positions));
    const std::vector<Seen> known = std::exchange(seen_, {});
    const TextVectors& nodes = finder_.space_.nodes;
    const Rows rows(nodes.dense), sums(finder_.families_);
    for (std::size_t next = 0; const Tree::Node& node : part_.nodes) {
      const std::int32_t u = node.id;
      if (next < former.nodes.size() && former.nodes[next].id == u) {
        seen_.push_back(known[next++]);
        continue;
      }
      const Tree::Node& ahead = part_.nodes[std::min(seen_.size() + 1, part_.nodes.size() - 1)];
      prefetch(rows[ahead.id]);
      prefetch(std::span(nodes.sparse[at(ahead.id)]));
      if (ahead.children > 0) prefetch(sums[ahead.id]);
      seen_.push_back({dot(dense_, rows[u]), by_hash_.dot(nodes.sparse[at(u)]),
                       node.children > 0 ? dot(dense_, sums[u]) : 0, dot(route, rows[u])});
      seen_.back().path += seen_[at(node.parent)].path;  // the root's vector is zero
      if (is_hidden_below(u)) seen_.back().children -= dot(dense_, rows[hidden_]);
    }
    for (auto* values : {&similarities_, &ngrams_, &fits_}) values->resize(seen_.size());
    for (std::size_t v = 0; v < seen_.size(); ++v) {
      similarities_[v] = seen_[v].dense;
      ngrams_[v] = seen_[v].ngrams;
      fits_[v] = seen_[v].path / std::max(finder_.route_lengths_[at(part_.nodes[v].id)], 1e-3F);
    }
    fit_ = fits_;
    channels_[0].at_node = similarities_;
    channels_[1].at_node = ngrams_;
    for (Channel& channel : channels_) channel.summarize(part_);
    std::ranges::transform(seen_, channels_[0].child_sum.begin(), &Seen::children);
  }

  [[nodiscard]] Shortlists::Query shortlist() {
    const auto& [dense, ngrams] = channels_;
    Shortlists::Query out;
    rough_.resize(at(tree_.size()));
    for (std::int32_t v = 0; v < tree_.size(); ++v) {
      const std::size_t i = at(v);
      const float name = dense.at_node[i] + kNgramShare * ngrams.at_node[i];
      const float family =
          dense.best_child[i] + kNgramShare * ngrams.best_child[i] + child_mean(dense, v);
      rough_[i] = fit_[i] + name + (children(v) > 0 ? family : name);
      if (name > out.twin_similarity && !whole_.in_subtree(position(v), hidden_)) {
        out.twin = position(v);
        out.twin_similarity = name;
      }
    }
    out.twin_similarity /= 1 + kNgramShare;
    if (!finder_.index_) std::fill_n(rough_.begin() + hidden_, hidden_size(), kExcluded);
    if (tree_[0].children == 1) rough_[0] = kExcluded;  // never propose a second root
    out.candidates = best_positions(rough_, kCandidates);
    std::erase_if(out.candidates, [&](std::int32_t v) { return rough_[at(v)] == kExcluded; });
    for (std::int32_t& v : out.candidates) v = position(v);
    out.parent = whole_[hidden_].parent;
    out.parent_added = hidden_ > 0 && std::ranges::count(out.candidates, out.parent) == 0;
    if (out.parent_added && out.candidates.size() == kCandidates) out.candidates.pop_back();
    if (out.parent_added) out.candidates.push_back(out.parent);
    return out;
  }

  // These two convert positions from the query's partial tree to the whole tree, and back.
  [[nodiscard]] std::int32_t position(std::int32_t v) const {
    return finder_.index_ ? part_[v].id : v;
  }
  [[nodiscard]] std::int32_t place_of(std::int32_t u) const {
    if (!finder_.index_) return u;
    const auto found = std::ranges::lower_bound(part_.nodes, u, {}, &Tree::Node::id);
    return static_cast<std::int32_t>(found - part_.nodes.begin());
  }

  [[nodiscard]] std::int32_t hidden_size() const { return hidden_ > 0 ? whole_[hidden_].size : 0; }
  [[nodiscard]] bool is_hidden_below(std::int32_t u) const {
    return hidden_ > 0 && whole_[hidden_].parent == u;
  }
  [[nodiscard]] std::int32_t children(std::int32_t v) const {
    return tree_[v].children - (is_hidden_below(position(v)) ? 1 : 0);
  }
  // Estimates the mean dense similarity of v's descendants, from the children of the examined nodes
  // in v's subtree.
  [[nodiscard]] double seen_subtree_mean(std::int32_t v) const {
    double sum = 0, count = 0;
    for (std::int32_t u = v; u < v + tree_[v].size; ++u) {
      sum += channels_[0].child_sum[at(u)];
      count += children(u);
    }
    return sum / std::max(count, 1.0);
  }
  [[nodiscard]] float child_mean(const Channel& channel, std::int32_t v) const {
    return channel.child_sum[at(v)] / static_cast<float>(std::max(children(v), 1));
  }

  // The cosine between the query and the sum of a node's children.
  [[nodiscard]] float family_cosine(std::int32_t v) const {
    const std::span<const float> sum = Rows(finder_.families_)[position(v)];
    float squares = dot(sum, sum);
    if (children(v) < tree_[v].children) {
      const std::span<const float> own = Rows(finder_.space_.nodes.dense)[hidden_];
      squares += dot(own, own) - 2 * dot(own, sum);
    }
    return channels_[0].child_sum[at(v)] / std::sqrt(std::max(squares, 1e-3F));
  }

  // Returns features of the query's similarity to v's children, which would be its siblings.
  [[nodiscard]] std::array<float, 5> sibling_features(std::int32_t v) const {
    float n = 0, same_last = 0, same_first = 0, lengths = 0, best = -1, second = -1, worst = 1;
    tree_.each_child(v, [&](std::int32_t child) {
      if (position(child) == hidden_) return;
      ++n;
      const Words& words = finder_.space_.nodes.words[at(position(child))];
      same_last += words.last == words_.last ? 1 : 0;
      same_first += words.first == words_.first ? 1 : 0;
      lengths += static_cast<float>(words.count);
      const float s = channels_[0].at_node[at(child)];
      second = std::max(second, std::min(best, s));
      best = std::max(best, s);
      worst = std::min(worst, s);
    });
    if (n == 0) return {};
    const float length_difference = std::abs(lengths / n - static_cast<float>(words_.count));
    return {same_last / (n + 1), same_first / (n + 1), n > 1 ? second : 0, worst,
            std::min<float>(length_difference, kMostWords)};
  }

  const CandidateFinder& finder_;
  Tree part_;
  const Tree &whole_, &tree_;  // `tree_` is the part that the query examines
  std::vector<Seen> seen_;
  std::vector<float> similarities_, ngrams_, fits_, rough_;
  std::array<Channel, 2> channels_{};
  std::span<const float> dense_{}, fit_{};
  const SparseVector* sparse_ = nullptr;
  NgramQuery by_hash_;
  Words words_{};
  std::int32_t hidden_ = 0;  // 0: none
};

CandidateFinder::CandidateFinder(TreeSpace space)
    : space_(std::move(space)), routes_(space_.routes()) {
  const Tree& tree = space_.tree;
  const Tensor& vectors = space_.nodes.dense;
  families_ = Tensor::zeros(vectors.rows(), vectors.cols(), kOnHost);
  const Rows rows(vectors), sums(families_);
  for (std::int32_t v = 1; v < tree.size(); ++v) {
    add_scaled(sums[tree[v].parent], rows[v]);
    mean_depth_ += static_cast<float>(tree[v].depth) / static_cast<float>(tree.size());
  }
  inverse_ = ridge_inverse(ops::matmul(vectors, vectors, true));
  to_route_ = ops::matmul(inverse_, ops::matmul(families_, routes_, true));
  if (tree.size() <= kMostExactNodes) return;
  index_.emplace(space_, std::vector{vectors});
  some_children_.resize(at(tree.size()));
  route_lengths_.resize(at(tree.size()));
  const Rows routes(routes_);
  for (std::int32_t v = 0; v < tree.size(); ++v) {
    const std::int32_t parent = tree[v].parent;
    route_lengths_[at(v)] =
        route_lengths_[at(parent)] * dot(routes[v], routes[parent]) + dot(routes[v], rows[v]);
    std::int32_t count = 0;
    tree.each_child(v, [&](std::int32_t child) {
      if (count++ % (1 + (tree[v].children - 1) / kSeenChildren) == 0)
        some_children_[at(v)].push_back(child);
    });
  }
}

float CandidateFinder::family_similarity(std::int32_t v) const {
  const Rows rows(space_.nodes.dense), sums(families_);
  const std::int32_t parent = space_.tree[v].parent;
  std::vector<float> family(sums[parent].begin(), sums[parent].end());
  add_scaled(family, rows[parent]);
  add_scaled(family, rows[v], -1);
  normalize(family);
  return dot(family, rows[v]);
}

Shortlists CandidateFinder::shortlists(const TextVectors& queries,
                                       std::span<const std::int32_t> hidden,
                                       std::span<const std::vector<std::int32_t>> similar) const {
  Tensor predicted = ops::matmul(queries.dense, to_route_);
  if (!hidden.empty()) {  // leave each node out of the regression
    const Tensor solved = ops::matmul(queries.dense, inverse_);
    const Rows to(predicted), leverage(solved), nodes(space_.nodes.dense), routes(routes_);
    for (std::int64_t i = 0; i < queries.size(); ++i) {
      const std::int32_t v = hidden[at(i)];
      add_scaled(to[i], routes[space_.tree[v].parent], -dot(leverage[i], nodes[v]));
    }
  }
  normalize_rows(predicted);
  Tensor similarities, fits;
  if (!index_) {
    similarities = ops::matmul(queries.dense, space_.nodes.dense, false, true);
    fits = ops::matmul(predicted, routes_, false, true);
  }
  Shortlists out{std::vector<Shortlists::Query>(at(queries.size())),
                 Tensor::zeros(queries.size(), kCandidates * kFeatures, kOnHost)};
  const Rows features(out.features);
  parallel_for(queries.size(), 4, [&](std::int64_t begin, std::int64_t end) {
    Query query(*this);
    for (std::int64_t i = begin; i < end; ++i) {
      query.start(queries, i, hidden.empty() ? 0 : hidden[at(i)]);
      out.queries[at(i)] = index_ ? query.shortlist_around(similar[at(i)], Rows(predicted)[i])
                                  : query.shortlist_of_all(Rows(similarities)[i], Rows(fits)[i]);
      float* next = features[i].data();
      for (const std::int32_t v : out.queries[at(i)].candidates) {
        query.write_features(v, std::exchange(next, next + kFeatures));
      }
    }
  });
  return out;
}

void CandidateFinder::each_block(const TextVectors& queries, std::span<const std::int32_t> hidden,
                                 const std::function<void(const Shortlists&)>& take) const {
  const auto similar = index_ ? index_->search({queries.dense}, queries.sparse, kSeeds, hidden)
                              : std::vector<std::vector<std::int32_t>>(at(queries.size()));
  const LongCall call("rank parents", queries.size());
  const std::int64_t block = block_rows(index_ ? 1 : space_.tree.size());
  for (std::int64_t first = 0; first < queries.size(); first += block) {
    check_interrupt();
    std::vector<std::int32_t> rows(at(std::min(block, queries.size() - first)));
    std::iota(rows.begin(), rows.end(), static_cast<std::int32_t>(first));
    take(shortlists(queries.select(rows),
                    hidden.empty() ? hidden : hidden.subspan(at(first), rows.size()),
                    std::span(similar).subspan(at(first))));
    LongCall::step(std::ssize(rows));
  }
}

// Skips examples whose parent was missing from the shortlist and had to be added. They would teach
// the ranker to prefer outliers.
void RankerExamples::add(const CandidateFinder& finder, const TextVectors& queries,
                         std::span<const std::int32_t> leaves) {
  finder.each_block(queries, leaves, [&](const Shortlists& block) {
    const Rows rows(block.features);
    for (std::int64_t i = 0; i < std::ssize(block.queries); ++i) {
      const Shortlists::Query& query = block.queries[at(i)];
      if (query.parent_added) continue;
      const auto parent = std::ranges::find(query.candidates, query.parent);
      features.insert(features.end(), rows[i].begin(), rows[i].end());
      sizes.push_back(static_cast<std::int32_t>(query.candidates.size()));
      parents.push_back(static_cast<std::int32_t>(parent - query.candidates.begin()));
    }
  });
}

Ranker Ranker::pretrained(bool with_encoder) {
  const Json json = Json::parse(with_encoder ? resources::kEncoderRanker : resources::kNgramRanker);
  Ranker out;
  out.mean_ = tensor_of(json.at(0), 1);
  out.scale_ = tensor_of(json.at(1), 1);
  out.weights_ = {tensor_of(json.at(2), kFeatures), tensor_of(json.at(3), 1),
                  tensor_of(json.at(4), kHiddenUnits), tensor_of(json.at(5), kFeatures)};
  return out;
}

std::string Ranker::json() const {
  Json out = Json::array({mean_.data(), scale_.data()});
  for (const Tensor& weight : weights_) out.push_back(weight.data());
  return out.dump();
}

std::vector<float> Ranker::parameters() const {
  std::vector<float> out;
  for (const Tensor& weight : weights_) std::ranges::copy(weight.span(), std::back_inserter(out));
  return out;
}

Ranker Ranker::with_parameters(std::span<const float> values) const {
  Ranker out = *this;
  for (Tensor& weight : out.weights_) {
    weight = Tensor(weight.rows(), weight.cols(), values.first(weight.span().size()), kOnHost);
    values = values.subspan(weight.span().size());
  }
  return out;
}

Ranker Ranker::trained(const RankerExamples& examples) {
  const Tensor x(std::ssize(examples.sizes) * kCandidates, kFeatures,
                 std::span<const float>(examples.features), kOnHost);
  Ranker out;
  out.mean_ = x.mean(Axis::rows);
  const Tensor centred = x.sub(out.mean_);
  out.scale_ =
      centred.hadamard(centred).mean(Axis::rows).sqrt().add(Tensor::full(1, 1, 0.01, kOnHost));
  out.weights_ = {
      Tensor::randn(kFeatures, kHiddenUnits, 0, kOnHost).scale(1 / std::sqrt(kFeatures)),
      Tensor::zeros(1, kHiddenUnits, kOnHost), Tensor::zeros(kHiddenUnits, 1, kOnHost),
      Tensor::zeros(kFeatures, 1, kOnHost)};
  out.train(examples, 2000, 0.01, 0.5);
  return out;
}

Ranker Ranker::refined(const RankerExamples& examples) const {
  Ranker out = *this;
  out.train(examples, std::min<std::int64_t>(300, std::ssize(examples.sizes) / 4), 0.003, 0);
  return out;
}

Tensor Ranker::scores(const Tensor& features, std::span<const std::int32_t> sizes) const {
  const Tensor x = features.reshape(-1, kFeatures).sub(mean_).div(scale_);
  const Tensor hidden = ops::linear(x, weights_[0], &weights_[1], true);
  const Tensor mask = Tensor::zeros(features.rows(), kCandidates, kOnHost);
  const Rows rows(mask);
  for (std::int64_t i = 0; i < mask.rows(); ++i)
    std::ranges::fill(rows[i].subspan(at(sizes[at(i)])), -1e4F);
  return hidden.matmul(weights_[2]).add(x.matmul(weights_[3])).reshape(-1, kCandidates).add(mask);
}

Tensor Ranker::log_probabilities(const Shortlists& shortlists) const {
  std::vector<std::int32_t> sizes;
  for (const auto& query : shortlists.queries) {
    sizes.push_back(static_cast<std::int32_t>(query.candidates.size()));
  }
  return scores(shortlists.features, sizes).log_softmax();
}

// AdamW, with a learning rate that falls linearly to 0.
void Ranker::train(const RankerExamples& examples, std::int64_t steps, double rate, double decay) {
  const Recording gradients;  // even if the caller has disabled gradients
  std::vector<nn::Parameter> parameters;
  for (Tensor& weight : weights_) weight = parameters.emplace_back(weight);
  optim::AdamW optimizer(parameters, {.lr = rate, .weight_decay = decay});
  WordStream random(0, 0, PhiloxDomain::loader);
  for (std::int64_t step = 0; step < steps; ++step) {
    check_interrupt();
    const Tensor batch = Tensor::empty(kBatch, kRowSize), parents = Tensor::empty(kBatch, 1);
    std::vector<std::int32_t> sizes;
    for (std::int64_t i = 0; i < kBatch; ++i) {
      const std::size_t example = random.below(examples.sizes.size());
      std::copy_n(&examples.features[example * kRowSize], kRowSize, Rows(batch)[i].begin());
      Rows{parents}[i][0] = static_cast<float>(examples.parents[example]);
      sizes.push_back(examples.sizes[example]);
    }
    optimizer.set_learning_rate(
        0, rate * static_cast<double>(steps - step) / static_cast<double>(steps));
    optimizer.zero_grad();
    const Tensor logits = scores(batch, sizes);
    logits.backward(*ops::cross_entropy(logits.detach(), parents, true).gradient);
    optimizer.step();
  }
  for (Tensor& weight : weights_) weight = weight.detach().clone();
}

}  // namespace spiraltorch::semantic
