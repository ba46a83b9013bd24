// Fused CPU kernels of hyperbolic layers, for bindings to other tensor libraries.
#pragma once

#include <array>
#include <cstdint>

#include "spiraltorch/base/api.hpp"

/// Not part of the stable API: the caller checks all shapes and allocates all results. A point of
/// the hyperboloid of curvature −`kappa` has its time first, which only `are_on_hyperboloid` reads.
/// No result depends on the number of threads.
///
/// A kernel whose name ends in `_gradient` returns the gradient by log `kappa`. The gradient by an
/// input's spatial coordinates may have one more column, the time's, which it sets to 0.
namespace spiraltorch::detail {

/// A matrix whose rows are contiguous.
template <class T>
struct Rows {
  T* data = nullptr;
  std::int64_t rows = 0;
  std::int64_t cols = 0;
  std::int64_t stride = 0;

  [[nodiscard]] T* row(std::int64_t i) const { return data + i * stride; }
  /// The last columns: the spatial coordinates, with or without a time before them.
  [[nodiscard]] Rows last(std::int64_t count) const {
    return {data + (cols - count), rows, count, stride};
  }
  /// Of points, the columns after the time.
  [[nodiscard]] Rows space() const { return last(cols - 1); }
};
using FloatRows = Rows<float>;

/// The gradients of a layer that has a scalar weight.
struct ScalarGradients {
  double by_log_kappa = 0.0;
  double by_weight = 0.0;
};

// Layers that treat each point by itself

/// The points whose spatial coordinates are `space`, plus `bias` if that is given. Either the outer
/// product of `column` and `row` may be added too, or the sum may be rectified.
struct LiftCall {
  FloatRows space;
  double kappa = 1.0;
  bool relu = false;
  const float* bias = nullptr;
  const float* column = nullptr;
  const float* row = nullptr;
};

/// Each is needed if the call has that operand. `by_space` may replace the call's `space`.
struct LiftGradients {
  FloatRows by_space;
  float* by_bias = nullptr;
  float* by_column = nullptr;
  float* by_row = nullptr;
};

/// The points whose spatial coordinates are the layer norm of `space`.
struct LayerNormCall {
  FloatRows space;
  double kappa = 1.0;
  double eps = 0.0;
  const float* weight = nullptr;  ///< may be null, like `bias`
  const float* bias = nullptr;
};

/// The exponential map at the origin, of features whose norm is clipped to `max_norm`.
struct ExpmapCall {
  FloatRows features;
  double kappa = 1.0;
  double max_norm = 1.0;
  double rim = 0.0;  ///< of the ball, or 0 for the hyperboloid
};

/// Points from the spatial coordinates (sequences, tokens, heads) of attention's operands. Their
/// time is multiplied by `time_factor`, and their other coordinates by `space_factor`.
struct AttentionCall {
  FloatRows space;
  double kappa = 1.0;
  double time_factor = 1.0;
  double space_factor = 1.0;
  std::int64_t heads = 1;
  std::int64_t tokens = 1;
  bool subtracts_first = false;  ///< the point of the first token from those of all tokens
};

struct RowLayerKernels {
  /// Whether each time is within this fraction of the one that the other coordinates imply.
  bool (*are_on_hyperboloid)(FloatRows points, double kappa, double tolerance);
  /// NaN if a row has one.
  double (*largest_norm)(FloatRows rows);
  /// `copy`, unless it is null, receives the spatial coordinates too.
  void (*lift)(const LiftCall& call, FloatRows points, FloatRows copy);
  double (*lift_gradient)(const LiftCall& call, FloatRows arriving, const LiftGradients& out);
  void (*layer_norm)(const LayerNormCall& call, FloatRows points);
  double (*layer_norm_gradient)(const LayerNormCall& call, FloatRows arriving, FloatRows by_space,
                                float* by_weight, float* by_bias);
  void (*expmap)(const ExpmapCall& call, FloatRows points);
  double (*expmap_gradient)(const ExpmapCall& call, FloatRows arriving, FloatRows by_features);
  void (*attention_rows)(const AttentionCall& call, FloatRows result);
  /// `by_weight` is the gradient by a gain g, if the factors are −g and g.
  ScalarGradients (*attention_rows_gradient)(const AttentionCall& call, FloatRows arriving,
                                             FloatRows by_space);
};

// Layers of signed distances from hyperplanes

/// How a row of the input, whose norm is n, stands for a point at curvature −1.
enum class RowMap : std::uint8_t {
  linear,   ///< the point's spatial coordinates are √κ·`unit` times the row
  ball,     ///< the row is a point of the ball, which is clipped at the rim `limit`
  clipped,  ///< the point has the radius √κ·`unit`·min(n, `limit`), as in `HyperbolicHead`
};

/// The doubles for each row and for each hyperplane in which these kernels pass results on.
inline constexpr std::int64_t kHyperplaneNotes = 4;

/// A logit is a point's signed distance from a hyperplane, times the norm of the hyperplane's
/// normal and `gain`·κ^`gain_power`. With `RowMap::clipped` it is also multiplied by the row's root
/// mean square or 1, whichever is more, and divided by the typical distance of a clipped point.
struct HyperplaneCall {
  double kappa = 1.0;
  RowMap map = RowMap::linear;
  double unit = 1.0;
  double limit = 0.0;
  double offset_unit = 1.0;  ///< a hyperplane is √κ·`offset_unit`·offset from the origin
  double gain = 1.0;
  double gain_power = 0.0;
  const float* offsets = nullptr;  ///< null for hyperplanes through the origin
  double* notes = nullptr;
};

/// The matrices in the type of the product, which is double where float would lose digits.
template <class T>
struct HyperplaneMatrices {
  Rows<T> x;
  Rows<T> normals;
  Rows<T> products;  ///< x·normalsᵀ, which the forward pass replaces by the distances
};

/// The gradient by x is `by_x` + weighted·normals, and that by the normals `by_normals` +
/// weightedᵀ·x. Those that are null are not written.
template <class T>
struct HyperplaneGradients {
  Rows<T> weighted;  ///< which may replace the distances
  Rows<T> by_x;
  Rows<T> by_normals;
  float* by_offsets = nullptr;
};

template <class T>
struct LogitKernels {
  /// Rounding errors are proportional to the largest product of a point's time and the cosh of a
  /// hyperplane's distance from the origin. If that exceeds `limit`, it stops and returns false.
  bool (*logits)(const HyperplaneCall& call, const HyperplaneMatrices<T>& in, FloatRows logits,
                 double limit);
  double (*logits_gradient)(const HyperplaneCall& call, const HyperplaneMatrices<T>& in,
                            FloatRows arriving, const HyperplaneGradients<T>& out);
};

/// The points of the ball that have these signed distances from the coordinate hyperplanes, at
/// curvature −1 (Shimizu et al. 2021).
struct BallPointCall {
  FloatRows distances;  ///< which the forward pass replaces by their sinh
  double kappa = 1.0;
  double rim = 0.0;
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

struct HyperplaneLayerKernels {
  LogitKernels<float> narrow;
  LogitKernels<double> wide;
  void (*ball_point)(const BallPointCall& call, FloatRows points);
  double (*ball_point_gradient)(const BallPointCall& call, FloatRows arriving,
                                FloatRows by_distances);
  /// Replaces the products by the logits.
  void (*head)(const HeadCall& call, FloatRows products);
};

// Layers that combine several points

/// The windows along one axis of a grid, as in a convolution.
struct WindowAxis {
  std::int64_t length = 1;  ///< of the grid
  std::int64_t size = 1;
  std::int64_t stride = 1;
  std::int64_t padding = 0;
  std::int64_t dilation = 1;

  [[nodiscard]] std::int64_t count() const {
    return (length + 2 * padding - dilation * (size - 1) - 1) / stride + 1;
  }
};

/// The same windows in each of several grids of points, which follow each other row by row.
struct WindowCall {
  FloatRows points;
  double kappa = 1.0;
  std::array<WindowAxis, 2> axes;
};

/// The points whose spatial coordinates are `scale` times x + weight·y, or times those of the
/// centroid with the weights 1 and `weight`.
struct ResidualCall {
  FloatRows x;
  FloatRows y;
  double kappa = 1.0;
  double weight = 1.0;
  double scale = 1.0;
  bool is_centroid = false;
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
  double* notes = nullptr;  ///< for each point, and then as many as a point has columns, plus 1
};

/// The spatial coordinates of a centroid and a mean squared distance. In training, batch
/// normalisation moves them toward those of the batch, and otherwise it uses them.
struct RunningStatistics {
  float* mean = nullptr;
  float* variance = nullptr;
  double momentum = 0.0;
};

struct PoolingLayerKernels {
  void (*batch_norm)(const BatchNormCall& call, const RunningStatistics& running, FloatRows result);
  ScalarGradients (*batch_norm_gradient)(const BatchNormCall& call, FloatRows arriving,
                                         FloatRows by_points, float* by_bias);
  /// The centroids (Law et al. 2019) of the windows, in double. `weights` is null, or has a number
  /// for each point.
  void (*centroids)(const WindowCall& call, const float* weights, FloatRows result);
  double (*centroids_gradient)(const WindowCall& call, const float* weights, FloatRows arriving,
                               FloatRows by_points, float* by_weights);
  /// Copies the spatial coordinates, and finds the time of each window's concatenation.
  void (*split)(const WindowCall& call, FloatRows space, float* times);
  /// Finds the same times, and returns whether `space` has these coordinates already.
  bool (*is_split)(const WindowCall& call, FloatRows space, float* times);
  /// The call's points may lack their time. `by_space` and `by_points` may both be null.
  double (*split_gradient)(const WindowCall& call, const float* times, const float* by_times,
                           FloatRows by_space, FloatRows by_points);
  void (*residual)(const ResidualCall& call, FloatRows points);
  ScalarGradients (*residual_gradient)(const ResidualCall& call, FloatRows arriving, FloatRows by_x,
                                       FloatRows by_y);
  /// Scales weighted sums of points onto the hyperboloid. An empty sum gives the origin.
  void (*normalize)(FloatRows sums, double kappa, FloatRows points);
  double (*normalize_gradient)(FloatRows sums, double kappa, FloatRows arriving, FloatRows by_sums);
};

// Training tables of points

/// The angle by which each child lies outside the entailment cone of its parent (Ganea et al.
/// 2018).
struct ConeCall {
  FloatRows parents;  ///< spatial coordinates, or points of the ball
  FloatRows children;
  double kappa = 1.0;
  double aperture = 0.1;
  double rim = 0.0;  ///< of the ball, or 0 for the hyperboloid
};

/// A step of Riemannian Adam (Bécigneul and Ganea 2019) on the hyperboloid, in place. It follows
/// −`rate`·mean/(√squares + `eps`), so these two numbers include the corrections of the bias.
struct AdamCall {
  FloatRows points;
  FloatRows gradient;
  FloatRows mean;            ///< the first moments, which are tangent vectors
  float* squares = nullptr;  ///< the second moment of each point
  float* largest = nullptr;  ///< its maximum so far for AMSGrad, or null
  double kappa = 1.0;
  double rate = 0.0;
  double eps = 0.0;
  double beta1 = 0.0;
  double beta2 = 0.0;
  double weight_decay = 0.0;  ///< adds the gradient of this multiple of half the squared radius
};

struct EmbeddingLayerKernels {
  void (*cone)(const ConeCall& call, float* energies);
  double (*cone_gradient)(const ConeCall& call, const float* arriving, FloatRows by_parents,
                          FloatRows by_children);
  void (*adam_step)(const AdamCall& call);
};

/// `GOMP_parallel` of an OpenMP runtime, which calls `region(data)` once on each thread of a team.
using OpenMpParallel = void (*)(void (*region)(void*), void* data, unsigned threads,
                                unsigned flags);

/// While it lives, this thread's parallel work runs on that runtime's threads. They spin for
/// milliseconds after the other library's last operation, so ours would have to share their cores.
/// Null keeps our own threads.
class SPIRALTORCH_API OpenMpScope {
 public:
  [[nodiscard]] explicit OpenMpScope(OpenMpParallel parallel);
  ~OpenMpScope();
  OpenMpScope(const OpenMpScope&) = delete;
  OpenMpScope& operator=(const OpenMpScope&) = delete;

 private:
  OpenMpParallel before_;
};

/// The kernels of the current instruction set.
[[nodiscard]] SPIRALTORCH_API const RowLayerKernels& row_layer_kernels();
[[nodiscard]] SPIRALTORCH_API const HyperplaneLayerKernels& hyperplane_layer_kernels();
[[nodiscard]] SPIRALTORCH_API const PoolingLayerKernels& pooling_layer_kernels();
[[nodiscard]] SPIRALTORCH_API const EmbeddingLayerKernels& embedding_layer_kernels();

}  // namespace spiraltorch::detail
