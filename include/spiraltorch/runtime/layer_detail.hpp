// Fused CPU kernels of hyperbolic layers, for bindings to other tensor libraries.
#pragma once

#include <array>
#include <cstdint>

#include "spiraltorch/base/api.hpp"

/// Not part of the stable API: the caller checks all shapes and allocates all results. A point of
/// the hyperboloid of curvature −`kappa` has its time coordinate first. Only `are_on_hyperboloid`
/// reads that coordinate. No result depends on the number of threads.
///
/// A kernel whose name ends in `_gradient` returns the gradient with respect to log `kappa`. The
/// gradient with respect to an input's spatial coordinates may have one more column, for the time
/// coordinate, which the kernel sets to 0.
namespace spiraltorch::detail {

/// A matrix whose rows are contiguous.
template <class T>
struct Rows {
  T* data = nullptr;
  std::int64_t rows = 0;
  std::int64_t cols = 0;
  std::int64_t stride = 0;

  [[nodiscard]] T* row(std::int64_t i) const { return data + i * stride; }
  /// Returns the last `count` columns: the spatial coordinates, whether or not a time coordinate
  /// precedes them.
  [[nodiscard]] Rows last(std::int64_t count) const {
    return {data + (cols - count), rows, count, stride};
  }
  /// Returns the spatial coordinates of points, which are all columns but the first.
  [[nodiscard]] Rows space() const { return last(cols - 1); }
};
using FloatRows = Rows<float>;

/// The gradients of a layer that has a scalar weight.
struct ScalarGradients {
  double grad_log_kappa = 0.0;
  double grad_weight = 0.0;
};

// Layers that process each point independently

/// Arguments of `lift`, which makes points whose spatial coordinates are `space`, plus `bias` if
/// that is given. It may also either add the outer product of `column` and `row`, or apply a ReLU.
struct LiftCall {
  FloatRows space;
  double kappa = 1.0;
  bool relu = false;
  const float* bias = nullptr;
  const float* column = nullptr;
  const float* row = nullptr;
};

/// The outputs of `lift_gradient`. Each is required if the call has the corresponding operand.
/// `grad_space` may alias the call's `space`.
struct LiftGradients {
  FloatRows grad_space;
  float* grad_bias = nullptr;
  float* grad_column = nullptr;
  float* grad_row = nullptr;
};

/// Arguments of `layer_norm`, which makes points whose spatial coordinates are the layer norm of
/// `space`.
struct LayerNormCall {
  FloatRows space;
  double kappa = 1.0;
  double eps = 0.0;
  const float* weight = nullptr;  ///< may be null, like `bias`
  const float* bias = nullptr;
};

/// Arguments of `expmap`, the exponential map at the origin of features whose norm is clipped to
/// `max_norm`.
struct ExpmapCall {
  FloatRows features;
  double kappa = 1.0;
  double max_norm = 1.0;
  double rim = 0.0;  ///< the ball's clipping radius, or 0 for the hyperboloid
};

/// Arguments of `attention_rows`, which makes points from the spatial coordinates of attention's
/// operands, laid out as (sequences, tokens, heads). It multiplies each point's time coordinate by
/// `time_factor`, and its spatial coordinates by `space_factor`.
struct AttentionCall {
  FloatRows space;
  double kappa = 1.0;
  double time_factor = 1.0;
  double space_factor = 1.0;
  std::int64_t heads = 1;
  std::int64_t tokens = 1;
  bool subtracts_first = false;  ///< subtracts the first token's point from every token's
};

struct RowLayerKernels {
  /// Returns whether each time coordinate is within the relative `tolerance` of the value that the
  /// spatial coordinates imply.
  bool (*are_on_hyperboloid)(FloatRows points, double kappa, double tolerance);
  /// Returns the largest norm of a row, or NaN if a row contains NaN.
  double (*largest_norm)(FloatRows rows);
  /// Writes the points. `copy`, unless it is null, also receives their spatial coordinates.
  void (*lift)(const LiftCall& call, FloatRows points, FloatRows copy);
  double (*lift_gradient)(const LiftCall& call, FloatRows grad_output, const LiftGradients& out);
  void (*layer_norm)(const LayerNormCall& call, FloatRows points);
  double (*layer_norm_gradient)(const LayerNormCall& call, FloatRows grad_output,
                                FloatRows grad_space, float* grad_weight, float* grad_bias);
  void (*expmap)(const ExpmapCall& call, FloatRows points);
  double (*expmap_gradient)(const ExpmapCall& call, FloatRows grad_output, FloatRows grad_features);
  void (*attention_rows)(const AttentionCall& call, FloatRows result);
  /// The backward pass of `attention_rows`. If the call's two factors are −g and g, the returned
  /// `grad_weight` is the gradient with respect to g.
  ScalarGradients (*attention_rows_gradient)(const AttentionCall& call, FloatRows grad_output,
                                             FloatRows grad_space);
};

// Layers that compute signed distances from hyperplanes

/// How an input row of norm n maps to a point at curvature −1.
enum class RowMap : std::uint8_t {
  linear,   ///< the point's spatial coordinates are √κ·`unit` times the row
  ball,     ///< the row is a point of the ball, clipped at the radius `limit`
  clipped,  ///< the point has the radius √κ·`unit`·min(n, `limit`), as in `HyperbolicHead`
};

/// The number of scratch doubles per row and per hyperplane. The hyperplane kernels store
/// intermediate results in them.
inline constexpr std::int64_t kHyperplaneSaved = 4;

/// A logit is a point's signed distance from a hyperplane, times the norm of the hyperplane's
/// normal and `gain`·κ^`gain_power`. With `RowMap::clipped` it is also multiplied by max(1, the
/// row's root mean square), and divided by the typical distance of a clipped point.
struct HyperplaneCall {
  double kappa = 1.0;
  RowMap map = RowMap::linear;
  double unit = 1.0;
  double limit = 0.0;
  double offset_unit = 1.0;  ///< a hyperplane is √κ·`offset_unit`·offset from the origin
  double gain = 1.0;
  double gain_power = 0.0;
  const float* offsets = nullptr;  ///< null for hyperplanes through the origin
  /// Whether `offsets` has biases b. A hyperplane with the normal z is then at the distance a with
  /// sinh a = −√κ·`offset_unit`·b/‖z‖, or at 0 if z is zero.
  bool is_bias = false;
  double* saved = nullptr;
};

/// The operands and the result of the product of the inputs with the hyperplanes' normals. T is
/// double where float would lose digits.
template <class T>
struct HyperplaneMatrices {
  Rows<T> x;
  Rows<T> normals;
  Rows<T> products;  ///< x·normalsᵀ, which the forward pass replaces by the distances
};

/// The outputs of `logits_gradient`. The gradient with respect to x is `grad_x` + weighted·normals,
/// and with respect to the normals it is `grad_normals` + weightedᵀ·x. Null members are not
/// written.
template <class T>
struct HyperplaneGradients {
  Rows<T> weighted;  ///< may alias the distances
  Rows<T> grad_x;
  Rows<T> grad_normals;
  float* grad_offsets = nullptr;
};

template <class T>
struct LogitKernels {
  /// Writes the logits. Rounding errors are proportional to the maximum of t·cosh(a), over the
  /// points' time coordinates t and the hyperplanes' distances a from the origin. If that maximum
  /// exceeds `limit`, the kernel stops and returns false.
  bool (*logits)(const HyperplaneCall& call, const HyperplaneMatrices<T>& in, FloatRows logits,
                 double limit);
  double (*logits_gradient)(const HyperplaneCall& call, const HyperplaneMatrices<T>& in,
                            FloatRows grad_output, const HyperplaneGradients<T>& out);
};

/// Arguments of `ball_point`, which finds the points of the ball that have these signed distances
/// from the coordinate hyperplanes, at curvature −1 (Shimizu et al. 2021).
struct BallPointCall {
  FloatRows distances;  ///< the forward pass replaces them by their sinh
  double kappa = 1.0;
  double rim = 0.0;
};

/// Arguments of `head`, which computes the logits scale[c]·gain·asinh(products[r, c]·factor +
/// time·shift[c]) of a classifier of Euclidean `features`, whose row r has the norm n.
///
/// With clipping, the row's point has the radius min(n·unit, largest_radius), `factor` is
/// sinh(radius)/n, and `gain` is max(1, the row's root mean square). Without clipping, `factor` is
/// `unit` and `gain` is 1. In both cases `time` is √(1 + (n·factor)²).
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
  double (*ball_point_gradient)(const BallPointCall& call, FloatRows grad_output,
                                FloatRows grad_distances);
  /// Replaces the products by the logits.
  void (*head)(const HeadCall& call, FloatRows products);
};

// Layers that combine several points

/// The windows along one axis of a grid, as in a convolution.
struct WindowAxis {
  std::int64_t length = 1;  ///< the size of the grid along this axis
  std::int64_t size = 1;
  std::int64_t stride = 1;
  std::int64_t padding = 0;
  std::int64_t dilation = 1;

  [[nodiscard]] std::int64_t count() const {
    return (length + 2 * padding - dilation * (size - 1) - 1) / stride + 1;
  }
};

/// Windows over several grids of points, which are stored one after another in row-major order.
/// Every grid has the same windows.
struct WindowCall {
  FloatRows points;
  double kappa = 1.0;
  std::array<WindowAxis, 2> axes;
};

/// Arguments of `residual`, which makes points whose spatial coordinates are `scale` times those of
/// x + weight·y, or of the centroid of x and y with the weights 1 and `weight`.
struct ResidualCall {
  FloatRows x;
  FloatRows y;
  double kappa = 1.0;
  double weight = 1.0;
  double scale = 1.0;
  bool is_centroid = false;
};

/// The number of scratch doubles per point that batch normalisation saves for its backward pass.
inline constexpr std::int64_t kBatchNormSaved = 6;

/// Batch normalisation (Bdeir et al. 2024), in double.
struct BatchNormCall {
  FloatRows points;
  double kappa = 1.0;
  double weight = 1.0;
  const float* bias = nullptr;
  double eps = 0.0;
  bool is_training = true;
  /// Scratch space: `kBatchNormSaved` doubles per point, then one per column of a point, plus 1.
  double* saved = nullptr;
};

/// The running mean (the spatial coordinates of a centroid) and variance (a mean squared distance)
/// of batch normalisation. Training moves them toward those of the batch, and evaluation uses them.
struct RunningStatistics {
  float* mean = nullptr;
  float* variance = nullptr;
  double momentum = 0.0;
};

struct PoolingLayerKernels {
  void (*batch_norm)(const BatchNormCall& call, const RunningStatistics& running, FloatRows result);
  ScalarGradients (*batch_norm_gradient)(const BatchNormCall& call, FloatRows grad_output,
                                         FloatRows grad_points, float* grad_bias);
  /// Computes the centroids (Law et al. 2019) of the windows, in double. `weights` is null, or has
  /// a number for each point.
  void (*centroids)(const WindowCall& call, const float* weights, FloatRows result);
  double (*centroids_gradient)(const WindowCall& call, const float* weights, FloatRows grad_output,
                               FloatRows grad_points, float* grad_weights);
  /// Copies the spatial coordinates, and computes the time coordinate of the concatenation of each
  /// window's points.
  void (*split)(const WindowCall& call, FloatRows space, float* times);
  /// Computes the time coordinates as `split` does, and returns whether `space` already holds the
  /// spatial coordinates.
  bool (*is_split)(const WindowCall& call, FloatRows space, float* times);
  /// The backward pass of `split`. The call's points may lack their time coordinate. `grad_space`
  /// and `grad_points` may both be null.
  double (*split_gradient)(const WindowCall& call, const float* times, const float* grad_times,
                           FloatRows grad_space, FloatRows grad_points);
  void (*residual)(const ResidualCall& call, FloatRows points);
  ScalarGradients (*residual_gradient)(const ResidualCall& call, FloatRows grad_output,
                                       FloatRows grad_x, FloatRows grad_y);
  /// Scales weighted sums of points onto the hyperboloid. An empty sum gives the origin.
  void (*normalize)(FloatRows sums, double kappa, FloatRows points);
  double (*normalize_gradient)(FloatRows sums, double kappa, FloatRows grad_output,
                               FloatRows grad_sums);
};

/// Batch normalisation in the Poincaré ball (Lou et al. 2020), in double. The points have no time
/// coordinate, and the bias and the running mean are tangent vectors at the origin. `norm.saved`
/// has `kBatchNormSaved` doubles per point, then two per column, plus 4.
struct BallBatchNormCall {
  BatchNormCall norm;
  double rim = 0.0;           ///< the clipping radius of the inputs
  double result_rim = 0.0;    ///< that of the results, the bias and the running mean
  bool use_midpoint = false;  ///< whether the gyromidpoint replaces the Fréchet mean
};

struct BallLayerKernels {
  /// Throws `not_converged` if it does not find the Fréchet mean.
  void (*batch_norm)(const BallBatchNormCall& call, const RunningStatistics& running,
                     FloatRows result);
  ScalarGradients (*batch_norm_gradient)(const BallBatchNormCall& call,
                                         const RunningStatistics& running, FloatRows grad_output,
                                         FloatRows grad_points, float* grad_bias);
};

// A convolution with its batch norm, residual and ReLU

/// Arguments of `tangents`, which writes `logmap0` of points of the ball to `space`, and the norm
/// of each window's vectors to `times`. Both count at curvature −1.
struct TangentCall : WindowCall {
  double rim = 0.0;
  FloatRows space;
  float* times = nullptr;
  // Only the backward pass has these.
  const float* grad_times = nullptr;
  FloatRows grad_space;
  FloatRows grad_points;
};

/// The number of rows of `ConvNormCall::terms`.
inline constexpr std::int64_t kConvNormTerms = 7;

/// Arguments of `conv_norm`, which makes points from the products of a convolution. A parameter is
/// a matrix of one row. `products` and `coordinates` are contiguous and may be the same on the
/// hyperboloid. The forward pass fills them in an order that only the backward pass can read.
struct ConvNormCall {
  double kappa = 1.0;
  double rim = 0.0;  ///< the ball's clipping radius, or 0 for the hyperboloid

  FloatRows products;
  const float* times = nullptr;  ///< the result of `split` or `tangents`
  FloatRows bias;                ///< may be null; it counts in `bias_unit`, like `time_weight`
  FloatRows time_weight;         ///< only on the hyperboloid
  FloatRows lengths;             ///< only in the ball: those of the normals
  double bias_unit = 1.0;
  double beta_ratio = 1.0;  ///< scales the tangent vectors of a window

  FloatRows weight;  ///< the batch norm's, or null for none; it counts in `unit`, like `shift`
  FloatRows shift;
  FloatRows running_mean;
  FloatRows running_variance;
  double unit = 1.0;
  double eps = 0.0;
  double momentum = 0.0;
  bool is_training = false;

  FloatRows residual;  ///< points, or null
  double floor = 0.0;  ///< 0 for a ReLU, or else −∞
  FloatRows points;    ///< the result

  FloatRows terms;         ///< receives `kConvNormTerms` numbers for each channel
  FloatRows coordinates;   ///< may be null in evaluation, if no backward pass follows
  float* norms = nullptr;  ///< a number for each pixel, if a backward pass in the ball follows
};

/// The gradients of `conv_norm`. Those of absent operands are null.
struct ConvNormGradientCall : ConvNormCall {
  FloatRows grad_output;
  FloatRows grad_residual;
  FloatRows grad_normalized;  ///< contiguous scratch space, which may be `grad_products`
  FloatRows slopes;           ///< scratch space for two numbers per channel
  FloatRows grad_weight;
  FloatRows grad_shift;
  FloatRows grad_products;
  float* grad_times = nullptr;
  FloatRows grad_bias;
  /// That of `time_weight`, or that of the logarithms of `lengths`, divided by their squares.
  FloatRows grad_planes;
};

struct ConvNormKernels {
  void (*tangents)(const TangentCall& call);
  double (*tangents_gradient)(const TangentCall& call);
  void (*conv_norm)(const ConvNormCall& call);
  double (*conv_norm_gradient)(const ConvNormGradientCall& call);
};

// Kernels for training embedding tables

/// Arguments of `cone`, which computes the angle by which each child lies outside the entailment
/// cone of its parent (Ganea et al. 2018).
struct ConeCall {
  FloatRows parents;  ///< spatial coordinates, or points of the ball
  FloatRows children;
  double kappa = 1.0;
  double aperture = 0.1;
  double rim = 0.0;  ///< the ball's clipping radius, or 0 for the hyperboloid
};

/// Arguments of an in-place step of Riemannian Adam (Bécigneul and Ganea 2019) on the hyperboloid.
/// The step is −`rate`·mean/(√squares + `eps`), so `rate` and `eps` must include the bias
/// corrections.
struct AdamCall {
  FloatRows points;
  FloatRows gradient;
  FloatRows mean;            ///< the first moments, which are tangent vectors
  float* squares = nullptr;  ///< the second moment of each point
  float* largest = nullptr;  ///< the running maximum of `squares` for AMSGrad, or null
  double kappa = 1.0;
  double rate = 0.0;
  double eps = 0.0;
  double beta1 = 0.0;
  double beta2 = 0.0;
  /// The coefficient of the penalty radius²/2, whose gradient is added to that of the loss.
  double weight_decay = 0.0;
};

struct EmbeddingLayerKernels {
  void (*cone)(const ConeCall& call, float* energies);
  double (*cone_gradient)(const ConeCall& call, const float* grad_output, FloatRows grad_parents,
                          FloatRows grad_children);
  void (*adam_step)(const AdamCall& call);
};

/// `GOMP_parallel` of an OpenMP runtime, which calls `region(data)` once on each thread of a team.
using OpenMpParallel = void (*)(void (*region)(void*), void* data, unsigned threads,
                                unsigned flags);

/// A scope in which this thread's parallel work runs on the threads of another library's OpenMP
/// runtime. Those threads spin for milliseconds after that library's last operation, so
/// SpiralTorch's threads would compete with them for cores. With null, SpiralTorch's threads are
/// used.
class SPIRALTORCH_API OpenMpScope {
 public:
  [[nodiscard]] explicit OpenMpScope(OpenMpParallel parallel);
  ~OpenMpScope();
  OpenMpScope(const OpenMpScope&) = delete;
  OpenMpScope& operator=(const OpenMpScope&) = delete;

 private:
  OpenMpParallel before_;
};

/// Returns the kernels for the current instruction set.
[[nodiscard]] SPIRALTORCH_API const RowLayerKernels& row_layer_kernels();
[[nodiscard]] SPIRALTORCH_API const HyperplaneLayerKernels& hyperplane_layer_kernels();
[[nodiscard]] SPIRALTORCH_API const PoolingLayerKernels& pooling_layer_kernels();
[[nodiscard]] SPIRALTORCH_API const BallLayerKernels& ball_layer_kernels();
[[nodiscard]] SPIRALTORCH_API const ConvNormKernels& conv_norm_kernels();
[[nodiscard]] SPIRALTORCH_API const EmbeddingLayerKernels& embedding_layer_kernels();

}  // namespace spiraltorch::detail
