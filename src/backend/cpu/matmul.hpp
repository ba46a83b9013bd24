#pragma once

#include <cstdint>

#include "backend/cpu/allocator.hpp"
#include "backend/cpu/simd/gemm.hpp"

// The matrix product for the kernels that contain one.
namespace spiraltorch::cpu {

/// c (m×n, contiguous) = op(a)·op(b), plus c itself if `accumulate`, plus `bias` (n numbers, or
/// none); with `relu` negative results become 0. Every element is summed in the same order whatever
/// the threads. Subnormal operands and results count as 0.
struct Product {
  MatrixView a;
  MatrixView b;
  float* c;
  std::int64_t m, n, k;
  bool accumulate = false;
  const float* bias = nullptr;
  bool relu = false;
};

void multiply(const Product& product);

/// A constant right operand (k×n), packed once for many products. They equal those of `multiply`
/// for n > 1.
class PackedMatrix {
 public:
  PackedMatrix(const MatrixView& b, std::int64_t k, std::int64_t n);
  /// c (m×n) = a (m×k)·b + bias. Thread-safe.
  void multiply(const float* a, std::int64_t m, const float* bias, float* c) const;

 private:
  const GemmTable& table_;  // its instruction set decides the layout
  Temporary panels_;
  std::int64_t k_, n_;
};

/// A matrix of `cols` columns as it lies, or transposed.
[[nodiscard]] inline MatrixView view_of(const float* data, std::int64_t cols, bool transposed) {
  return {data, transposed ? 1 : cols, transposed ? cols : 1};
}

}  // namespace spiraltorch::cpu
