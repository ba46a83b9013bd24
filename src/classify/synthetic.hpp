// Synthetic inputs that resemble those on which a classifier was trained. They are drawn from what
// the model stores: its words, the moments of its features, or its output rows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "classify/corpus.hpp"
#include "classify/counterfactuals.hpp"
#include "classify/model.hpp"

namespace spiraltorch::classify {

/// Generates inputs for a trained model. Threads may share it.
class SyntheticInputs {
 public:
  /// Sentence vectors and documents also lean towards those of `batch`. `count` inputs are needed.
  SyntheticInputs(const Model& model, const Corpus& batch, std::size_t count);

  /// Draws an item, whose cells are views of `texts`.
  void draw(Draws& draws, std::vector<std::string>& texts, Item& item) const;

 private:
  // A unigram language model of one text column.
  struct Unigrams {
    std::vector<std::string_view> words{};
    std::vector<double> cumulative{};  // the running sums of the words' document frequencies
    std::size_t length = 0;            // the number of words in a text

    [[nodiscard]] std::string_view draw(Draws& draws) const;
  };
  [[nodiscard]] Unigrams unigrams_of(std::size_t column) const;
  void add_counterfactuals(const Corpus& batch, std::size_t count);
  void draw_words(Draws& draws, std::vector<std::string>& texts) const;
  void draw_sentence(Draws& draws, std::span<float> out) const;

  const Model& model_;
  std::vector<Unigrams> columns_;
  std::optional<Counterfactuals> counterfactuals_;
  double counterfactual_share_ = 0.0;
  // With an encoder: the unit directions of the output rows, and a sample of the batch's vectors.
  std::vector<std::vector<float>> directions_, sentences_;
};

}  // namespace spiraltorch::classify
