// The fused kernels of batch normalisation in the Poincaré ball.
//
// The formulas are for curvature −1, in the notation of ball_batch-inl.hpp. On the hyperboloid, a
// point is X = (λ − 1, λx), and likewise the mean is M and the target B. Scaling the distance r to
// ρ and transporting from M to B gives Y = fX − fσM + βB, with f = sinh ρ/sinh r,
// σ = (cosh XM + cosh XB)/(1 + cosh MB) and β = cosh ρ + f(cosh r − σ). The result is the spatial
// part of Y divided by 1 + Y₀, so it needs only three squared norms per row.
#include <algorithm>
#include <cmath>
#include <memory>
#include <vector>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/runtime/layer_detail.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/ball_batch_norm.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/ball_batch-inl.hpp"
#include "backend/cpu/simd/row_loop-inl.hpp"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace row_loop {
namespace {

using Vector = BallBatch::Vector;
using enum BallBatch::Saved;

// The exponential map of a parameter or a running mean at the origin, clipped at a rim.
struct Exponential {
  Exponential(const float* vector, std::int64_t cols, double unit, double rim)
      : tangent(vector, vector + cols), point(tangent.size()) {
    for (double& v : tangent) {
      v *= unit;
      square += v * v;
    }
    const double norm = std::sqrt(square);
    const double length = std::tanh(norm);
    const bool is_clipped = length > ball_edge(rim);
    ratio = square == 0 ? 1 : (is_clipped ? rim : length) / norm;
    slope = is_clipped ? 0 : 1 - length * length;
    std::transform(tangent.begin(), tangent.end(), point.begin(),
                   [this](double v) { return v * ratio; });
  }

  Vector tangent, point;
  double square = 0;
  double ratio = 1;  // the derivative across the tangent vector
  double slope = 1;  // the derivative along it
};

class BallBatchNorm {
 public:
  BallBatchNorm(const detail::BallBatchNormCall& call, const detail::RunningStatistics& running)
      : call_(call),
        running_(running),
        x_(call.norm.points),
        root_(std::sqrt(call.norm.kappa)),
        batch_(x_, call.norm.saved),
        target_(call.norm.bias, x_.cols, root_, call.result_rim),
        stored_(running.mean, x_.cols, root_, call.result_rim) {}

  void forward(FloatRows result) {
    const bool is_training = call_.norm.is_training;
    if (is_training) {
      batch_.find_midpoint(call_.norm.kappa, call_.rim);
      batch_.measure();
      if (!call_.use_midpoint) {
        batch_.find_frechet_mean();
      }
    } else {
      std::copy(stored_.point.begin(), stored_.point.end(), batch_.mean());
    }
    describe_batch();

    sum_tiles<double>(x_, 0, [&](auto first, auto count, double* /*sums*/) HWY_ATTR {
      if (!is_training) {
        batch_.clip(first, count, call_.norm.kappa, call_.rim);
        batch_.find_distances(first, count, mean_factor_, nullptr);
      }
      write_results(first, count, result);
    });
    if (is_training) {
      update();
    }
  }

  detail::ScalarGradients backward(FloatRows grad_output, FloatRows grad_points, float* grad_bias) {
    describe_batch();
    const std::int64_t cols = x_.cols;
    slopes_.reset(new double[static_cast<std::size_t>(kSlopes * x_.rows)]);
    Vector sums = sum_tiles<double>(x_, std::int64_t{kSums} + 2 * cols, [&](auto... tile) HWY_ATTR {
      tile_backward(grad_output, tile...);
    });

    // The stretch depends on the weight, and in training on the squared distances.
    const double spread = variance_ + call_.norm.eps;
    const double grad_variance =
        call_.norm.is_training ? -sums[kStretch] * stretch_ / (2 * spread) : 0;
    const double grad_mean_square = grad_variance / call_.norm.kappa;

    // Complete the gradients with respect to the mean and the target.
    double* grad_mean = sums.data() + kSums;
    double* grad_target = grad_mean + cols;
    const double* m = batch_.mean();
    const double* b = target_.point.data();
    const double of_chord = sums[kShift] * mean_factor_ * target_factor_;
    for (std::int64_t j = 0; j < cols; ++j) {
      const double descent = call_.norm.is_training ? batch_.descent()[j] : 0;
      const double radial = (sums[kOfMean] + sums[kShift] * shift_) * m[j];
      grad_mean[j] +=
          of_chord * (m[j] - b[j]) + mean_factor_ * (radial - 2 * grad_mean_square * descent);
      grad_target[j] += of_chord * (b[j] - m[j]) +
                        target_factor_ * (sums[kOfTarget] + sums[kShift] * shift_) * b[j];
    }

    // Lengths scale with √κ, so the gradient with respect to log √κ is Σ length · ∂loss/∂length.
    double grad_log_root = bias_backward(grad_target, grad_bias) - sums[kResult];
    grad_log_root += call_.norm.is_training
                         ? -2 * grad_variance * variance_
                         : stored_.slope * batch_.dot(grad_mean, stored_.tangent.data());
    const Feedback feedback = feedback_of(grad_mean, grad_mean_square);
    grad_log_root += sum_tiles<double>(x_, 1, [&](auto first, auto count, double* to) HWY_ATTR {
      *to += write_gradients(first, count, feedback, grad_output, grad_points);
    })[0];
    return {grad_log_root / 2, sums[kStretch] / std::sqrt(spread)};
  }

 private:
  static constexpr double kFarthest = 40.0;  // bounds ρ, far beyond any rim

  // The terms of a result. It is `scale` times the spatial part of Y, and `scale_slope` is
  // −∂log scale/∂Y₀.
  struct Moved {
    Wide sinh, cosh, inverse_sinh_r, f, sigma, beta, scale, scale_slope;
  };

  // Per-point backward values: the multiple of the output's gradient in that of x, and the
  // gradients with respect to e, the excess of XB and log λ, without the paths through the batch.
  enum Slope : std::int64_t { kOfOutput, kGradExcess, kGradTargetExcess, kGradLogFactor, kSlopes };

  // Sums over the points: the gradients with respect to the stretch and cosh MB, the multiples of
  // λₘm and λ_b·b in the gradients of m and b, and Σ (output gradient)·output. The other terms of
  // the gradients of m and b follow them.
  enum Sum : std::size_t { kStretch, kShift, kOfMean, kOfTarget, kResult, kSums };

  // For each row of a tile: the output gradient's inner products with x, m and b, and the multiples
  // of that gradient and of x in the gradients of m and b.
  struct TileGradient {
    TileColumn<> with_point, with_mean, with_target;
    TileColumn<> output_in_mean, point_in_mean, output_in_target, point_in_target;
  };

  // What reaches every point through the batch's statistics. A point's term is q·λx + q₀(λ − 1) for
  // the midpoint, and q·v for the Fréchet mean.
  struct Feedback {
    Vector q;
    double q0 = 0;
    double q_with_mean = 0;
    double grad_square = 0;  // with respect to each r²
  };

  [[nodiscard]] double* slopes(Slope kind, std::int64_t first) const {
    return slopes_.get() + kind * x_.rows + first;
  }

  // Returns cosh − 1 of the distance between two points.
  [[nodiscard]] double excess_of(const double* a, const double* b) const {
    double chord = 0;
    for (std::int64_t j = 0; j < x_.cols; ++j) {
      chord += (a[j] - b[j]) * (a[j] - b[j]);
    }
    return chord * batch_.factor_of(a) * batch_.factor_of(b) / 2;
  }

  void describe_batch() {
    mean_factor_ = batch_.factor_of(batch_.mean());
    target_factor_ = batch_.factor_of(target_.point.data());
    shift_ = excess_of(batch_.mean(), target_.point.data());
    variance_ = call_.norm.is_training ? batch_.mean_square() / call_.norm.kappa
                                       : double{*running_.variance};
    stretch_ = call_.norm.weight / std::sqrt(variance_ + call_.norm.eps);
  }

  template <class At>
  [[nodiscard]] HWY_INLINE Moved moved(At at, std::int64_t first) const {
    const Wide excess = at_least(at.load(batch_.saved(kExcess, first)), BallBatch::kLeastExcess);
    const Wide grown = at.load(batch_.saved(kGrown, first));
    const Wide own_sinh = root(excess * (excess + 2.0));
    const Wide both = 1.0 / (fused(grown, 2.0, 2.0) * own_sinh);  // shares one division
    const Wide half = grown * own_sinh * both;
    const Wide inverse = fused(grown, 2.0, 2.0) * both;
    const Wide sinh = with_sign(half * (grown + 2.0), stretch_);
    const Wide cosh = fused(half, grown, 1.0);
    const Wide f = sinh * inverse;
    const Wide sigma =
        (excess + at.load(batch_.saved(kTargetExcess, first)) + 2.0) * (1 / (2 + shift_));
    const Wide beta = fused(f, excess + 1.0 - sigma, cosh);

    // A result beyond the rim is scaled by rim/sinh of its radius.
    const Wide own_time = at.load(batch_.saved(kFactor, first)) - 1.0;
    const Wide time = fused(f, own_time - sigma * (mean_factor_ - 1), beta * (target_factor_ - 1));
    const double edge = ball_edge(call_.result_rim) * ball_edge(call_.result_rim);
    const double most = (1 + edge) / (1 - edge);
    const Wide scale = 1.0 / where_at_most(time, most, time + 1.0, root(fused(time, time, -1.0)));
    return {sinh,
            cosh,
            inverse,
            f,
            sigma,
            beta,
            where_at_most(time, most, scale, scale * call_.result_rim),
            where_at_most(time, most, scale, scale * scale * time)};
  }

  HWY_INLINE void write_results(std::int64_t first, std::int64_t count, FloatRows result) const {
    const double* m = batch_.mean();
    const double* b = target_.point.data();
    batch_.find_excesses(first, count, b, target_factor_, batch_.saved(kTargetExcess, first));
    each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Wide rho = magnitude(at.load(batch_.saved(kRadius, first)) * stretch_);
      at.store(exp_minus_1(at_most(rho, kFarthest)), batch_.saved(kGrown, first));
    });

    TileColumn<> of_row, of_mean, of_target;
    each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Moved y = moved(at, first);
      const Wide scale = y.scale * (1 / root_);
      const Wide of_point = scale * y.f * at.load(batch_.saved(kFactor, first));
      at.store(of_point * at.load(batch_.saved(kScale, first)), of_row.data());
      at.store(scale * y.f * y.sigma * -mean_factor_, of_mean.data());
      at.store(scale * y.beta * target_factor_, of_target.data());
    });

    const FloatRows x = x_;
    for (std::int64_t i = 0; i < count; ++i) {
      const auto own = static_cast<std::size_t>(i);
      each_vector<double>(x.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
        const Wide y = fused(at.load(m), of_mean[own], at.load(x.row(first + i)) * of_row[own]);
        at.store(fused(at.load(b), of_target[own], y), result.row(first + i));
      });
    }
  }

  // Moves the running mean along the geodesic toward the batch's mean.
  void update() const {
    const double share = running_.momentum;
    const double excess = std::max(excess_of(stored_.point.data(), batch_.mean()), 1e-30);
    const double sinh = std::sqrt(excess * (excess + 2));
    const double distance = std::asinh(sinh);
    const double of_stored =
        std::sinh((1 - share) * distance) * batch_.factor_of(stored_.point.data());
    const double of_mean = std::sinh(share * distance) * mean_factor_;
    Vector space(stored_.point.size());
    std::transform(stored_.point.begin(), stored_.point.end(), batch_.mean(), space.begin(),
                   [&](double old, double m) { return (of_stored * old + of_mean * m) / sinh; });

    // Store the logarithmic map of that point of the hyperboloid.
    const double norm = std::sqrt(batch_.dot(space.data(), space.data()));
    const double factor = (norm == 0 ? 1 : std::asinh(norm) / norm) / (2 * root_);
    std::transform(space.begin(), space.end(), running_.mean,
                   [factor](double s) { return static_cast<float>(s * factor); });
    *running_.variance =
        static_cast<float>(std::lerp(double{*running_.variance}, variance_, share));
  }

  // Saves a tile's slopes, and adds its terms to `sums`.
  HWY_INLINE void tile_backward(FloatRows g, std::int64_t first, std::int64_t count,
                                double* sums) const {
    const FloatRows x = x_;
    const double* m = batch_.mean();
    const double* b = target_.point.data();
    TileGradient tile;
    gradient_products(g, x, {m, b}, first, count,
                      {tile.with_point.data(), tile.with_mean.data(), tile.with_target.data()});

    find_slopes(first, count, tile, sums);

    each_vector<double>(x.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      Wide parts[4] = {0.0, 0.0, 0.0, 0.0};
      for (std::int64_t i = 0; i < count; ++i) {
        const Wide grad_y = at.load(g.row(first + i));
        const Wide row = at.load(x.row(first + i));
        parts[0] = fused(grad_y, tile.output_in_mean.data()[i], parts[0]);
        parts[1] = fused(row, tile.point_in_mean.data()[i], parts[1]);
        parts[2] = fused(grad_y, tile.output_in_target.data()[i], parts[2]);
        parts[3] = fused(row, tile.point_in_target.data()[i], parts[3]);
      }
      at.add(parts[0] + parts[1], sums + kSums);
      at.add(parts[2] + parts[3], sums + kSums + x.cols);
    });
  }

  HWY_INLINE void find_slopes(std::int64_t first, std::int64_t count, TileGradient& tile,
                              double* sums) const {
    Wide parts[kSums] = {0.0, 0.0, 0.0, 0.0, 0.0};
    each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Moved y = moved(at, first);
      const Wide factor = at.load(batch_.saved(kFactor, first));
      const Wide row_scale = at.load(batch_.saved(kScale, first));
      const Wide excess = at.load(batch_.saved(kExcess, first));

      // Backpropagate to Y, and take its gradient's inner products with X, M and B.
      const Wide scale = y.scale * (1 / root_);
      const Wide g_point = at.load(tile.with_point.data()) * row_scale * factor * scale;
      const Wide g_mean = at.load(tile.with_mean.data()) * mean_factor_ * scale;
      const Wide g_target = at.load(tile.with_target.data()) * target_factor_ * scale;
      const Wide g_result = fused(y.f, g_point - y.sigma * g_mean, y.beta * g_target);
      const Wide g_time = -g_result * y.scale_slope;
      const Wide with_x = fused(g_time, factor - 1.0, g_point);
      const Wide with_m = fused(g_time, mean_factor_ - 1, g_mean);
      const Wide with_b = fused(g_time, target_factor_ - 1, g_target);

      // Backpropagate through f, σ and β to the three distances.
      const Wide grad_f = with_x - y.sigma * (with_m + with_b) + (excess + 1.0) * with_b;
      const Wide grad_rho = fused(grad_f * y.cosh, y.inverse_sinh_r, with_b * y.sinh);
      const Wide grad_r = grad_rho * stretch_ - grad_f * y.f * (excess + 1.0) * y.inverse_sinh_r;
      const Wide grad_target_excess = y.f * (with_m + with_b) * (-1 / (2 + shift_));
      const Wide grad_excess = fused(grad_r, y.inverse_sinh_r, y.f * with_b + grad_target_excess);

      at.store(scale * y.f * factor, slopes(kOfOutput, first));
      at.store(grad_excess, slopes(kGradExcess, first));
      at.store(grad_target_excess, slopes(kGradTargetExcess, first));
      at.store(y.f * (with_x + g_time), slopes(kGradLogFactor, first));
      at.store(scale * y.f * y.sigma * -mean_factor_, tile.output_in_mean.data());
      at.store(scale * y.beta * target_factor_, tile.output_in_target.data());
      at.store(grad_excess * factor * row_scale * -mean_factor_, tile.point_in_mean.data());
      at.store(grad_target_excess * factor * row_scale * -target_factor_,
               tile.point_in_target.data());

      const auto add = [&](Sum kind, const Wide& term)
                           SPIRALTORCH_VECTOR_BODY { parts[kind] = parts[kind] + at.only(term); };
      const Wide target_span = factor + at.load(batch_.saved(kTargetExcess, first));
      add(kStretch, grad_rho * at.load(batch_.saved(kRadius, first)));
      add(kShift, -grad_target_excess * y.sigma);
      add(kOfMean, grad_excess * (factor + excess) - y.f * y.sigma * (with_m + g_time));
      add(kOfTarget, grad_target_excess * target_span + y.beta * (with_b + g_time));
      add(kResult, g_result);
    });
    for (std::size_t kind = 0; kind < kSums; ++kind) {
      sums[kind] += parts[kind].total();
    }
  }

  // Writes the gradient with respect to the bias, and returns the one with respect to log √κ.
  double bias_backward(const double* grad_target, float* grad_bias) const {
    const double* v = target_.tangent.data();
    const double along = batch_.dot(grad_target, v);
    const double radial =
        target_.square == 0 ? 0 : (target_.slope - target_.ratio) / target_.square;
    for (std::int64_t j = 0; j < x_.cols; ++j) {
      const double grad_v = target_.ratio * grad_target[j] + radial * along * v[j];
      grad_bias[j] = static_cast<float>(root_ * grad_v);
    }
    return along * target_.slope;
  }

  [[nodiscard]] Feedback feedback_of(const double* grad_mean, double grad_mean_square) const {
    const auto count = static_cast<double>(x_.rows);
    Feedback feedback{.q = Vector(target_.point.size()), .grad_square = grad_mean_square / count};
    if (!call_.norm.is_training) {
      return feedback;
    }

    const double* m = batch_.mean();
    if (call_.use_midpoint) {
      // The midpoint is the spatial part of the sum, divided by its time plus its norm.
      const double inverse = 1 / (batch_.total_time() + batch_.total_norm());
      feedback.q0 = -batch_.dot(grad_mean, m) / batch_.total_norm();
      std::transform(grad_mean, grad_mean + x_.cols, m, feedback.q.begin(),
                     [&](double g, double own) { return g * inverse - feedback.q0 * own; });
      return feedback;
    }

    // By the implicit function theorem, the Fréchet mean moves by H⁻¹ times the change of
    // `descent`.
    feedback.q = batch_.solved(grad_mean, 1e-7 * std::sqrt(batch_.dot(grad_mean, grad_mean)));
    for (double& q : feedback.q) {
      q /= mean_factor_ * count;
    }
    feedback.q_with_mean = batch_.dot(feedback.q.data(), m);
    return feedback;
  }

  // How much of the point itself, the mean, the target and `Feedback::q` is in a point's gradient.
  struct Multiples {
    TileColumn<> of_row, of_mean, of_target, of_q;
  };

  HWY_INLINE void find_multiples(std::int64_t first, std::int64_t count, const Feedback& feedback,
                                 Multiples& multiples) const {
    TileColumn<>& of_q = multiples.of_q;
    batch_.multiply(first, count, feedback.q.data(), of_q.data());
    each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Wide factor = at.load(batch_.saved(kFactor, first));
      const Wide excess = at.load(batch_.saved(kExcess, first));
      const Wide with_q = at.load(of_q.data());
      const BallBatch::Ratio ratio = batch_.ratio(at, first);
      Wide grad_excess =
          fused(ratio.value, 2 * feedback.grad_square, at.load(slopes(kGradExcess, first)));
      Wide grad_log_factor = at.load(slopes(kGradLogFactor, first));
      Wide grad_chord = 0.0;
      if (call_.use_midpoint) {
        grad_log_factor = fused(with_q + feedback.q0, factor, grad_log_factor);
        at.store(factor, of_q.data());
      } else {
        const Wide along = factor * with_q - (factor + excess) * feedback.q_with_mean;
        grad_excess = fused(ratio.slope, along, grad_excess);
        grad_log_factor = fused(ratio.value, along, grad_log_factor);
        grad_chord = ratio.value * -feedback.q_with_mean;
        at.store(ratio.value * factor, of_q.data());
      }

      // An excess depends on x through its chord and through λ.
      const Wide grad_target_excess = at.load(slopes(kGradTargetExcess, first));
      const Wide target_excess = at.load(batch_.saved(kTargetExcess, first));
      const Wide from_mean = (grad_excess + grad_chord) * factor * mean_factor_;
      const Wide from_target = grad_target_excess * factor * target_factor_;
      grad_log_factor = grad_log_factor + grad_excess * excess + grad_target_excess * target_excess;
      const Wide of_point = fused(grad_log_factor, factor, from_mean + from_target);
      at.store(of_point * at.load(batch_.saved(kScale, first)), multiples.of_row.data());
      at.store(-from_mean, multiples.of_mean.data());
      at.store(-from_target, multiples.of_target.data());
    });
  }

  // Writes the points' gradients, and returns their inner product with the points.
  HWY_INLINE double write_gradients(std::int64_t first, std::int64_t count,
                                    const Feedback& feedback, FloatRows grad_output,
                                    FloatRows grad_points) const {
    Multiples multiples;
    find_multiples(first, count, feedback, multiples);

    const FloatRows x = x_;
    const double* m = batch_.mean();
    const double* b = target_.point.data();
    const double* q = feedback.q.data();
    Wide products = 0.0;
    for (std::int64_t i = 0; i < count; ++i) {
      const auto own = static_cast<std::size_t>(i);
      const float* row = x.row(first + i);
      const double of_output = slopes(kOfOutput, first)[i];
      const double scale = batch_.saved(kScale, first)[i];
      const double of_q = multiples.of_q[own], of_mean = multiples.of_mean[own];
      const double of_target = multiples.of_target[own];
      const auto gradient = [&](auto at, double radial) SPIRALTORCH_VECTOR_BODY {
        Wide sum = fused(at.load(grad_output.row(first + i)), of_output, at.load(q) * of_q);
        sum = fused(at.load(m), of_mean, fused(at.load(row), radial, sum));
        return fused(at.load(b), of_target, sum) * scale;
      };

      // The gradient of a clipped point has no radial part.
      double radial = multiples.of_row[own];
      if (scale != root_) {
        Dot<double> along;
        each_vector<double>(x.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
          along.add(gradient(at, radial), at.load(row));
        });
        radial -= along.value() / (scale * squared_norm<double>(row, x.cols));
      }
      Dot<double> product;
      each_vector<double>(x.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
        const Wide grad_row = gradient(at, radial);
        product.add(grad_row, at.load(row));
        at.store(grad_row, grad_points.row(first + i));
      });
      products = products + product.lanes();
    }
    return products.total();
  }

  detail::BallBatchNormCall call_;
  detail::RunningStatistics running_;
  FloatRows x_;
  double root_;  // √κ
  BallBatch batch_;
  Exponential target_;
  Exponential stored_;  // the running mean
  std::unique_ptr<double[]> slopes_;
  double mean_factor_ = 2;
  double target_factor_ = 2;
  double shift_ = 0;  // cosh MB − 1
  double variance_ = 1;
  double stretch_ = 1;  // ρ/r
};

void ball_batch_norm(const detail::BallBatchNormCall& call,
                     const detail::RunningStatistics& running, FloatRows result) {
  BallBatchNorm(call, running).forward(result);
}

detail::ScalarGradients ball_batch_norm_gradient(const detail::BallBatchNormCall& call,
                                                 const detail::RunningStatistics& running,
                                                 FloatRows grad_output, FloatRows grad_points,
                                                 float* grad_bias) {
  return BallBatchNorm(call, running).backward(grad_output, grad_points, grad_bias);
}

}  // namespace
}  // namespace row_loop

constexpr detail::BallLayerKernels kBallLayers{row_loop::ball_batch_norm,
                                               row_loop::ball_batch_norm_gradient};

}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#if HWY_ONCE
namespace spiraltorch {

const detail::BallLayerKernels& detail::ball_layer_kernels() {
  using namespace cpu;  // the list of SIMD versions assumes this namespace
  static constexpr SimdVersion<BallLayerKernels> kVersions[] = {
#define SPIRALTORCH_SIMD_TABLE kBallLayers
#include "backend/cpu/simd/versions.inc"
  };
  return pick_version<BallLayerKernels>(kVersions);
}

}  // namespace spiraltorch
#endif
