#pragma once

#include <cstdint>

#include "runtime/offer.hpp"
#include "spiraltorch/runtime/buffer.hpp"

namespace spiraltorch {

/// An optional back-end interface that runs an epoch of `DistanceRefinement`
/// (embed/train/distances/refinement.hpp).
struct DistanceEpoch {
  /// Each thread solves a node's linear system in local memory, which is quadratic in the
  /// dimension.
  static constexpr std::int64_t kMostDimensions = 32;
  /// An upper estimate of the device memory per node: paths, queues, neighbours and points.
  static constexpr std::int64_t kBytesOfNode = 4096;

  /// Adjacency lists in compressed sparse row form.
  struct Lists {
    const Buffer* begins = nullptr;   ///< int64 offsets, one more than there are lists
    const Buffer* entries = nullptr;  ///< 16 bytes each: an int32 position and a double length
  };
  /// The scalar arguments, laid out as in native/distances.cuh.
  struct Numbers {
    std::int64_t nodes, places, drawn;
    std::int64_t scale_stride;  ///< stride between the nodes whose pairs estimate the scale
    double shortest, rim, narrow_rim, step, damping, longest_step;
  };

  Numbers numbers{};
  std::int64_t dim = 0;
  Lists edges{};
  Lists near{};                    ///< each list is sorted by position
  const Buffer* drawn = nullptr;   ///< int32 positions of the sampled nodes
  const Buffer* points = nullptr;  ///< double if `wide` is set, else float32
  Buffer* wide = nullptr;          ///< output: the next points in double, or null
  Buffer* narrow = nullptr;        ///< output: the next points in float32
};

/// Runs the epoch, synchronises, and returns the average distortion before the epoch.
using RunDistanceEpoch = double (*)(const DistanceEpoch& epoch);

}  // namespace spiraltorch
