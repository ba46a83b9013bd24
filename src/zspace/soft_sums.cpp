#include "zspace/soft_sums.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <numbers>

#include "spiraltorch/runtime/parallel.hpp"

// Inlined code takes its caller's instruction set.
#define SPIRALTORCH_INLINE __attribute__((always_inline))

namespace spiraltorch::zspace {
namespace {

constexpr double kNegligible = 30.0;  // terms this far below the largest logarithm are left out
constexpr std::int64_t kTile = 8;     // results of one matrix product
constexpr double kHalfTile = 0.5 * (kTile - 1);
// A product's matrix lies within e^±300 and its vector within e^±350, so all terms are normal.
constexpr double kMatrixRange = 300.0;
constexpr double kVectorRange = 350.0;
constexpr std::int64_t kGrain = 1 << 16;  // terms that are worth a thread

// GCC's and Clang's vectors: two numbers on every machine, four with AVX2. They are passed by
// reference, because a call by value depends on the instruction set.
using Two = double __attribute__((vector_size(16)));
using Four = double __attribute__((vector_size(32)));
template <class V>
constexpr std::int64_t kLanes = sizeof(V) / sizeof(double);

#ifdef __x86_64__
template <class F>
__attribute__((target("avx2,fma"))) void with_avx2(const F& body) {
  body(Four{});
}
#endif

// Calls body(V{}) for the widest vector V of this machine.
template <class F>
void with_vectors(const F& body) {
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx2") && __builtin_cpu_supports("fma")) return with_avx2(body);
#endif
  body(Two{});
}

template <class V>
inline SPIRALTORCH_INLINE void load(V& to, const double* from) {
  std::memcpy(&to, from, sizeof(V));
}

template <class V>
inline SPIRALTORCH_INLINE void raise(V& to, const V& by) {
  to = by > to ? by : to;
}

template <class V>
inline SPIRALTORCH_INLINE bool any_above(const V& x, const V& bound) {
  const auto above = x > bound;
  if constexpr (kLanes<V> == 4) return (above[0] | above[1] | above[2] | above[3]) != 0;
  return (above[0] | above[1]) != 0;
}

constexpr double kRound = 0x1.8p52;  // adding it leaves the nearest integer in the lowest bits

// x ← eˣ within 1e-12: 2ⁿ·e^r with |r| ≤ ln 2 / 2, and e^r by its Taylor series.
template <class V>
inline SPIRALTORCH_INLINE void exponentiate(V& x) {
  using Bits = decltype(x < V{});
  raise(x, V{} - kVectorRange);
  const V shifted = x * std::numbers::log2e + kRound;
  const V r = x - (shifted - kRound) * std::numbers::ln2;
  const V s = r * r;
  const V even =
      1.0 / 2 + s * (1.0 / 24 + s * (1.0 / 720 + s * (1.0 / 40320 + s * (1.0 / 3628800))));
  const V odd = 1.0 + s * (1.0 / 6 + s * (1.0 / 120 + s * (1.0 / 5040 + s * (1.0 / 362880))));
  x = (V)((Bits)(1.0 + r * odd + s * even) + ((Bits)shifted << 52));
}

// x ← ln x within 1e-12: x = 2ⁿ·m with √½ ≤ m < √2, and ln m = 2 artanh((m − 1)/(m + 1)).
template <class V>
inline SPIRALTORCH_INLINE void take_logarithm(V& x) {
  using Bits = decltype(x < V{});
  const Bits n = ((Bits)x - (Bits)(V{} + 0.5 * std::numbers::sqrt2)) >> 52;
  const V m = (V)((Bits)x - (n << 52));
  const V r = (m - 1.0) / (m + 1.0);
  const V s = r * r;
  const V tail = 2.0 / 7 + s * (2.0 / 9 + s * (2.0 / 11 + s * (2.0 / 13)));
  x = ((V)(n + (Bits)(V{} + kRound)) - kRound) * std::numbers::ln2 +
      r * (2.0 + s * (2.0 / 3 + s * (2.0 / 5 + s * tail)));
}

// The sums along one axis, for as many lines at once as a vector has lanes.
//
// For cells x = x₀ + i and a tile z = z₀ + j, the kernel exp(−s (x − z)²) is a factor in x, times a
// factor in z, times exp(2s·ij). So all tiles are products with one small matrix, which cannot
// overflow however narrow the kernel is.
class AxisSums {
 public:
  AxisSums(Interval from, Interval to, double scale)
      : from_(from),
        to_(to),
        scale_(scale),
        rows_(static_cast<std::int64_t>(std::min(static_cast<double>(from.count),
                                                 1.0 + kMatrixRange / (2.0 * scale * kHalfTile)))),
        matrix_(static_cast<std::size_t>(rows_ * kTile), 1.0) {
    for (std::size_t k = kTile; k < matrix_.size(); ++k) {
      matrix_[k] = k < 2 * kTile
                       ? std::exp(2.0 * scale * (static_cast<double>(k - kTile) - kHalfTile))
                       : matrix_[k - kTile] * matrix_[kTile + k % kTile];
    }
  }

  // `lines` has the lanes of each cell together. The first `used` lines are written to `out`.
  template <class V>
  SPIRALTORCH_INLINE void sum(const double* lines, std::int64_t used, double* out) const {
    double centre = static_cast<double>(to_.first - from_.first) + kHalfTile;
    std::int64_t begin = reach<V>(lines, centre - 0.5 * kTile, 0).first;
    for (std::int64_t j = 0; j < to_.count; j += kTile, centre += kTile) {
      // The cells that matter move right as z does, so the tile's borders bound them.
      const auto [next, end] = reach<V>(lines, centre + 0.5 * kTile, begin);
      std::array<V, kTile> tile;
      product(lines, begin, std::min(end, begin + rows_), centre, tile);
      for (std::int64_t x = begin + rows_; x < end; x += rows_) {
        std::array<V, kTile> more;
        product(lines, x, std::min(end, x + rows_), centre, more);
        for (std::size_t k = 0; k < kTile; ++k) add_logarithms(tile[k], more[k]);
      }
      begin = next;

      for (std::int64_t k = 0; k < std::min(kTile, to_.count - j); ++k) {
        for (std::int64_t lane = 0; lane < used; ++lane) {
          out[lane * to_.count + j + k] = tile[static_cast<std::size_t>(k)][lane];
        }
      }
    }
  }

 private:
  template <class V>
  SPIRALTORCH_INLINE void term(V& out, const double* lines, std::int64_t x, double z) const {
    const double distance = static_cast<double>(x) - z;
    load(out, lines + x * kLanes<V>);
    out -= scale_ * distance * distance;
  }

  // The range of cells, from `begin` on, whose terms matter at z. It is never empty.
  template <class V>
  [[nodiscard]] SPIRALTORCH_INLINE std::pair<std::int64_t, std::int64_t> reach(
      const double* lines, double z, std::int64_t begin) const {
    V least = V{} + 0.5 * kEmpty;
    V t;
    std::int64_t end = begin + 1;
    for (std::int64_t x = begin; x < from_.count; ++x) {
      term(t, lines, x, z);
      if (!any_above(t, least)) continue;
      raise(least, t - kNegligible);
      end = x + 1;
    }
    for (; begin + 1 < end; ++begin) {
      term(t, lines, begin, z);
      if (any_above(t, least)) break;
    }
    return {begin, end};
  }

  template <class V>
  SPIRALTORCH_INLINE void product(const double* lines, std::int64_t begin, std::int64_t end,
                                  double centre, std::array<V, kTile>& out) const {
    V top = V{} + kEmpty;
    V t;
    for (std::int64_t x = begin; x < end; ++x) {
      term(t, lines, x, centre);
      raise(top, t);
    }
    std::array<V, kTile> sums{};
    const double* row = matrix_.data();
    for (std::int64_t x = begin; x < end; ++x, row += kTile) {
      term(t, lines, x, centre);
      t = (t - top) + kVectorRange;
      exponentiate(t);
      for (std::size_t k = 0; k < kTile; ++k) sums[k] += t * row[k];
    }
    for (std::size_t k = 0; k < kTile; ++k) {
      const double j = static_cast<double>(k) - kHalfTile;
      take_logarithm(sums[k]);
      out[k] = sums[k] + top +
               (scale_ * j * (2.0 * (static_cast<double>(begin) - centre) - j) - kVectorRange);
    }
  }

  // a ← ln(eᵃ + eᵇ)
  template <class V>
  static SPIRALTORCH_INLINE void add_logarithms(V& a, const V& b) {
    V less = a < b ? a - b : b - a;
    raise(a, b);
    exponentiate(less);
    less += 1.0;
    take_logarithm(less);
    a += less;
  }

  Interval from_;
  Interval to_;
  double scale_;
  std::int64_t rows_;
  Numbers matrix_;  // exp(2s·ij), rows_ × kTile
};

// sums += exp(terms − top), unless that is negligible.
template <class V>
inline SPIRALTORCH_INLINE void add_exponentials(V& sums, const V& terms, const V& top) {
  if (!any_above(terms, top - kNegligible)) return;
  V x = terms - top;
  exponentiate(x);
  sums += x;
}

// Calls body(V{}, first, last) for parts of [0, count), where each item has that many terms.
template <class F>
void in_parallel(std::size_t count, std::size_t terms, const F& body) {
  const std::int64_t grain = 1 + kGrain / static_cast<std::int64_t>(terms);
  parallel_for(static_cast<std::int64_t>(count), grain, [&](std::int64_t first, std::int64_t last) {
    with_vectors([&](const auto& zero) SPIRALTORCH_INLINE {
      body(zero, static_cast<std::size_t>(first), static_cast<std::size_t>(last));
    });
  });
}

constexpr std::size_t kBlock = CostRows::kBlock;
std::size_t blocks_of(std::size_t count) { return (count + kBlock - 1) / kBlock; }

}  // namespace

Numbers soft_sums_along(const Numbers& in, Interval from, Interval to, double scale) {
  const auto cells = static_cast<std::size_t>(from.count);
  const auto results = static_cast<std::size_t>(to.count);
  const std::size_t lines = in.size() / cells;
  const AxisSums sums(from, to, scale);
  Numbers out(lines * results);
  const auto part = [&]<class V>(const V&, std::size_t first, std::size_t last) SPIRALTORCH_INLINE {
    constexpr std::size_t kWidth = kLanes<V>;
    Numbers group(cells * kWidth);
    for (std::size_t i = first * kBlock; i < std::min(lines, last * kBlock); i += kWidth) {
      for (std::size_t k = 0; k < group.size(); ++k) {
        group[k] = in[k / kWidth * lines + std::min(i + k % kWidth, lines - 1)];
      }
      const auto used = static_cast<std::int64_t>(std::min(kWidth, lines - i));
      sums.sum<V>(group.data(), used, &out[i * results]);
    }
  };
  in_parallel(blocks_of(lines), kBlock * kTile * results, part);
  return out;
}

Numbers soft_sums_to_columns(const Numbers& in, const CostRows& costs, double scale) {
  Numbers tops(blocks_of(costs.columns) * kBlock, kEmpty);
  Numbers sums(tops.size(), 0.0);
  const auto part = [&]<class V>(const V&, std::size_t first, std::size_t last) SPIRALTORCH_INLINE {
    for (const bool summing : {false, true}) {
      for (std::size_t i = 0; i < in.size(); ++i) {
        for (std::size_t j = first * kBlock; j < last * kBlock; j += kLanes<V>) {
          V cost;
          V top;
          V sum;
          load(cost, costs.rows[i] + j);
          load(top, &tops[j]);
          load(sum, &sums[j]);
          if (summing) add_exponentials<V>(sum, in[i] - scale * cost, top);
          if (!summing) raise<V>(top, in[i] - scale * cost);
          std::memcpy(summing ? &sums[j] : &tops[j], summing ? &sum : &top, sizeof(V));
        }
      }
    }
  };
  in_parallel(blocks_of(costs.columns), kBlock * in.size(), part);
  tops.resize(costs.columns);
  for (std::size_t j = 0; j < tops.size(); ++j) tops[j] += std::log(sums[j]);
  return tops;
}

Numbers soft_sums_to_rows(Numbers in, const CostRows& costs, double scale) {
  in.resize(blocks_of(in.size()) * kBlock, kEmpty);
  Numbers out(costs.rows.size());
  const auto part = [&]<class V>(const V&, std::size_t first, std::size_t last) SPIRALTORCH_INLINE {
    for (std::size_t i = first; i < last; ++i) {
      V top = V{} + kEmpty;
      V sum{};
      for (const bool summing : {false, true}) {
        for (std::size_t j = 0; j < in.size(); j += kLanes<V>) {
          V value;
          V cost;
          load(value, &in[j]);
          load(cost, costs.rows[i] + j);
          if (summing) add_exponentials<V>(sum, value - scale * cost, top);
          if (!summing) raise<V>(top, value - scale * cost);
        }
        for (int lane = 0; lane < kLanes<V>; ++lane) raise<V>(top, V{} + top[lane]);
      }
      for (int lane = 1; lane < kLanes<V>; ++lane) sum[0] += sum[lane];
      out[i] = top[0] + std::log(sum[0]);
    }
  };
  in_parallel(out.size(), in.size(), part);
  return out;
}

}  // namespace spiraltorch::zspace
