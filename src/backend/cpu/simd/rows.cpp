// Reductions, softmax, cross-entropy and layer normalisation of rows.
#include "backend/cpu/simd/rows.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <memory>
#include <utility>
#include <vector>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/rows.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/math-inl.hpp"
#include "backend/cpu/simd/row_group-inl.hpp"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

constexpr float kInfinity = std::numeric_limits<float>::infinity();
constexpr double kNan = std::numeric_limits<double>::quiet_NaN();

HWY_INLINE Doubles log_of(Doubles x) { return {safe_log(Wide(), x.low), safe_log(Wide(), x.high)}; }
HWY_INLINE Doubles exp_of(Doubles x) { return {safe_exp(Wide(), x.low), safe_exp(Wide(), x.high)}; }

// The softmax uses float32 for everything but its sums, which are in double.
using Floats = hn::ScalableTag<float>;
using F = hn::Vec<Floats>;

// out = f(a, b, number), in float32, with a number for each row.
template <class Function>
HWY_INLINE void map_floats(const RowGroup& g, const float* a, const float* b, Doubles number,
                           Function f) {
  const Floats d;
  std::array<float, kLanes> lanes{};
  store(number, lanes.data());
  for (std::size_t i = 0; std::cmp_less(i, g.size); i += hn::MaxLanes(d)) {
    const F of_row = hn::LoadU(d, &lanes[i % lanes.size()]);
    hn::StoreU(f(hn::LoadU(d, a + i), hn::LoadU(d, b + i), of_row), d, g.out + i);
  }
}

// Returns p·factor for probabilities p. Where some are tiny it multiplies in double, which gives
// the same bits: x86 converts subnormal numbers at full speed, but multiplies them slowly.
HWY_INLINE F scaled_probabilities(F p, F factor) {
  const Floats d;
  const auto is_tiny = hn::And(hn::Gt(p, hn::Zero(d)), hn::Lt(p, hn::Set(d, 0x1p-110F)));
  if (HWY_LIKELY(hn::AllFalse(d, is_tiny))) return hn::Mul(p, factor);
  std::array<float, kLanes> left{}, right{};
  hn::StoreU(p, d, left.data());
  hn::StoreU(factor, d, right.data());
  store(load(left.data()) * load(right.data()), left.data());
  return hn::LoadU(d, left.data());
}

// Σ term(i) of each row, in two chains of additions.
template <class Term>
HWY_INLINE Doubles sum_of(const RowGroup& g, Term term) {
  Doubles even = g.size % (2 * kLanes) == 0 ? 0.0 : term(g.size - kLanes);
  Doubles odd = 0.0;
  for (std::int64_t i = 0; i + kLanes < g.size; i += 2 * kLanes) {
    even = even + term(i);
    odd = odd + term(i + kLanes);
  }
  return g.total(even + odd);
}

// Returns each row's maximum. It may ignore a NaN, which reappears in the sum of the exponentials.
HWY_INLINE Doubles top_of(const RowGroup& g) {
  Doubles top = load(g.x);
  for (std::int64_t i = kLanes; i < g.size; i += kLanes) top = larger(top, load(g.x + i));
  return g.largest(top);
}

template <bool squares>
void row_sums(const RowJob& job) {
  RowWalk(job, 0.0F).each([](const RowGroup g) HWY_ATTR {
    const auto term = [g](std::int64_t i) HWY_ATTR {
      return squares ? load(g.x + i) * load(g.x + i) : load(g.x + i);
    };
    store(sum_of(g, term), g.results);
  });
}

// Computes each row's maximum, or its minimum if `sign` is −1.
template <int sign>
void row_extrema(const RowJob& job) {
  RowWalk(job, {}).each([](const RowGroup g) HWY_ATTR {
    Doubles top = -std::numeric_limits<double>::infinity();
    Doubles nans = 0.0;
    for (std::int64_t i = 0; i < g.size; i += kLanes) {
      const Doubles x = load(g.x + i) * sign;
      top = larger(top, x);
      nans = nans + where_at_most(x, x, 0.0, 1.0);
    }
    store(where_at_most(g.total(nans), 0.0, g.largest(top) * sign, kNan), g.results);
  });
}

template <bool logarithm>
void softmax(const RowJob& job) {
  RowWalk(job, -kInfinity).each([](const RowGroup g) HWY_ATTR {
    const Doubles top = top_of(g);
    map_floats(g, g.x, g.x, top,
               [](F x, F, F shift) HWY_ATTR { return safe_exp(Floats(), hn::Sub(x, shift)); });
    const Doubles sum = sum_of(g, [g](std::int64_t i) HWY_ATTR { return load(g.out + i); });
    if (logarithm) {
      const Doubles by = log_of(sum);
      for (std::int64_t i = 0; i < g.size; i += kLanes) store(load(g.x + i) - top - by, g.out + i);
    } else {
      map_floats(g, g.out, g.out, 1.0 / sum,
                 [](F e, F, F by) HWY_ATTR { return scaled_probabilities(e, by); });
    }
  });
}

template <bool logarithm>
void softmax_grad(const RowJob& job) {
  RowWalk(job, 0.0F).each([](const RowGroup g) HWY_ATTR {
    const Doubles total = sum_of(g, [g](std::int64_t i) HWY_ATTR {
      return logarithm ? load(g.other + i) : load(g.other + i) * load(g.x + i);
    });
    map_floats(g, g.x, g.other, total, [](F y, F gradient, F sum) HWY_ATTR {
      return logarithm ? hn::NegMulAdd(safe_exp(Floats(), y), sum, gradient)
                       : scaled_probabilities(y, hn::Sub(gradient, sum));
    });
  });
}

void cross_entropy(const RowJob& job) {
  RowWalk walk(job, -kInfinity);
  std::vector<double> memory(static_cast<std::size_t>(walk.size()));
  walk.each([powers = memory.data(), scale = job.number](const RowGroup g) HWY_ATTR {
    const Doubles top = top_of(g);
    for (std::int64_t i = 0; i < g.size; i += kLanes) {
      store(exp_of(load(g.x + i) - top), powers + i);
    }
    const Doubles sum = sum_of(g, [powers](std::int64_t i) HWY_ATTR { return load(powers + i); });

    // A target of 0 adds nothing, even with a logit of −∞. A negative target makes the mass NaN.
    Doubles mass = 0.0;
    Doubles loss = 0.0;
    for (std::int64_t i = 0; i < g.size; i += kLanes) {
      const Doubles t = load(g.other + i);
      mass = mass + where_at_most(0.0, t, t, kNan);
      loss = loss + where_at_most(t, 0.0, 0.0, t * (top - load(g.x + i)));
    }
    mass = g.total(mass);
    mass = where_at_most(larger(mass - 1.0, 1.0 - mass), 1e-4, mass, kNan);
    store(fused(mass, log_of(sum), g.total(loss)), g.results);

    const Doubles share = mass / sum;
    for (std::int64_t i = 0; i < g.size; i += kLanes) {
      store((load(powers + i) * share - load(g.other + i)) * scale, g.out + i);
    }
  });
}

// Returns a target, or NaN if it is negative.
HWY_INLINE Doubles checked_target(const RowGroup& g, std::int64_t i) {
  const Doubles t = load(g.other + i);
  return where_at_most(0.0, t, t, kNan);
}

// Returns 0 for each row whose checked targets have the sum 1, and NaN for the others.
HWY_INLINE Doubles target_fault(Doubles sum) {
  return where_at_most(larger(sum - 1.0, 1.0 - sum), 1e-4, 0.0 * sum, kNan);
}

void weighted_entropy(const RowJob& job) {
  static_assert(kLanes <= RowJob::kFactorPadding);
  RowWalk walk(job, -kInfinity);
  const auto memory =
      std::make_unique_for_overwrite<double[]>(static_cast<std::size_t>(walk.size()));
  const double* next_factors = job.row_factors;
  walk.each([&next_factors, powers = memory.get(), weights = job.column_factors,
             own = 1.0 - job.number,
             spread = job.number / static_cast<double>(job.cols)](const RowGroup g) HWY_ATTR {
    const double* factors = std::exchange(next_factors, next_factors + (g.across ? kLanes : 1));
    if (!g.across && *factors == 0.0) {
      const auto term = [g](std::int64_t i) HWY_ATTR { return checked_target(g, i); };
      store(target_fault(sum_of(g, term)), g.results);
      std::fill_n(g.out, g.size, 0.0F);
      return;
    }

    const Doubles top = top_of(g);
    for (std::int64_t i = 0; i < g.size; i += kLanes) {
      store(exp_of(load(g.x + i) - top), powers + i);
    }
    const Doubles sum = sum_of(g, [powers](std::int64_t i) HWY_ATTR { return load(powers + i); });

    // A weighted target of 0 adds nothing, even with a logit of −∞.
    const auto target_at = [=](std::int64_t i) HWY_ATTR {
      const Doubles weight = g.across ? Doubles(weights[i / kLanes]) : load(weights + i);
      return weight * fused(load(g.other + i), own, spread);
    };
    Doubles given = 0.0;
    Doubles mass = 0.0;
    Doubles loss = 0.0;
    for (std::int64_t i = 0; i < g.size; i += kLanes) {
      const Doubles t = target_at(i);
      given = given + checked_target(g, i);
      mass = mass + t;
      loss = loss + where_at_most(t, 0.0, 0.0, t * (top - load(g.x + i)));
    }
    mass = g.total(mass);
    const Doubles factor = g.across ? load(factors) : Doubles(*factors);
    loss = factor * fused(mass, log_of(sum), g.total(loss));
    store(where_at_most(factor, 0.0, 0.0, loss) + target_fault(g.total(given)), g.results);

    const Doubles share = mass / sum;
    for (std::int64_t i = 0; i < g.size; i += kLanes) {
      const Doubles gradient = (load(powers + i) * share - target_at(i)) * factor;
      store(g.across ? where_at_most(factor, 0.0, 0.0, gradient) : gradient, g.out + i);
    }
  });
}

// Moments of the differences from a row's first element. The shift keeps a single pass accurate.
struct Moments {
  Doubles sum, squares;

  HWY_INLINE void add(Doubles difference) {
    sum = sum + difference;
    squares = fused(difference, difference, squares);
  }
  // The mean difference, and 1/√(σ² + ε).
  [[nodiscard]] HWY_INLINE std::array<Doubles, 2> finish(const RowGroup& g, double share,
                                                         double eps) const {
    const Doubles mean = g.total(sum) * share;
    return {mean, 1.0 / root(g.total(squares) * share - mean * mean + eps)};
  }
};

void layer_norm(const RowJob& job) {
  const double share = 1.0 / static_cast<double>(job.cols);
  RowWalk(job, {}).each([share, eps = job.number](const RowGroup g) HWY_ATTR {
    const Doubles first = g.first();
    Moments moments{0.0, 0.0};
    for (std::int64_t i = 0; i < g.size; i += kLanes) moments.add(load(g.x + i) - first);
    const auto [offset, inverse] = moments.finish(g, share, eps);
    const Doubles mean = first + offset;
    for (std::int64_t i = 0; i < g.size; i += kLanes) {
      store(fused((load(g.x + i) - mean) * inverse, load(g.weight + i), load(g.bias + i)),
            g.out + i);
    }
  });
}

void layer_norm_grad(const RowJob& job) {
  const double share = 1.0 / static_cast<double>(job.cols);
  RowWalk walk(job, {});
  std::vector<double> memory(static_cast<std::size_t>(2 * walk.size()));
  const double eps = std::max(job.number, 1e-300);  // spare lanes have zero variance
  walk.each([share, eps, sums = memory.data()](const RowGroup g) HWY_ATTR {
    const Doubles first = g.first();
    Moments moments{0.0, 0.0};
    Doubles level = 0.0;
    Doubles along = 0.0;
    for (std::int64_t i = 0; i < g.size; i += kLanes) {
      const Doubles difference = load(g.x + i) - first;
      const Doubles h = load(g.other + i) * load(g.weight + i);
      moments.add(difference);
      level = level + h;
      along = fused(h, difference, along);
    }
    const auto [offset, inverse] = moments.finish(g, share, eps);
    const Doubles mean = first + offset;
    level = g.total(level) * share;
    along = (g.total(along) * share - level * offset) * inverse;

    for (std::int64_t i = 0; i < g.size; i += kLanes) {
      const Doubles unit = (load(g.x + i) - mean) * inverse;
      const Doubles gradient = load(g.other + i);
      store((gradient * load(g.weight + i) - fused(unit, along, level)) * inverse, g.out + i);
      store(fused(gradient, unit, load(sums + i)), sums + i);
      store(gradient + load(sums + g.size + i), sums + g.size + i);
    }
  });

  // When vectorising across rows, each lane holds a partial column sum. Add them up.
  for (std::int64_t j = 0; j < job.cols; ++j) {
    for (std::int64_t i = j * walk.height(); i < (j + 1) * walk.height(); ++i) {
      job.column_sums[j] += memory.data()[i];
      job.column_sums[job.cols + j] += memory.data()[walk.size() + i];
    }
  }
}

}  // namespace
const RowsTable kRowKernels{
    row_sums<false>, row_sums<true>,      row_extrema<1>,     row_extrema<-1>, softmax<false>,
    softmax<true>,   softmax_grad<false>, softmax_grad<true>, cross_entropy,   weighted_entropy,
    layer_norm,      layer_norm_grad,     transpose_to};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#define SPIRALTORCH_SIMD_TABLE kRowKernels
#define SPIRALTORCH_SIMD_GETTER rows_table
#include "backend/cpu/simd/getter.inc"
