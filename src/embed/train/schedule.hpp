#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "hierarchy/ancestors.hpp"
#include "spiraltorch/embed/embedding.hpp"

namespace spiraltorch {

/// A mode gives the default number of epochs and the unit of `lr`. The CPU trains both `tiles` and
/// `pools` in tiles; CUDA and HIP have a kernel for `pools`. "hogwild" is another name of "pools".
enum class TrainingMode : std::uint8_t { tiles, pools, batch };

/// What the options' mode means on their device.
[[nodiscard]] TrainingMode mode_of(const EmbeddingOptions& options);
[[nodiscard]] const char* word_of(TrainingMode mode);
/// Whether the CPU's tile trainer runs these options, and not a kernel of their device.
[[nodiscard]] bool trains_in_tiles(const EmbeddingOptions& options);

/// In tiles: how far a point goes in an epoch at most. A leaf's reach rises from `first` to
/// `longest`, and then falls to 0.
struct StepLimits {
  double first = 0.025, longest = 1.4;
  double peak = 0.75;    ///< the fraction of the run in which it rises
  double rise = 3;       ///< the power of that curve
  double subtree = 1;    ///< the root of n nodes has n^(0.05·subtree) times a leaf's reach
  double damping = 0.5;  ///< of a step along the radius, at the boundary
};

/// The options with every choice made; defaults by size as docs/internals/embedding-algorithm.md
/// derives them.
struct Schedule {
  TrainingMode mode;
  std::int64_t epochs;
  std::int64_t burn_in;
  std::int64_t batch;
  std::int64_t negatives;
  std::int64_t local_negatives;
  double lr;
  double burn_in_factor;
  double init_radius;
  double loss_power;
  double local_from;
  double parent;      ///< weight of the loss's second part, for direct parents; 0: none
  double tail;        ///< the last part of the epochs after burn-in, in which the rate falls to 0
  StepLimits limits;  ///< in tiles

  Schedule(const EmbeddingOptions& o, std::int64_t nodes);
  [[nodiscard]] std::int64_t total() const { return burn_in + epochs; }
  /// Step of an epoch, counted from 0.
  [[nodiscard]] double rate(std::int64_t epoch) const;
  /// In tiles: a leaf's reach, which stays at its longest after the peak.
  [[nodiscard]] double reach(std::int64_t epoch) const;
  /// In tiles: 1 up to the peak, and then linearly less, down to 0 at the end.
  [[nodiscard]] double remaining(std::int64_t epoch) const;
  /// Local negatives of an epoch.
  [[nodiscard]] std::int64_t local(std::int64_t epoch) const;
};

/// Throws unless every option is in its range and the options go together.
void check_embedding_options(const EmbeddingOptions& options);
/// The same check, except that options which only their device lacks move to the CPU with one
/// warning, unless `is_strict()`.
[[nodiscard]] EmbeddingOptions checked_with_fallback(EmbeddingOptions options);

/// A spanning forest of the links: each node below its ancestor with the most ancestors.
struct Forest {
  std::vector<std::int32_t> parent;    ///< -1: root
  std::vector<std::int32_t> preorder;  ///< depth first, parents before children
  std::vector<std::int32_t> sizes;     ///< of the subtree of preorder[i], itself included

  /// `order` has parents before children. Links to what comes later are left out.
  /// With each node's number of `ancestors`, its parents alone give the closure's forest.
  Forest(const NodeRows& links, const std::vector<std::int32_t>& order,
         std::span<const std::int32_t> ancestors = {});
};

/// All nodes, parents before children as far as edges do not go round; `invalid_value` naming a
/// cycle of what is to be closed.
[[nodiscard]] std::vector<std::int32_t> training_order(std::string_view op,
                                                       const Hierarchy& hierarchy, bool closure);

/// What a training reads of a hierarchy.
struct TrainingLinks {
  NodeRows links;  ///< ancestors or parents, sorted by id
  Forest forest;
  std::vector<std::int32_t> direct;  ///< 1 for each of `links` that is a parent; once marked

  /// The closure, or the edges as given, which may go round; `invalid_value` naming a cycle of what
  /// is to be closed.
  TrainingLinks(std::string_view op, const Hierarchy& hierarchy, bool closure);
  [[nodiscard]] std::int64_t nodes() const { return std::ssize(links.offsets) - 1; }
  void mark_parents(const Hierarchy& hierarchy);
};

/// Each node's number of links, in both directions, to this power: its weight as a negative in
/// burn-in.
[[nodiscard]] std::vector<double> degree_weights(const NodeRows& links, double power);

/// A Euclidean table holds coordinates times this: the ball's machinery then ranks and measures
/// them as points so near the origin that the ball is flat to within 2⁻²⁰.
inline constexpr double kEuclideanUnit = 0x1p-20;

/// The nodes whose points are wanted, with all that lie above them in the forest.
struct WantedRows {
  std::span<const std::int32_t> by_node{};  ///< −1: not wanted. Empty: each node's is its id
  std::int64_t count = 0;

  [[nodiscard]] std::int64_t of(std::int64_t node) const {
    return by_node.empty() ? node : by_node[static_cast<std::size_t>(node)];
  }
};

/// Points along the forest, whose leaves have the norm `radius`.
[[nodiscard]] std::vector<double> tree_points(const Forest& forest, std::int64_t dim, double radius,
                                              std::uint64_t seed, WantedRows rows);

/// (nodes, dim) starting points in the unit ball, row by row; Euclidean ones times
/// `kEuclideanUnit`.
[[nodiscard]] std::vector<double> initial_points(std::string_view op, const TrainingLinks& links,
                                                 const EmbeddingOptions& options,
                                                 const Schedule& schedule);

}  // namespace spiraltorch
