// A batch of points of the Poincaré ball, their distances from a mean, and their Fréchet mean. The
// include guard is per target, as in Highway's headers.
//
// All formulas are for curvature −1. A point x has the conformal factor λ = 2/(1 − ‖x‖²). Its
// distance r from the mean m has the excess e = cosh r − 1 = ‖x − m‖²λλₘ/2, which does not cancel.
// The tangent vector from m to x is v = λ(x − (1 + e/λ)m)·r/sinh r, in the coordinates of
// _means.py, where its norm is r.
#if defined(SPIRALTORCH_SIMD_BALL_BATCH_INL) == defined(HWY_TARGET_TOGGLE)
#ifdef SPIRALTORCH_SIMD_BALL_BATCH_INL
#undef SPIRALTORCH_SIMD_BALL_BATCH_INL
#else
#define SPIRALTORCH_SIMD_BALL_BATCH_INL
#endif

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>
#include <vector>

#include "backend/cpu/simd/row_loop-inl.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/runtime/layer_detail.hpp"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE::row_loop {

class BallBatch {
 public:
  using Vector = std::vector<double>;

  /// The values that are saved for each point: the factor that turns its row into x, then λ, e and
  /// r. The last two belong to the batch norm.
  enum Saved : std::int64_t { kScale, kFactor, kExcess, kRadius, kTargetExcess, kGrown, kSaved };
  static_assert(kSaved == detail::kBatchNormSaved);

  BallBatch(FloatRows rows, double* saved) : x_(rows), saved_(saved) {}

  [[nodiscard]] double* saved(Saved kind, std::int64_t first) const {
    return saved_ + kind * x_.rows + first;
  }
  [[nodiscard]] double* mean() const { return saved(kSaved, 0); }
  /// The average of the vectors v, which is the negated gradient of half the mean of r².
  [[nodiscard]] double* descent() const { return mean() + x_.cols; }
  [[nodiscard]] double& mean_square() const { return descent()[x_.cols]; }
  /// The average of r coth r, which is the Hessian's largest possible eigenvalue.
  [[nodiscard]] double& mean_coth() const { return descent()[x_.cols + 1]; }
  /// The time and the Minkowski norm of the points' sum on the hyperboloid.
  [[nodiscard]] double& total_time() const { return descent()[x_.cols + 2]; }
  [[nodiscard]] double& total_norm() const { return descent()[x_.cols + 3]; }

  [[nodiscard]] double dot(const double* a, const double* b) const {
    return std::inner_product(a, a + x_.cols, b, 0.0);
  }
  [[nodiscard]] double factor_of(const double* point) const { return 2 / (1 - dot(point, point)); }

  /// Clips the points at `rim`, and sets the mean to their gyromidpoint (Ungar 2008).
  void find_midpoint(double kappa, double rim) const {
    const Vector total =
        sum_tiles<double>(x_, x_.cols + 1, [&](auto first, auto count, double* sums) HWY_ATTR {
          sums[x_.cols] += clip(first, count, kappa, rim);
          add_points(first, count, saved(kFactor, first), sums);
        });
    const auto count = static_cast<double>(x_.rows);
    const double time = total.back();
    total_time() = time;
    total_norm() =
        std::sqrt(std::max(time * time - dot(total.data(), total.data()), count * count));
    std::transform(total.begin(), total.end() - 1, mean(),
                   [&](double sum) { return sum / (time + total_norm()); });
  }

  /// Saves the scales and the conformal factors of a tile, and returns the sum of its points'
  /// times.
  HWY_INLINE double clip(std::int64_t first, std::int64_t count, double kappa, double rim) const {
    const double edge = ball_edge(rim) * ball_edge(rim);
    const double unit = std::sqrt(kappa);
    TileColumn<> squares;
    squared_norms(x_, first, count, squares.data());
    Wide times = 0.0;
    each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Wide raw = at.load(squares.data());
      const Wide square = raw * kappa;
      const Wide factor = 2.0 / (1.0 - where_at_most(square, edge, square, rim * rim));
      at.store(where_at_most(square, edge, unit, rim / root(raw)), saved(kScale, first));
      at.store(factor, saved(kFactor, first));
      times = times + at.only(factor - 1.0);
    });
    return times.total();
  }

  /// Writes cosh − 1 of the distances of a tile's points from `other`, whose conformal factor is
  /// `factor`.
  HWY_INLINE void find_excesses(std::int64_t first, std::int64_t count, const double* other,
                                double factor, double* out) const {
    const FloatRows x = x_;
    const double* scales = saved(kScale, first);
    row_products<double, 1>(count, x.cols, {out},
                            [&](std::int64_t i, auto at, auto* square) SPIRALTORCH_VECTOR_BODY {
                              const Wide row = at.load(x.row(first + i));
                              const Wide chord = fused(row, scales[i], -at.load(other));
                              square->add(chord, chord);
                            });
    each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Wide excess = at.load(out) * at.load(saved(kFactor, first)) * (factor / 2);
      at.store(at_least(excess, kLeastExcess), out);
    });
  }

  /// Saves e and r of a tile, and adds its terms of `descent` and the two averages to `sums`,
  /// unless that is null.
  HWY_INLINE void find_distances(std::int64_t first, std::int64_t count, double mean_factor,
                                 double* sums) const {
    find_excesses(first, count, mean(), mean_factor, saved(kExcess, first));
    TileColumn<> weights;
    Dot<double> squares, coths, of_mean;
    each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Wide excess = at.load(saved(kExcess, first));
      const Wide factor = at.load(saved(kFactor, first));
      const Wide sinh = root(excess * (excess + 2.0));
      const Wide radius = log_of_1_plus(excess + sinh);
      const Wide ratio = at.only(radius / sinh);
      at.store(radius, saved(kRadius, first));
      at.store(ratio * factor, weights.data());
      squares.add(radius, radius);
      coths.add(ratio, excess + 1.0);
      of_mean.add(ratio, factor + excess);
    });
    if (sums != nullptr) {
      add_points(first, count, weights.data(), sums);
      sums[x_.cols] += squares.value();
      sums[x_.cols + 1] += coths.value();
      sums[x_.cols + 2] += of_mean.value();
    }
  }

  /// Measures the distances from the mean, and sets `descent` and the averages.
  void measure() const {
    const double factor = factor_of(mean());
    const Vector sums =
        sum_tiles<double>(x_, x_.cols + 3, [&](auto first, auto count, double* to) HWY_ATTR {
          find_distances(first, count, factor, to);
        });
    const auto count = static_cast<double>(x_.rows);
    for (std::int64_t j = 0; j < x_.cols; ++j) {
      descent()[j] = (sums.data()[j] - sums.back() * mean()[j]) / count;
    }
    mean_square() = sums.data()[x_.cols] / count;
    mean_coth() = sums.data()[x_.cols + 1] / count;
  }

  /// Moves a measured mean to the Fréchet mean, by Newton's method. A mean of NaN stays.
  void find_frechet_mean() const {
    for (int steps = 0;; ++steps) {
      const double norm = std::sqrt(dot(descent(), descent()));
      if (!(norm > kTolerance)) {
        return;
      }
      require(steps < kMostSteps, Errc::not_converged, "PoincareBatchNorm",
              "the Fréchet mean was not found: pass use_midpoint=True");

      // Newton's step leaves a gradient of about 0.01·norm², so a more exact step would not pay.
      const double error = std::max(0.01 * norm * std::min(norm, 1.0), kTolerance / 4);
      step(solved(descent(), error));
      measure();
    }
  }

  /// Returns H⁻¹b for the Hessian H at a measured mean, by conjugate gradients (Hestenes and
  /// Stiefel 1952), with a residual of at most `error`. The eigenvalues of H lie between 1 and
  /// `mean_coth`, and most are near the latter, so a few passes over the points suffice.
  [[nodiscard]] Vector solved(const double* b, double error) const {
    Vector residual(b, b + x_.cols);
    Vector direction = residual;
    Vector solution(residual.size());
    double square = dot(b, b);
    for (int steps = 0; steps < kMostSteps && square > error * error; ++steps) {
      const Vector product = times_hessian(direction.data());
      const double length = square / dot(direction.data(), product.data());
      for (std::size_t j = 0; j < solution.size(); ++j) {
        solution[j] += length * direction[j];
        residual[j] -= length * product[j];
      }

      const double before = std::exchange(square, dot(residual.data(), residual.data()));
      for (std::size_t j = 0; j < solution.size(); ++j) {
        direction[j] = residual[j] + square / before * direction[j];
      }
    }
    return std::isfinite(square) ? solution : residual;
  }

  /// Writes the inner products of a tile's points with a vector.
  HWY_INLINE void multiply(std::int64_t first, std::int64_t count, const double* vector,
                           double* out) const {
    const FloatRows x = x_;
    row_products<double, 1>(count, x.cols, {out},
                            [&](std::int64_t i, auto at, auto* product) SPIRALTORCH_VECTOR_BODY {
                              product->add(at.load(x.row(first + i)), at.load(vector));
                            });
    each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      at.store(at.load(out) * at.load(saved(kScale, first)), out);
    });
  }

  /// Adds a weighted sum of a tile's points to `sums`.
  HWY_INLINE void add_points(std::int64_t first, std::int64_t count, const double* weights,
                             double* sums) const {
    TileColumn<> of_rows;
    each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      at.store(at.load(weights) * at.load(saved(kScale, first)), of_rows.data());
    });
    add_weighted_rows(x_, first, count, of_rows.data(), sums);
  }

  /// r/sinh r, and its derivative with respect to e.
  struct Ratio {
    Wide value, slope;
  };
  template <class At>
  [[nodiscard]] HWY_INLINE Ratio ratio(At at, std::int64_t first) const {
    const Wide excess = at_least(at.load(saved(kExcess, first)), kLeastExcess);
    const Wide inverse = 1.0 / root(excess * (excess + 2.0));
    const Wide value = at.load(saved(kRadius, first)) * inverse;
    return {value, (1.0 - value * (excess + 1.0)) * inverse * inverse};
  }

  static constexpr double kLeastExcess = 1e-20;  // keeps r/sinh r defined at the mean

 private:
  static constexpr double kTolerance = 1e-8;  // for `descent`; float32 does not resolve less
  static constexpr int kMostSteps = 100;

  // H = mean(r coth r·I − (r coth r − 1)vvᵀ/r²) (Karcher 1977).
  [[nodiscard]] Vector times_hessian(const double* z) const {
    const double with_mean = dot(z, mean());
    const auto of_tile = [&](std::int64_t first, std::int64_t count, double* sums) HWY_ATTR {
      TileColumn<> weights;
      multiply(first, count, z, weights.data());
      Dot<double> of_mean;
      each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
        const Wide factor = at.load(saved(kFactor, first));
        const Wide span = factor + at.load(saved(kExcess, first));
        const Wide along = factor * at.load(weights.data()) - span * with_mean;
        const Wide weight = ratio(at, first).slope * along;
        at.store(weight * factor, weights.data());
        of_mean.add(weight, span);
      });
      add_points(first, count, weights.data(), sums);
      sums[x_.cols] += of_mean.value();
    };

    Vector product = sum_tiles<double>(x_, x_.cols + 1, of_tile);
    for (std::int64_t j = 0; j < x_.cols; ++j) {
      const double sum = product.data()[j] - product.back() * mean()[j];
      product.data()[j] = mean_coth() * z[j] + sum / static_cast<double>(x_.rows);
    }
    return product;
  }

  // Takes the step s, shortened to the length asinh(2‖s‖)/2 as in `_stepped` of _means.py.
  void step(const Vector& s) const {
    double* m = mean();
    const double half_cosh = std::sqrt((1 + std::sqrt(1 + 4 * dot(s.data(), s.data()))) / 2);
    const double scale = 1 / (half_cosh * (1 + half_cosh));

    // The new mean is m ⊕ scale·s.
    Vector sum(s.size());
    std::transform(s.begin(), s.end(), m, sum.begin(),
                   [scale](double shift, double own) { return own + scale * shift; });
    const double square = dot(sum.data(), sum.data());
    const double gap = 1 - dot(m, m);
    const double divisor = gap * (1 - scale * scale * dot(s.data(), s.data())) + square;
    std::transform(sum.begin(), sum.end(), m, m,
                   [&](double both, double own) { return (gap * both + square * own) / divisor; });
  }

  FloatRows x_;
  double* saved_;
};

}  // namespace spiraltorch::cpu::HWY_NAMESPACE::row_loop
HWY_AFTER_NAMESPACE();

#endif
