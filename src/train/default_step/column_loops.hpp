// The CPU's passes over a batch and over a linear layer's weights, for steps in standard
// coordinates. Each column is summed in the order of its rows, so the results depend neither on the
// instruction set nor on the number of threads.
#pragma once

#include <cstdint>

namespace spiraltorch::train {

/// The columns from `first` up to `last` of row-major matrices of one shape.
struct ColumnRange {
  std::int64_t rows, cols, first, last;
};

struct BatchLoop {
  const float* x;
  const float* weights;  ///< one for each row, or null
  /// Four rows that are updated: the weighted sums of the differences from x's first row and of
  /// their squares, and the least and greatest values.
  float* out;
};

/// In the following loops, μ, σ and 1/σ have an entry for each row of the weights W. G is their
/// gradient, and g is that of the bias.
struct LayerLoop {
  const float* centre;
  const float* scale;
  const float* inverse;
  const float* weights;
  const float* gradient;
  const float* bias_gradient;
};

struct RebaseLoop {
  const float* weights;
  const float* row_factors;
  const float* column_factors;
  const float* former_centre;
  const float* centre;
  float* out;    ///< W times both factors
  float* shift;  ///< two rows that are added to: the former μᵀW, and μᵀ·out
};

struct ColumnLoops {
  void (*add_batch)(ColumnRange range, const BatchLoop& loop);
  /// Adds to the three rows of `sums`: ((G − μg)/σ)², (σW)² and μW.
  void (*measure)(ColumnRange range, const LayerLoop& loop, float* sums);
  /// Writes W + Δ to `out`, for Δ = factor·(G − μg)/σ² with one factor for each column. Adds μᵀΔ to
  /// `shift`.
  void (*step)(ColumnRange range, const LayerLoop& loop, const float* factors, float* out,
               float* shift);
  void (*rebase)(ColumnRange range, const RebaseLoop& loop);
};

[[nodiscard]] const ColumnLoops& column_loops();

}  // namespace spiraltorch::train
