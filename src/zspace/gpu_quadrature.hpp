// Integrated gradients of a row-wise model on a GPU.
#pragma once

#include <span>
#include <vector>

#include "zspace/explained_outputs.hpp"

namespace spiraltorch::zspace {

/// Returns whether `shares_on_gpu` can integrate along this path.
[[nodiscard]] bool integrates_on_gpu(const ExplainedOutputs& outputs, const PathPoints& points);

/// Returns each input's attribution. `answers` has the explained outputs at each point. The
/// gradients stay on the GPU, and the host reads five numbers of each piece.
[[nodiscard]] std::vector<double> shares_on_gpu(const ExplainedOutputs& outputs,
                                                const PathPoints& points,
                                                std::span<const std::vector<double>> answers);

}  // namespace spiraltorch::zspace
