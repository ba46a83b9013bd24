// Batch normalisation on the hyperboloid. The include guard is per target, as in Highway's headers.
//
// All formulas are for curvature −1. Let (t, s) be a point, (m₀, m) the centroid and (b₀, b) the
// target. The centred point is c = s − αm with α = t − s·m/(1 + m₀), at the distance r with cosh r
// = tm₀ − s·m. Scaling r to ρ multiplies c by f = sinh ρ/sinh r, and the translation to the target
// adds βb with β = cosh ρ + f c·b/(1 + b₀). So a result is fs − fαm + βb, which needs three inner
// products per row.
#if defined(SPIRALTORCH_SIMD_BATCH_NORM_INL) == defined(HWY_TARGET_TOGGLE)
#ifdef SPIRALTORCH_SIMD_BATCH_NORM_INL
#undef SPIRALTORCH_SIMD_BATCH_NORM_INL
#else
#define SPIRALTORCH_SIMD_BATCH_NORM_INL
#endif

#include <algorithm>
#include <cmath>
#include <memory>
#include <numeric>
#include <vector>

#include "backend/cpu/simd/row_loop-inl.hpp"
#include "spiraltorch/runtime/layer_detail.hpp"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE::row_loop {

class BatchNorm {
 public:
  HWY_INLINE explicit BatchNorm(const detail::BatchNormCall& call)
      : call_(call),
        x_(call.points.space()),
        root_(std::sqrt(call.kappa)),
        mean_(call.saved + detail::kBatchNormSaved * x_.rows),
        variance_(mean_[x_.cols]),
        inverse_total_(mean_[x_.cols + 1]),
        target_(call.bias, call.bias + x_.cols) {
    shift_ = root_ * std::sqrt(dot(target_.data(), target_.data()));
    target_time_ = std::cosh(shift_);
    const double factor = root_ * shift_ratio();
    for (double& b : target_) {
      b *= factor;
    }
  }

  void forward(const detail::RunningStatistics& running, FloatRows result) {
    const std::int64_t cols = x_.cols;
    const auto total = tiles(cols + 1, [&](auto... tile) HWY_ATTR { find_times(tile...); });
    if (call_.is_training) {
      inverse_total_ = inverse_length(total.back(), dot(total.data(), total.data()));
      std::transform(total.begin(), total.end() - 1, mean_,
                     [this](double sum) { return sum * inverse_total_; });
    } else {
      std::transform(running.mean, running.mean + cols, mean_,
                     [this](float m) { return m * root_; });
    }
    describe_mean();

    const double squares = tiles(1, [&](auto... tile) HWY_ATTR { find_distances(tile...); })[0];
    variance_ = call_.is_training ? squares / (static_cast<double>(x_.rows) * call_.kappa)
                                  : double{*running.variance};
    tiles(0, [&](std::int64_t first, std::int64_t count, double* /*sums*/)
                 HWY_ATTR { write_results(first, count, result); });
    if (call_.is_training) {
      update(running);
    }
  }

  detail::ScalarGradients backward(FloatRows grad_output, FloatRows grad_points, float* grad_bias) {
    describe_mean();
    const std::int64_t cols = x_.cols;
    slopes_.reset(new double[static_cast<std::size_t>(kSlopes * x_.rows)]);
    std::vector<double> sums = tiles(std::int64_t{kSums} + 3 * cols, [&](auto... tile) HWY_ATTR {
      tile_backward(grad_output, tile...);
    });
    double* grad_mean = sums.data() + kSums;
    double* grad_target = grad_mean + cols;
    const double* square_slope = grad_target + cols;

    // The stretch depends on the weight, and in training on the squared distances.
    const double spread = variance_ + call_.eps;
    const double grad_variance = call_.is_training ? -sums[kStretch] * stretch() / (2 * spread) : 0;
    const double grad_square = grad_variance / (std::max(1.0, double(x_.rows)) * call_.kappa);
    const double grad_mean_time = sums[kMeanTime] + grad_square * sums[kSquareSlopeTime];
    const double* b = target_.data();
    for (std::int64_t j = 0; j < cols; ++j) {
      grad_mean[j] += sums[kBoth] * b[j] - grad_square * square_slope[j] +
                      grad_mean_time * mean_[j] / mean_time_;
      grad_target[j] += sums[kBoth] * mean_[j] + sums[kTargetTime] * b[j] / target_time_;
    }

    // Lengths scale with √κ, so the gradient with respect to log √κ is Σ length · ∂loss/∂length.
    double grad_log_root = bias_backward(grad_target, grad_bias) - sums[kResult];
    grad_log_root -= 2 * grad_variance * variance_;
    const double along = dot(grad_mean, mean_);
    grad_log_root += call_.is_training ? 0 : along;

    // The mean is a normalised sum. Overwrite the mean's gradient with the gradient of that sum.
    const double inverse = call_.is_training ? inverse_total_ : 0;
    for (std::int64_t j = 0; j < cols; ++j) {
      grad_mean[j] = (grad_mean[j] + along * mean_[j]) * inverse * root_;
    }
    const Shared shared{grad_square, -along * mean_time_ * inverse, grad_mean};
    grad_log_root += tiles(1, [&](std::int64_t first, std::int64_t count, double* to) HWY_ATTR {
      *to += write_gradients(first, count, shared, grad_output.space(), grad_points);
    })[0];
    return {grad_log_root / 2, sums[kStretch] / std::sqrt(spread)};
  }

 private:
  // Upper bound on a scaled distance ρ, so that squared norms stay finite in float32.
  static constexpr double kFarthest = 30.0;
  static constexpr double kLeastExcess = 1e-30;  // lower bound on cosh r − 1

  // The values that the forward pass saves for each point: t, s·m, c·b, sinh r, r and e^|ρ| − 1.
  enum Saved : std::int64_t { kTime, kWithMean, kWithTarget, kSinh, kRadius, kGrown, kSaved };
  static_assert(kSaved == detail::kBatchNormSaved);

  // Values derived from the saved ones: sinh ρ, cosh ρ, 1/sinh r, f, α, β and the result's time.
  struct Derived {
    Wide sinh, cosh, inverse, f, alpha, beta, time;
  };

  // Per-point backward values: the gradients with respect to t, s·m and s·b (excluding the path
  // through the variance), the factor f, and ∂r²/∂cosh r.
  enum Slope : std::int64_t { kGradTime, kGradMean, kGradTarget, kFactor, kSquareSlope, kSlopes };

  // The gradients with respect to each r², and to the time and spatial parts of the batch's sum.
  struct Shared {
    double grad_square, grad_time;
    const double* grad_space;
  };

  // For each row of a tile: the output gradient's inner products with s, m and b, its time
  // component, and the weights −fα and β of m and b in the output.
  struct TileGradient {
    TileColumn<> with_point, with_mean, with_target, time, of_mean, of_target;
  };

  // Sums over the points: the gradients with respect to k, m₀, b₀ and m·b; Σ square_slope·t; and Σ
  // (output gradient)·output.
  enum Sum : std::size_t {
    kStretch,
    kMeanTime,
    kTargetTime,
    kBoth,
    kSquareSlopeTime,
    kResult,
    kSums
  };

  template <class Body>
  std::vector<double> tiles(std::int64_t sums, const Body& body) const {
    return sum_tiles<double>(x_, sums, body);
  }
  [[nodiscard]] double* saved(Saved kind, std::int64_t first) const {
    return call_.saved + kind * x_.rows + first;
  }
  [[nodiscard]] double* slopes(Slope kind, std::int64_t first) const {
    return slopes_.get() + kind * x_.rows + first;
  }
  [[nodiscard]] double dot(const double* a, const double* b) const {
    return std::inner_product(a, a + x_.cols, b, 0.0);
  }
  [[nodiscard]] double shift_ratio() const { return shift_ > 0 ? std::sinh(shift_) / shift_ : 1; }
  [[nodiscard]] double stretch() const { return call_.weight / std::sqrt(variance_ + call_.eps); }

  void describe_mean() {
    const double square = dot(mean_, mean_);
    mean_time_ = std::sqrt(1 + square);
    mean_excess_ = square / (1 + mean_time_);
    mean_with_target_ = dot(mean_, target_.data());
    mean_to_ball_ = 1 / (1 + mean_time_);
    target_to_ball_ = 1 / (1 + target_time_);
  }

  template <class At>
  [[nodiscard]] HWY_INLINE Derived derived(At at, std::int64_t first, double k) const {
    const Wide grown = at.load(saved(kGrown, first));
    const Wide own_sinh = at.load(saved(kSinh, first));
    const Wide with_target = at.load(saved(kWithTarget, first));
    const Wide both = 1.0 / (fused(grown, 2.0, 2.0) * own_sinh);  // shares one division
    const Wide half = grown * own_sinh * both;
    const Wide inverse = fused(grown, 2.0, 2.0) * both;
    const Wide sinh = with_sign(half * (grown + 2.0), k);
    const Wide cosh = fused(half, grown, 1.0);
    const Wide f = sinh * inverse;
    const Wide alpha =
        at.load(saved(kTime, first)) - at.load(saved(kWithMean, first)) * mean_to_ball_;
    const Wide along = f * with_target;
    return {sinh,
            cosh,
            inverse,
            f,
            alpha,
            fused(along, target_to_ball_, cosh),
            fused(cosh, target_time_, along)};
  }

  // Adds the points to `total`, whose time coordinate comes last. Stores t − 1 in the slot for r.
  HWY_INLINE void find_times(std::int64_t first, std::int64_t count, double* total) const {
    const FloatRows x = x_;
    double* times = saved(kTime, first);
    squared_norms(x, first, count, times);
    each_vector<double>(x.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      Wide sum = 0.0;
      for (std::int64_t i = 0; i < count; ++i) {
        sum = sum + at.load(x.row(first + i));
      }
      at.add(sum * root_, total);
    });

    Wide sum = 0.0;
    each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Wide square = at.load(times) * call_.kappa;
      const Wide time = root(square + 1.0);
      at.store(time, times);
      at.store(square / (time + 1.0), saved(kRadius, first));
      sum = sum + at.only(time);
    });
    total[x.cols] += sum.total();
  }

  HWY_INLINE void find_distances(std::int64_t first, std::int64_t count, double* squares) const {
    const FloatRows x = x_;
    const double* m = mean_;
    const double* b = target_.data();
    double* with_means = saved(kWithMean, first);
    double* with_targets = saved(kWithTarget, first);
    row_products<double, 2>(count, x.cols, {with_means, with_targets},
                            [&](std::int64_t i, auto at, auto* products) SPIRALTORCH_VECTOR_BODY {
                              const Wide s = at.load(x.row(first + i));
                              products[0].add(s, at.load(m));
                              products[1].add(s, at.load(b));
                            });

    // Compute cosh r − 1 from t − 1 and m₀ − 1, to stay accurate for points near the origin.
    Dot<double> sum;
    each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Wide with_mean = at.load(with_means) * root_;
      const Wide alpha = at.load(saved(kTime, first)) - with_mean * mean_to_ball_;
      const Wide own_excess = at.load(saved(kRadius, first));
      const Wide excess =
          at_least(own_excess * mean_time_ + mean_excess_ - with_mean, kLeastExcess);
      const Wide sinh = root(excess * (excess + 2.0));
      const Wide radius = log_of_1_plus(excess + sinh);
      at.store(with_mean, with_means);
      at.store(at.load(with_targets) * root_ - alpha * mean_with_target_, with_targets);
      at.store(sinh, saved(kSinh, first));
      at.store(radius, saved(kRadius, first));
      sum.add(at.only(radius), radius);
    });
    *squares += sum.value();
  }

  HWY_INLINE void write_results(std::int64_t first, std::int64_t count, FloatRows result) const {
    const double k = stretch();
    const double unit = 1 / root_;
    TileColumn<> of_point, of_mean, of_target, time;
    each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Wide rho = magnitude(at.load(saved(kRadius, first)) * k);
      at.store(exp_minus_1(at_most(rho, kFarthest)), saved(kGrown, first));
      const Derived r = derived(at, first, k);
      at.store(r.f, of_point.data());
      at.store(r.f * r.alpha * -unit, of_mean.data());
      at.store(r.beta * unit, of_target.data());
      at.store(r.time * unit, time.data());
    });

    const FloatRows x = x_;
    const double* m = mean_;
    const double* b = target_.data();
    for (std::int64_t i = 0; i < count; ++i) {
      const auto own = static_cast<std::size_t>(i);
      float* out = result.row(first + i);
      out[0] = static_cast<float>(time[own]);
      each_vector<double>(x.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
        const Wide y = fused(at.load(m), of_mean[own], at.load(x.row(first + i)) * of_point[own]);
        at.store(fused(at.load(b), of_target[own], y), out + 1);
      });
    }
  }

  // Moves the running mean to the weighted centroid of itself and the batch's mean.
  void update(const detail::RunningStatistics& running) const {
    std::vector<double> total(running.mean, running.mean + x_.cols);
    const double old_time = std::sqrt(1 + call_.kappa * dot(total.data(), total.data()));
    const double share = running.momentum;
    for (std::int64_t j = 0; j < x_.cols; ++j) {
      total.data()[j] = std::lerp(total.data()[j] * root_, mean_[j], share);
    }
    const double time = std::lerp(old_time, mean_time_, share);
    const double factor = inverse_length(time, dot(total.data(), total.data())) / root_;
    std::transform(total.begin(), total.end(), running.mean,
                   [factor](double sum) { return static_cast<float>(sum * factor); });
    *running.variance = static_cast<float>(std::lerp(double{*running.variance}, variance_, share));
  }

  // Adds a tile's terms to `sums`. Three vectors follow the scalar sums there: the gradients with
  // respect to m and b, and Σ square_slope·s.
  HWY_INLINE void tile_backward(FloatRows grad_output, std::int64_t first, std::int64_t count,
                                double* sums) const {
    const FloatRows x = x_;
    const FloatRows g = grad_output.space();
    const double* m = mean_;
    const double* b = target_.data();
    TileGradient tile;
    gradient_products(g, x, {m, b}, first, count,
                      {tile.with_point.data(), tile.with_mean.data(), tile.with_target.data()});
    copy_times(grad_output, first, count, tile.time.data());

    find_slopes(first, count, tile, sums);

    const double* grad_mean = slopes(kGradMean, first);
    const double* grad_target = slopes(kGradTarget, first);
    const double* square_slope = slopes(kSquareSlope, first);
    each_vector<double>(x.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      Wide parts[5] = {0.0, 0.0, 0.0, 0.0, 0.0};
      for (std::int64_t i = 0; i < count; ++i) {
        const Wide grad_y = at.load(g.row(first + i));
        const Wide s = at.load(x.row(first + i));
        parts[0] = fused(grad_y, tile.of_mean.data()[i], parts[0]);
        parts[1] = fused(s, grad_mean[i], parts[1]);
        parts[2] = fused(grad_y, tile.of_target.data()[i], parts[2]);
        parts[3] = fused(s, grad_target[i], parts[3]);
        parts[4] = fused(s, square_slope[i], parts[4]);
      }
      at.add(fused(parts[0], 1 / root_, parts[1] * root_), sums + kSums);
      at.add(fused(parts[2], 1 / root_, parts[3] * root_), sums + kSums + x.cols);
      at.add(parts[4] * root_, sums + kSums + 2 * x.cols);
    });
  }

  // Backpropagates through the translation, the scaling and the centring.
  HWY_INLINE void find_slopes(std::int64_t first, std::int64_t count, TileGradient& tile,
                              double* sums) const {
    const double k = stretch();
    const double unit = 1 / root_;
    Wide parts[kSums] = {0.0, 0.0, 0.0, 0.0, 0.0, 0.0};
    each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Derived r = derived(at, first, k);
      const Wide time = at.load(saved(kTime, first));
      const Wide radius = at.load(saved(kRadius, first));
      const Wide sinh = at.load(saved(kSinh, first));
      const Wide g_time = at.load(tile.time.data()) * unit;
      const Wide g_mean = at.load(tile.with_mean.data()) * unit;
      const Wide g_target = at.load(tile.with_target.data()) * unit;
      const Wide g_centred = at.load(tile.with_point.data()) - r.alpha * g_mean;

      const Wide grad_along = fused(g_target, target_to_ball_, g_time);
      const Wide grad_f = fused(at.load(saved(kWithTarget, first)), grad_along, g_centred);
      Wide grad_rho = fused(g_time, target_time_, g_target) * r.sinh + grad_f * r.cosh * r.inverse;
      grad_rho = where_at_most(kFarthest, magnitude(radius * k), 0.0, grad_rho);
      const Wide cosh = root(fused(sinh, sinh, 1.0));
      Wide grad_cosh = (grad_rho * k - grad_f * r.f * cosh * r.inverse) * r.inverse;
      grad_cosh = where_at_most(sinh * sinh, 4 * kLeastExcess, 0.0, grad_cosh);  // at the mean
      const Wide grad_alpha = -r.f * fused(grad_along, mean_with_target_, g_mean);
      const Wide square_slope = (radius + radius) * r.inverse;

      at.store(fused(grad_cosh, mean_time_, grad_alpha), slopes(kGradTime, first));
      at.store(-fused(grad_alpha, mean_to_ball_, grad_cosh), slopes(kGradMean, first));
      at.store(r.f * grad_along, slopes(kGradTarget, first));
      at.store(r.f, slopes(kFactor, first));
      at.store(square_slope, slopes(kSquareSlope, first));
      at.store(-r.f * r.alpha, tile.of_mean.data());
      at.store(r.beta, tile.of_target.data());

      const auto add = [&](Sum kind, const Wide& term)
                           SPIRALTORCH_VECTOR_BODY { parts[kind] = parts[kind] + at.only(term); };
      const Wide with_mean = at.load(saved(kWithMean, first));
      add(kStretch, grad_rho * radius);
      add(kMeanTime, grad_alpha * with_mean * (mean_to_ball_ * mean_to_ball_) + grad_cosh * time);
      add(kTargetTime, g_time * r.cosh - g_target * (r.beta - r.cosh) * target_to_ball_);
      add(kBoth, -r.f * grad_along * r.alpha);
      add(kSquareSlopeTime, square_slope * time);
      add(kResult, r.f * g_centred + r.beta * g_target + r.time * g_time);
    });
    for (std::size_t kind = 0; kind < kSums; ++kind) {
      sums[kind] += parts[kind].total();
    }
  }

  // Backpropagates through b = sinh(‖v‖) v/‖v‖ with v = √κ·bias. Returns the gradient with respect
  // to log √κ.
  double bias_backward(const double* grad_target, float* grad_bias) const {
    const std::vector<double> bias(call_.bias, call_.bias + x_.cols);
    const double ratio = shift_ratio();
    const double ratio_slope = shift_ > 1e-4 ? (target_time_ - ratio) / (shift_ * shift_) : 1.0 / 3;
    const double along = root_ * dot(grad_target, bias.data());
    for (std::int64_t j = 0; j < x_.cols; ++j) {
      const double grad_v = ratio * grad_target[j] + ratio_slope * along * root_ * call_.bias[j];
      grad_bias[j] = static_cast<float>(root_ * grad_v);
    }
    return along * target_time_;
  }

  // Writes the points' gradients, and returns their inner product with the points.
  HWY_INLINE double write_gradients(std::int64_t first, std::int64_t count, const Shared& shared,
                                    FloatRows grad_output, FloatRows grad_points) const {
    TileColumn<> of_point, of_mean, of_target;
    each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Wide grad_cosh = at.load(slopes(kSquareSlope, first)) * shared.grad_square;
      const Wide grad_time =
          at.load(slopes(kGradTime, first)) + grad_cosh * mean_time_ + shared.grad_time;
      at.store(grad_time * call_.kappa / at.load(saved(kTime, first)), of_point.data());
      at.store((at.load(slopes(kGradMean, first)) - grad_cosh) * root_, of_mean.data());
      at.store(at.load(slopes(kGradTarget, first)) * root_, of_target.data());
    });

    const FloatRows x = x_;
    const double* m = mean_;
    const double* b = target_.data();
    const double* grad_space = shared.grad_space;
    const double* factors = slopes(kFactor, first);
    Wide products = 0.0;
    for (std::int64_t i = 0; i < count; ++i) {
      const auto own = static_cast<std::size_t>(i);
      float* out = spatial_gradient(grad_points, first + i, x.cols);
      Wide product = 0.0;
      each_vector<double>(x.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
        const Wide s = at.load(x.row(first + i));
        Wide grad_s = fused(at.load(grad_output.row(first + i)), factors[i], at.load(grad_space));
        grad_s = fused(at.load(m), of_mean[own], fused(s, of_point[own], grad_s));
        grad_s = fused(at.load(b), of_target[own], grad_s);
        product = fused(grad_s, s, product);
        at.store(grad_s, out);
      });
      products = products + product;
    }
    return products.total();
  }

  detail::BatchNormCall call_;
  FloatRows x_;
  double root_;  // √κ
  double* mean_;
  double& variance_;
  double& inverse_total_;
  std::vector<double> target_;
  std::unique_ptr<double[]> slopes_;
  double shift_ = 0;  // the target's distance from the origin
  double target_time_ = 1;
  double target_to_ball_ = 0.5;  // 1/(1 + b₀)
  double mean_time_ = 1;
  double mean_excess_ = 0;  // m₀ − 1
  double mean_to_ball_ = 0.5;
  double mean_with_target_ = 0;
};

}  // namespace spiraltorch::cpu::HWY_NAMESPACE::row_loop
HWY_AFTER_NAMESPACE();

#endif
