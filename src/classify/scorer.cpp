#include "classify/scorer.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>

#include "classify/sentences.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::classify {
namespace {

constexpr std::size_t kMostTriedWords = 256;
// If an item's evidence is below this multiple of `least_evidence`, the item is also scored by its
// known words alone.
constexpr float kWeakEvidence = 2;

}  // namespace

void NodeScore::stop_at(const LabelTree& tree, double sure) {
  if (confidence >= sure) return;
  complete = false;
  for (; !levels.empty() && levels.back() < sure; levels.pop_back()) node = tree.parents[node];
  confidence = levels.empty() ? 0.0F : levels.back();
}

std::vector<NodeScore> chosen_labels(const Model& model, std::vector<NodeScore> likely,
                                     double threshold) {
  std::vector<NodeScore> out;
  std::erase_if(likely,
                [&](const NodeScore& prediction) { return prediction.confidence < threshold; });
  for (const NodeScore& prediction : likely) {
    const auto is_below = [&](const NodeScore& other) {
      return other.node != prediction.node &&
             model.tree.common(prediction.node, other.node) == prediction.node;
    };
    if (std::ranges::none_of(likely, is_below)) out.push_back(prediction);
  }
  return out;
}

Scorer::Scorer(const Model& model) : model_(model), encoder_(model.vocabulary) {}

void Scorer::take(std::span<const Item> items) {
  const std::size_t dim = model_.dim, stride = model_.panels.stride();
  const float sharpness = 1.0F / model_.temperature;
  vectors_.resize(items.size() * dim);
  shares_.resize(model_.head.flat ? items.size() * stride : padded(model_.head.widest));
  evidence_.resize(items.size());
  const Tensor sentences =
      model_.encoder && items[0].features.empty() ? encode_items(model_, items) : Tensor();
  for (std::size_t i = 0; i < items.size(); ++i) {
    const std::span vector(&vectors_[i * dim], dim);
    if (sentences.defined()) {
      const auto width = static_cast<std::size_t>(model_.sentence_dim);
      put_sentence(sentences.span().subspan(i * width, width), vector);
    } else if (model_.encoder) {
      put_sentence(items[i].features, vector);
    } else {
      encoder_.encode(items[i], terms_);
      kernels_.halves.sum(model_.inputs.rows.data(), dim, terms_, vector.data());
      finish_vector(vector);
    }
    if (model_.multilabel) evidence_[i] = evidence_of(items[i], vector);
    for (float& number : vector) number *= sharpness;
  }
  if (!model_.head.flat) return;
  model_.panels.score(vectors_.data(), items.size(), shares_.data());
  best_rows_.resize(items.size());
  const std::size_t classes = model_.head.choices.size();
  for (std::size_t i = 0; i < items.size(); ++i) {
    float* scores = &shares_[i * stride];
    if (model_.has_sigmoids) {
      std::transform(scores, scores + classes, scores, odds_of);
      continue;
    }
    if (model_.damping > 0.0F) kernels_.damp(scores, classes, model_.damping * model_.temperature);
    best_rows_[i] = kernels_.softmax(scores, classes, 1.0F);
  }
}

// Measures how familiar an item is. For n-gram models this is the norm of the text's vector, which
// unknown n-grams reduce. Sentence vectors all have the same norm, so they use the largest logit
// (Hendrycks et al. 2022). Numeric features always count as evidence.
float Scorer::evidence_of(const Item& item, std::span<float> vector) {
  if (model_.vocabulary.features() > 0) return 1.0F;
  if (!model_.encoder) return ngram_evidence(item, vector);
  const std::span logits(shares_.data(), model_.head.below[kTop].size);
  kernels_.halves.dots(model_.outputs.rows.data(), model_.dim, vector.data(), logits);
  return item.has_text() ? std::max(std::ranges::max(logits), 1e-3F) : 0.0F;
}

// Scales the vector up to compensate for empty columns, and returns the evidence: the original norm
// times the fourth root of the scale factor. Models with sigmoids take the root's cube: their
// vectors seldom reach the bound of the norm, so an empty column shortens them more. If unknown
// words mask the known ones, the vector is replaced by that of the known words alone.
//
// The exponents are empirical. The full factor gives off-topic texts with an empty column too much
// evidence, and no factor gives the model's own texts too little. The fourth root was chosen on
// Banking77 in two columns, against CLINC150's off-topic queries, and on examples/products.csv.
float Scorer::ngram_evidence(const Item& item, std::span<float> vector) {
  const std::vector<float>& weights = model_.vocabulary.column_weights;
  const float all = std::accumulate(weights.begin(), weights.end(), 0.0F);
  const auto complete = [&](std::span<float> x, float filled) {
    const float length = std::sqrt(std::inner_product(x.begin() + 1, x.end(), x.begin() + 1, 0.0F));
    if (filled <= 0.0F || filled >= all) return length;
    for (float& number : x) number *= all / filled;
    finish_vector(x);
    const float root = std::sqrt(std::sqrt(all / filled));
    return length * (model_.has_sigmoids ? root * root * root : root);
  };

  float filled = 0.0F;
  for (std::size_t i = 0; i < item.cells.size(); ++i)
    filled += Item::is_text(item.cells[i]) ? weights[i] : 0.0F;
  const float whole = complete(vector, filled);
  if (whole >= kWeakEvidence * model_.least_evidence) return whole;

  filled = encoder_.encode_known_words(item, terms_);
  if (filled == 0.0F) return whole;
  known_vector_.resize(vector.size());
  kernels_.halves.sum(model_.inputs.rows.data(), model_.dim, terms_, known_vector_.data());
  finish_vector(known_vector_);
  const float known = complete(known_vector_, filled);
  if (known <= std::max(whole, model_.least_evidence)) return whole;
  std::ranges::copy(known_vector_, vector.begin());
  return known;
}

NodeScore Scorer::flat_prediction(std::size_t item, std::size_t row) const {
  const LabelTree& tree = model_.tree;
  const float* row_shares = &shares_[item * model_.panels.stride()];
  NodeScore out{model_.head.choices[row].node, row_shares[row]};
  out.levels.resize(tree.depths[out.node]);
  float sum = row_shares[row];
  std::size_t begin = row, end = row + 1;
  for (Node node = out.node; node != kTop; node = tree.parents[node]) {
    const Head::Range range = model_.head.below[node];
    while (begin > range.begin) sum += row_shares[--begin];
    while (end < range.begin + range.size) sum += row_shares[end++];
    out.levels[tree.depths[node] - 1] = model_.has_sigmoids ? sum : std::min(sum, 1.0F);
  }
  return out;
}

NodeScore Scorer::tree_prediction(std::size_t visit) const {
  NodeScore out{visits_[visit].choice.node, visits_[visit].confidence};
  out.levels.resize(model_.tree.depths[out.node]);
  for (; visit != 0 && out.node != kTop; visit = visits_[visit].from) {
    out.levels[model_.tree.depths[visits_[visit].choice.node] - 1] = visits_[visit].confidence;
  }
  return out;
}

// Divides a node's confidence among its children, and returns the best one.
std::size_t Scorer::fork(std::size_t item, Head::Range range, float confidence) {
  const std::size_t dim = model_.dim;
  kernels_.halves.dots(&model_.outputs.rows[range.begin * dim], dim, &vectors_[item * dim],
                       {shares_.data(), range.size});
  return kernels_.softmax(shares_.data(), range.size, confidence);
}

// Best-first search. No class is more likely than its ancestors, so classes come out in order.
std::vector<NodeScore> Scorer::search(std::size_t item, std::size_t k) {
  const Head& head = model_.head;
  visits_.assign(1, {{kTop, false}, 1.0F, 0});
  waiting_.assign(1, {1.0F, 0});
  std::vector<NodeScore> out;
  while (out.size() < k && !waiting_.empty()) {
    std::pop_heap(waiting_.begin(), waiting_.end());
    const auto [confidence, at] = waiting_.back();
    waiting_.pop_back();
    const Head::Choice choice = visits_[at].choice;
    const Head::Range range = head.below[choice.node];
    if (choice.stays || range.size == 0) {
      out.push_back(tree_prediction(at));
      continue;
    }
    fork(item, range, confidence);
    for (std::size_t i = 0; i < range.size; ++i) {
      waiting_.emplace_back(shares_[i], visits_.size());
      std::push_heap(waiting_.begin(), waiting_.end());
      visits_.push_back({head.choices[range.begin + i], shares_[i], at});
    }
  }
  return out;
}

NodeScore Scorer::best(std::size_t item) {
  if (model_.multilabel) return std::move(top(item, 1)[0]);
  return model_.head.flat ? flat_prediction(item, best_rows_[item]) : std::move(search(item, 1)[0]);
}

std::vector<NodeScore> Scorer::top(std::size_t item, std::size_t k) {
  if (!model_.multilabel) return shares(item, k);
  std::vector<NodeScore> out = shares(item, k + 1);
  const float largest = out[0].confidence;
  std::erase_if(out, [](const NodeScore& prediction) { return prediction.node == kTop; });
  out.resize(std::min(out.size(), k));
  const float seen = model_.reject_off_topic
                         ? std::min(evidence(item) / std::max(model_.least_evidence, 1e-6F), 1.0F)
                         : 1.0F;
  const auto probability = [&](float share) {
    return seen * seen * model_.odds(LabelOdds::inputs(share, largest));
  };
  for (NodeScore& prediction : out) {
    prediction.confidence = probability(prediction.confidence);
    for (float& level : prediction.levels) level = probability(level);
  }
  return out;
}

std::vector<NodeScore> Scorer::shares(std::size_t item, std::size_t k) {
  if (!model_.head.flat) return search(item, k);
  const float* row_shares = &shares_[item * model_.panels.stride()];
  waiting_.clear();
  for (std::size_t row = 0; row < model_.head.choices.size(); ++row) {
    waiting_.emplace_back(-row_shares[row], row);
  }
  std::vector<NodeScore> out(std::min(k, waiting_.size()));
  std::partial_sort(waiting_.begin(), waiting_.begin() + std::ssize(out), waiting_.end());
  for (std::size_t i = 0; i < out.size(); ++i) out[i] = flat_prediction(item, waiting_[i].second);
  return out;
}

float Scorer::confidence(std::size_t item, Node node) {
  const Head& head = model_.head;
  if (!model_.tree.has_class(node)) return 0.0F;
  if (head.flat) {
    const float share = shares_[item * model_.panels.stride() + head.stay_rows[node]];
    return model_.has_sigmoids ? share / (1 + share) : share;
  }
  float out = 1.0F;
  each_fork(model_.tree, head, node, [&](Head::Range range, std::uint32_t row) {
    fork(item, range, out);
    out = shares_[row - range.begin];
  });
  return out;
}

void score_all(const Model& model, std::size_t count,
               const std::function<void(std::size_t, Item&)>& fill,
               const std::function<void(std::size_t, Scorer&, std::size_t)>& use) {
  const auto block = [&](std::int64_t, std::int64_t begin, std::int64_t end) {
    Scorer scorer(model);
    std::array<Item, kTogether> items;
    const auto last = static_cast<std::size_t>(end);
    for (auto first = static_cast<std::size_t>(begin); first < last; first += kTogether) {
      const std::size_t size = std::min(kTogether, last - first);
      check_interrupt();
      for (std::size_t i = 0; i < size; ++i) fill(first + i, items[i]);
      scorer.take({items.data(), size});
      for (std::size_t i = 0; i < size; ++i) use(first + i, scorer, i);
    }
  };
  parallel_blocks(static_cast<std::int64_t>(count), 20 * kTogether, block);
}

std::vector<std::pair<std::string, double>> deciding_words(const Model& model, const Item& item) {
  std::vector<std::vector<std::string>> columns(item.cells.size());
  std::vector<std::pair<std::string, double>> out;
  Words words;
  for (std::size_t column = 0; column < columns.size(); ++column) {
    words.read(item.cells[column], column);
    for (std::size_t i = 0; i < words.size(); ++i) {
      const std::pair word(columns[column].emplace_back(words.spelling(i)), 0.0);
      if (out.size() < kMostTriedWords && std::find(out.begin(), out.end(), word) == out.end()) {
        out.push_back(word);
      }
    }
  }
  Scorer scorer(model);
  scorer.take({&item, 1});
  NodeScore best = scorer.best(0);
  if (model.multilabel) best.confidence = scorer.confidence(0, best.node);
  Item without = item;
  for (auto& [word, loss] : out) {
    check_interrupt();
    std::vector<std::string> rest(columns.size());
    for (std::size_t column = 0; column < columns.size(); ++column) {
      for (const std::string& other : columns[column]) {
        if (other != word) rest[column].append(other).push_back(' ');
      }
    }
    without.cells.assign(rest.begin(), rest.end());
    scorer.take({&without, 1});
    loss = best.confidence - scorer.confidence(0, best.node);
  }
  std::ranges::stable_sort(out, std::greater(), [](const auto& word) { return word.second; });
  return out;
}

}  // namespace spiraltorch::classify
