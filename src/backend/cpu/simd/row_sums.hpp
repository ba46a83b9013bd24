// Sums of selected rows of a table, in one version per instruction set: the inner loops of sparse
// products and of scatter_add_rows. Terms are exact in double and are added in order, so all
// versions give identical results.
#pragma once

#include <cstdint>

#include "runtime/sampled_kernels.hpp"

namespace spiraltorch::cpu {

/// A matrix in compressed sparse row format, and the dense table that it multiplies.
struct SparseProduct {
  const std::int64_t* offsets;
  const std::int32_t* columns;
  const float* values;
  const std::int32_t* order;  ///< entry e has the value values[order[e]]; null: values[e]
  const float* table;
  std::int64_t cols;  ///< columns of the table and the result
  float* out;
};

/// One row of a scatter: `start` plus the rows of `table` that [begin, end) lists.
struct RowSegment {
  const float* start;
  const float* table;
  const std::int64_t* begin;
  const std::int64_t* end;
  std::int64_t cols;
  float* out;
};

struct RowSumsTable {
  /// Writes the rows [first, last) of the product.
  void (*multiply)(const SparseProduct& product, std::int64_t first, std::int64_t last);
  void (*add)(const RowSegment& segment);
  SampledKernels sampled;  ///< their sums over columns depend on the SIMD width
};

[[nodiscard]] const RowSumsTable& row_sums_table();

}  // namespace spiraltorch::cpu
