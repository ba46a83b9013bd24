#include "backend/cpu/simd/random.hpp"

#include <algorithm>
#include <array>
#include <numbers>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/random.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "hwy/contrib/math/math-inl.h"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

namespace hn = hwy::HWY_NAMESPACE;
using D = hn::ScalableTag<double>;
using V = hn::Vec<D>;

constexpr std::int64_t kLanes = hn::MaxLanes(D());
constexpr std::int64_t kBlocks = 64;  // blocks per batch, so that all stages stay in the L1 cache

// Word j of block i is at [j][i]. The loops over i are left to the compiler to vectorise.
using Words = std::uint32_t[4][kBlocks];

HWY_INLINE void draw(PhiloxState first, std::int64_t blocks, Words& words) {
  for (std::int64_t i = 0; i < blocks; ++i) {
    const PhiloxBlock block = philox_block(first.seed, first.block + static_cast<std::uint64_t>(i));
    for (std::size_t j = 0; j < 4; ++j) {
      words[j][i] = block[j];
    }
  }
}

// Writes n numbers. `convert(words, blocks, out)` produces four from each block.
template <class Convert>
HWY_INLINE void fill(PhiloxState first, float* out, std::int64_t n, Convert convert) {
  HWY_ALIGN Words words = {};
  HWY_ALIGN float numbers[4 * kBlocks];
  for (; n > 0; n -= 4 * kBlocks, out += 4 * kBlocks, first.block += kBlocks) {
    const std::int64_t count = std::min(n, 4 * kBlocks), blocks = (count + 3) / 4;
    draw(first, blocks, words);
    convert(words, blocks, numbers);
    std::copy_n(numbers, count, out);
  }
}

void to_uniform(const Words& words, std::int64_t blocks, float* out) {
  for (std::int64_t i = 0; i < blocks; ++i) {
    for (std::int64_t j = 0; j < 4; ++j) {
      out[4 * i + j] = uniform_from_word(words[j][i]);
    }
  }
}

// 1 − z/(k(k+1))·(1 − z/((k+2)(k+3))·(…)) up to z⁶. For z = x², that is cos x with k = 1 and
// sin(x)/x with k = 2, within 6·10⁻¹³ for |x| ≤ π/4.
template <int k>
HWY_INLINE V taylor(V z) {
  const D d;
  V sum = hn::Set(d, 1.0);
  HWY_UNROLL(6)
  for (int i = k + 10; i >= k; i -= 2) {
    sum = hn::MulAdd(hn::Mul(z, hn::Set(d, -1.0 / (i * (i + 1)))), sum, hn::Set(d, 1.0));
  }
  return sum;
}

// Replaces a uniform number and an angle in quarter turns by two normal numbers (Box and Muller).
HWY_INLINE void box_muller(double* uniforms, double* angles) {
  const D d;
  const V radius = hn::Sqrt(hn::Mul(hn::Set(d, -2.0), hn::Log(d, hn::Load(d, uniforms))));
  const V turns = hn::Load(d, angles), quadrant = hn::Round(turns);
  const V x = hn::Mul(hn::Sub(turns, quadrant), hn::Set(d, std::numbers::pi / 2));
  const V z = hn::Mul(x, x);
  const V cosine = taylor<1>(z), sine = hn::Mul(x, taylor<2>(z));

  // Each quarter turn takes (c, s) to (−s, c).
  const V from_half = hn::Abs(hn::Sub(quadrant, hn::Set(d, 2.0)));
  const auto is_odd = hn::Eq(from_half, hn::Set(d, 1.0));
  const auto is_opposite = hn::Lt(hn::Abs(hn::Sub(quadrant, hn::Set(d, 2.5))), hn::Set(d, 1.0));
  const V factor = hn::IfThenElse(is_opposite, hn::Neg(radius), radius);
  hn::Store(hn::Mul(factor, hn::IfThenElse(is_odd, hn::Neg(sine), cosine)), d, uniforms);
  hn::Store(hn::Mul(factor, hn::IfThenElse(is_odd, cosine, sine)), d, angles);
}

// A bound on the relative difference between `box_muller` and `normals_from_words`. Both round to
// the same float32 unless a value is this close to a rounding boundary (Ziv 1991). That happens for
// one number in 10,000, and for zeros, whose signs may differ.
constexpr double kDoubt = 0x1p-38;

HWY_INLINE int is_doubtful(double x) {
  const auto low = static_cast<float>(x * (1 - kDoubt)),
             high = static_cast<float>(x * (1 + kDoubt));
  return static_cast<int>(low != high) | static_cast<int>(low == 0.0F);
}

void to_normal(const Words& words, std::int64_t blocks, float* out) {
  HWY_ALIGN double values[4][kBlocks];
  const std::int64_t padded = (blocks + kLanes - 1) / kLanes * kLanes;
  for (std::int64_t j = 0; j < 4; j += 2) {
    for (std::int64_t i = 0; i < padded; ++i) {
      values[j][i] = (static_cast<std::int32_t>(words[j][i] >> 8) + 1) * 0x1p-24;
      values[j + 1][i] = static_cast<std::int32_t>(words[j + 1][i] >> 8) * 0x1p-22;
    }
    for (std::int64_t i = 0; i < padded; i += kLanes) {
      box_muller(values[j] + i, values[j + 1] + i);
    }
  }

  int has_doubts = 0;
  for (std::int64_t i = 0; i < blocks; ++i) {
    for (std::int64_t j = 0; j < 4; ++j) {
      out[4 * i + j] = static_cast<float>(values[j][i]);
      has_doubts |= is_doubtful(values[j][i]);
    }
  }

  for (std::int64_t at = 0; has_doubts != 0 && at < 4 * blocks; ++at) {
    const std::int64_t i = at / 4, j = at % 4, pair = j / 2 * 2;
    if (is_doubtful(values[j][i]) != 0) {
      const std::array<double, 2> exact = normals_from_words(words[pair][i], words[pair + 1][i]);
      out[at] = static_cast<float>(j == pair ? exact[0] : exact[1]);
    }
  }
}

void uniform(PhiloxState first, float* out, std::int64_t n) { fill(first, out, n, to_uniform); }
void normal(PhiloxState first, float* out, std::int64_t n) { fill(first, out, n, to_normal); }

}  // namespace
const RandomTable kRandom{uniform, normal};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#define SPIRALTORCH_SIMD_TABLE kRandom
#define SPIRALTORCH_SIMD_GETTER random_table
#include "backend/cpu/simd/getter.inc"
