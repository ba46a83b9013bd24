// Distances between a tile's nodes and its candidates, and the gradients (forces) on both sides, as
// small matrix products. The include guard is per target, as in Highway's headers.
#if defined(SPIRALTORCH_TILES_PAIRS_INL) == defined(HWY_TARGET_TOGGLE)
#ifdef SPIRALTORCH_TILES_PAIRS_INL
#undef SPIRALTORCH_TILES_PAIRS_INL
#else
#define SPIRALTORCH_TILES_PAIRS_INL
#endif

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/aligned.hpp"
#include "base/per_thread.hpp"
#include "embed/train/tiles/kernels.hpp"
#include "hwy/cache_control.h"
#include "hwy/highway.h"

// For a candidate x and a tile node u at distance d, let n = |x − u|², α = 1 − |x|², β = 1 − |u|²
// and r = √(n(n + αβ)). Then e^{−d} = αβ/(αβ + 2n + 2r), tanh(d/2) = n/r, and the unit vector at u
// towards x is β·(x − (1 + n/β)·u)/r. The gradients on both sides are therefore products of one
// matrix, derivative/r, with the coordinates of the other side. In Euclidean space d = n, and the
// same products hold with 0 for n, and 2 for 1/r.
HWY_BEFORE_NAMESPACE();
namespace spiraltorch::tiles::HWY_NAMESPACE {

namespace hn = hwy::HWY_NAMESPACE;

// Thread-local tables whose rows have kTile numbers, one for each node of the tile.
template <class T>
struct Pairs {
  Rows<T> points;
  Candidates tile;
  std::int64_t padded;  // the number of candidates, padded to kUnroll
  // These tables have one row per candidate. The top of this file defines n, r and β.
  T* squares;   // n, the squared Euclidean distance
  T* inverses;  // 1/r; 0 where the points coincide
  T* decays;    // e^{−distance}; in Euclidean space −distance, until the loss rescales it
  T* pulls;     // the loss's derivative with respect to the distance, divided by r
  T* slopes;    // for relatives, the derivative as a positive
  T* counts;    // one row for each layer: a negative's weight
  T* own;       // the tile's points, transposed
  T* totals;    // Σ pull·(1 + n/β)

  Pairs(const Rows<T>& all, const Candidates& candidates)
      : points(all), tile(candidates), padded((tile.count + kUnroll - 1) / kUnroll * kUnroll) {
    const std::int64_t layers = std::ssize(tile.relatives) + 1;
    T* next = per_thread<Aligned<T>, Candidates>().at_least(
        kTile * (4 * padded + 2 * layers + points.stride + 1));
    const auto take = [&next](std::int64_t rows) {
      return std::exchange(next, next + rows * kTile);
    };
    for (T** table : {&squares, &inverses, &decays, &pulls}) *table = take(padded);
    slopes = take(layers);
    counts = take(layers);
    own = take(points.stride);
    totals = take(1);
  }
};

template <class T>
using Tag = hn::CappedTag<T, kTile>;
template <class T>
constexpr auto kLanes = static_cast<std::int64_t>(hn::MaxLanes(Tag<T>()));
// The number of a tile's SIMD vectors that are processed together. With kUnroll candidates, their
// sums fill half of 16 registers.
template <class T>
constexpr std::int64_t kVectorsPerStep = std::min<std::int64_t>(2, kTile / kLanes<T>);

// kUnroll × kWide sums in registers.
template <class T, std::int64_t kWide>
struct Sums {
  hn::Vec<Tag<T>> at[kUnroll][kWide];

  HWY_INLINE Sums() {
    HWY_UNROLL(4)
    for (std::int64_t i = 0; i < kUnroll; ++i) {
      HWY_UNROLL(2)
      for (std::int64_t v = 0; v < kWide; ++v) at[i][v] = hn::Zero(Tag<T>());
    }
  }
  // Adds `vectors`, multiplied by numbers[i·apart], to row i of the sums.
  HWY_INLINE void add(const T* numbers, std::int64_t apart, const T* vectors) {
    const Tag<T> d;
    HWY_UNROLL(4)
    for (std::int64_t i = 0; i < kUnroll; ++i) {
      const auto x = hn::Set(d, numbers[i * apart]);
      HWY_UNROLL(2)
      for (std::int64_t v = 0; v < kWide; ++v) {
        at[i][v] = hn::MulAdd(x, hn::Load(d, vectors + v * kLanes<T>), at[i][v]);
      }
    }
  }
};

// Computes squared distances from coordinate differences, because |x|² + |u|² − 2x·u cancels near
// the boundary.
template <bool kEuclidean, class T>
HWY_INLINE void measure_some(const Pairs<T>& p, std::int64_t first, std::int64_t lane) {
  const Tag<T> d;
  const T* rows[kUnroll];
  for (std::int64_t i = 0; i < kUnroll; ++i) rows[i] = p.points[p.tile.rows[first + i]];
  Sums<T, kVectorsPerStep<T>> sums;
  const T* own = p.own + lane;
  for (std::int64_t j = 0; j < p.points.dim; ++j, own += kTile) {
    HWY_UNROLL(4)
    for (std::int64_t i = 0; i < kUnroll; ++i) {
      HWY_UNROLL(2)
      for (std::int64_t v = 0; v < kVectorsPerStep<T>; ++v) {
        const auto apart = hn::Sub(hn::Set(d, rows[i][j]), hn::Load(d, own + v * kLanes<T>));
        sums.at[i][v] = hn::MulAdd(apart, apart, sums.at[i][v]);
      }
    }
  }
  const auto tiny = hn::Set(d, sizeof(T) == 4 ? T(1e-10) : T(1e-18));
  HWY_UNROLL(8)
  for (std::int64_t k = 0; k < kUnroll * kVectorsPerStep<T>; ++k) {
    const std::int64_t i = k / kVectorsPerStep<T>, v = k % kVectorsPerStep<T>;
    const std::int64_t at = (first + i) * kTile + lane + v * kLanes<T>;
    if constexpr (kEuclidean) {
      hn::Store(hn::Zero(d), d, p.squares + at);
      hn::Store(hn::Neg(sums.at[i][v]), d, p.decays + at);
      hn::Store(hn::Set(d, T(2)), d, p.inverses + at);
      continue;
    }
    const auto gaps = hn::Mul(hn::Set(d, rows[i][p.points.dim]), hn::Load(d, own + v * kLanes<T>));
    const auto n = hn::Max(sums.at[i][v], hn::Mul(tiny, gaps));
    const auto r = hn::Sqrt(hn::Mul(n, hn::Add(n, gaps)));
    const auto under = hn::MulAdd(hn::Set(d, T(2)), hn::Add(n, r), gaps);
    const auto inverse = hn::Div(hn::Set(d, T(1)), hn::Mul(r, under));
    const auto are_one = hn::Eq(sums.at[i][v], hn::Zero(d));
    hn::Store(n, d, p.squares + at);
    hn::Store(hn::Mul(hn::Mul(gaps, r), inverse), d, p.decays + at);
    hn::Store(hn::IfThenZeroElse(are_one, hn::Mul(under, inverse)), d, p.inverses + at);
  }
}

// Fills `own`, `squares`, `inverses` and `decays`. The points are padded to a whole tile.
template <bool kEuclidean, class T>
HWY_NOINLINE void measure(const Pairs<T> p) {
  constexpr std::int64_t kAhead = 20;  // the prefetch distance, in candidates
  for (std::int64_t j = 0; j <= p.points.dim; ++j) {
    for (std::int64_t i = 0; i < kTile; ++i)
      p.own[j * kTile + i] = p.points[p.tile.first_row + i][j];
  }
  for (std::int64_t c = 0; c < p.padded; c += kUnroll) {
    for (std::int64_t i = c + kAhead; i < std::min(c + kAhead + kUnroll, p.padded); ++i) {
      hwy::Prefetch(p.points[p.tile.rows[i]]);
    }
    for (std::int64_t lane = 0; lane < kTile; lane += kVectorsPerStep<T> * kLanes<T>)
      measure_some<kEuclidean>(p, c, lane);
  }
}

// Computes kWide SIMD vectors of the gradient of each of kUnroll candidates.
template <std::int64_t kWide, class T>
HWY_INLINE void push_some(const Pairs<T>& p, std::int64_t first, std::int64_t column,
                          const T* totals, T* forces) {
  const Tag<T> d;
  Sums<T, kWide> sums;
  HWY_UNROLL(2)
  for (std::int64_t i = 0; i < kTile; ++i) {
    sums.add(p.pulls + first * kTile + i, kTile, p.points[p.tile.first_row + i] + column);
  }
  HWY_UNROLL(4)
  for (std::int64_t i = 0; i < kUnroll; ++i) {
    const T* x = p.points[p.tile.rows[first + i]] + column;
    T* force = forces + (first + i) * p.points.stride + column;
    HWY_UNROLL(2)
    for (std::int64_t v = 0; v < kWide; ++v) {
      const auto part = hn::Load(d, x + v * kLanes<T>);
      hn::Store(hn::NegMulAdd(hn::Set(d, totals[i]), part, sums.at[i][v]), d,
                force + v * kLanes<T>);
    }
  }
}

template <class T>
HWY_NOINLINE void push_candidates(const Pairs<T> p, T* forces) {
  const Tag<T> d;
  const std::int64_t dim = p.points.dim, stride = p.points.stride;
  T* totals = p.decays;  // reuses memory that is no longer needed
  for (std::int64_t c = 0; c < p.padded; ++c) {
    const auto inverse = hn::Set(d, 1 / p.points[p.tile.rows[c]][dim]);
    auto total = hn::Zero(d);
    for (std::int64_t lane = 0; lane < kTile; lane += kLanes<T>) {
      const std::int64_t at = c * kTile + lane;
      const auto times = hn::MulAdd(hn::Load(d, p.squares + at), inverse, hn::Set(d, T(1)));
      total = hn::MulAdd(hn::Load(d, p.pulls + at), times, total);
    }
    totals[c] = hn::GetLane(hn::SumOfLanes(d, total));
  }
  for (std::int64_t c = 0; c < p.padded; c += kUnroll) {
    std::int64_t j = 0;
    for (; j + 2 * kLanes<T> <= stride; j += 2 * kLanes<T>)
      push_some<2>(p, c, j, totals + c, forces);
    if (j < stride) push_some<1>(p, c, j, totals + c, forces);
  }
}

// Adds the gradients of the tile's own nodes to their rows among the relatives.
template <class T>
HWY_NOINLINE void push_own(const Pairs<T> p, T* forces) {
  const Tag<T> d;
  const std::int64_t dim = p.points.dim;
  for (std::int64_t lane = 0; lane < kTile; lane += kVectorsPerStep<T> * kLanes<T>) {
    for (std::int64_t j = 0; j < dim; j += kUnroll) {
      Sums<T, kVectorsPerStep<T>> sums;
      for (std::int64_t c = 0; c < p.tile.count; ++c) {
        sums.add(p.points[p.tile.rows[c]] + j, 1, p.pulls + c * kTile + lane);
      }
      HWY_UNROLL(4)
      for (std::int64_t i = 0; i < kUnroll; ++i) {
        HWY_UNROLL(2)
        for (std::int64_t v = 0; v < kVectorsPerStep<T>; ++v) {
          hn::Store(sums.at[i][v], d, p.own + (j + i) * kTile + lane + v * kLanes<T>);
        }
      }
    }
  }
  const std::int32_t* relatives = p.tile.positions;
  forces +=
      (std::lower_bound(relatives, relatives + p.tile.relatives.size(), p.tile.first) - relatives) *
      p.points.stride;
  for (std::int64_t i = 0; i < std::min(kTile, p.points.count - p.tile.first); ++i) {
    const T* u = p.points[p.tile.first_row + i];
    const T total = p.totals[i];
    for (std::int64_t j = 0; j < dim; ++j) forces[j] += p.own[j * kTile + i] - total * u[j];
    forces += p.points.stride;
  }
}

}  // namespace spiraltorch::tiles::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#endif
