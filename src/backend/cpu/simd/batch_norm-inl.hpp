// Batch normalisation on the hyperboloid. Per-target include guard, as Highway's headers.
//
// All is at curvature −1. Let (t, s) be a point, (m₀, m) the centroid and (b₀, b) the target. The
// centred point is c = s − αm with α = t − s·m/(1 + m₀), at the distance r with cosh r = tm₀ − s·m.
// Scaling r to ρ multiplies c by f = sinh ρ/sinh r, and the translation to the target adds βb with
// β = cosh ρ + f c·b/(1 + b₀). So a result is fs − fαm + βb, and needs three products of its row.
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

/// 1/√(t² − ‖s‖²), which scales a sum of points onto the hyperboloid.
inline double inverse_length(double time, const double* space, std::int64_t cols) {
  const double length = std::sqrt(std::inner_product(space, space + cols, space, 0.0));
  return 1 / std::sqrt(std::max(time - length, time * 0x1p-53) * (time + length));
}

class BatchNorm {
 public:
  HWY_INLINE explicit BatchNorm(const detail::BatchNormCall& call)
      : call_(call),
        x_(call.points.space()),
        block_(block_rows(x_.cols)),
        root_(std::sqrt(call.kappa)),
        notes_(reinterpret_cast<Note*>(call.notes)),
        mean_(call.statistics),
        variance_(call.statistics[x_.cols]),
        inverse_total_(call.statistics[x_.cols + 1]),
        target_(call.bias, call.bias + x_.cols) {
    shift_ = root_ * std::sqrt(dot(target_.data(), target_.data()));
    target_time_ = std::cosh(shift_);
    for (double& b : target_) {
      b *= root_ * shift_ratio();
    }
  }

  void forward(detail::FloatRows result) {
    find_times_and_mean();
    describe_mean();
    find_distances();
    const double k = stretch();
    each_row(x_.rows, block_, [&](std::int64_t i) HWY_ATTR {
      notes_[i].grown = std::expm1(std::min(std::abs(k * notes_[i].radius), kFarthest));
      const Row r = row_of(notes_[i], k);
      const float* x = x_.row(i);
      const double* m = mean_;
      const double* b = target_.data();
      const double of_mean = -r.f * r.alpha / root_;
      const double of_target = r.beta / root_;
      float* out = result.row(i);
      out[0] = static_cast<float>(r.time / root_);
      each_vector<double>(x_.cols, [&](auto d, std::int64_t j) HWY_ATTR {
        auto y = hn::Mul(read(d, x + j), hn::Set(d, r.f));
        y = plus(d, y, hn::LoadU(d, m + j), of_mean);
        write(d, plus(d, y, hn::LoadU(d, b + j), of_target), out + 1 + j);
      });
    });
  }

  detail::BatchNormGradients backward(detail::FloatRows arriving, detail::FloatRows by_points,
                                      float* by_bias) {
    describe_mean();
    const std::int64_t cols = x_.cols;
    const std::unique_ptr<Slopes[]> slopes(new Slopes[static_cast<std::size_t>(x_.rows)]);
    std::vector<double> sums = sum_rows<double>(
        x_.rows, block_, std::int64_t{kSums} + 3 * cols, [&](std::int64_t i, double* to) HWY_ATTR {
          slopes[static_cast<std::size_t>(i)] = row_backward(i, arriving.row(i), to);
        });
    double* by_mean = sums.data() + kSums;
    double* by_target = by_mean + cols;
    const double* pull = by_target + cols;

    // The stretch depends on the weight, and in training on the squared distances.
    const double spread = variance_ + call_.eps;
    const double by_variance = call_.is_training ? -sums[kStretch] * stretch() / (2 * spread) : 0;
    const double by_square = by_variance / (std::max(1.0, double(x_.rows)) * call_.kappa);
    const double by_mean_time = sums[kMeanTime] + by_square * sums[kPullTime];
    const double* b = target_.data();
    for (std::int64_t j = 0; j < cols; ++j) {
      by_mean[j] += sums[kBoth] * b[j] - by_square * pull[j] + by_mean_time * mean_[j] / mean_time_;
      by_target[j] += sums[kBoth] * mean_[j] + sums[kTargetTime] * b[j] / target_time_;
    }

    // Lengths are multiplied by √κ, so the gradient by log √κ sums their products with theirs.
    double by_log_root = bias_backward(by_target, by_bias) - sums[kResult];
    by_log_root -= 2 * by_variance * variance_;
    const double along = dot(by_mean, mean_);
    by_log_root += call_.is_training ? 0 : along;

    // The mean is a normalised total, whose gradient takes its place.
    const double inverse = call_.is_training ? inverse_total_ : 0;
    for (std::int64_t j = 0; j < cols; ++j) {
      by_mean[j] = (by_mean[j] + along * mean_[j]) * inverse;
    }
    const Shared shared{by_square, -along * mean_time_ * inverse, by_mean};
    by_log_root += sum_rows<double>(x_.rows, block_, 1, [&](std::int64_t i, double* to) HWY_ATTR {
      const Slopes& own = slopes[static_cast<std::size_t>(i)];
      *to += write_gradient(i, own, shared, arriving.row(i) + 1, by_points.row(i));
    })[0];
    return {by_log_root / (2 * call_.kappa), sums[kStretch] / std::sqrt(spread)};
  }

 private:
  static constexpr double kFarthest = 30.0;  // of ρ, so that a squared norm is finite in float32
  static constexpr double kLeastExcess = 1e-30;  // of cosh r − 1

  // What the forward pass keeps of a point: t, s·m, c·b, sinh r, r and e^|ρ| − 1.
  struct Note {
    double time, with_mean, with_target, sinh, radius, grown;
  };
  static_assert(sizeof(Note) == detail::kBatchNormNotes * sizeof(double));

  // What follows from that: sinh ρ, cosh ρ, f, α, β and the result's time.
  struct Row {
    double sinh, cosh, f, alpha, beta, time;
  };

  // A point's gradients by t, s·m and s·b without the variance's part, f, and ∂r²/∂cosh r.
  struct Slopes {
    double by_time, by_mean, by_target, f, pull;
  };

  // The gradients by each r², and by the time and the space of the batch's total.
  struct Shared {
    double by_square, by_time;
    const double* by_space;
  };

  // Sums over the points: gradients by k, m₀, b₀ and m·b; Σ pull·t; Σ arriving·result.
  enum Sum : std::size_t { kStretch, kMeanTime, kTargetTime, kBoth, kPullTime, kResult, kSums };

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
    mean_lean_ = 1 / (1 + mean_time_);
    target_lean_ = 1 / (1 + target_time_);
  }

  [[nodiscard]] HWY_INLINE Row row_of(const Note& note, double k) const {
    const double half = note.grown / (2 * (1 + note.grown));
    Row r{};
    r.sinh = std::copysign(half * (2 + note.grown), k);
    r.cosh = 1 + half * note.grown;
    r.f = r.sinh / note.sinh;
    r.alpha = note.time - note.with_mean * mean_lean_;
    r.beta = r.cosh + r.f * note.with_target * target_lean_;
    r.time = r.cosh * target_time_ + r.f * note.with_target;
    return r;
  }

  // Leaves t − 1 in each note's `radius`.
  void find_times_and_mean() {
    const std::int64_t cols = x_.cols;
    const auto add = [&](std::int64_t i, double* total) HWY_ATTR {
      const float* from = x_.row(i);
      const double root = root_;
      Dot<double> squares;
      each_vector<double>(cols, [&](auto d, std::int64_t j) HWY_ATTR {
        const auto x = read(d, from + j);
        squares.add(x, x);
        accumulate(d, total + j, x, root);
      });
      const double square = call_.kappa * squares.value();
      notes_[i].time = std::sqrt(1 + square);
      notes_[i].radius = square / (1 + notes_[i].time);
      total[cols] += notes_[i].time;
    };
    const std::vector<double> total = sum_rows<double>(x_.rows, block_, cols + 1, add);
    if (call_.is_training) {
      inverse_total_ = inverse_length(total.back(), total.data(), cols);
      std::transform(total.begin(), total.end() - 1, mean_,
                     [this](double sum) { return sum * inverse_total_; });
    }
  }

  void find_distances() {
    const auto measure = [&](std::int64_t i, double* squares) HWY_ATTR {
      const float* from = x_.row(i);
      Dot<double> with_mean;
      Dot<double> with_target;
      each_vector<double>(x_.cols, [&](auto d, std::int64_t j) HWY_ATTR {
        const auto x = read(d, from + j);
        with_mean.add(x, hn::LoadU(d, mean_ + j));
        with_target.add(x, hn::LoadU(d, target_.data() + j));
      });

      // cosh r − 1 from t − 1 and m₀ − 1, so that points near the origin keep their digits.
      Note& note = notes_[i];
      note.with_mean = root_ * with_mean.value();
      const double alpha = note.time - note.with_mean * mean_lean_;
      note.with_target = root_ * with_target.value() - alpha * mean_with_target_;
      const double excess =
          std::max(note.radius * mean_time_ + mean_excess_ - note.with_mean, kLeastExcess);
      note.sinh = std::sqrt(excess * (excess + 2));
      note.radius = std::log1p(excess + note.sinh);
      *squares += note.radius * note.radius;
    };
    const double squares = sum_rows<double>(x_.rows, block_, 1, measure)[0];
    if (call_.is_training) {
      variance_ = squares / (static_cast<double>(x_.rows) * call_.kappa);
    }
  }

  // Adds to the sums, which three vectors follow: the gradients by m and by b, and Σ pull·s.
  HWY_INLINE Slopes row_backward(std::int64_t i, const float* arriving, double* sums) const {
    const std::int64_t cols = x_.cols;
    const float* x = x_.row(i);
    const double unit = 1 / root_;
    Dot<double> products[3];
    each_vector<double>(cols, [&](auto d, std::int64_t j) HWY_ATTR {
      const auto g = read(d, arriving + 1 + j);
      products[0].add(g, read(d, x + j));
      products[1].add(g, hn::LoadU(d, mean_ + j));
      products[2].add(g, hn::LoadU(d, target_.data() + j));
    });
    const double g_time = arriving[0] * unit;
    const double g_mean = products[1].value() * unit;
    const double g_target = products[2].value() * unit;

    // Back through the translation, the scaling and the centring.
    const Note& n = notes_[i];
    const double k = stretch();
    const Row r = row_of(n, k);
    const double g_centred = products[0].value() - r.alpha * g_mean;
    const double by_along = g_target * target_lean_ + g_time;
    const double by_f = g_centred + n.with_target * by_along;
    const double inverse = 1 / n.sinh;
    double by_rho = (g_target + g_time * target_time_) * r.sinh + by_f * r.cosh * inverse;
    by_rho = std::abs(k * n.radius) > kFarthest ? 0 : by_rho;
    const double cosh = std::sqrt(1 + n.sinh * n.sinh);
    const bool is_at_mean = n.sinh * n.sinh < 4 * kLeastExcess;
    const double by_cosh = is_at_mean ? 0 : (by_rho * k - by_f * r.f * cosh * inverse) * inverse;
    const double by_alpha = -r.f * (g_mean + by_along * mean_with_target_);
    const Slopes slopes{by_alpha + by_cosh * mean_time_, -by_alpha * mean_lean_ - by_cosh,
                        r.f * by_along, r.f, 2 * n.radius * inverse};

    sums[kStretch] += by_rho * n.radius;
    sums[kMeanTime] += by_alpha * n.with_mean * mean_lean_ * mean_lean_ + by_cosh * n.time;
    sums[kTargetTime] += g_time * r.cosh - g_target * (r.beta - r.cosh) * target_lean_;
    sums[kBoth] -= slopes.by_target * r.alpha;
    sums[kPullTime] += slopes.pull * n.time;
    sums[kResult] += r.f * g_centred + r.beta * g_target + r.time * g_time;
    const double root = root_;
    each_vector<double>(cols, [&](auto d, std::int64_t j) HWY_ATTR {
      const auto g = hn::Mul(read(d, arriving + 1 + j), hn::Set(d, unit));
      const auto s = hn::Mul(read(d, x + j), hn::Set(d, root));
      double* to = sums + kSums + j;
      accumulate(d, to, g, -r.f * r.alpha);
      accumulate(d, to, s, slopes.by_mean);
      accumulate(d, to + cols, g, r.beta);
      accumulate(d, to + cols, s, slopes.by_target);
      accumulate(d, to + 2 * cols, s, slopes.pull);
    });
    return slopes;
  }

  // Through b = sinh(‖v‖) v/‖v‖ with v = √κ·bias. Returns the gradient by log √κ.
  double bias_backward(const double* by_target, float* by_bias) const {
    const std::vector<double> bias(call_.bias, call_.bias + x_.cols);
    const double ratio = shift_ratio();
    const double bend = shift_ > 1e-4 ? (target_time_ - ratio) / (shift_ * shift_) : 1.0 / 3;
    const double along = root_ * dot(by_target, bias.data());
    for (std::int64_t j = 0; j < x_.cols; ++j) {
      const double by_v = ratio * by_target[j] + bend * along * root_ * call_.bias[j];
      by_bias[j] = static_cast<float>(root_ * by_v);
    }
    return along * target_time_;
  }

  // Returns the product of the gradient with the point.
  HWY_INLINE double write_gradient(std::int64_t i, const Slopes& own, const Shared& shared,
                                   const float* arriving, float* out) const {
    const double by_cosh = shared.by_square * own.pull;
    const double by_time = own.by_time + by_cosh * mean_time_ + shared.by_time;
    const double of_point = call_.kappa * by_time / notes_[i].time;
    const double of_mean = root_ * (own.by_mean - by_cosh);
    const double of_target = root_ * own.by_target;
    const double f = own.f;
    const double root = root_;
    const float* from = x_.row(i);
    const double* m = mean_;
    const double* b = target_.data();
    const double* by_space = shared.by_space;
    Dot<double> product;
    out[0] = 0;
    each_vector<double>(x_.cols, [&](auto d, std::int64_t j) HWY_ATTR {
      const auto x = read(d, from + j);
      auto by_x = hn::Mul(read(d, arriving + j), hn::Set(d, f));
      by_x = plus(d, by_x, x, of_point);
      by_x = plus(d, by_x, hn::LoadU(d, m + j), of_mean);
      by_x = plus(d, by_x, hn::LoadU(d, b + j), of_target);
      by_x = plus(d, by_x, hn::LoadU(d, by_space + j), root);
      product.add(by_x, x);
      write(d, by_x, out + 1 + j);
    });
    return product.value();
  }

  detail::BatchNormCall call_;
  detail::FloatRows x_;
  std::int64_t block_;
  double root_;  // √κ
  Note* notes_;
  double* mean_;
  double& variance_;
  double& inverse_total_;
  std::vector<double> target_;
  double shift_ = 0;  // the target's distance from the origin
  double target_time_ = 1;
  double target_lean_ = 0.5;  // 1/(1 + b₀)
  double mean_time_ = 1;
  double mean_excess_ = 0;  // m₀ − 1
  double mean_lean_ = 0.5;
  double mean_with_target_ = 0;
};

}  // namespace spiraltorch::cpu::HWY_NAMESPACE::row_loop
HWY_AFTER_NAMESPACE();

#endif
