#pragma once

// The score by which a node's direct parent is predicted from its distance to a candidate and both
// distances from the origin, with the weights for each kind of training.

#include <limits>

#include "spiraltorch/embed/embedding.hpp"

namespace spiraltorch {

/// The weight of a candidate's radius, which is subtracted from its distance, after training on
/// ancestors.
inline constexpr double kParentPull = 0.6;
/// The weight after training in tiles, which converges further, so that all ancestors are about
/// equally far.
inline constexpr double kParentPullOfTiles = 0.8;

/// The weight for an embedding's options. The goal "parent" already draws the parent near, and
/// training on the edges alone has no other ancestors.
[[nodiscard]] inline double parent_pull(const EmbeddingOptions& options, bool in_tiles = false) {
  if (!options.closure || options.goal == "distances") return 0.0;
  if (options.goal == "parent") return 0.3;
  return in_tiles ? kParentPullOfTiles : kParentPull;
}

/// The smaller, the likelier that a candidate is a node's direct parent. Parents and grandparents
/// lie on about one ray to the origin, and the parent lies farther out: so the distance counts
/// less, the farther the candidate is from the origin. Radii are distances from the origin, all
/// three in units of the curvature −1. A node that is no nearer the origin than its child is no
/// parent.
[[nodiscard]] inline double parent_score(double distance, double parent_radius, double child_radius,
                                         double pull = kParentPull) {
  if (!(parent_radius < child_radius)) return std::numeric_limits<double>::infinity();
  return distance - pull * parent_radius;
}

}  // namespace spiraltorch
