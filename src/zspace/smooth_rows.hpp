// Integrated gradients of the rows along whose straight path a model is smooth.
#pragma once

#include <span>
#include <vector>

#include "zspace/explained_outputs.hpp"

namespace spiraltorch::zspace {

/// Returns each row's attributions by one Gauss-Legendre rule over the whole path. They are empty
/// for a row that needs the adaptive quadrature. The model must take batches, and `answers` has its
/// explained outputs at each point.
[[nodiscard]] std::vector<std::vector<double>> shares_of_smooth_rows(
    const ExplainedOutputs& outputs, const PathPoints& points,
    std::span<const std::vector<double>> answers);

}  // namespace spiraltorch::zspace
