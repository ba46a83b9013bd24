// The CPU's inner loops for operations on each query's sampled rows of a table.
#pragma once

#include <cstdint>
#include <span>

#include "runtime/offer.hpp"

namespace spiraltorch {

/// Two sums over the columns of a query x and a row y, in double.
struct PairSums {
  double first;   ///< x·y, or ‖y − x‖² in difference mode
  double second;  ///< ‖y‖², or ‖y‖² − ‖x‖² without cancellation in difference mode
};

/// A term of a linear combination of rows.
struct WeightedRow {
  const float* row;
  double weight;
};

struct SampledKernels {
  PairSums (*products)(const float* x, const float* y, std::int64_t cols);
  PairSums (*differences)(const float* x, const float* y, std::int64_t cols);
  /// Writes the sum of the terms, added in order in double and rounded once.
  void (*combine)(std::span<const WeightedRow> terms, std::int64_t cols, float* out);
};

/// An optional feature (see `offer_of`) that returns the kernels for the current instruction set.
using SampledKernelsOf = SampledKernels (*)();

}  // namespace spiraltorch
