#include "classify/synthetic.hpp"

#include <algorithm>
#include <cmath>
#include <numbers>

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

}  // namespace

// The standardised sum of four uniform numbers (Irwin–Hall), which needs only one hash.
float Draws::normal() {
  const std::uint64_t all = bits();
  std::uint64_t sum = 0;
  for (int shift = 0; shift < 64; shift += 16) sum += (all >> shift) & 0xFFFFU;
  return (static_cast<float>(sum) / 0xFFFF - 2) * std::numbers::sqrt3_v<float>;
}

SyntheticInputs::SyntheticInputs(const Model& model, const Corpus& batch) : model_(model) {
  if (!model.encoder) {
    for (std::size_t column = 0; column < model.vocabulary.columns(); ++column) {
      columns_.push_back(unigrams_of(column));
    }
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

  // Each column draws its words independently.
  texts.resize(columns_.size());
  for (std::size_t column = 0; column < columns_.size(); ++column) {
    const auto& [words, cumulative, length] = columns_[column];
    texts[column].clear();
    for (std::size_t i = 0; i < length; ++i) {
      const auto drawn = std::ranges::lower_bound(cumulative, draws.uniform() * cumulative.back());
      texts[column].append(words[at(drawn - cumulative.begin())]).push_back(' ');
    }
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
