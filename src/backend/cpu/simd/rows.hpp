// Row-wise kernels, in one version per instruction set. They compute in double and round once,
// except for the float32 exponential of softmax. A row's result does not depend on other rows.
#pragma once

#include <cstdint>

namespace spiraltorch::cpu {

/// A job on contiguous rows. Pointers that a kernel does not use are null.
struct RowJob {
  std::int64_t rows = 0;
  std::int64_t cols = 0;
  const float* x = nullptr;
  const float* other = nullptr;   ///< in x's shape: a gradient, or a target
  const float* weight = nullptr;  ///< this and `bias` are one row
  const float* bias = nullptr;
  float* out = nullptr;           ///< in x's shape; null if it is not wanted
  double* results = nullptr;      ///< one for each row
  double* column_sums = nullptr;  ///< two rows, to which the kernel adds
  double number = 0.0;
  /// One factor for each row and one for each column. Both lists end with `kFactorPadding` zeros.
  const double* row_factors = nullptr;
  const double* column_factors = nullptr;
  static constexpr std::int64_t kFactorPadding = 64;

  /// The rows [begin, end) of the job.
  [[nodiscard]] RowJob part(std::int64_t begin, std::int64_t end) const {
    RowJob some = *this;
    some.rows = end - begin;
    some.x += begin * cols;
    if (other != nullptr) some.other += begin * cols;
    if (out != nullptr) some.out += begin * cols;
    if (results != nullptr) some.results += begin;
    if (row_factors != nullptr) some.row_factors += begin;
    return some;
  }
};

using RowKernel = void (*)(const RowJob&);

struct RowsTable {
  RowKernel sum, sum_squares, max, min;  ///< write `results`; max and min propagate NaN
  RowKernel softmax, log_softmax;
  RowKernel softmax_grad, log_softmax_grad;  ///< x is the result, and `other` its gradient
  /// Writes the loss against the distribution `other` to `results`, and the loss's gradient times
  /// `number` to `out`.
  RowKernel cross_entropy;
  /// The same with the label smoothing `number`, and the factors of rows and columns as weights. A
  /// row whose factor is 0 has zeros as loss and gradient, whatever its logits are.
  RowKernel weighted_entropy;
  RowKernel layer_norm;       ///< `number` is ε
  RowKernel layer_norm_grad;  ///< `column_sums`: the gradients of the weight and of the bias
  /// Writes rows×cols at `from` as cols×rows at `to`.
  void (*transpose)(const float* from, std::int64_t from_stride, std::int64_t rows,
                    std::int64_t cols, float* to, std::int64_t to_stride);
};

[[nodiscard]] const RowsTable& rows_table();

/// Runs a job in parallel. The job must have no `column_sums`.
void spread_rows(RowKernel kernel, const RowJob& job);

}  // namespace spiraltorch::cpu
