#include "classify/counterfactuals.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <numeric>
#include <set>
#include <utility>

#include "classify/encoder.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch::classify {
namespace {

// Each counterfactual replaces the words above a lift that it draws between these bounds, by some
// of the best words of an output row. Chosen on 20 Newsgroups.
constexpr double kLeastLift = 3, kMostLift = 30;
constexpr std::size_t kTopicWords = 150;
constexpr std::size_t kMostSampledDocuments = 2000, kMostKeptWords = 400;

}  // namespace

std::size_t new_documents(const Model& former, const Corpus& batch) {
  std::size_t out = 0;
  for (const auto& [label, own] : batch.classes()) {
    out += label == kTop || former.tree.has_class(label) ? 0 : own.texts;
  }
  return former.vocabulary.is_sublinear ? out : 0;
}

Counterfactuals::Counterfactuals(const Model& former, const Corpus& batch,
                                 const std::vector<std::vector<std::string_view>>& words)
    : former_(former) {
  sample_documents(batch);
  measure_lifts();
  for (std::size_t column = 0; column < words.size(); ++column) {
    topics_.push_back(topics_of(column, words[column]));
  }
}

// Takes evenly spaced documents, since the batch may be sorted and larger than memory.
void Counterfactuals::sample_documents(const Corpus& batch) {
  const std::size_t stride = new_documents(former_, batch) / kMostSampledDocuments + 1;
  std::size_t seen = 0;
  Item item;
  Words words;
  batch.each(Corpus::Part::learnt, [&](std::span<const Record> records) {
    for (const Record& record : records) {
      const Node label = record.facts.label;
      const bool is_new = record.facts.row >= 0 && label != kTop && !former_.tree.has_class(label);
      if (!is_new || seen++ % stride != 0) {
        continue;
      }
      record.unpack(item);
      std::vector<Word>& kept = documents_.emplace_back(Document{label}).words;
      for (std::size_t column = 0; column < item.cells.size(); ++column) {
        words.read(item.cells[column], column);
        for (std::size_t i = 0; i < std::min(words.size(), kMostKeptWords); ++i) {
          kept.push_back({words.spelling(i), words.key(i), column});
        }
      }
    }
  });
}

// A word's own document is left out of its frequency, so a word that occurs only there has no lift.
void Counterfactuals::measure_lifts() {
  std::map<Node, double> sizes;
  std::map<std::pair<Node, Key>, double> counts;
  for (const auto& [label, words] : documents_) {
    ++sizes[label];
    std::set<Key> seen;
    for (const Word& word : words) {
      counts[{label, word.key}] += seen.insert(word.key).second ? 1 : 0;
    }
  }

  // A known word's weight is 1 − log f for its document frequency f.
  const Vocabulary& vocabulary = former_.vocabulary;
  for (auto& [label, words] : documents_) {
    for (Word& word : words) {
      const std::uint32_t number = vocabulary.index.find(word.key);
      const double before = number < vocabulary.ngrams ? std::exp(1.0 - vocabulary.weights[number])
                                                       : 1.0 / static_cast<double>(former_.texts);
      word.lift = (counts[{label, word.key}] - 1) / sizes[label] / before;
    }
  }
}

Counterfactuals::Topics Counterfactuals::topics_of(std::size_t column,
                                                   std::span<const std::string_view> words) const {
  // Compute the vector of each word, without the bias.
  const std::size_t dim = former_.dim;
  Numbers vectors(words.size() * dim), direction(dim);
  Encoder encoder(former_.vocabulary);
  std::vector<Term> terms;
  Item item{std::vector<std::string_view>(former_.vocabulary.columns())};
  for (std::size_t i = 0; i < words.size(); ++i) {
    item.cells[column] = words[i];
    encoder.encode(item, terms);
    kernels().halves.sum(former_.inputs.rows.data(), dim, terms, &vectors[i * dim]);
    vectors[i * dim] = 0.0F;
  }

  // Rank the words by their score in each output row.
  Topics out(words.empty() ? 0 : former_.head.choices.size());
  std::vector<float> scores(words.size());
  std::vector<std::size_t> order(words.size());
  const auto best = std::span(order).first(std::min(kTopicWords, order.size()));
  for (std::size_t row = 0; row < out.size(); ++row) {
    check_interrupt();
    widen(former_.outputs.rows.subspan(row * dim, dim), direction.data());
    kernels().floats.dots(vectors.data(), dim, direction.data(), scores);
    std::iota(order.begin(), order.end(), std::size_t{0});
    std::ranges::partial_sort(order, order.begin() + std::ssize(best), {},
                              [&](std::size_t i) { return std::pair(-scores[i], i); });
    for (const std::size_t i : best) {
      out[row].push_back(words[i]);
    }
  }
  return out;
}

void Counterfactuals::draw(Draws& draws, std::vector<std::string>& texts) const {
  const std::size_t row = draws.bits() % former_.head.choices.size();
  const double most_lift = kLeastLift * std::pow(kMostLift / kLeastLift, draws.uniform());
  texts.assign(topics_.size(), "");
  for (const Word& word : documents_[draws.bits() % documents_.size()].words) {
    const Topics& topics = topics_[word.column];
    if (word.lift <= most_lift) {
      (texts[word.column] += word.spelling) += ' ';
    } else if (!topics.empty()) {
      (texts[word.column] += topics[row][draws.bits() % topics[row].size()]) += ' ';
    }
  }
}

}  // namespace spiraltorch::classify
