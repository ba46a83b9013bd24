#pragma once

// The table of an embedding's options. It is not part of the API. Files, the command line and
// Python take the options' names, order and descriptions from this table, and their defaults from
// `EmbeddingOptions`. To add an option, add a member to that struct and a row here. The row must go
// last, because Python's positional arguments follow the table's order.

#include <tuple>

#include "spiraltorch/embed/embedding.hpp"

namespace spiraltorch::detail {

/// Bits of `EmbeddingOptionField::traits`.
enum EmbeddingOptionTrait : unsigned char {
  /// Every file must have this option, or it is damaged. Other options get their defaults if
  /// missing.
  kInEveryFile = 1,
  kNotInFiles = 2,    ///< specific to the machine, so it is not saved
  kRankingOnly = 4,   ///< ignored with the goal "distances", and by the construction
  kTrainingOnly = 8,  ///< ignored by the construction
};

/// One option of an embedding.
template <class T>
struct EmbeddingOptionField {
  using Type = T;
  const char* name;
  T EmbeddingOptions::* member;
  unsigned traits;
  /// The value's placeholder in the help of the command line; empty for a flag.
  const char* value_name;
  const char* description;

  /// Returns whether setting this option selects training instead of the construction.
  [[nodiscard]] constexpr bool is_for_training() const {
    return (traits & (kRankingOnly | kTrainingOnly)) != 0;
  }
};
template <class T>
EmbeddingOptionField(const char*, T EmbeddingOptions::*, unsigned, const char*, const char*)
    -> EmbeddingOptionField<T>;

inline constexpr std::tuple kEmbeddingOptionFields{
    EmbeddingOptionField{"dim", &EmbeddingOptions::dim, kInEveryFile, "N",
                         "the number of dimensions"},
    EmbeddingOptionField{"manifold", &EmbeddingOptions::manifold, kInEveryFile,
                         "poincare|lorentz|euclidean",
                         "poincare: the ball; lorentz: the same training, with vectors on the "
                         "hyperboloid; euclidean: for comparison"},
    EmbeddingOptionField{"curvature", &EmbeddingOptions::curvature, kInEveryFile, "X",
                         "the curvature of the space, below 0"},
    EmbeddingOptionField{"epochs", &EmbeddingOptions::epochs, kInEveryFile | kTrainingOnly, "N",
                         "passes over the hierarchy, after burn-in"},
    EmbeddingOptionField{"batch", &EmbeddingOptions::batch, kInEveryFile | kRankingOnly, "N",
                         "nodes or pairs per step in the mode batch"},
    EmbeddingOptionField{"lr", &EmbeddingOptions::lr, kInEveryFile | kTrainingOnly, "X",
                         "the learning rate: the step of a node with nine ancestors"},
    EmbeddingOptionField{"negatives", &EmbeddingOptions::negatives, kInEveryFile | kRankingOnly,
                         "N", "negative samples for a node or a pair"},
    EmbeddingOptionField{"burn_in", &EmbeddingOptions::burn_in, kInEveryFile | kRankingOnly, "N",
                         "initial epochs at a fraction of the learning rate"},
    EmbeddingOptionField{"burn_in_factor", &EmbeddingOptions::burn_in_factor,
                         kInEveryFile | kRankingOnly, "X", "that fraction"},
    EmbeddingOptionField{"sampling_power", &EmbeddingOptions::sampling_power,
                         kInEveryFile | kRankingOnly, "X",
                         "above 0, burn-in draws negatives by degree to this power"},
    EmbeddingOptionField{"init", &EmbeddingOptions::init, kInEveryFile | kRankingOnly,
                         "{tree,uniform}", "the initial points: a tree, or uniform in a cube"},
    EmbeddingOptionField{"init_radius", &EmbeddingOptions::init_radius, kInEveryFile | kRankingOnly,
                         "X", "the norm of that tree's leaves in the unit ball"},
    EmbeddingOptionField{"init_scale", &EmbeddingOptions::init_scale, kInEveryFile | kRankingOnly,
                         "X", "half the side of that cube"},
    EmbeddingOptionField{"seed", &EmbeddingOptions::seed, kInEveryFile, "N",
                         "the seed of all random choices"},
    EmbeddingOptionField{"device", &EmbeddingOptions::device, kNotInFiles,
                         "cpu|gpu|cuda|hip|wgpu|mps|auto",
                         "where to train: cpu, gpu (the first of cuda, hip and wgpu) or auto"},
    EmbeddingOptionField{"threads", &EmbeddingOptions::threads, kNotInFiles, "N",
                         "CPU threads; all cores by default"},
    EmbeddingOptionField{
        "dtype", &EmbeddingOptions::dtype, kInEveryFile, "float32|float64",
        "float32, or float64, whose points reach twice as far out in about twice the time"},
    EmbeddingOptionField{
        "grouped", &EmbeddingOptions::grouped, kInEveryFile | kRankingOnly, "",
        "one step for a node with all its ancestors, instead of one for each pair"},
    EmbeddingOptionField{"closure", &EmbeddingOptions::closure, kRankingOnly, "",
                         "train on all ancestors, instead of the edges as given"},
    EmbeddingOptionField{"mode", &EmbeddingOptions::mode, kRankingOnly, "auto|tiles|pools|batch",
                         "auto; tiles, the fastest on the CPU; pools, with more epochs; "
                         "batch, gradients of a batch against one snapshot"},
    EmbeddingOptionField{
        "objective", &EmbeddingOptions::objective, kRankingOnly, "papers|focused",
        "papers: the loss of Nickel & Kiela (2017); focused: one that ranks ancestors better"},
    EmbeddingOptionField{"loss_power", &EmbeddingOptions::loss_power, kRankingOnly, "X",
                         "from 1 to 4; the larger, the more weight badly placed pairs get"},
    EmbeddingOptionField{"local_negatives", &EmbeddingOptions::local_negatives, kRankingOnly, "N",
                         "how many of the negatives come from a random ancestor's subtree"},
    EmbeddingOptionField{"local_from", &EmbeddingOptions::local_from, kRankingOnly, "X",
                         "the fraction of the epochs that passes without them"},
    EmbeddingOptionField{"goal", &EmbeddingOptions::goal, 0U, "ancestors|parent|links|distances",
                         "chooses the options that are left out. ancestors: a node's ancestors are "
                         "its nearest; parent: its direct parent is; links: missing edges are "
                         "predicted; distances: distances follow the tree's"},
    EmbeddingOptionField{"method", &EmbeddingOptions::method, 0U, "auto|construct|train",
                         "construct: exact nested caps; train: gradient descent; auto: constructs "
                         "unless an option of the training is given or training scores higher"},
};

/// Calls `visit` with each row of the table, in order.
template <class Visit>
void for_each_embedding_option(const Visit& visit) {
  std::apply([&visit](const auto&... field) { (visit(field), ...); }, kEmbeddingOptionFields);
}

}  // namespace spiraltorch::detail
