// Products of a few rows with a large matrix, in one version per instruction set. They read the
// matrix once, sequentially, and are bound by memory bandwidth.
#pragma once

#include <cstdint>

namespace spiraltorch::cpu {

/// The product of the rows of a, each of `depth` numbers, with `cols` columns of a matrix b.
struct FewRows {
  const float* a;
  std::int64_t a_stride;
  const float* b;
  std::int64_t b_stride;  ///< row stride of b, or column stride if b is transposed
  std::int64_t rows, cols, depth;
  float* sums;  ///< the result, (rows, cols)
  std::int64_t sums_stride;
};

struct FewRowsTable {
  /// Sums each element's terms in their order, as the micro-kernel of the matrix product does.
  void (*by_rows)(const FewRows& product);
  /// Multiplies by a transposed b. The summation order depends only on `depth`.
  void (*by_columns)(const FewRows& product);
};

[[nodiscard]] const FewRowsTable& few_rows_table();

}  // namespace spiraltorch::cpu
