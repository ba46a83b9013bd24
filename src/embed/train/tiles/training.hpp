#pragma once

// The tile trainer as an `EpochTraining`, and the translation of options and schedule into the
// parameters of one epoch, which sharded training shares.

#include <memory>
#include <string_view>

#include "dist/group.hpp"
#include "embed/train/tiles/points.hpp"
#include "embed/train/training.hpp"

namespace spiraltorch::tiles {

/// Creates the CPU trainer that trains on links in tiles. The ranks of a group divide the work, and
/// each holds the whole table.
[[nodiscard]] std::unique_ptr<const EpochTraining> training(std::string_view op,
                                                            const Hierarchy& hierarchy,
                                                            const EmbeddingOptions& options,
                                                            distributed::Group* group);

/// The number of negatives that a tile draws.
[[nodiscard]] std::int64_t draws_of(const Schedule& schedule, std::int64_t dim);
[[nodiscard]] Epoch epoch_of(const EmbeddingOptions& options, const Schedule& schedule,
                             std::int64_t nodes, std::int64_t pairs, std::int64_t number);

}  // namespace spiraltorch::tiles
