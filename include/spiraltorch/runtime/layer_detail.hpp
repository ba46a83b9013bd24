// Fused CPU kernels of hyperbolic layers, for bindings to other tensor libraries.
#pragma once

#include <cstdint>

#include "spiraltorch/base/api.hpp"

/// Not part of the stable API: the caller checks all shapes and allocates all results. A point of
/// the hyperboloid of curvature −`kappa` has its time first, which only `are_on_hyperboloid` reads.
/// No result depends on the number of threads.
namespace spiraltorch::detail {

/// A matrix whose rows are contiguous.
struct FloatRows {
  float* data = nullptr;
  std::int64_t rows = 0;
  std::int64_t cols = 0;
  std::int64_t stride = 0;

  [[nodiscard]] float* row(std::int64_t i) const { return data + i * stride; }
  /// Of points, the columns after the time.
  [[nodiscard]] FloatRows space() const { return {data + 1, rows, cols - 1, stride}; }
};

/// The points whose spatial coordinates are `space`, plus the outer product of `column` and `row`
/// if these are given, and then rectified if `relu` is set.
struct LiftCall {
  FloatRows space;
  double kappa = 1.0;
  bool relu = false;
  const float* column = nullptr;
  const float* row = nullptr;
};

/// The logits scale[c]·gains[r]·asinh(products[r, c]·slope[c] + time[r]·shift[c]).
struct LogitsCall {
  FloatRows products;
  const float* time = nullptr;
  const float* gains = nullptr;
  const float* slope = nullptr;
  const float* shift = nullptr;
  const float* scale = nullptr;
};

/// With g = arriving·gains and the derivative a′ of the asinh a:
struct LogitsGradients {
  FloatRows weighted;         ///< g·a′·factor[c]
  const float* factor;        ///< an input
  float* by_time;             ///< Σ g·a′·shift·scale over the classes
  float* by_gains;            ///< Σ arriving·a·scale over the classes
  float* by_scale;            ///< Σ g·a over the rows
  float* weighted_with_time;  ///< Σ weighted·time over the rows
};

/// The logits scale[c]·gain·asinh(products[r, c]·factor + time·shift[c]) of a classifier of
/// Euclidean `features`, whose row r has the norm n.
///
/// With clipping, the row's point has the radius min(n·unit, largest_radius), `factor` is its sinh
/// divided by n, and `gain` is the row's root mean square or 1, whichever is more. Without
/// clipping, `factor` is `unit` and `gain` is 1. In both cases `time` is √(1 + (n·factor)²).
struct HeadCall {
  FloatRows features;
  const float* shift = nullptr;
  const float* scale = nullptr;
  double unit = 1.0;
  bool is_clipped = false;
  double largest_radius = 0.0;
};

struct RowLayerKernels {
  /// Whether each time is within this fraction of the one that the other coordinates imply.
  bool (*are_on_hyperboloid)(FloatRows points, double kappa, double tolerance);
  void (*lift)(const LiftCall& call, FloatRows points);
  /// Returns the gradient by `kappa`. The last two are needed if the call has a `column`.
  double (*lift_gradient)(const LiftCall& call, FloatRows arriving, FloatRows by_space,
                          float* by_column, float* by_row);
  /// Copies the spatial coordinates, and sums their squares.
  void (*split)(FloatRows points, FloatRows space, float* squares);
  void (*split_gradient)(FloatRows space, FloatRows by_space, const float* by_squares,
                         FloatRows by_points);
  void (*logits)(const LogitsCall& call, FloatRows logits);
  void (*logits_gradient)(const LogitsCall& call, FloatRows arriving, const LogitsGradients& out);
  /// Replaces the products by the logits.
  void (*head)(const HeadCall& call, FloatRows products);
};

/// The doubles for each point in which batch normalisation passes results to its gradient.
inline constexpr std::int64_t kBatchNormNotes = 6;

/// Batch normalisation (Bdeir et al. 2024), in double.
struct BatchNormCall {
  FloatRows points;
  double kappa = 1.0;
  double weight = 1.0;
  const float* bias = nullptr;
  double eps = 0.0;
  bool is_training = true;
  /// The centroid's spatial coordinates at curvature −1, the mean squared distance from it, and a
  /// number for the gradient. They are written in training; otherwise the first two are read.
  double* statistics = nullptr;
  double* notes = nullptr;
};

struct BatchNormGradients {
  double by_kappa = 0.0;
  double by_weight = 0.0;
};

/// The centroids (Law et al. 2019) of the same windows in each of several grids, in double.
struct CentroidCall {
  FloatRows points;  ///< grid after grid
  double kappa = 1.0;
  std::int64_t grids = 1;
  const std::int64_t* members = nullptr;  ///< (windows, window_size) rows of a grid; −1 is none
  std::int64_t window_size = 1;
};

struct PoolingLayerKernels {
  void (*batch_norm)(const BatchNormCall& call, FloatRows result);
  BatchNormGradients (*batch_norm_gradient)(const BatchNormCall& call, FloatRows arriving,
                                            FloatRows by_points, float* by_bias);
  void (*centroids)(const CentroidCall& call, FloatRows result);
  /// Returns the gradient by `kappa`.
  double (*centroids_gradient)(const CentroidCall& call, FloatRows arriving, FloatRows by_points);
};

/// The kernels of the current instruction set.
[[nodiscard]] SPIRALTORCH_API const RowLayerKernels& row_layer_kernels();
[[nodiscard]] SPIRALTORCH_API const PoolingLayerKernels& pooling_layer_kernels();

}  // namespace spiraltorch::detail
