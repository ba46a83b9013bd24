#pragma once

// The epochs of the goal "distances": sparse stress minimisation with random pivots, on the host or
// on a GPU.

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "embed/train/distances/paths.hpp"
#include "embed/train/training.hpp"

namespace spiraltorch {

/// Moves points of the unit ball until their distances are the paths' lengths times one scale.
///
/// An epoch draws vertices and finds the paths from them to all others. Each point then takes a
/// damped Gauss-Newton step of the relative stress Σ ((d − scale·length) / length)² over its own
/// pairs with these vertices, which stand for all, and with its nearest neighbours (the sparse
/// stress of Ortmann, Klimenta & Brandes, 2016). All steps start from the same table, so threads
/// change nothing.
class DistanceRefinement {
 public:
  /// `radius` is the largest allowed distance from the origin.
  DistanceRefinement(const PathLengths& paths, std::int64_t dim, double radius, std::uint64_t seed);

  /// Runs one epoch in place; `step` is the fraction of the Gauss-Newton step to take. Returns the
  /// average distortion before it.
  [[nodiscard]] double epoch(std::vector<double>& points, std::int64_t epoch, double step) const;
  /// Copies edges and neighbours to a GPU that has a kernel for the epochs.
  void send_to(DeviceId gpu);
  /// Runs one epoch on that GPU.
  [[nodiscard]] double epoch_on_gpu(EmbeddingTable& table, std::int64_t epoch, double step) const;
  /// Pairs that an epoch looks at.
  [[nodiscard]] std::int64_t pairs() const noexcept;

 private:
  struct Pivots;
  class GaussNewtonStep;
  [[nodiscard]] std::vector<std::int32_t> draw_pivots(std::int64_t epoch) const;
  [[nodiscard]] Pivots draw(std::int64_t epoch) const;
  [[nodiscard]] double scale_of(const std::vector<double>& points, const Pivots& drawn) const;

  const PathLengths& paths_;
  std::size_t dim_;
  double rim_;       // the largest allowed norm
  double shortest_;  // a floor on the lengths in the stress's weights
  std::uint64_t seed_;
  std::vector<std::int64_t> begins_;          // CSR offsets into `near_`
  std::vector<PathLengths::Neighbour> near_;  // by vertex
  struct {
    std::shared_ptr<Buffer> edge_begins, edges, near_begins, near;
  } sent_;
};

}  // namespace spiraltorch
