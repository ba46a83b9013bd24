#pragma once

// What the option `method` means: whether a fit constructs or trains, and which of the two results
// "auto" keeps.

#include <functional>
#include <optional>
#include <string_view>

#include "construct/construction.hpp"
#include "embed/state.hpp"

namespace spiraltorch {

/// Runs the construction as `method` requires. Throws `unsupported` if the method "construct" gives
/// no points.
[[nodiscard]] construct::Construction construct_by_method(NodeRows parents,
                                                          std::vector<std::int32_t> order,
                                                          const EmbeddingOptions& options);
[[nodiscard]] construct::Construction construct_by_method(std::string_view op,
                                                          const Hierarchy& hierarchy,
                                                          const EmbeddingOptions& options);

/// The state of a fitted embedding with the constructed points, on the options' device.
[[nodiscard]] EmbeddingState state_of(construct::Construction built, const Hierarchy& hierarchy,
                                      const EmbeddingOptions& options);

/// Warns, on one rank, if "auto" keeps a construction in which over 1% of the nodes are inexact.
void warn_of_inexact_nodes(std::int64_t inexact, std::int64_t nodes,
                           const EmbeddingOptions& options);
/// Warns, on one rank, that the method "auto" falls back to training, and gives the reason.
void warn_of_training(std::string_view reason, const EmbeddingOptions& options);

/// Whether the construction is good enough that training need not be tried.
[[nodiscard]] bool is_final(const construct::Construction& built, std::int64_t nodes,
                            const EmbeddingOptions& options);
/// The number of nodes that are evaluated to compare a construction with a training.
inline constexpr std::int64_t kComparedNodes = 5000;
/// Compares two values of MAP, and warns if the training wins.
[[nodiscard]] bool training_wins(double trained, double constructed,
                                 const EmbeddingOptions& options);

/// Returns the constructed state, or nullopt if the trained state is kept. The callback `train`
/// trains the embedding and returns whether it finished. If the method is "train", the choice is
/// made as for "auto", but without a warning.
[[nodiscard]] std::optional<EmbeddingState> construct_or_train(const HierarchyEmbedding& embedding,
                                                               const Hierarchy& hierarchy,
                                                               const std::function<bool()>& train);

}  // namespace spiraltorch
