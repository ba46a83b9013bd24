#pragma once

// The trainer for the goal "distances": `TreeConstruction` or `spectral_points` gives the initial
// points, and `DistanceRefinement` runs the epochs.

#include <memory>

#include "embed/train/training.hpp"

namespace spiraltorch {

/// Creates the trainer for the goal "distances". It copies what it needs from its arguments.
[[nodiscard]] std::unique_ptr<const EpochTraining> distance_training(
    const Hierarchy& hierarchy, const EmbeddingOptions& options);

}  // namespace spiraltorch
