#pragma once

// Finds candidate parents, and scores them by a linear function plus a hidden layer.

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/non_copyable.hpp"
#include "semantic/candidates.hpp"

namespace spiraltorch::semantic {

inline constexpr std::int64_t kCandidates = 64;
inline constexpr std::int64_t kFeatures = 39;

/// The candidates of a block of queries.
struct Shortlists {
  struct Query {
    /// Positions, sorted by a rough score; at most kCandidates.
    std::vector<std::int32_t> candidates;
    /// For a held-out node: whether its parent replaced the last candidate.
    bool parent_added = false;
    std::int32_t parent = 0;  ///< a held-out node's true parent
    std::int32_t twin = 0;    ///< a held-out node's most similar node outside its path, or 0
    float twin_similarity = 0;
  };
  std::vector<Query> queries;
  Tensor features;  ///< (queries, kCandidates · kFeatures), padded with zeros
};

class CandidateFinder : NonCopyable {
 public:
  explicit CandidateFinder(TreeSpace space);
  [[nodiscard]] const TreeSpace& space() const noexcept { return space_; }
  [[nodiscard]] const Tensor& routes() const noexcept { return routes_; }

  /// Calls `take` for each block of queries, in order. If `hidden` is not empty, query i stands
  /// for the node at hidden[i], whose subtree is left out.
  void each_block(const TextVectors& queries, std::span<const std::int32_t> hidden,
                  const std::function<void(const Shortlists&)>& take) const;
  /// The cosine between a node and the sum of its parent and siblings.
  [[nodiscard]] float family_similarity(std::int32_t v) const;

 private:
  class Query;
  [[nodiscard]] Shortlists shortlists(const TextVectors& queries,
                                      std::span<const std::int32_t> hidden,
                                      std::span<const std::vector<std::int32_t>> similar) const;
  TreeSpace space_;
  Tensor routes_;
  // Only for a large tree: the index, and a sample of each node's children.
  std::optional<CandidateIndex> index_;
  std::vector<std::vector<std::int32_t>> some_children_;
  std::vector<float> route_lengths_;  // the routes' norms before normalisation
  Tensor inverse_, to_route_;         // ridge regression from a node's vector to its parent's route
  Tensor families_;                   // the sum of each node's children
  float mean_depth_ = 0;
};

/// Training examples: held-out leaves whose parent is among their candidates.
struct RankerExamples {
  /// The leaves are positions; `queries` has a row for each.
  void add(const CandidateFinder& finder, const TextVectors& queries,
           std::span<const std::int32_t> leaves);

  std::vector<float> features;               ///< kCandidates · kFeatures for each example
  std::vector<std::int32_t> sizes, parents;  ///< the number of candidates, and the parent's index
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
  /// Returns the weights that `refined` changes. `with_parameters` returns a copy with other
  /// values.
  [[nodiscard]] std::vector<float> parameters() const;
  [[nodiscard]] Ranker with_parameters(std::span<const float> values) const;

 private:
  [[nodiscard]] Tensor scores(const Tensor& features, std::span<const std::int32_t> sizes) const;
  void train(const RankerExamples& examples, std::int64_t steps, double rate, double decay);

  Tensor mean_, scale_;            // standardise the features
  std::array<Tensor, 4> weights_;  // hidden weights, hidden bias, output weights, linear weights
};

}  // namespace spiraltorch::semantic
