// Gradients of the operations of the ball in which rows meet: distances of all pairs, the
// gyromidpoint and the Fréchet mean.
#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>
#include <utility>
#include <vector>

#include "backend/cpu/ball_mean.hpp"
#include "backend/cpu/ball_stage.hpp"
#include "backend/cpu/cpu.hpp"
#include "backend/cpu/pair_distances.hpp"
#include "backend/cpu/simd/ball_midpoint.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::cpu {
namespace {

using means::riemannian_norm;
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
  ball_midpoint_table().sums_gradient(p, g.data(), data<float>(args.out[0]),
                                      data<float>(args.out[1]));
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

// Returns Σ term(j) over the columns. Several partial sums let the compiler vectorise the loop.
template <class Term>
double sum_over_columns(std::int64_t cols, const Term& term) {
  std::array<double, 4> sums{};
  std::int64_t j = 0;
  for (; j + 4 <= cols; j += 4) {
    for (std::int64_t k = 0; k < 4; ++k) sums.data()[k] += term(j + k);
  }
  for (; j < cols; ++j) sums[0] += term(j);
  return (sums[0] + sums[1]) + (sums[2] + sums[3]);
}

// The flow Σ w log_m(x) for weights of sum 1, and its negative derivative
// H = Σ w [ρ coth ρ·I − (ρ coth ρ − 1)·uuᵀ], where u is the unit vector along log_m(x) and
// ρ = √κ d(m, x). H is never formed: a product with it takes one pass over the points.
class MeanFlow {
 public:
  MeanFlow(const WeightedRows& points, Vector mean, double total)
      : p_(points), m_(std::move(mean)), logs_(static_cast<std::size_t>(points.rows)) {
    const double gap = 1.0 - p_.ball.kappa * dot(m_.data(), m_.data(), p_.cols);
    value_ = sum_rows(p_.rows, p_.cols + 1, [&](std::int64_t i, double* sums) {
      const double w = p_.w[i] / total;
      sums[p_.cols] += w * measure(i, w, gap);
      add_log(i, w, sums);
    });
    bound_ = value_.back();
    value_.pop_back();
  }

  [[nodiscard]] const Vector& mean() const { return m_; }
  [[nodiscard]] const Vector& value() const { return value_; }
  [[nodiscard]] double norm() const { return riemannian_norm(m_, value_, p_.ball.kappa); }

  // Returns H⁻¹g by conjugate gradients (Hestenes & Stiefel 1952), to a relative residual. H is a
  // multiple of I minus a matrix of smaller trace, so few eigenvalues stand apart, and the method
  // needs far fewer products than the limit.
  [[nodiscard]] Vector solve(Vector residual, double tolerance) const {
    constexpr int kMostProducts = 64;
    double squares = means::inner(residual, residual);
    Vector solution(residual.size(), std::isfinite(squares + bound_) ? 0.0 : std::nan(""));
    Vector direction = residual;
    const double goal = tolerance * tolerance * squares;
    for (int i = 0; i < kMostProducts && squares > goal; ++i) {
      const Vector product = times(direction);
      const double rate = squares / means::inner(direction, product);
      for (std::size_t j = 0; j < solution.size(); ++j) {
        solution[j] += rate * direction[j];
        residual[j] -= rate * product[j];
      }
      const double before = std::exchange(squares, means::inner(residual, residual));
      const double carried = squares / before;
      for (std::size_t j = 0; j < solution.size(); ++j) {
        direction[j] = residual[j] + carried * direction[j];
      }
    }
    return solution;
  }

 private:
  // log_m(x) = on_s·s + on_m·m, for s = clip·x − m. H has the term −bend·log·logᵀ.
  struct Log {
    double clip, on_s, on_m, bend;
  };

  // Computes the coefficients of row i, and returns its ρ coth ρ.
  double measure(std::int64_t i, double w, double gap) {
    const double kappa = p_.ball.kappa;
    const float* x = p_.x + i * p_.cols;
    const double* m = m_.data();
    const double xx =
        kappa * sum_over_columns(p_.cols, [x](auto j) { return double{x[j]} * x[j]; });
    const double clip = ball_clamp_factor(std::sqrt(xx), p_.ball.rim);
    const double ss = kappa * sum_over_columns(p_.cols, [=](auto j) {
                        return (clip * x[j] - m[j]) * (clip * x[j] - m[j]);
                      });

    const double own_gap = 1.0 - clip * clip * xx;
    const double square = ss / (gap * own_gap);  // sinh²(ρ/2)
    const double half_sinh = std::sqrt(square), half_cosh = std::sqrt(1.0 + square);
    const double half = std::log1p(half_sinh + square / (1.0 + half_cosh));
    const double shrunk = square == 0.0 ? 1.0 : half / (half_sinh * half_cosh);
    const double across = shrunk * (1.0 + 2.0 * square);
    const double height = shrunk / own_gap;
    const double bend = half < 1e-8 ? 0.0 : w * kappa * (across - 1.0) / (half * gap * half * gap);
    logs_.data()[i] = {clip, height * gap, -height * ss, bend};
    return across;
  }

  void add_log(std::int64_t i, double multiple, double* sums) const {
    const Log log = logs_.data()[i];
    const float* x = p_.x + i * p_.cols;
    const double* m = m_.data();
    const double on_s = multiple * log.on_s, on_m = multiple * log.on_m;
    for (std::int64_t j = 0; j < p_.cols; ++j) {
      sums[j] += on_s * (log.clip * x[j] - m[j]) + on_m * m[j];
    }
  }

  [[nodiscard]] Vector times(const Vector& v) const {
    const double mv = means::inner(m_, v);
    Vector product = sum_rows(p_.rows, p_.cols, [&](std::int64_t i, double* sums) {
      const Log log = logs_.data()[i];
      const float* x = p_.x + i * p_.cols;
      const double sv = sum_over_columns(
          p_.cols, [&](auto j) { return (log.clip * x[j] - m_.data()[j]) * v.data()[j]; });
      add_log(i, -log.bend * (log.on_s * sv + log.on_m * mv), sums);
    });
    for (std::size_t j = 0; j < v.size(); ++j) product[j] += bound_ * v[j];
    return product;
  }

  WeightedRows p_;
  Vector m_, value_;
  std::vector<Log> logs_;
  double bound_ = 0.0;  // Σ w ρ coth ρ
};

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
  MeanFlow flow(p, Vector(mean, mean + p.cols), total);
  for (int step = 0; step < 2; ++step) {
    MeanFlow after(p, exponential(flow.mean(), flow.solve(flow.value(), 1e-5), p.ball), total);
    if (!(after.norm() < flow.norm())) break;
    flow = std::move(after);
  }
  const Vector a = flow.solve(Vector(g, g + p.cols), 1e-12);
  parallel_for(p.rows, row_grain(p.cols, 32), [&](std::int64_t begin, std::int64_t end) {
    LogAt log(p, flow.mean());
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
