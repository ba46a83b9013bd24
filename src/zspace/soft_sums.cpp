#include "zspace/soft_sums.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"
#include "spiraltorch/runtime/parallel.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "zspace/soft_sums.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "hwy/contrib/math/math-inl.h"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

namespace hn = hwy::HWY_NAMESPACE;
using zspace::CostRows;
using zspace::Interval;
using zspace::kEmpty;
using zspace::Numbers;

constexpr double kNegligible = 30.0;  // terms this far below the largest logarithm are left out
constexpr std::int64_t kTile = 8;     // outputs per matrix product
constexpr double kHalfTile = 0.5 * (kTile - 1);
// In a tile's product, matrix entries lie within e^±300 and vector entries within e^±350, so no
// term is denormal.
constexpr double kMatrixRange = 300.0;
constexpr double kVectorRange = 350.0;
constexpr std::int64_t kGrain = 1 << 16;  // the fewest terms per thread
constexpr std::size_t kBlock = CostRows::kBlock;

using Doubles = hn::CappedTag<double, kBlock>;
using Vector = hn::Vec<Doubles>;
constexpr std::size_t kLanes = hn::MaxLanes(Doubles());

HWY_INLINE Vector all(double value) { return hn::Set(Doubles(), value); }
HWY_INLINE Vector load(const double* from) { return hn::LoadU(Doubles(), from); }
HWY_INLINE void store(Vector value, double* to) { hn::StoreU(value, Doubles(), to); }
HWY_INLINE bool any_above(Vector x, Vector bound) {
  return !hn::AllFalse(Doubles(), hn::Gt(x, bound));
}
HWY_INLINE Vector exponential(Vector x) {
  return hn::Exp(Doubles(), hn::Max(x, all(-kVectorRange)));
}

// ln(eᵃ + eᵇ)
HWY_INLINE Vector add_logarithms(Vector a, Vector b) {
  const Vector top = hn::Max(a, b);
  return top + hn::Log(Doubles(), all(1.0) + exponential(hn::Min(a, b) - top));
}

// The sums along one axis, for as many lines at once as a vector has lanes.
//
// For input cells x = x₀ + i and a tile of outputs z = z₀ + j, the kernel exp(−s (x − z)²) factors
// into a function of x, a function of z, and exp(2s·ij). So every tile is a product with the same
// small matrix, which cannot overflow however narrow the kernel is.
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

  // `lines` is interleaved: each cell's lanes are adjacent. The first `used` lines go to `out`.
  void sum(const double* lines, std::int64_t used, double* out) const {
    double centre = static_cast<double>(to_.first - from_.first) + kHalfTile;
    std::int64_t begin = reach(lines, centre - 0.5 * kTile, 0).first;
    for (std::int64_t j = 0; j < to_.count; j += kTile, centre += kTile) {
      // The significant input cells move right with z, so the tile's two ends give their range.
      const auto [next, end] = reach(lines, centre + 0.5 * kTile, begin);
      Tile tile = product(lines, begin, std::min(end, begin + rows_), centre);
      for (std::int64_t x = begin + rows_; x < end; x += rows_) {
        const Tile more = product(lines, x, std::min(end, x + rows_), centre);
        for (std::size_t k = 0; k < tile.size(); k += kLanes) {
          store(add_logarithms(load(&tile[k]), load(&more[k])), &tile[k]);
        }
      }
      begin = next;

      for (std::int64_t k = 0; k < std::min(kTile, to_.count - j); ++k) {
        for (std::int64_t lane = 0; lane < used; ++lane) {
          out[lane * to_.count + j + k] = tile[static_cast<std::size_t>(k * kWidth + lane)];
        }
      }
    }
  }

 private:
  static constexpr auto kWidth = static_cast<std::int64_t>(kLanes);
  using Tile = std::array<double, kTile * kWidth>;

  [[nodiscard]] HWY_INLINE Vector term(const double* lines, std::int64_t x, double z) const {
    const double distance = static_cast<double>(x) - z;
    return load(lines + x * kWidth) - all(scale_ * distance * distance);
  }

  // Returns the range of cells, from `begin` on, whose terms are significant at z. It is never
  // empty.
  [[nodiscard]] HWY_INLINE std::pair<std::int64_t, std::int64_t> reach(const double* lines,
                                                                       double z,
                                                                       std::int64_t begin) const {
    Vector least = all(0.5 * kEmpty);
    std::int64_t end = begin + 1;
    for (std::int64_t x = begin; x < from_.count; ++x) {
      if (const Vector t = term(lines, x, z); any_above(t, least)) {
        least = hn::Max(least, t - all(kNegligible));
        end = x + 1;
      }
    }
    while (begin + 1 < end && !any_above(term(lines, begin, z), least)) {
      ++begin;
    }
    return {begin, end};
  }

  [[nodiscard]] Tile product(const double* lines, std::int64_t begin, std::int64_t end,
                             double centre) const {
    Vector top = all(kEmpty);
    for (std::int64_t x = begin; x < end; ++x) {
      top = hn::Max(top, term(lines, x, centre));
    }

    std::array<Vector, kTile> sums;
    sums.fill(all(0.0));
    const double* row = matrix_.data();
    for (std::int64_t x = begin; x < end; ++x, row += kTile) {
      const Vector t = exponential((term(lines, x, centre) - top) + all(kVectorRange));
      for (std::size_t k = 0; k < kTile; ++k) {
        sums[k] = hn::MulAdd(t, all(row[k]), sums[k]);
      }
    }

    Tile out;
    for (std::size_t k = 0; k < kTile; ++k) {
      const double j = static_cast<double>(k) - kHalfTile;
      const double factor = scale_ * j * (2.0 * (static_cast<double>(begin) - centre) - j);
      store(hn::Log(Doubles(), sums[k]) + top + all(factor - kVectorRange), &out[k * kLanes]);
    }
    return out;
  }

  Interval from_;
  Interval to_;
  double scale_;
  std::int64_t rows_;
  Numbers matrix_;  // exp(2s·ij), rows_ × kTile
};

// sums + exp(terms − top), unless that is negligible.
HWY_INLINE Vector add_exponentials(Vector sums, Vector terms, Vector top) {
  return any_above(terms, top - all(kNegligible)) ? sums + exponential(terms - top) : sums;
}

// Calls body(first, last) in parallel for parts of [0, count). Each item has `terms` terms.
template <class F>
void in_parallel(std::size_t count, std::size_t terms, const F& body) {
  const std::int64_t grain = 1 + kGrain / static_cast<std::int64_t>(terms);
  parallel_for(static_cast<std::int64_t>(count), grain, [&](std::int64_t first, std::int64_t last) {
    body(static_cast<std::size_t>(first), static_cast<std::size_t>(last));
  });
}

std::size_t blocks_of(std::size_t count) { return (count + kBlock - 1) / kBlock; }

Numbers along(const Numbers& in, Interval from, Interval to, double scale) {
  const auto cells = static_cast<std::size_t>(from.count);
  const auto results = static_cast<std::size_t>(to.count);
  const std::size_t lines = in.size() / cells;
  const AxisSums sums(from, to, scale);
  Numbers out(lines * results);
  const auto part = [&](std::size_t first, std::size_t last) HWY_ATTR {
    Numbers group(cells * kLanes);
    for (std::size_t i = first * kBlock; i < std::min(lines, last * kBlock); i += kLanes) {
      for (std::size_t k = 0; k < group.size(); ++k) {
        group[k] = in[k / kLanes * lines + std::min(i + k % kLanes, lines - 1)];
      }
      const auto used = static_cast<std::int64_t>(std::min(kLanes, lines - i));
      sums.sum(group.data(), used, &out[i * results]);
    }
  };
  in_parallel(blocks_of(lines), kBlock * kTile * results, part);
  return out;
}

Numbers to_columns(const Numbers& in, const CostRows& costs, double scale) {
  Numbers tops(blocks_of(costs.columns) * kBlock, kEmpty);
  Numbers sums(tops.size(), 0.0);
  const auto term = [&](std::size_t i, std::size_t j) HWY_ATTR {
    return hn::NegMulAdd(all(scale), load(costs.rows[i] + j), all(in[i]));
  };
  const auto part = [&](std::size_t first, std::size_t last) HWY_ATTR {
    for (std::size_t i = 0; i < in.size(); ++i) {
      for (std::size_t j = first * kBlock; j < last * kBlock; j += kLanes) {
        store(hn::Max(load(&tops[j]), term(i, j)), &tops[j]);
      }
    }
    for (std::size_t i = 0; i < in.size(); ++i) {
      for (std::size_t j = first * kBlock; j < last * kBlock; j += kLanes) {
        store(add_exponentials(load(&sums[j]), term(i, j), load(&tops[j])), &sums[j]);
      }
    }
    for (std::size_t j = first * kBlock; j < last * kBlock; j += kLanes) {
      store(load(&tops[j]) + hn::Log(Doubles(), load(&sums[j])), &tops[j]);
    }
  };
  in_parallel(blocks_of(costs.columns), kBlock * in.size(), part);
  tops.resize(costs.columns);
  return tops;
}

Numbers to_rows(Numbers in, const CostRows& costs, double scale) {
  in.resize(blocks_of(in.size()) * kBlock, kEmpty);
  Numbers out(costs.rows.size());
  const auto term = [&](std::size_t i, std::size_t j) HWY_ATTR {
    return hn::NegMulAdd(all(scale), load(costs.rows[i] + j), load(&in[j]));
  };
  const auto part = [&](std::size_t first, std::size_t last) HWY_ATTR {
    for (std::size_t i = first; i < last; ++i) {
      Vector top = all(kEmpty);
      for (std::size_t j = 0; j < in.size(); j += kLanes) {
        top = hn::Max(top, term(i, j));
      }
      top = hn::MaxOfLanes(Doubles(), top);

      Vector sum = all(0.0);
      for (std::size_t j = 0; j < in.size(); j += kLanes) {
        sum = add_exponentials(sum, term(i, j), top);
      }
      out[i] = hn::GetLane(top) + std::log(hn::GetLane(hn::SumOfLanes(Doubles(), sum)));
    }
  };
  in_parallel(out.size(), in.size(), part);
  return out;
}

// Applies f to each number.
template <class F>
HWY_INLINE Numbers mapped(Numbers numbers, F f) {
  const std::size_t size = numbers.size();
  const std::size_t whole = size / kLanes * kLanes;
  for (std::size_t i = 0; i < whole; i += kLanes) {
    store(f(load(&numbers[i])), &numbers[i]);
  }

  std::array<double, kLanes> rest{};
  std::copy_n(numbers.data() + whole, size - whole, rest.data());
  store(f(load(rest.data())), rest.data());
  std::copy_n(rest.data(), size - whole, numbers.data() + whole);
  return numbers;
}

Numbers exponentials(Numbers logs) {
  return mapped(std::move(logs), [](Vector x) HWY_ATTR {
    const Vector range = all(kVectorRange);
    return hn::IfThenElseZero(hn::Gt(x, hn::Neg(range)), exponential(hn::Min(x, range)));
  });
}

Numbers logarithms(Numbers masses) {
  return mapped(std::move(masses), [](Vector x) HWY_ATTR {
    return hn::IfThenElse(hn::Gt(x, all(0.0)), hn::Log(Doubles(), x), all(kEmpty));
  });
}

}  // namespace
constexpr zspace::SoftSums kSoftSums{along, to_columns, to_rows, exponentials, logarithms};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#if HWY_ONCE
const spiraltorch::zspace::SoftSums& spiraltorch::zspace::soft_sums() {
  using namespace cpu;
  static constexpr SimdVersion<SoftSums> kVersions[] = {
#define SPIRALTORCH_SIMD_TABLE kSoftSums
#include "backend/cpu/simd/versions.inc"
  };
  return pick_version<SoftSums>(kVersions);
}
#endif
