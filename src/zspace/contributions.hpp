// Integrated gradients (Sundararajan et al. 2017) along a path.
#pragma once

#include <vector>

#include "zspace/explained_outputs.hpp"

namespace spiraltorch::zspace {

/// The attribution of a change in a model's output to its inputs.
struct Contributions {
  std::vector<double> answers;  ///< (n,m): the output at each point
  std::vector<double> shares;   ///< (r,c): each input's attribution
  double unexplained = 0.0;
  bool mixes_rows = false;  ///< if set, the attributions explain the sum of all rows' outputs
  /// The largest difference between a row's attributions and its own change; 0 if the output has
  /// another number of rows than the input.
  double row_gap = 0.0;
};

/// Integrates gradients along the segments between the points, by adaptive three-point
/// Gauss-Legendre quadrature. A segment is split if its attributions miss the change, or if a
/// gradient is not smooth. Independent rows are split separately.
[[nodiscard]] Contributions contributions(const ExplainedOutputs& outputs,
                                          const PathPoints& points);

}  // namespace spiraltorch::zspace
