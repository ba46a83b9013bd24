#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "hierarchy/ancestors.hpp"
#include "spiraltorch/embed/embedding.hpp"

namespace spiraltorch {

/// The training mode, which sets the default number of epochs and the unit of `lr`. The CPU trains
/// both `tiles` and `pools` in tiles; CUDA and HIP have a kernel for `pools`.
enum class TrainingMode : std::uint8_t { tiles, pools, batch };

/// Resolves the options' mode for their device.
[[nodiscard]] TrainingMode mode_of(const EmbeddingOptions& options);
[[nodiscard]] const char* word_of(TrainingMode mode);
/// Whether the CPU's tile trainer runs these options, and not a kernel of their device.
[[nodiscard]] bool trains_in_tiles(const EmbeddingOptions& options);

/// The limits on how far a point moves in one epoch (its reach) when training in tiles. A leaf's
/// reach rises from `first` to `longest`, and then falls to 0.
struct StepLimits {
  double first = 0.025, longest = 1.4;
  double peak = 0.75;  ///< the fraction of the run in which the reach rises
  double rise = 3;     ///< the exponent of the rising curve
  /// the root of a subtree of n nodes may move n^(0.05·subtree) times as far as a leaf
  double subtree = 1;
  double damping = 0.5;  ///< the damping of radial steps at the boundary
};

/// The options with all defaults resolved. docs/internals/embedding-algorithm.md derives the
/// defaults that depend on the hierarchy's size.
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
  double parent;      ///< the weight of the loss term for direct parents; 0 disables it
  double tail;        ///< the rate falls to 0 during this last fraction of the epochs after burn-in
  StepLimits limits;  ///< used only for training in tiles

  Schedule(const EmbeddingOptions& o, std::int64_t nodes);
  [[nodiscard]] std::int64_t total() const { return burn_in + epochs; }
  /// Returns the learning rate of an epoch, counted from 0.
  [[nodiscard]] double rate(std::int64_t epoch) const;
  /// Returns a leaf's step limit for training in tiles. It stays at its maximum after the peak.
  [[nodiscard]] double reach(std::int64_t epoch) const;
  /// Returns the decay factor of the step limit for training in tiles. It is 1 up to the peak, and
  /// then falls linearly to 0 at the end.
  [[nodiscard]] double remaining(std::int64_t epoch) const;
  /// Returns the number of local negatives in an epoch.
  [[nodiscard]] std::int64_t local(std::int64_t epoch) const;
};

/// Throws unless every option is in its range and the options are compatible.
void check_embedding_options(const EmbeddingOptions& options);
/// Like `check_embedding_options`, but if only the device does not support the options, falls back
/// to the CPU with one warning, unless `is_strict()`.
[[nodiscard]] EmbeddingOptions checked_with_fallback(EmbeddingOptions options);

/// A spanning forest of the links. A node's parent is the ancestor that itself has the most
/// ancestors.
struct Forest {
  std::vector<std::int32_t> parent;    ///< -1: root
  std::vector<std::int32_t> preorder;  ///< depth first, parents before children
  std::vector<std::int32_t> sizes;  ///< the size of the subtree of preorder[i], including its root

  /// Builds the forest. `order` lists parents before children, and links to later nodes are
  /// ignored. If `ancestors` gives each node's number of ancestors, `links` may hold only parents,
  /// and the result is still the forest of the transitive closure.
  Forest(const NodeRows& links, const std::vector<std::int32_t>& order,
         std::span<const std::int32_t> ancestors = {});
};

/// Returns all nodes, with parents before children except within cycles. With `closure`, a cycle
/// throws `invalid_value`, naming the cycle.
[[nodiscard]] std::vector<std::int32_t> training_order(std::string_view op,
                                                       const Hierarchy& hierarchy, bool closure);

/// The parts of a hierarchy that training uses.
struct TrainingLinks {
  NodeRows links;  ///< ancestors or parents, sorted by id
  Forest forest;
  std::vector<std::int32_t> direct;  ///< once marked, 1 for each of `links` that is a parent

  /// Takes the transitive closure, or the edges as given, which may form cycles. With `closure`, a
  /// cycle throws `invalid_value`, naming the cycle.
  TrainingLinks(std::string_view op, const Hierarchy& hierarchy, bool closure);
  [[nodiscard]] std::int64_t nodes() const { return std::ssize(links.offsets) - 1; }
  void mark_parents(const Hierarchy& hierarchy);
};

/// Returns each node's weight as a negative during burn-in: its degree (links in both directions)
/// raised to `power`.
[[nodiscard]] std::vector<double> degree_weights(const NodeRows& links, double power);

/// A Euclidean table stores its coordinates times this factor. The points are then so near the
/// origin that the ball is flat to within 2⁻²⁰, so the code for the ball can rank and measure them.
inline constexpr double kEuclideanUnit = 0x1p-20;

/// The nodes whose points are needed, and all their ancestors in the forest.
struct WantedRows {
  /// Each node's row, or −1 if it is not needed. If empty, each node's row is its id.
  std::span<const std::int32_t> by_node{};
  std::int64_t count = 0;

  [[nodiscard]] std::int64_t of(std::int64_t node) const {
    return by_node.empty() ? node : by_node[static_cast<std::size_t>(node)];
  }
};

/// Lays out points along the forest, with the leaves at the norm `radius`.
[[nodiscard]] std::vector<double> tree_points(const Forest& forest, std::int64_t dim, double radius,
                                              std::uint64_t seed, WantedRows rows);

/// Returns the initial points in the unit ball, row-major, in the shape (nodes, dim). Euclidean
/// points are multiplied by `kEuclideanUnit`.
[[nodiscard]] std::vector<double> initial_points(std::string_view op, const TrainingLinks& links,
                                                 const EmbeddingOptions& options,
                                                 const Schedule& schedule);

}  // namespace spiraltorch
