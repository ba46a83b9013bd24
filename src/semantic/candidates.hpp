#pragma once

// Approximate nearest neighbours among the nodes of a large tree. Results do not depend on the
// number of threads.

#include <array>
#include <cstdint>
#include <span>
#include <vector>

#include "semantic/tree_space.hpp"

namespace spiraltorch::semantic {

/// Trees of up to this many nodes are searched exhaustively, which is about as fast at that size.
inline constexpr std::int32_t kMostExactNodes = 12000;

/// One text's n-grams, for products with many others.
class NgramQuery {
 public:
  explicit NgramQuery(SparseVector ngrams = {});
  [[nodiscard]] float dot(const SparseVector& other) const;

 private:
  static constexpr int kShift = 21;
  SparseVector ngrams_;  // ends with the largest hash
  // Offsets into `ngrams_`, indexed by a hash's leading bits.
  std::array<std::uint32_t, 1U << (32 - kShift)> starts_{};
};

/// Prefetches a node's vector.
template <class T>
void prefetch(std::span<T> row) {
  for (std::size_t i = 0; i < row.size(); i += 64 / sizeof(T)) __builtin_prefetch(&row[i]);
}

/// An inverted file (Sivic & Zisserman 2003): k-means divides the nodes into lists, and a query is
/// compared with those of the nearest centroids. An inverted index adds the nodes that share the
/// query's rarest n-grams.
class CandidateIndex {
 public:
  /// A node's vector is the concatenation of its rows in `parts`. `space` must outlive the index.
  CandidateIndex(const TreeSpace& space, std::vector<Tensor> parts);

  struct Counts {
    std::size_t by_vector, by_ngrams;
  };
  /// For each query the sorted positions of similar nodes, without the root. If `hidden` is not
  /// empty, query i leaves out the subtree of hidden[i].
  [[nodiscard]] std::vector<std::vector<std::int32_t>> search(
      const std::vector<Tensor>& parts, const std::vector<SparseVector>& ngrams, Counts counts,
      std::span<const std::int32_t> hidden = {}) const;

 private:
  using Lists = std::vector<std::vector<std::int32_t>>;
  /// Returns, for each list, the query rows that search it. A row searches its nearest lists until
  /// they hold `nodes` nodes in total.
  [[nodiscard]] Lists visitors(const std::vector<Tensor>& parts, std::span<const std::int32_t> rows,
                               std::size_t nodes) const;
  void set_lists(const Lists& lists, std::size_t longest);

  const TreeSpace& space_;
  std::vector<Tensor> parts_;
  Lists lists_;
  Tensor centroids_;
};

}  // namespace spiraltorch::semantic
