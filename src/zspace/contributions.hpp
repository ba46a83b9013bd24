#pragma once

#include <span>
#include <vector>

#include "spiraltorch/tensor/tensor.hpp"
#include "zspace/explained_outputs.hpp"

/// Why a model's answer changes along a path. Everything on the host, in double.
namespace spiraltorch::zspace {

struct Contributions {
  std::vector<double> answers;  ///< (n,m), at each point
  std::vector<double> shares;   ///< (r,c), each input's
  double unexplained = 0.0;
  bool mixes_rows = false;  ///< the shares explain the sum of all rows' answers
  /// The largest difference between a row's shares and its own change; 0 if the answer has another
  /// number of rows than the input.
  double row_gap = 0.0;
};

/// Gradients integrated along the straight lines between neighbouring points, by Gauss and
/// Legendre's rule of three nodes. A line is split where the sum of shares misses the change, or
/// where the gradient by any input bends. Rows that don't depend on each other are split apart.
[[nodiscard]] Contributions contributions(const ExplainedOutputs& outputs,
                                          std::span<const Tensor> points);

}  // namespace spiraltorch::zspace
