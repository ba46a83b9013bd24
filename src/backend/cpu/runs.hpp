// Applies the elementwise kernels to contiguous runs. The result may replace the first operand.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

#include "backend/cpu/simd/elementwise.hpp"

namespace spiraltorch::cpu {

inline constexpr std::array<float, 2> kNoRunParams{};

inline void apply_to_run(BinaryOp op, const float* a, const float* b, float* out, std::int64_t n) {
  elementwise_table().binary[static_cast<std::size_t>(op)](
      {a, 1, b, 1, out, n, kNoRunParams.data(), false});
}

inline void apply_to_run(UnaryOp op, const float* a, float* out, std::int64_t n) {
  elementwise_table().unary[static_cast<std::size_t>(op)](
      {a, 1, nullptr, 0, out, n, kNoRunParams.data(), false});
}

/// Combines the first n elements of at least one row, which lie `stride` apart, as by `maximum`.
inline void fold_rows(BinaryOp op, const float* x, std::int64_t rows, std::int64_t stride,
                      float* out, std::int64_t n) {
  std::copy_n(x, n, out);
  for (std::int64_t i = 1; i < rows; ++i) apply_to_run(op, out, x + i * stride, out, n);
}

}  // namespace spiraltorch::cpu
