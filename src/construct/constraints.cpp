#include "construct/constraints.hpp"

#include <algorithm>

#include "spiraltorch/base/philox.hpp"

namespace spiraltorch::construct {
namespace {

constexpr int kMarginSweeps = 8;  // sweeps over which the margin falls to 0
constexpr int kSweeps = 24;
// step factor with a margin, which damps oscillation between conflicting ranges
constexpr float kUnderRelaxation = 0.7F;
// step factor without a margin, which converges in finitely many steps
constexpr float kOverRelaxation = 1.2F;
constexpr float kRelativeError = 1e-6F;  // relative rounding error of a chord in float32
constexpr std::uint64_t kDirectionBlocks = std::uint64_t{7} << 60;

}  // namespace

void Constraints::reset(double norm) {
  norm_ = norm;
  gap_ = gap(cap_size(norm));
  size_ = 0;
}

void Constraints::add(const float* centre, float low, float high) {
  if (size_++ >= capacity_) return;
  ranges_.set_centre(size_ - 1, centre, kLanes);
  ranges_.inner(size_ - 1) = low * (1 + kRelativeError);
  ranges_.outer(size_ - 1) = high * (1 - kRelativeError);
}

void Constraints::add_ancestor(const float* centre, double norm) {
  add(centre, cap_border(norm, norm_) + gap_, cap_border(norm_, norm) - gap_);
}

void Constraints::add_descendant(const float* centre, double norm) {
  add(centre, cap_border(norm_, norm) + gap_, cap_border(norm, norm_) - gap_);
}

void Constraints::add_unrelated(const float* centre, double norm) {
  add(centre, separation(norm_, norm), CapBlocks::kAlways);
}

float Constraints::separation(double norm, double other) const {
  const double outer = std::max(norm, other);
  return cap_border(outer, std::min(norm, other)) + gap(cap_size(outer));
}

float Constraints::sweep(std::span<float> x, float margin) {
  float violation = 0;
  const auto relax = [&](std::int64_t i) {
    float low = ranges_.inner(i), high = ranges_.outer(i);
    if (high > CapBlocks::kAlways / 2) {
      low += margin;
    } else {
      high = std::max(high - margin, std::min(high, low + gap_));
    }
    const float chord = ranges_.chord(i, x.data()) + 1e-20F;
    if (chord >= low && chord <= high) return;
    const float move = chord < low ? low - chord + gap_ / 2 : high - chord - gap_ / 2;
    violation += std::abs(move);
    const float step = move * (margin > 0 ? kUnderRelaxation : kOverRelaxation) / chord;
    const float* centre = ranges_.centre(i);
    for (std::size_t k = 0; k < x.size(); ++k) x[k] += step * (x[k] - centre[k * kLanes]);
  };
  work_ += size_;
  ranges_.compare(0, size_, x.data(), {margin, -margin},
                  [&](std::int64_t first, LaneMasks masks, std::uint32_t valid) {
                    for_each_lane((masks.inner | ~masks.outer) & valid, first, relax);
                  });
  return violation;
}

float Constraints::project(std::span<float> x, float margin) {
  if (size_ > capacity_) return CapBlocks::kAlways;
  float violation = 0;
  for (int i = 0; i < kSweeps; ++i) {
    violation =
        sweep(x, margin * static_cast<float>(std::max(0, kMarginSweeps - i)) / kMarginSweeps);
    if (violation == 0) break;
    normalize(x);
  }
  return violation;
}

// Each coordinate's noise is the sum of four random bytes, which is nearly normally distributed.
void draw_direction(std::span<float> x, const float* centre, float spread, std::uint64_t seed,
                    std::int64_t row, int attempt) {
  constexpr float kMean = 510, kDeviation = 147.8F;
  const float scale = spread / (kDeviation * std::sqrt(static_cast<float>(x.size())));
  const std::uint64_t first = kDirectionBlocks + (static_cast<std::uint64_t>(row) << 24U);
  PhiloxBlock words{};
  for (std::size_t k = 0; k < x.size(); ++k) {
    if (k % 4 == 0) {
      words = philox_block(seed, first + k / 4, static_cast<std::uint32_t>(attempt),
                           PhiloxDomain::embedding);
    }
    const std::uint32_t w = words[k % 4];
    const std::uint32_t sum = (w & 255U) + (w >> 8U & 255U) + (w >> 16U & 255U) + (w >> 24U);
    x[k] = centre[k * kLanes] + scale * (static_cast<float>(sum) - kMean + 0.5F);
  }
  normalize(x);
}

}  // namespace spiraltorch::construct
