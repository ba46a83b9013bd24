#pragma once

// Scores candidate parents: a linear function plus one hidden layer, under a softmax.

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "semantic/candidates.hpp"

namespace spiraltorch::semantic {

/// Training examples: held-out leaves whose parent is among their candidates.
struct RankerExamples {
  /// The leaves are positions; `queries` has a row for each.
  void add(const CandidateFinder& finder, const TextVectors& queries,
           std::span<const std::int32_t> leaves);

  std::vector<float> features;               ///< kCandidates · kFeatures each
  std::vector<std::int32_t> sizes, parents;  ///< how many candidates, and which is the parent
};

class Ranker {
 public:
  /// The built-in ranker, for use with or without a sentence encoder.
  [[nodiscard]] static Ranker pretrained(bool with_encoder);
  [[nodiscard]] static Ranker trained(const RankerExamples& examples);
  /// A copy that is fine-tuned on these examples.
  [[nodiscard]] Ranker refined(const RankerExamples& examples) const;

  /// (queries, kCandidates) log-probabilities.
  [[nodiscard]] Tensor log_probabilities(const Shortlists& shortlists) const;
  [[nodiscard]] std::string json() const;

 private:
  [[nodiscard]] Tensor scores(const Tensor& features, std::span<const std::int32_t> sizes) const;
  void train(const RankerExamples& examples, std::int64_t steps, double rate, double decay);

  Tensor mean_, scale_;            // standardise the features
  std::array<Tensor, 4> weights_;  // hidden weights, hidden bias, output weights, linear weights
};

}  // namespace spiraltorch::semantic
