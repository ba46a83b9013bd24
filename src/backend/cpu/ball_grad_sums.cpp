// Gradients of the operations of the ball in which rows meet: distances of all pairs, the
// gyromidpoint and the Fréchet mean.
#include <algorithm>
#include <cmath>
#include <numeric>
#include <vector>

#include "backend/cpu/ball_mean.hpp"
#include "backend/cpu/ball_stage.hpp"
#include "backend/cpu/cpu.hpp"
#include "backend/cpu/pair_distances.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::cpu {
namespace {

using means::riemannian_norm;
using means::solve;
using means::Vector;

void dist_matrix_grad(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const KernelOperand& y = args.in[1];
  const KernelOperand& g = args.in[2];
  const auto ball = read_call<BallSpace>(args);
  const PointSets sets{x, y, ball.kappa, ball.rim};
  if (distance_gradient_by_product(sets, args.in.subspan(2), data<float>(args.out[0]))) return;
  const auto cols = static_cast<std::size_t>(x.cols);
  parallel_for(x.rows, 1, [&](std::int64_t begin, std::int64_t end) {
    Stage stage(x.cols);
    Vector a(cols), b(cols), gradient(cols);
    for (std::int64_t i = begin; i < end; ++i) {
      check_interrupt();
      const double factor = load_point(data<const float>(x) + i * x.cols, 1.0, ball, a);
      std::fill(gradient.begin(), gradient.end(), 0.0);
      StageGradients into{.a = gradient.data()};
      for (std::int64_t j = 0; j < y.rows; ++j) {
        const double other = load_point(data<const float>(y) + j * y.cols, -1.0, ball, b);
        const double weight = data<const float>(g)[i * g.row_stride + j * g.col_stride];
        stage.evaluate(coefficients::dist, {a.data(), b.data()}, ball.kappa);
        stage.pull_back(nullptr, std::isnan(other) ? other : weight, into);
      }
      clamp_gradient(a.data(), factor, x.cols, gradient.data());
      store_floats(gradient, data<float>(args.out[0]) + i * x.cols);
    }
  });
}

// Gradients by Σwλx and, last, by Σw(λ − 1).
Vector sums_gradient(Vector sums, const float* g, const BallSpace& ball) {
  const double weight = sums.back();
  sums.pop_back();
  const auto cols = static_cast<std::int64_t>(sums.size());
  for (double& v : sums) v /= weight;
  Stage stage(cols);
  stage.evaluate(coefficients::half, {sums.data()}, ball.kappa);
  Vector point(sums.size());
  stage.value(point.data());
  Vector incoming(g, g + cols);
  const double factor = clamp_row(point.data(), cols, ball);
  clamp_gradient(point.data(), factor, cols, incoming.data());
  Vector out(sums.size() + 1, 0.0);
  StageGradients into{.a = out.data()};
  stage.pull_back(incoming.data(), 0.0, into);
  for (double& v : out) v /= weight;
  out.back() = -dot(out.data(), sums.data(), cols);
  return out;
}

void gyromidpoint_grad(const KernelArgs& args) {
  const WeightedRows p = rows_of(args, read_call<BallSpace>(args));
  const Vector g = sums_gradient(gyromidpoint_sums(p), data<const float>(args.in[3]), p.ball);
  parallel_for(p.rows, row_grain(p.cols, 32), [&](std::int64_t begin, std::int64_t end) {
    Stage stage(p.cols);
    Vector a(static_cast<std::size_t>(p.cols));
    Vector gradient(a.size());
    for (std::int64_t i = begin; i < end; ++i) {
      const double factor = load_point(p.x + i * p.cols, 1.0, p.ball, a);
      std::fill(gradient.begin(), gradient.end(), 0.0);
      stage.evaluate(coefficients::weighted, {.a = a.data(), .t = p.w[i]}, p.ball.kappa);
      StageGradients into{.a = gradient.data()};
      stage.pull_back(g.data(), g.back(), into);
      clamp_gradient(a.data(), factor, p.cols, gradient.data());
      store_floats(gradient, data<float>(args.out[0]) + i * p.cols);
      data<float>(args.out[1])[i] = static_cast<float>(into.t);
    }
  });
}

// Gradient of the Fréchet mean by the implicit function theorem: the mean m solves
// Σ w log_m(x) = 0, whose derivative by m is −H, so a = H⁻¹g pulled back through each w·log_m(x) is
// the gradient.

// log_m of row i; the stage can be pulled back after.
class LogAt {
 public:
  LogAt(const WeightedRows& rows, const Vector& m)
      : rows_(rows), m_(m), stage_(rows.cols), value_(m.size()), point_(m.size()) {}

  const Vector& evaluate(std::int64_t i) {
    factor_ = load_point(rows_.x + i * rows_.cols, -1.0, rows_.ball, point_);
    stage_.evaluate(coefficients::logmap, {m_.data(), point_.data()}, rows_.ball.kappa);
    stage_.value(value_.data());
    return value_;
  }

  // ∂⟨a, log⟩/∂x of the row evaluated last.
  void pull_back(const Vector& a, Vector& gradient) const {
    std::fill(gradient.begin(), gradient.end(), 0.0);
    StageGradients into{.b = gradient.data()};
    stage_.pull_back(a.data(), 0.0, into);
    clamp_gradient(point_.data(), factor_, rows_.cols, gradient.data());
    for (double& v : gradient) v = -v;  // the stage's row is −x
  }

 private:
  const WeightedRows& rows_;
  const Vector& m_;
  Stage stage_;
  Vector value_, point_;
  double factor_ = 1.0;
};

// Σ w log_m(x), and its negative derivative H = Σ w [uuᵀ + ρ coth ρ (I − uuᵀ)], u along log_m(x)
// and ρ = √κ d(m, x); weights of sum 1. The lower triangle, row-major.
struct Flow {
  Vector hessian, value;
};
Flow flow_at(const WeightedRows& p, const Vector& m, double total) {
  const auto n = static_cast<std::int64_t>(m.size());
  const double kappa = p.ball.kappa;
  const double scale = 2.0 * std::sqrt(kappa) / (1.0 - kappa * dot(m.data(), m.data(), n));
  const auto add_row = [&](std::int64_t i, double* sums) {
    LogAt log(p, m);
    const double* v = log.evaluate(i).data();
    const double squares = dot(v, v, n);
    const double rho = scale * std::sqrt(squares);
    const double w = p.w[i] / total;
    const double across = rho < 1e-8 ? 1.0 : rho / std::tanh(rho);
    const double along = squares == 0.0 ? 0.0 : w * (1.0 - across) / squares;
    for (std::int64_t j = 0; j < n; ++j) {
      for (std::int64_t k = 0; k <= j; ++k) sums[j * n + k] += along * v[j] * v[k];
      sums[j * n + j] += w * across;
      sums[n * n + j] += w * v[j];
    }
  };
  // At most 16 partial matrices.
  const std::int64_t block = std::max<std::int64_t>(256, (p.rows + 15) / 16);
  Vector sums = sum_rows(p.rows, n * n + n, add_row, block);
  Vector value(sums.end() - n, sums.end());
  sums.resize(static_cast<std::size_t>(n * n));
  return {std::move(sums), std::move(value)};
}

// exp_m(v).
Vector exponential(const Vector& m, const Vector& v, const BallSpace& ball) {
  const auto n = static_cast<std::int64_t>(m.size());
  Stage step(n);
  Stage sum(n);
  Vector w(m.size());
  Vector out(m.size());
  step.evaluate(coefficients::expmap_step, {.a = m.data(), .v = v.data()}, ball.kappa);
  step.value(w.data());
  sum.evaluate(coefficients::mobius_sum, {m.data(), w.data()}, ball.kappa);
  sum.value(out.data());
  clamp_row(out.data(), n, ball);
  return out;
}

void frechet_mean_grad(const KernelArgs& args) {
  const WeightedRows p = rows_of(args, read_call<BallSpace>(args));
  const float* mean = data<const float>(args.in[2]);
  const float* g = data<const float>(args.in[3]);
  const double total = std::accumulate(p.w, p.w + p.rows, 0.0);
  // The mean arrives rounded to float32, which near the rim is far: Newton's steps regain it.
  Vector m(mean, mean + p.cols);
  Flow flow = flow_at(p, m, total);
  for (int step = 0; step < 2; ++step) {
    const Vector next = exponential(m, solve(flow.hessian, flow.value), p.ball);
    Flow after = flow_at(p, next, total);
    if (!(riemannian_norm(next, after.value, p.ball.kappa) <
          riemannian_norm(m, flow.value, p.ball.kappa))) {
      break;
    }
    m = next;
    flow = std::move(after);
  }
  const Vector a = solve(std::move(flow.hessian), Vector(g, g + p.cols));
  parallel_for(p.rows, row_grain(p.cols, 32), [&](std::int64_t begin, std::int64_t end) {
    LogAt log(p, m);
    Vector gradient(a.size());
    for (std::int64_t i = begin; i < end; ++i) {
      const double by_weight = dot(a.data(), log.evaluate(i).data(), p.cols) / total;
      log.pull_back(a, gradient);
      const double w = p.w[i] / total;
      std::transform(gradient.begin(), gradient.end(), data<float>(args.out[0]) + i * p.cols,
                     [w](double v) { return static_cast<float>(w * v); });
      data<float>(args.out[1])[i] = static_cast<float>(by_weight);
    }
  });
}

}  // namespace

void register_ball_grad_sums(KernelTable& table) {
  set_kernel(table, OpId::ball_dist_matrix_grad, dist_matrix_grad);
  set_kernel(table, OpId::ball_gyromidpoint_grad, gyromidpoint_grad);
  set_kernel(table, OpId::ball_frechet_mean_grad, frechet_mean_grad);
}

}  // namespace spiraltorch::cpu
