#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

// The classifier's SIMD kernels on rows of `dim` numbers, one version per instruction set.
namespace spiraltorch::classify {

/// `dim` and the score buffers are multiples of this length, twice the widest SIMD vector.
inline constexpr std::size_t kStride = 32;
[[nodiscard]] constexpr std::size_t padded(std::size_t count) {
  return (count + kStride - 1) / kStride * kStride;
}

using Half = std::uint16_t;

/// A row's index and its weight.
struct Term {
  std::uint32_t row;
  float weight;
};

/// Rows trained by Adagrad (Duchi, Hazan, Singer 2011), with one sum of squared gradients per row.
struct Descent {
  float* rows;
  float* squares;
  std::size_t dim;
  float rate;
};

template <class T>
struct RowKernels {
  /// out = the sum of the terms.
  void (*sum)(const T* rows, std::size_t dim, std::span<const Term> terms, float* out);
  /// out[i] = rows[i]·x.
  void (*dots)(const T* rows, std::size_t dim, const float* x, std::span<float> out);
};

struct Kernels {
  RowKernels<float> floats;
  RowKernels<Half> halves;
  /// Takes one step for each term in turn. A term's gradient is its weight times `direction`.
  void (*descend)(const Descent& descent, std::span<const Term> terms, const float* direction);
  /// Softmax of `factor` times the scores, in place; they need room for `padded(count)`. Returns
  /// the index of the first maximum.
  std::size_t (*softmax)(float* scores, std::size_t count, float factor);
  /// Divides the scores by √(1 + damping·lead), where lead is their maximum minus their mean. The
  /// buffer needs room for `padded(count)` scores.
  void (*damp)(float* scores, std::size_t count, float damping);
  /// Converts to half precision, saturating on overflow.
  void (*narrow)(std::span<const float> from, Half* to);
};

[[nodiscard]] const Kernels& kernels();

}  // namespace spiraltorch::classify
