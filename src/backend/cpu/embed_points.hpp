#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <limits>
#include <vector>

#include "backend/cpu/cpu.hpp"
#include "backend/cpu/simd/embed_ranks.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// An embedding's points in the layout that the ranking kernel reads. Sources that include this are
// compiled without fused multiply-add, so that distances compare the same on every machine.
namespace spiraltorch::cpu {

inline constexpr double kFloatEps = 0x1p-24;  // float32's unit roundoff
// The longest sum for which the bounds on rounding errors hold.
inline constexpr std::int64_t kMostTerms = 1 << 20;
inline constexpr std::int64_t kScreenedTileBytes = 98304;  // size of a tile's coordinates

/// The number of nodes in a tile of the float32 filter: a multiple of kTilePad.
[[nodiscard]] inline std::int64_t screened_tile(std::int64_t terms) {
  return std::clamp(kScreenedTileBytes / 4 / terms / kTilePad * kTilePad, kTilePad, kTileMost);
}

template <class T>
[[nodiscard]] T rounded_up(double x) {
  return std::nextafter(static_cast<T>(x), std::numeric_limits<T>::infinity());
}
template <class T>
[[nodiscard]] T rounded_down(double x) {
  return std::nextafter(static_cast<T>(x), -std::numeric_limits<T>::infinity());
}

/// Squared length of a row, summed in order of the coordinates.
template <class T>
[[nodiscard]] double square_of(const T* row, std::int64_t dim) {
  double sum = 0.0;
  for (std::int64_t j = 0; j < dim; ++j) {
    const double v = row[j];
    sum += v * v;
  }
  return sum;
}

/// Returns the squared Euclidean distance of two rows, summed in coordinate order.
template <class A, class B>
[[nodiscard]] double square_between(const A* a, const B* b, std::int64_t dim) {
  double sum = 0.0;
  for (std::int64_t j = 0; j < dim; ++j) {
    const double apart = static_cast<double>(a[j]) - static_cast<double>(b[j]);
    sum += apart * apart;
  }
  return sum;
}

/// The table in column-major float32 for the vectorised filter, and each node's exact norm terms.
template <class T>
struct EmbedPoints {
  const T* table;
  std::int64_t nodes, dim, stride;
  std::vector<double> gaps;     // 1 − |v|²
  std::vector<float> screened;  // coordinates, then |v|²
  double most_square = 0.0;     // the largest |v|²

  explicit EmbedPoints(const KernelOperand& x)
      : table(data<const T>(x)),
        nodes(x.rows),
        dim(x.cols),
        stride((nodes + kTilePad - 1) / kTilePad * kTilePad),
        gaps(static_cast<std::size_t>(nodes)),
        screened(static_cast<std::size_t>(stride * (dim + 1)), 0.0F) {
    parallel_for(nodes, kParallelGrain / std::max<std::int64_t>(1, dim) + 1,
                 [this](std::int64_t begin, std::int64_t end) {
                   for (std::int64_t i = begin; i < end; ++i) put(i);
                 });
    for (const double gap : gaps) most_square = std::max(most_square, 1.0 - gap);
    float* squares = screened.data() + stride * dim;  // padding never passes the filter
    std::fill(squares + nodes, squares + stride, std::numeric_limits<float>::infinity());
  }

  [[nodiscard]] const T* row(std::int64_t i) const { return table + i * dim; }

  /// Returns the sort key |u−v|²/(1−|v|²), which increases with the distance of v from u.
  [[nodiscard]] double order(std::int64_t u, std::int64_t v) const {
    return square_between(row(u), row(v), dim) / gaps[static_cast<std::size_t>(v)];
  }

  /// Writes the float32 filter's weights for query u (eight queries are interleaved) and returns
  /// its threshold. The key of v is below f only if |u|² − f + (1+f)|v|² − 2⟨u,v⟩ < 0.
  /// The threshold allows for rounding. A float sum of n terms errs by at most n·eps/(1 − n·eps)
  /// times the sum of their magnitudes, 2|u||v| + (1+f)|v|². Here n = dim + 1, plus one or two
  /// roundings of each factor. Rounding f and the key of v adds at most (dim + 8)·2⁻⁵¹·(1 + f), and
  /// underflow adds far less than 1e-30.
  float screen(std::int64_t u, double f, float* weights) const {
    const T* x = row(u);
    for (std::int64_t j = 0; j < dim; ++j) {
      weights[j * kScreened] = static_cast<float>(-2.0 * static_cast<double>(x[j]));
    }
    weights[dim * kScreened] = static_cast<float>(1.0 + f);
    if (dim > kMostTerms) return std::numeric_limits<float>::infinity();
    const double square = square_of(x, dim);
    const auto terms = static_cast<double>(dim);
    const double size = 2.0 * std::sqrt(square * most_square) + (1 + f) * most_square;
    const double slack =
        1.1 * (terms + 12.0) * kFloatEps * size + (terms + 8.0) * 0x1p-51 * (1.0 + f) + 1e-30;
    return rounded_up<float>(f - square + slack);
  }

 private:
  void put(std::int64_t i) {
    const T* x = row(i);
    for (std::int64_t j = 0; j < dim; ++j) {
      screened[static_cast<std::size_t>(j * stride + i)] = static_cast<float>(x[j]);
    }
    const double square = square_of(x, dim);
    gaps[static_cast<std::size_t>(i)] = 1.0 - square;
    screened[static_cast<std::size_t>(dim * stride + i)] = static_cast<float>(square);
  }
};

}  // namespace spiraltorch::cpu
