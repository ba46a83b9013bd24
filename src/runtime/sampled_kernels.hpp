// The inner loops of operations on each query's own rows of a table, which the CPU offers.
#pragma once

#include <cstdint>
#include <span>

#include "runtime/offer.hpp"

namespace spiraltorch {

/// Two sums over the columns of a query x and a row y, in double.
struct PairSums {
  double first;   ///< x·y; of differences, ‖y − x‖²
  double second;  ///< ‖y‖²; of differences, ‖y‖² − ‖x‖² without cancellation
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

/// For `offer_of`: the kernels of the current instruction set.
using SampledKernelsOf = SampledKernels (*)();

}  // namespace spiraltorch
