// Kernels that treat each row by itself, in one version per instruction set. They compute in double
// and round once, but for the float32 exponential of softmax. A row's result does not depend on
// the other rows of a job.
#pragma once

#include <cstdint>

namespace spiraltorch::cpu {

/// Contiguous rows. What a kernel does not use is null.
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

  /// The rows [begin, end) of the job.
  [[nodiscard]] RowJob part(std::int64_t begin, std::int64_t end) const {
    RowJob some = *this;
    some.rows = end - begin;
    some.x += begin * cols;
    if (other != nullptr) some.other += begin * cols;
    if (out != nullptr) some.out += begin * cols;
    if (results != nullptr) some.results += begin;
    return some;
  }
};

using RowKernel = void (*)(const RowJob&);

struct RowsTable {
  RowKernel sum, sum_squares, max, min;  ///< to `results`; an extremum is NaN if an element is
  RowKernel softmax, log_softmax;
  RowKernel softmax_grad, log_softmax_grad;  ///< x is the result, and `other` its gradient
  /// `results`: the loss against the distribution `other`; `out`: its gradient times `number`.
  RowKernel cross_entropy;
  RowKernel layer_norm;       ///< `number` is ε
  RowKernel layer_norm_grad;  ///< `column_sums`: the gradients of the weight and of the bias
  /// Writes rows×cols at `from` as cols×rows at `to`.
  void (*transpose)(const float* from, std::int64_t from_stride, std::int64_t rows,
                    std::int64_t cols, float* to, std::int64_t to_stride);
};

[[nodiscard]] const RowsTable& rows_table();

/// Runs a job on threads. It has no `column_sums`.
void spread_rows(RowKernel kernel, const RowJob& job);

}  // namespace spiraltorch::cpu
