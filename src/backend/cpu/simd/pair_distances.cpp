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
// Keeps products and weights far from the ends of float32, and above the rounding of the move.
constexpr double kLeastSquare = 1e-12;

HWY_INLINE W load_doubles(const double* from) { return hn::LoadU(Wide(), from); }

HWY_INLINE void store_rounded(W values, float* to) {
  hn::StoreU(hn::DemoteTo(Narrow(), values), Narrow(), to);
}

HWY_INLINE double sum_of_lanes(W values) { return hn::GetLane(hn::SumOfLanes(Wide(), values)); }

// ‖p − q‖² for the vector of others from j on; 0 for those that it lists as close.
HWY_INLINE W squared_chords(const PairRow& row, std::int64_t j) {
  const W total = hn::Add(set(row.square), load_doubles(row.squares + j));
  const W square = hn::NegMulAdd(set(2.0), load_wide(row.products + j), total);
  const auto is_close = hn::Lt(square, hn::MulAdd(total, set(kLeastFraction), set(kLeastSquare)));
  if (hn::AllFalse(Wide(), is_close)) return square;

  const W kept = hn::IfThenZeroElse(is_close, square);
  std::array<double, kWideLanes> lanes{};
  hn::StoreU(kept, Wide(), lanes.data());
  for (std::int64_t k = 0; k < kWideLanes && j + k < row.count; ++k) {
    if (lanes.data()[k] == 0.0) row.close->push_back(j + k);
  }
  return kept;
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
    weights = hn::Add(weights, load_wide(row.products + j));  // as the product will see them
    slopes = hn::MulAdd(kept, z, slopes);
  }
  return {.weights = sum_of_lanes(weights), .slopes = sum_of_lanes(slopes)};
}

double squared_difference(const double* a, const double* b, std::int64_t cols) {
  W sum = hn::Zero(Wide());
  for (std::int64_t j = 0; j < cols; j += kWideLanes) {
    const W difference = hn::Sub(load_doubles(a + j), load_doubles(b + j));
    sum = hn::MulAdd(difference, difference, sum);
  }
  return sum_of_lanes(sum);
}

void add_difference(const double* a, const double* b, std::int64_t cols, double weight,
                    double* sum) {
  for (std::int64_t j = 0; j < cols; j += kWideLanes) {
    const W difference = hn::Sub(load_doubles(a + j), load_doubles(b + j));
    hn::StoreU(hn::MulAdd(set(weight), difference, load_doubles(sum + j)), Wide(), sum + j);
  }
}

}  // namespace
const PairTable kPairs{pair_distances, pair_weights, squared_difference, add_difference};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#define SPIRALTORCH_SIMD_TABLE kPairs
#define SPIRALTORCH_SIMD_GETTER pair_table
#include "backend/cpu/simd/getter.inc"
