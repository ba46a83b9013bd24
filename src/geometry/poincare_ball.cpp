#include "spiraltorch/geometry/poincare_ball.hpp"

#include <algorithm>
#include <array>
#include <cmath>

#include "base/checks.hpp"
#include "geometry/gradient.hpp"
#include "geometry/operands.hpp"
#include "ops/launch.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/geometry/manifold.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "tensor/deferred_checks.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch {
namespace {

using detail::operand_of;
using geometry::Operands;
using geometry::PointRows;
using geometry::points_of;
using geometry::space_of;

// A constant where a gradient is asked for would be silently wrong.
void refuse_tracked(std::string_view op, Operands operands) {
  require(
      !is_recorded(operands), Errc::unsupported, op,
      "operands: got a tracked tensor, expected constants (detach, or no_grad): the result is a "
      "number");
}

// Runs a row-wise operation. Its result has the points' columns, unless `out_cols` is given.
Tensor run_rows(const geometry::RowCall& call, const PointRows& operands,
                std::int64_t out_cols = 0) {
  const auto [rows, cols] = operands.shape;
  Tensor out = Tensor::empty(rows, out_cols != 0 ? out_cols : cols, operands.matrices[0].device());
  std::vector<KernelOperand> in;
  for (const Tensor& x : operands.matrices) in.push_back(geometry::repeated(x, rows));
  const KernelOperand result = operand_of(out);
  // Of the others none reads `squared`.
  launch(call.op, in, {&result, 1}, BallDistCall{call.ball, call.squared});
  return operands.unfolded(geometry::record_rows(std::move(out), call, operands.matrices));
}

Tensor run(const geometry::RowCall& call, Operands operands, std::int64_t out_cols = 0) {
  return run_rows(call, PointRows(call.name, operands), out_cols);
}

// The column of weights, checked; scaled to a largest one of 1, so that none overflows float32.
struct WeightColumn {
  Tensor column;
  double scale = 1.0;
  std::optional<Tensor> divisor{};  // in place of the scale, if the host has not read the weights
};

// Returns the weights divided by the largest one, and that weight's reciprocal.
std::pair<std::vector<double>, double> scaled_weights(std::string_view op, const Weights& weights,
                                                      std::int64_t rows) {
  auto values = geometry::checked_weights(op, weights, rows);
  const double largest = values.empty() ? 0.0 : *std::ranges::max_element(values);
  require(largest > 0, Errc::invalid_value, op, "weights: got all 0, expected a positive sum");
  for (double& w : values) w /= largest;
  return {std::move(values), 1.0 / largest};
}

// Valid weights that are on the GPU of `x` stay there. Nothing for others, whose error the host
// finds.
std::optional<WeightColumn> device_weight_column(std::string_view op, const Weights& weights,
                                                 const Tensor& x) {
  const auto* given = std::get_if<Tensor>(&weights);
  if (given == nullptr || x.device().is_cpu() || given->device() != x.device() || x.size() == 0 ||
      given->shape() != Shape{x.rows(), 1}) {
    return {};
  }
  const Tensor column = given->detach(), largest = column.max();
  if (detail::DeferredChecks::defers(column)) {
    const Tensor scaled = column.div(largest);
    const Tensor copy = column.clone();
    // The root is NaN if a weight is negative or not finite, or if all are 0.
    const Tensor probe = column.div(largest.abs()).sqrt();
    detail::check_if_non_finite(probe, [op, copy] { (void)scaled_weights(op, copy, copy.rows()); });
    return WeightColumn{scaled, 1.0, largest};
  }
  const auto range = Tensor::cat_rows({column.min(), largest}).data();  // NaN if a weight is
  // A GPU may flush subnormal numbers, and divide through a reciprocal.
  if (!(range[0] >= 0 && range[1] > 0x1p-60F && range[1] < 0x1p60F)) return {};
  return WeightColumn{column.div(largest), 1.0 / static_cast<double>(range[1])};
}

WeightColumn weight_column(std::string_view op, const Weights& weights, const Tensor& x) {
  detail::check_matrices(op, x);
  if (std::holds_alternative<std::monostate>(weights)) {
    return {Tensor::ones(x.rows(), 1, {.requires_grad = false, .device = x.device()})};
  }
  if (auto column = device_weight_column(op, weights, x)) return std::move(*column);
  const auto [values, scale] = scaled_weights(op, weights, x.rows());
  return {Tensor(x.rows(), 1, std::span<const double>(values),
                 {.requires_grad = false, .device = x.device()}),
          scale};
}

double product_distance(std::string_view op, const Tensor& x, const Tensor& y,
                        const PoincareBall& ball) {
  refuse_tracked(op, {&x, &y});
  if (const auto gpu = detail::gpu_to_follow(op, {&x, &y})) {
    return product_distance(op, x.to(*gpu), y.to(*gpu), ball);
  }
  detail::check_same_sizes(op, "other", y.sizes(), x.sizes());
  const auto count = static_cast<std::size_t>(x.rows());
  const auto buffer = Buffer::allocate(x.device(), count * sizeof(double));
  ops::run(OpId::ball_dist, {operand_of(x), operand_of(y)},
           operand(*buffer, {x.rows(), 1}, ElementType::f64),
           BallDistCall{.ball = space_of(ball), .squared = true});
  std::vector<double> squares(count);
  download(*buffer, 0, squares.data(), count * sizeof(double));
  double sum = 0.0;
  for (const double d : squares) sum += d;
  return std::sqrt(sum);
}

}  // namespace

void check_curvature(std::string_view op, double curvature) {
  const double kappa = -curvature;
  if (std::isfinite(curvature) && kappa >= kMinKappa && kappa <= kMaxKappa) return;
  fail(Errc::curvature, op,
       text("curvature: got ", curvature, ", expected a number in [-1e12, -1e-12]"));
}

PoincareBall::PoincareBall(double curvature, double rim) : curvature_(curvature), rim_(rim) {
  check_curvature("PoincareBall", curvature);
  if (rim > 0.0 && rim <= kWidestRim) return;
  fail(Errc::invalid_value, "PoincareBall",
       text("rim: got ", rim, ", expected a number above 0 and at most ", kWidestRim,
            ", where float32 ends"));
}

double PoincareBall::radius() const noexcept { return 1.0 / std::sqrt(-curvature_); }

std::string PoincareBall::repr() const {
  return text("PoincareBall(curvature=", curvature_, shown_rim(*this), ")");
}

Tensor PoincareBall::project(const Tensor& x) const {
  return points_of(*this, run({OpId::ball_project, "project", space_of(*this)}, {&x}));
}
Tensor PoincareBall::import(const Tensor& x) const {
  return points_of(*this, run({OpId::ball_import, "import", space_of(*this)}, {&x}));
}
Tensor PoincareBall::expmap0(const Tensor& v) const {
  return points_of(*this, run({OpId::ball_expmap0, "expmap0", space_of(*this)}, {&v}));
}
Tensor PoincareBall::logmap0(const Tensor& y) const {
  return run({OpId::ball_logmap0, "logmap0", space_of(*this)}, {&y});
}
Tensor PoincareBall::mobius_add(const Tensor& x, const Tensor& y) const {
  return points_of(*this, run({OpId::ball_mobius_add, "mobius_add", space_of(*this)}, {&x, &y}));
}
Tensor PoincareBall::expmap(const Tensor& x, const Tensor& v) const {
  return points_of(*this, run({OpId::ball_expmap, "expmap", space_of(*this)}, {&x, &v}));
}
Tensor PoincareBall::logmap(const Tensor& x, const Tensor& y) const {
  return run({OpId::ball_logmap, "logmap", space_of(*this)}, {&x, &y});
}
Tensor PoincareBall::gyration(const Tensor& a, const Tensor& b, const Tensor& v) const {
  return run({OpId::ball_gyration, "gyration", space_of(*this)}, {&a, &b, &v});
}
Tensor PoincareBall::parallel_transport(const Tensor& x, const Tensor& y, const Tensor& v) const {
  return run({OpId::ball_parallel_transport, "parallel_transport", space_of(*this)}, {&x, &y, &v});
}
Tensor PoincareBall::dist(const Tensor& x, const Tensor& y, bool squared) const {
  return run({OpId::ball_dist, "dist", space_of(*this), squared}, {&x, &y}, 1);
}
Tensor PoincareBall::conformal_factor(const Tensor& x) const {
  return run({OpId::ball_conformal_factor, "conformal_factor", space_of(*this)}, {&x}, 1);
}
Tensor PoincareBall::egrad2rgrad(const Tensor& x, const Tensor& g) const {
  return run({OpId::ball_egrad2rgrad, "egrad2rgrad", space_of(*this)}, {&x, &g});
}
Tensor PoincareBall::to_lorentz(const Tensor& x) const {
  return detail::computed_in(
      run({OpId::ball_to_lorentz, "to_lorentz", space_of(*this)}, {&x}, x.cols() + 1),
      {true, curvature_});
}

Tensor PoincareBall::mobius_matvec(const Tensor& m, const Tensor& x) const {
  detail::check_matrices("mobius_matvec", m);
  check_row_count("mobius_matvec", "matrix", m.shape(), x.cols());
  return expmap0(ops::matmul(logmap0(x), detail::folded(m)));
}

Tensor PoincareBall::mobius_scalar(const Scalars& t, const Tensor& x) const {
  PointRows operands("mobius_scalar", {&x}, &t);
  std::swap(operands.matrices[0], operands.matrices[1]);  // the kernel takes t first
  return points_of(
      *this, run_rows({OpId::ball_mobius_scalar, "mobius_scalar", space_of(*this)}, operands));
}

Tensor PoincareBall::geodesic(const Tensor& x, const Tensor& y, const Scalars& t) const {
  return points_of(*this, run_rows({OpId::ball_geodesic, "geodesic", space_of(*this)},
                                   PointRows("geodesic", {&x, &y}, &t)));
}

Tensor PoincareBall::dist_matrix(const Tensor& x, const std::optional<Tensor>& y) const {
  const Tensor& other = y ? *y : x;
  detail::check_matrices("dist_matrix", x, other);
  if (const auto gpu = detail::gpu_to_follow("dist_matrix", {&x, &other})) {
    return dist_matrix(x.to(*gpu), other.to(*gpu));
  }
  if (other.cols() != x.cols()) {
    fail(Errc::shape_mismatch, "dist_matrix",
         text("columns: got ", x.cols(), " and ", other.cols(), ", expected equal numbers"));
  }
  const auto ball = space_of(*this);
  Tensor out = ops::run_new(OpId::ball_dist_matrix, {x.rows(), other.rows()}, x.device(),
                            {operand_of(x), operand_of(other)},
                            BallDistMatrixCall{.ball = ball, .same = !y});
  return geometry::record_dist_matrix(std::move(out), x, other, !y, ball);
}

Tensor PoincareBall::gyromidpoint(const Tensor& x, const Weights& weights) const {
  const WeightColumn w = weight_column("gyromidpoint", weights, x);
  const auto ball = space_of(*this);
  Tensor mean = ops::run_new(OpId::ball_gyromidpoint, {1, x.cols()}, x.device(),
                             {operand_of(x), operand_of(w.column)}, ball);
  return geometry::record_mean(points_of(*this, std::move(mean)),
                               {OpId::ball_gyromidpoint_grad, "gyromidpoint", x, w.column,
                                std::get_if<Tensor>(&weights), w.scale, ball, w.divisor});
}

Tensor PoincareBall::frechet_mean(const Tensor& x, const Weights& weights, double tol,
                                  std::int64_t max_iter) const {
  geometry::check_mean_options("frechet_mean", tol, max_iter);
  const WeightColumn w = weight_column("frechet_mean", weights, x);
  const BallFrechetMeanCall call{.ball = space_of(*this), .tol = tol, .max_iter = max_iter};
  const std::array in{operand_of(x), operand_of(w.column)};
  return geometry::record_mean(points_of(*this, geometry::frechet_means(in, 1, call)),
                               {OpId::ball_frechet_mean_grad, "frechet_mean", x, w.column,
                                std::get_if<Tensor>(&weights), w.scale, call.ball, w.divisor});
}

Tensor Tensor::project_to_poincare(double curvature) const {
  check_curvature("project_to_poincare", curvature);
  return PoincareBall(curvature).expmap0(*this);
}

double Tensor::hyperbolic_distance(const Tensor& other, double curvature) const {
  check_curvature("hyperbolic_distance", curvature);
  return product_distance("hyperbolic_distance", *this, other, PoincareBall(curvature));
}

double PoincareBall::product_dist(const Tensor& x, const Tensor& y) const {
  return product_distance("product_dist", x, y, *this);
}

double curvature_of(const Manifold& manifold) noexcept {
  if (const auto* hyperboloid = std::get_if<Lorentz>(&manifold)) return hyperboloid->curvature();
  const auto* ball = std::get_if<PoincareBall>(&manifold);
  return ball == nullptr ? 0.0 : ball->curvature();
}

double rim_of(const Manifold& manifold) noexcept {
  const auto* ball = std::get_if<PoincareBall>(&manifold);
  return ball == nullptr ? 1.0 : ball->rim();
}

detail::KnownSpace detail::record_of(const Manifold& manifold) noexcept {
  if (const auto* ball = std::get_if<PoincareBall>(&manifold)) {
    return RecordedSpace{false, ball->curvature(), ball->rim()};
  }
  if (const auto* hyperboloid = std::get_if<Lorentz>(&manifold)) {
    return RecordedSpace{true, hyperboloid->curvature()};
  }
  return {};
}

void detail::check_same_manifold(std::string_view op, const Tensor& points,
                                 const Manifold& manifold) {
  if (const KnownSpace given = record_of(manifold)) {
    check_same_space(op, space_of(points), given->manifold(), given->curvature);
  }
}

std::string shown_rim(const PoincareBall& ball) {
  return ball.rim() == kBallMax ? "" : text(", rim=", ball.rim());
}

std::string to_text(const Manifold& manifold) {
  if (const auto* hyperboloid = std::get_if<Lorentz>(&manifold)) return hyperboloid->repr();
  const auto* ball = std::get_if<PoincareBall>(&manifold);
  return ball == nullptr ? "Euclidean()" : ball->repr();
}

}  // namespace spiraltorch
