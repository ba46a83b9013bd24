#pragma once

// What the option `goal` implies: the defaults that it chooses for other options, and the
// predicates by which training, growth and queries tell goals apart.

#include "spiraltorch/embed/embedding.hpp"

namespace spiraltorch {

/// Returns the options with the goal's defaults filled in. `objective` has no unset state, so the
/// goals "parent" and "links" always override it. Callers can still adjust the loss through
/// `loss_power` and `local_negatives`.
[[nodiscard]] EmbeddingOptions with_goal(EmbeddingOptions options);

/// Whether the construction can serve the goal, manifold and `closure`.
[[nodiscard]] bool can_construct(const EmbeddingOptions& options);
/// Whether a fit begins with the construction.
[[nodiscard]] bool constructs(const EmbeddingOptions& options);

/// Returns whether a node's direct parents should be nearer to it than its other ancestors.
[[nodiscard]] inline bool puts_parents_first(const EmbeddingOptions& options) {
  return options.closure && options.goal == EmbeddingGoal::parent;
}

/// Whether `compare_settings` applies to the goal. It scores ranks of ancestors, which "distances"
/// does not train.
[[nodiscard]] inline bool compares_settings(const EmbeddingOptions& options) {
  return options.goal != EmbeddingGoal::distances;
}

/// Whether a report should compare other settings: the goal ranks ancestors, and not all nodes are
/// certified exact.
[[nodiscard]] bool has_alternatives(const HierarchyEmbedding& embedding);
/// The largest number of nodes in a report's comparison.
[[nodiscard]] std::int64_t compared_nodes(const EmbeddingOptions& model);

}  // namespace spiraltorch
