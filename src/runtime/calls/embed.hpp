// The arguments and constants of the kernels that train hierarchy embeddings.
#pragma once

#include <cstdint>
#include <tuple>

#include "runtime/calls/call.hpp"

namespace spiraltorch {

/// `embed_train`
struct EmbedTrainCall {
  double rate = 0.0;
  double scale = 1.0;  ///< 1/√κ
  std::uint64_t seed = 0;
  std::int64_t epoch = 0;
  std::int64_t batch = 1;
  std::int64_t negatives = 0;
  bool grouped = true;           ///< items are nodes, not pairs
  bool weighted = false;         ///< negatives are drawn by `cumulative`
  std::int64_t most_linked = 0;  ///< the largest degree; if 0, the GPU back end computes it

  auto fields() {
    return std::tie(rate, scale, seed, epoch, batch, negatives, grouped, weighted, most_linked);
  }
};

/// The largest dimension for which CUDA and HIP hold a point in registers, and can rank float64
/// tables.
inline constexpr std::int64_t kMostRankedDim = 64;

/// In the loss term for a direct parent, the weight of a negative that is another ancestor; an
/// unrelated node has weight 1. A larger weight worsens the ranks of ancestors, and a smaller one
/// those of parents.
inline constexpr double kParentRival = 0.7;

/// The reference number of ancestors; WordNet's nouns have nine on average. A node's gradient sums
/// over its ancestors, so its step is normalised to this number, and grows with the square root of
/// the node's own number.
inline constexpr double kUsualLinks = 9;

/// The lower bound on 1 − |x|² for a point x of the ball. In float32 it corresponds to the
/// hyperbolic radius 14.5.
template <class T>
inline constexpr T kLeastAlpha = sizeof(T) == 4 ? T(2e-6) : T(1e-12);

/// `embed_pools`, on CUDA and HIP.
struct EmbedPoolsCall {
  double rate = 0.0;
  double scale = 1.0;   ///< 1/√κ
  double power = 1.0;   ///< exponent of the distances in the loss
  double unit = 1.0;    ///< factor from the table's coordinates to the space's
  double parent = 0.0;  ///< weight of the loss's second part, for direct parents
  std::uint64_t seed = 0;
  std::int64_t epoch = 0;
  std::int64_t negatives = 0;
  std::int64_t local = 0;  ///< how many of the negatives come from the neighbourhood
  bool grouped = true;     ///< items are nodes, not pairs
  bool weighted = false;   ///< negatives are drawn by `weights`
  bool euclidean = false;  ///< Euclidean space, not the ball

  auto fields() {
    return std::tie(rate, scale, power, unit, parent, seed, epoch, negatives, local, grouped,
                    weighted, euclidean);
  }
};

}  // namespace spiraltorch
