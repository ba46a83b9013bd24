// The vector kernels of integrated gradients. They store float32 and compute in double.
#pragma once

#include <array>
#include <cstddef>
#include <span>

namespace spiraltorch::zspace {

/// The relative rounding error of a model's float32 results.
constexpr double kModelRounding = 4e-7;

/// The straight line between two points of `size` coordinates.
struct Line {
  const float* from;
  const float* to;
  std::size_t size;
};

/// A three-point quadrature of a gradient over a piece of a line.
struct Quadrature {
  Line line;
  std::array<const float*, 3> gradients;  ///< at the nodes
  std::array<double, 3> weights;
  double tolerance;
  float* shares;  ///< receives each coordinate's attribution
  float* errors;  ///< receives the square of its estimated error, relative to the tolerance
};

/// The kernels, in one version for each instruction set.
struct PieceSums {
  /// Writes the point at a fraction of the line. A coordinate that is equal at both ends keeps its
  /// value.
  void (*interpolate)(const Line& line, double position, float* out);
  /// Returns the derivative along the line at each node.
  std::array<double, 3> (*integrate)(const Quadrature& job);
  void (*add)(std::span<const float> terms, double* sums);
};

[[nodiscard]] const PieceSums& piece_sums();

}  // namespace spiraltorch::zspace
