#include "backend/cpu/simd/pair_distances.hpp"

#include <array>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/pair_distances.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/ball_block-inl.hpp"
#include "backend/cpu/simd/ball_math-inl.hpp"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

static_assert(kPairPadding % kWideLanes == 0);

// ‖p‖² + ‖q‖² − 2⟨p, q⟩ may lose two bits by cancellation, and no more.
constexpr double kLeastFraction = 0.25;
// The smallest squared distance to take from a product. It keeps products and weights well within
// float32's range, and above the rounding error of centring.
constexpr double kLeastSquare = 1e-12;

HWY_INLINE W load_doubles(const double* from) { return hn::LoadU(Wide(), from); }

HWY_INLINE void store_rounded(W values, float* to) {
  hn::StoreU(hn::DemoteTo(Narrow(), values), Narrow(), to);
}

HWY_INLINE double sum_of_lanes(W values) { return hn::GetLane(hn::SumOfLanes(Wide(), values)); }

// Returns ‖p‖² + ‖q‖² for one SIMD vector of points q, starting at j.
HWY_INLINE W square_sums(const PairRow& row, std::int64_t j) {
  return hn::Add(set(row.square), load_doubles(row.squares + j));
}

// Returns the threshold on ‖p − q‖² below which a pair counts as close.
HWY_INLINE W least_squares(const PairRow& row, std::int64_t j) {
  return hn::MulAdd(square_sums(row, j), set(kLeastFraction), set(kLeastSquare));
}

// Records the points q whose value is below `least` as close, and replaces their values by 0.
HWY_INLINE W without_close(const PairRow& row, std::int64_t j, W values, W least) {
  const auto is_close = hn::Lt(values, least);
  if (hn::AllFalse(Wide(), is_close)) return values;

  const W kept = hn::IfThenZeroElse(is_close, values);
  std::array<double, kWideLanes> lanes{};
  hn::StoreU(kept, Wide(), lanes.data());
  for (std::int64_t k = 0; k < kWideLanes && j + k < row.count; ++k) {
    if (lanes.data()[k] == 0.0) row.close->push_back(j + k);
  }
  return kept;
}

// ‖p − q‖², or 0 for a close pair.
HWY_INLINE W squared_chords(const PairRow& row, std::int64_t j) {
  const W square = hn::NegMulAdd(set(2.0), load_wide(row.products + j), square_sums(row, j));
  return without_close(row, j, square, least_squares(row, j));
}

// 1/((1 − ‖p‖²)(1 − ‖q‖²))
HWY_INLINE W inverse_gaps(const PairRow& row, std::int64_t j) {
  return hn::Mul(set(row.inverse_gap), load_doubles(row.inverse_gaps + j));
}

void pair_distances(const PairRow& row, double unit) {
  for (std::int64_t j = 0; j < row.count; j += kWideLanes) {
    const W z = hn::Mul(squared_chords(row, j), inverse_gaps(row, j));
    const W half = hn::Add(z, hn::Sqrt(hn::MulAdd(z, z, z)));  // (exp(d) − 1)/2
    store_rounded(hn::Mul(set(unit), hn::Log1p(Wide(), hn::Add(half, half))), row.products + j);
  }
}

PairSums pair_weights(const PairRow& row, const float* g) {
  W weights = hn::Zero(Wide());
  W slopes = hn::Zero(Wide());
  for (std::int64_t j = 0; j < row.count; j += kWideLanes) {
    const W square = squared_chords(row, j);
    const W scale = inverse_gaps(row, j);
    const W z = hn::Mul(square, scale);
    const W by_z = hn::Div(load_wide(g + j), hn::Sqrt(hn::MulAdd(z, z, z)));
    const W kept = hn::IfThenZeroElse(hn::Eq(square, hn::Zero(Wide())), by_z);
    store_rounded(hn::Mul(hn::Add(kept, kept), scale), row.products + j);
    weights = hn::Add(weights, load_wide(row.products + j));  // sums the rounded weights
    slopes = hn::MulAdd(kept, z, slopes);
  }
  return {.weights = sum_of_lanes(weights), .slopes = sum_of_lanes(slopes)};
}

// Recovers z = sinh²(d/2) from the distance d as (e − 1)²/4e, where e = exp(d).
PairSums weights_from_distances(const PairRow& row, const float* g, double unit) {
  W weights = hn::Zero(Wide());
  W slopes = hn::Zero(Wide());
  for (std::int64_t j = 0; j < row.count; j += kWideLanes) {
    const W e = hn::Exp(Wide(), hn::Mul(load_wide(row.products + j), set(1.0 / unit)));
    const W scale = hn::Mul(inverse_gaps(row, j), hn::Mul(e, set(4.0)));
    const W excess = hn::Sub(e, set(1.0));
    const W square =
        without_close(row, j, hn::Mul(excess, excess), hn::Mul(least_squares(row, j), scale));
    const W rate = hn::Div(load_wide(g + j), hn::Mul(excess, hn::Add(e, set(1.0))));
    const W kept = hn::IfThenZeroElse(hn::Eq(square, hn::Zero(Wide())), rate);
    store_rounded(hn::Mul(hn::Add(kept, kept), scale), row.products + j);
    weights = hn::Add(weights, load_wide(row.products + j));
    slopes = hn::MulAdd(kept, square, slopes);
  }
  return {.weights = sum_of_lanes(weights), .slopes = sum_of_lanes(slopes)};
}

// Coordinate rows have no padding, so whole vectors are followed by a scalar tail. Products are
// rounded before they are subtracted, so that equal points differ by exactly 0.

HWY_INLINE W lanes_of(const ScaledRow& p, std::int64_t j) {
  return hn::Mul(set(p.factor), load_wide(p.row + j));
}

HWY_INLINE double coordinate(const ScaledRow& p, std::int64_t j) { return p.factor * p.row[j]; }

double squared_norm(const ScaledRow& p) {
  W sums = hn::Zero(Wide());
  std::int64_t j = 0;
  for (; j + kWideLanes <= p.dim; j += kWideLanes) {
    sums = hn::MulAdd(lanes_of(p, j), lanes_of(p, j), sums);
  }
  double sum = sum_of_lanes(sums);
  for (; j < p.dim; ++j) sum += coordinate(p, j) * coordinate(p, j);
  return sum;
}

double squared_difference(const ScaledRow& p, const ScaledRow& q) {
  W sums = hn::Zero(Wide());
  std::int64_t j = 0;
  for (; j + kWideLanes <= p.dim; j += kWideLanes) {
    const W difference = hn::Sub(lanes_of(p, j), lanes_of(q, j));
    sums = hn::MulAdd(difference, difference, sums);
  }
  double sum = sum_of_lanes(sums);
  for (; j < p.dim; ++j) {
    const double difference = coordinate(p, j) - coordinate(q, j);
    sum += difference * difference;
  }
  return sum;
}

void add_point(const ScaledRow& p, double* sum) {
  std::int64_t j = 0;
  for (; j + kWideLanes <= p.dim; j += kWideLanes) {
    hn::StoreU(hn::Add(lanes_of(p, j), load_doubles(sum + j)), Wide(), sum + j);
  }
  for (; j < p.dim; ++j) sum[j] += coordinate(p, j);
}

void add_difference(const ScaledRow& p, const ScaledRow& q, double weight, double* sum) {
  std::int64_t j = 0;
  for (; j + kWideLanes <= p.dim; j += kWideLanes) {
    const W difference = hn::Sub(lanes_of(p, j), lanes_of(q, j));
    hn::StoreU(hn::MulAdd(set(weight), difference, load_doubles(sum + j)), Wide(), sum + j);
  }
  for (; j < p.dim; ++j) sum[j] += weight * (coordinate(p, j) - coordinate(q, j));
}

void move_point(const ScaledRow& p, const double* centre, float* moved) {
  std::int64_t j = 0;
  for (; j + kWideLanes <= p.dim; j += kWideLanes) {
    store_rounded(hn::Sub(lanes_of(p, j), load_doubles(centre + j)), moved + j);
  }
  for (; j < p.dim; ++j) moved[j] = static_cast<float>(coordinate(p, j) - centre[j]);
}

}  // namespace
const PairTable kPairs{pair_distances,     pair_weights, weights_from_distances, squared_norm,
                       squared_difference, add_point,    add_difference,         move_point};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#define SPIRALTORCH_SIMD_TABLE kPairs
#define SPIRALTORCH_SIMD_GETTER pair_table
#include "backend/cpu/simd/getter.inc"
