#include "classify/synthetic.hpp"

#include <algorithm>
#include <cmath>

#include "base/index.hpp"
#include "io/split.hpp"
#include "semantic/vectors.hpp"

namespace spiraltorch::classify {
namespace {

// The bounds on the number of words in a synthetic text. The upper one was chosen on BBC News.
constexpr double kShortestSynthetic = 2, kLongestSynthetic = 100;
// A synthetic sentence vector mixes output rows, a vector of the batch, and noise. Chosen on
// Banking77 and examples/products.csv.
constexpr int kMixedRows = 8;
constexpr float kMostLean = 0.8F, kNoiseLength = 0.5F;
constexpr std::size_t kMostSampledSentences = 2000;
// The counterfactuals for each document of a new class, and their largest share of all inputs.
// Chosen on 20 Newsgroups.
constexpr double kCounterfactualsPerDocument = 10, kMostCounterfactuals = 0.5;
constexpr std::size_t kTopicCandidates = 8000;

}  // namespace

SyntheticInputs::SyntheticInputs(const Model& model, const Corpus& batch, std::size_t count)
    : model_(model) {
  if (!model.encoder) {
    for (std::size_t column = 0; column < model.vocabulary.columns(); ++column) {
      columns_.push_back(unigrams_of(column));
    }
    if (new_documents(model, batch) > 0) add_counterfactuals(batch, count);
    return;
  }

  // The first number of an output row is its bias.
  const std::size_t width = at(model.sentence_dim);
  for (std::size_t row = 0; row < model.head.choices.size(); ++row) {
    std::vector<float>& direction = directions_.emplace_back(width);
    widen(model.outputs.rows.subspan(row * model.dim + 1, width), direction.data());
    semantic::normalize(direction);
  }

  // Take evenly spaced vectors of the batch, which may be sorted and larger than memory.
  const std::size_t stride = batch.size() / kMostSampledSentences + 1;
  std::size_t seen = 0;
  Item item;
  batch.each(Corpus::Part::learnt, [&](std::span<const Record> records) {
    for (const Record& record : records) {
      if (seen++ % stride != 0) continue;
      record.unpack(item);
      sentences_.push_back(item.features);
    }
  });
}

// A word's weight is 1 − log f for its document frequency f. The sum of all f is thus the mean
// number of distinct listed words in a text.
SyntheticInputs::Unigrams SyntheticInputs::unigrams_of(std::size_t column) const {
  const Vocabulary& vocabulary = model_.vocabulary;
  Unigrams out;
  Words word;
  double total = 0.0;
  for (const std::string_view spelling : io::split(vocabulary.words[column], " ")) {
    word.read(spelling, column);
    if (word.size() != 1) continue;
    const std::uint32_t number = vocabulary.index.find(word.key(0));
    if (number >= vocabulary.ngrams) continue;
    total += std::exp(1.0 - vocabulary.weights[number]);
    out.words.push_back(spelling);
    out.cumulative.push_back(total);
  }
  if (out.words.empty()) return out;
  out.length = at(std::llround(std::clamp(total, kShortestSynthetic, kLongestSynthetic)));
  return out;
}

std::string_view SyntheticInputs::Unigrams::draw(Draws& draws) const {
  const auto drawn = std::ranges::lower_bound(cumulative, draws.uniform() * cumulative.back());
  return words[at(drawn - cumulative.begin())];
}

void SyntheticInputs::add_counterfactuals(const Corpus& batch, std::size_t count) {
  std::vector<std::vector<std::string_view>> samples(columns_.size());
  for (std::size_t column = 0; column < columns_.size(); ++column) {
    Draws draws(column);
    samples[column].resize(columns_[column].words.empty() ? 0 : kTopicCandidates);
    for (std::string_view& word : samples[column]) word = columns_[column].draw(draws);
  }
  counterfactuals_.emplace(model_, batch, samples);
  const double wanted =
      kCounterfactualsPerDocument * static_cast<double>(new_documents(model_, batch));
  counterfactual_share_ = std::min(wanted / static_cast<double>(count), kMostCounterfactuals);
}

// Each column draws its words independently.
void SyntheticInputs::draw_words(Draws& draws, std::vector<std::string>& texts) const {
  texts.assign(columns_.size(), "");
  for (std::size_t column = 0; column < columns_.size(); ++column) {
    for (std::size_t i = 0; i < columns_[column].length; ++i) {
      (texts[column] += columns_[column].draw(draws)) += ' ';
    }
  }
}

// Leaning towards the batch yields inputs between the former classes and the new ones, where the
// boundary has to be learnt.
void SyntheticInputs::draw_sentence(Draws& draws, std::span<float> out) const {
  std::ranges::fill(out, 0.0F);
  for (int i = 0; i < kMixedRows; ++i) {
    semantic::add_scaled(out, directions_[draws.bits() % directions_.size()]);
  }
  semantic::normalize(out);

  const float lean = kMostLean * static_cast<float>(draws.uniform());
  semantic::add_scaled(out, sentences_[draws.bits() % sentences_.size()], lean);
  const float deviation = kNoiseLength / std::sqrt(static_cast<float>(out.size()));
  for (float& number : out) number += deviation * draws.normal();
  semantic::normalize(out);
}

void SyntheticInputs::draw(Draws& draws, std::vector<std::string>& texts, Item& item) const {
  if (model_.encoder) {
    item.features.resize(at(model_.sentence_dim));
    draw_sentence(draws, item.features);
    return;
  }

  if (counterfactuals_ && !counterfactuals_->empty() && draws.uniform() < counterfactual_share_) {
    counterfactuals_->draw(draws, texts);
  } else {
    draw_words(draws, texts);
  }
  item.cells.assign(texts.begin(), texts.end());

  // The features are independent too. A constant one has the scale 0.
  const Vocabulary& vocabulary = model_.vocabulary;
  item.features = vocabulary.feature_means;
  for (std::size_t i = 0; i < item.features.size(); ++i) {
    const float scale = vocabulary.feature_scales[i];
    if (scale > 0.0F) item.features[i] += draws.normal() / scale;
  }
}

}  // namespace spiraltorch::classify
