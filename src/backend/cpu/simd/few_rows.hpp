// Products of a few rows by a large matrix, one version for each instruction set. They read the
// matrix once and in the order of its memory, which bounds their speed.
#pragma once

#include <cstdint>

namespace spiraltorch::cpu {

/// The rows of a, each of `depth` numbers, by `cols` columns of a matrix b.
struct FewRows {
  const float* a;
  std::int64_t a_stride;
  const float* b;
  std::int64_t b_stride;  ///< between its rows, or its columns if it is stored transposed
  std::int64_t rows, cols, depth;
  float* sums;  ///< the result, (rows, cols)
  std::int64_t sums_stride;
};

struct FewRowsTable {
  /// Sums each element's terms in their order, as the micro-kernel of the matrix product does.
  void (*by_rows)(const FewRows& product);
  /// For a transposed b. The order of an element's terms depends on `depth` alone.
  void (*by_columns)(const FewRows& product);
};

[[nodiscard]] const FewRowsTable& few_rows_table();

}  // namespace spiraltorch::cpu
