// Predicts parents, ancestors, children, descendants and common ancestors without the hierarchy,
// from an embedding's points and the distance within which each node's ancestors lie. relatives.cpp
// explains the rules.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

#include "base/index.hpp"
#include "embed/query/point_table.hpp"
#include "embed/state.hpp"
#include "spiraltorch/embed/embedding.hpp"

namespace spiraltorch {

/// The weight of a candidate parent's radius in `parent_score`, for an embedding that was trained
/// on all ancestors. The weighted radius is subtracted from the candidate's distance.
inline constexpr double kParentPull = 0.6;
/// The weight of a candidate parent's radius after training in tiles. That training converges
/// further, so all of a node's ancestors end up about equally far from it.
inline constexpr double kParentPullOfTiles = 0.8;

/// Returns the weight of a candidate parent's radius for these options. It is lower for the goal
/// "parent", which already draws the parent near. It is 0 after training on the edges alone, which
/// draws no other ancestor near.
[[nodiscard]] inline double parent_pull(const EmbeddingOptions& options, bool in_tiles = false) {
  if (!options.closure || options.goal == "distances") return 0.0;
  if (options.goal == "parent") return 0.3;
  return in_tiles ? kParentPullOfTiles : kParentPull;
}

/// Scores a candidate parent; lower is likelier. Parents and grandparents lie on about one ray from
/// the origin, with the parent farther out, so the score favours candidates far from the origin.
/// Radii are distances from the origin, and all three lengths are at curvature −1. A candidate that
/// is no nearer the origin than the child cannot be its parent.
[[nodiscard]] inline double parent_score(double distance, double parent_radius, double child_radius,
                                         double pull = kParentPull) {
  if (!(parent_radius < child_radius)) return std::numeric_limits<double>::infinity();
  return distance - pull * parent_radius;
}

/// Describes where training placed parents and ancestors.
struct RelativesRule {
  double pull;  ///< the weight of a candidate's radius in `parent_score`
  /// Whether training drew all ancestors near a node, and not only its parents.
  bool closed;
  bool parent_first;  ///< whether training made the parent the nearest ancestor
  bool by_caps;       ///< constructed: a node lies in the caps of its ancestors
};
[[nodiscard]] RelativesRule rule_for(const EmbeddingOptions& options, const EmbeddingState& state);

/// Predicts the relatives of nodes from their points. An inner node is one nearer the origin.
class Relatives {
 public:
  struct Candidate {
    double distance;  ///< at curvature −1
    std::int64_t row;
    friend bool operator<(const Candidate& a, const Candidate& b) {
      return a.distance < b.distance || (a.distance == b.distance && a.row < b.row);
    }
  };
  using Rows = std::vector<std::int64_t>;

  /// `radius` is the ball's radius. `state` and `points` must outlive it.
  Relatives(const EmbeddingState& state, const PointTable& points, double radius,
            const RelativesRule& rule);

  [[nodiscard]] bool is_ancestor(std::int64_t ancestor, std::int64_t node) const;
  /// The k likeliest parents, best first.
  [[nodiscard]] Rows parents(std::int64_t node, std::int64_t k) const;
  /// The predicted ancestors, lowest (farthest from the origin) first.
  [[nodiscard]] Rows ancestors(std::int64_t node) const;
  /// The predicted children and descendants, nearest first.
  [[nodiscard]] Rows children(std::int64_t node) const;
  [[nodiscard]] Rows descendants(std::int64_t node) const;
  /// The predicted lowest common ancestor; −1 if there is none.
  [[nodiscard]] std::int64_t lowest_common_ancestor(const Rows& nodes) const;

 private:
  [[nodiscard]] double radius_of(std::int64_t node) const { return cache_.radii[at(node)]; }
  [[nodiscard]] double distance(std::int64_t a, std::int64_t b) const {
    return points_.distance(a, b) / unit_;
  }
  [[nodiscard]] PredictionCache::Nodes make_nodes() const;
  // The number of a node's ancestors, if the state has it.
  [[nodiscard]] std::optional<std::int64_t> count_of(std::int64_t node) const;
  // Whether caps determine the node's ancestors, which is so for constructed points without an
  // ancestor count.
  [[nodiscard]] bool is_by_caps(std::int64_t node) const {
    return rule_.by_caps && !count_of(node);
  }
  // Returns whether the node `inner`, which is nearer the origin than `node`, is a predicted
  // ancestor of it.
  [[nodiscard]] bool reaches(std::int64_t node, std::int64_t inner) const;
  // The search radius for the node's ancestors, as a multiple of the node's radius.
  [[nodiscard]] double far_of(std::int64_t node) const;
  // Returns the nodes within the distance `most` that are nearer the origin than `node`, nearest
  // first. It returns at most k, or all for k = 0.
  [[nodiscard]] std::vector<Candidate> find_inner(std::int64_t node, double most,
                                                  std::int64_t k = 0) const;
  [[nodiscard]] std::int64_t choose_step(std::int64_t node,
                                         const std::vector<Candidate>& near) const;
  [[nodiscard]] std::int64_t step(std::int64_t node) const;
  [[nodiscard]] Rows path_to_root(std::int64_t node) const;
  [[nodiscard]] double reach(std::int64_t node) const;
  [[nodiscard]] double choose_reach(std::int64_t node, const std::vector<Candidate>& near) const;
  [[nodiscard]] std::int64_t parent(std::int64_t node) const;
  // Whether, according to the caps, none of the other `ancestors` is a descendant of `ancestor`.
  [[nodiscard]] bool is_lowest(std::int64_t ancestor, const Rows& ancestors) const;
  // Scores an ancestor at this distance. A smaller score means lower in the hierarchy.
  [[nodiscard]] double height(const Candidate& ancestor) const;
  // Returns the rows that are farther from the origin than the node and satisfy the predicate,
  // nearest first.
  template <class Wanted>
  [[nodiscard]] Rows filter_outer(std::int64_t node, Rows rows, const Wanted& wanted) const;

  const EmbeddingState& state_;
  const PointTable& points_;
  double unit_;
  RelativesRule rule_;
  double far_;
  const PredictionCache::Nodes& cache_;
};

}  // namespace spiraltorch
