#pragma once

// Out-of-sample placement: multi-start gradient descent on a ranking loss finds the point of one
// node, and a random search on the lost average precision improves it.

#include <cstdint>
#include <span>
#include <vector>

#include "embed/grow/fixed_points.hpp"

namespace spiraltorch::grow {

/// Finds a point for one node while all others are fixed. It has three aims. The node's ancestors
/// should be its nearest neighbours. Each descendant should be nearer to the node than to its own
/// negatives. Every unrelated node should be nearer to its own ancestors than to the node.
/// Steepest descent, from the best of many starts, minimises the sum of log(1 + r^8) over these
/// comparisons, where r = exp(d₁ − d₂) and d₁ is the distance that should be smaller. The result
/// that loses the least average precision is then improved by a random local search.
class NodePlacer {
 public:
  /// The random starting points depend on `seed` and on the node's index.
  NodePlacer(const FixedPoints& fixed, std::uint64_t seed) : fixed_(fixed), seed_(seed) {}

  /// Adds the ranks of direct parents to the cost. `parents` lists each node's parents.
  void set_parents(const NodeRows& parents) noexcept { parents_ = &parents; }
  /// Finds a point for a node that is not among the fixed points. `below` lists its descendants.
  [[nodiscard]] std::vector<double> find(std::int64_t node, std::span<const std::int32_t> below);
  /// Returns a point with a lower cost than the node's former point `from`, or `from` if none is
  /// found.
  [[nodiscard]] std::vector<double> improve(std::int64_t node, std::span<const std::int32_t> below,
                                            const std::vector<double>& from);

 private:
  // A node whose ancestors lose rank if the new node comes nearer than `exp_distance`.
  struct AffectedNode {
    std::int64_t node;
    double exp_distance;
    double weight;
  };
  // A descendant, and the distance keys of its nearest negatives.
  struct Descendant {
    std::int64_t node;
    double ancestors;  // its number of ancestors, with the new node
    std::vector<double> negatives;
    // For a child of the new node: the distance keys of the nearest nodes that compete with its
    // parents, including its other ancestors.
    std::vector<double> competitors{};
  };
  struct LossGradient {
    double loss = 0.0;
    double inward = 0.0;  // the gradient's term along x, summed over all pairs
    std::vector<double> gradient;
  };
  // The weight of one node's distance in the gradient.
  struct Force {
    std::int64_t node;
    double order, size;
  };
  // A node's distance key and exp(distance). A negative also has its term of the softmax
  // normaliser.
  struct PairDistance {
    double order, exp_distance, part = 0.0;
  };

  // The search.
  void set_node(std::int64_t node, std::span<const std::int32_t> below);
  [[nodiscard]] Descendant describe_descendant(std::int64_t node);
  [[nodiscard]] std::vector<double> random_direction(std::uint64_t stream, int number) const;
  [[nodiscard]] Point anchor_point() const;
  [[nodiscard]] Point make_start(int number) const;
  [[nodiscard]] std::vector<Point> choose_starts();
  [[nodiscard]] Point minimise(Point x);
  [[nodiscard]] Point descend(Point x, double step);
  void search_randomly(Point& x, double& cost);

  // The loss and its gradient.
  [[nodiscard]] double measure_ancestors(const Point& x);
  void collect_neighbours(const Point& x);
  // Returns the loss, and also its gradient if the loss is below `bound`.
  [[nodiscard]] LossGradient evaluate_loss(const Point& x, double bound);
  void add_ancestor_loss(const Point& x, LossGradient& out);
  [[nodiscard]] PairDistance measure_pair(const Point& x, std::int64_t node) const;
  void add_gradient(const Point& x, const Force& force, LossGradient& out) const;

  // Returns the average precision that all nodes lose if the new node is at x.
  [[nodiscard]] double cost(const Point& x);
  [[nodiscard]] double cost_nearby(const Point& x);
  [[nodiscard]] double own_cost(std::span<const std::int32_t> nodes) const;
  [[nodiscard]] double cost_to_others(std::span<const std::int32_t> nodes) const;
  [[nodiscard]] double cost_to_descendants() const;

  // The following functions compute the lost average precision of direct parents, after
  // `set_parents`.
  [[nodiscard]] bool is_child(std::int64_t node) const;
  [[nodiscard]] std::vector<double> find_competitors(std::int64_t child);
  [[nodiscard]] double parents_cost(std::span<const std::int32_t> nodes) const;
  [[nodiscard]] double parents_cost_to_others(std::span<const std::int32_t> nodes) const;
  [[nodiscard]] double parents_cost_to_children() const;

  const FixedPoints& fixed_;
  std::uint64_t seed_;
  const NodeRows* parents_ = nullptr;
  bool thorough_ = false;  // examines more nodes, which takes longer
  std::int64_t node_ = 0;
  std::int64_t parent_ = -1;  // the ancestor with the most ancestors
  std::vector<std::int32_t> ancestors_;
  std::vector<char> role_;  // by node
  std::vector<Descendant> descendants_;
  double descendant_weight_ = 1.0;  // descendants that each sampled one represents
  std::span<const std::int32_t> below_;
  std::vector<std::int32_t> found_;         // the result of the last `FixedPoints::find_within`
  std::vector<std::int32_t> negatives_;     // the nearby non-ancestors
  std::vector<std::int32_t> affected_ids_;  // the node ids of `affected_`
  std::vector<std::int32_t> nearby_;        // negatives and ancestors
  std::vector<AffectedNode> affected_;
  std::vector<double> orders_;  // distance keys from the last evaluated point
  std::vector<PairDistance> pair_distances_;
  std::vector<Force> forces_;
  FixedPoints::Tiles negative_tiles_;
  std::vector<double> negative_orders_;
};

}  // namespace spiraltorch::grow
