#include "classify/encoder.hpp"

#include <algorithm>
#include <bit>
#include <cmath>

namespace spiraltorch::classify {
namespace {

// Chosen on the sets of bench/bench_classify.py. Stored models depend on them.
constexpr float kTermsLength = 2.0F;
constexpr float kLargestMeanSquare = 16.0F;
constexpr float kBiasInput = 0.5F;
constexpr double kMostDeviations = 8.0;

}  // namespace

float rescale(std::span<Term> terms, float unknown, float length) {
  float square = unknown;
  for (const Term& term : terms) square += term.weight * term.weight;
  if (square == 0.0F) return 0.0F;
  const float before = std::sqrt(square), factor = length / before;
  for (Term& term : terms) term.weight *= factor;
  return before;
}

void finish_vector(std::span<float> sum) {
  sum[0] = 0.0F;
  float square = 0.0F;
  kernels().floats.dots(sum.data(), sum.size(), sum.data(), {&square, 1});
  const float most = kLargestMeanSquare * static_cast<float>(sum.size());
  if (square > most) {
    const float factor = std::sqrt(most / square);
    for (float& number : sum) number *= factor;
  }
  sum[0] = kBiasInput;
}

Term Encoder::term_of(std::uint32_t number) const {
  return {static_cast<std::uint32_t>(vocabulary_.features() + number), vocabulary_.weights[number]};
}

float Encoder::look_up(std::span<const Key> keys, std::vector<Term>& terms) const {
  const std::size_t with_all = terms.size() + keys.size();
  vocabulary_.index.prefetch(keys);
  for (const Key key : keys) {
    const std::uint32_t number = vocabulary_.index.find(key);
    if (number < vocabulary_.ngrams) terms.push_back(term_of(number));
  }
  const float rarest = vocabulary_.ngrams == 0 ? 0.0F : vocabulary_.weights[vocabulary_.ngrams - 1];
  return static_cast<float>(with_all - terms.size()) * rarest * rarest;
}

float Encoder::add_words(std::vector<Term>& terms, Dropout dropout) {
  const KeyIndex& index = vocabulary_.index;
  const bool has_sums = index.size() > vocabulary_.ngrams;
  keys_.clear();
  words_.add_pairs(keys_);
  const auto is_skipped = [this](Key key) {  // all but the 1st, 2nd, 4th, 8th … occurrence
    return vocabulary_.is_sublinear && !std::has_single_bit(++repeats_[key % repeats_.size()]);
  };
  if (vocabulary_.is_sublinear) {
    repeats_.assign(std::bit_ceil(64 * words_.size()), 0);
    std::erase_if(keys_, is_skipped);
  }
  index.prefetch(keys_);
  for (std::size_t i = 0; i < words_.size(); ++i) {
    if (is_skipped(words_.key(i))) continue;
    const std::uint32_t sum = has_sums ? index.find(words_.sum_key(i)) : KeyIndex::kAbsent;
    if (sum != KeyIndex::kAbsent && sum >= vocabulary_.ngrams) {
      terms.push_back(term_of(sum));
    } else {
      words_.add_parts(i, keys_);
    }
  }
  std::size_t retained = 0;
  for (const Key key : keys_) {  // branch-free, since dropout is unpredictable
    keys_[retained] = key;
    retained += static_cast<Key>(zspace::mixed(key ^ dropout.seed)) >= dropout.below ? 1U : 0U;
  }
  return look_up({keys_.data(), retained}, terms);
}

void Encoder::encode(const Item& item, std::vector<Term>& terms, Dropout dropout) {
  const Vocabulary& v = vocabulary_;
  terms.clear();
  for (std::size_t column = 0; column < item.cells.size(); ++column) {
    const std::size_t first = terms.size();
    words_.read(item.cells[column], column);
    const float unknown = add_words(terms, dropout);
    rescale(std::span(terms).subspan(first), unknown, kTermsLength * v.column_weights[column]);
  }
  if (item.features.empty()) return;
  const double each = kTermsLength * v.feature_weight / std::sqrt(item.features.size());
  for (std::uint32_t i = 0; i < item.features.size(); ++i) {
    const double deviations = (double{item.features[i]} - v.feature_means[i]) * v.feature_scales[i];
    terms.push_back(
        {i, static_cast<float>(each * std::clamp(deviations, -kMostDeviations, kMostDeviations))});
  }
}

}  // namespace spiraltorch::classify
