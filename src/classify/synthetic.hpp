// Synthetic inputs that resemble those on which a classifier was trained. They are drawn from what
// the model stores: its words, the moments of its features, or its output rows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "classify/corpus.hpp"
#include "classify/model.hpp"

namespace spiraltorch::classify {

/// A stream of random numbers, which depends only on its seed.
class Draws {
 public:
  explicit Draws(std::uint64_t seed = 0) : seed_(seed) {}

  [[nodiscard]] std::uint64_t bits() { return hashed(seed_, count_++); }
  /// Returns a uniform number in [0, 1).
  [[nodiscard]] double uniform() { return static_cast<double>(bits() >> 11) * 0x1p-53; }
  /// Returns a nearly normal number with mean 0 and variance 1.
  [[nodiscard]] float normal();

 private:
  std::uint64_t seed_, count_ = 0;
};

/// Generates inputs for a trained model. Threads may share it.
class SyntheticInputs {
 public:
  /// With an encoder, the inputs also lean towards the sentence vectors of `batch`.
  SyntheticInputs(const Model& model, const Corpus& batch);

  /// Draws an item, whose cells are views of `texts`.
  void draw(Draws& draws, std::vector<std::string>& texts, Item& item) const;

 private:
  // A unigram language model of one text column.
  struct Unigrams {
    std::vector<std::string_view> words{};
    std::vector<double> cumulative{};  // the running sums of the words' document frequencies
    std::size_t length = 0;            // the number of words in a text
  };
  [[nodiscard]] Unigrams unigrams_of(std::size_t column) const;
  void draw_sentence(Draws& draws, std::span<float> out) const;

  const Model& model_;
  std::vector<Unigrams> columns_;
  // With an encoder: the unit directions of the output rows, and a sample of the batch's vectors.
  std::vector<std::vector<float>> directions_, sentences_;
};

}  // namespace spiraltorch::classify
