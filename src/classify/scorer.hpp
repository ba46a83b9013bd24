// Scoring items with a trained classifier, and choosing their classes.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "classify/encoder.hpp"
#include "classify/model.hpp"

namespace spiraltorch::classify {

/// A predicted class for an item, or the part of its path that reaches the threshold.
struct NodeScore {
  Node node = kTop;
  float confidence = 0.0F;
  std::vector<float> levels{};
  bool complete = true;

  void stop_at(const LabelTree& tree, double sure);
};

inline constexpr std::size_t kMostLabels = 32;

/// Returns the classes in a multi-label model's `top` that reach the threshold. A class is omitted
/// if one of its descendants is returned.
[[nodiscard]] std::vector<NodeScore> chosen_labels(const Model& model,
                                                   std::vector<NodeScore> likely, double threshold);

/// Scores up to kTogether items at a time with a model. Use one for each thread.
class Scorer {
 public:
  explicit Scorer(const Model& model);

  /// Scores these items. The methods below refer to them by index.
  void take(std::span<const Item> items);
  [[nodiscard]] NodeScore best(std::size_t item);
  [[nodiscard]] std::vector<NodeScore> top(std::size_t item, std::size_t k);
  /// Like `top`, but returns raw outputs: those of the softmax, or the odds of the sigmoids. In a
  /// multi-label model these are not yet probabilities, and may include kTop.
  [[nodiscard]] std::vector<NodeScore> shares(std::size_t item, std::size_t k);
  /// Measures how much of an item a multi-label model recognises; 0 for an empty text. The softmax
  /// cannot show this, because its outputs sum to 1 for any text.
  [[nodiscard]] float evidence(std::size_t item) const { return evidence_[item]; }
  /// The confidence of a class; 0 for a node that is not a class of the model.
  [[nodiscard]] float confidence(std::size_t item, Node node);

 private:
  struct Visit {
    Head::Choice choice;
    float confidence;
    std::size_t from;
  };
  [[nodiscard]] float evidence_of(const Item& item, std::span<float> vector);
  [[nodiscard]] float ngram_evidence(const Item& item, std::span<float> vector);
  [[nodiscard]] NodeScore flat_prediction(std::size_t item, std::size_t row) const;
  [[nodiscard]] NodeScore tree_prediction(std::size_t visit) const;
  std::size_t fork(std::size_t item, Head::Range range, float confidence);
  [[nodiscard]] std::vector<NodeScore> search(std::size_t item, std::size_t k);

  const Model& model_;
  const Kernels& kernels_ = kernels();
  Encoder encoder_;
  std::vector<Term> terms_;
  Numbers vectors_, shares_, known_vector_;
  std::vector<float> evidence_;
  std::vector<std::size_t> best_rows_;
  std::vector<Visit> visits_;
  std::vector<std::pair<float, std::size_t>> waiting_;
};

/// Scores items on all threads. `fill(i, item)` provides the i-th item, and `use(i, scorer, index)`
/// reads its results from the scorer.
void score_all(const Model& model, std::size_t count,
               const std::function<void(std::size_t, Item&)>& fill,
               const std::function<void(std::size_t, Scorer&, std::size_t)>& use);

/// See PathClassifier::why.
[[nodiscard]] std::vector<std::pair<std::string, double>> deciding_words(const Model& model,
                                                                         const Item& item);

}  // namespace spiraltorch::classify
