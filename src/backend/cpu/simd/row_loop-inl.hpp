// Vectors with arithmetic operators, loops over the columns of a row, and sums over blocks of rows.
// The include guard is per target, as in Highway's headers.
#if defined(SPIRALTORCH_SIMD_ROW_LOOP_INL) == defined(HWY_TARGET_TOGGLE)
#ifdef SPIRALTORCH_SIMD_ROW_LOOP_INL
#undef SPIRALTORCH_SIMD_ROW_LOOP_INL
#else
#define SPIRALTORCH_SIMD_ROW_LOOP_INL
#endif

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <type_traits>
#include <vector>

#include "hwy/contrib/math/math-inl.h"
#include "hwy/highway.h"
#include "spiraltorch/runtime/layer_detail.hpp"
#include "spiraltorch/runtime/parallel.hpp"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE::row_loop {

namespace hn = hwy::HWY_NAMESPACE;
using detail::FloatRows;

template <class T>
using Tag = hn::ScalableTag<T>;

/// A SIMD vector of T. Scalars in a formula are broadcast to all lanes.
template <class T>
struct Pack {
  hn::Vec<Tag<T>> v;
  // NOLINTNEXTLINE(google-explicit-constructor): so Highway's results take part in formulas
  HWY_INLINE Pack(hn::Vec<Tag<T>> lanes) : v(lanes) {}
  // NOLINTNEXTLINE(google-explicit-constructor): and so do numbers
  HWY_INLINE Pack(T x) : v(hn::Set(Tag<T>(), x)) {}

  [[nodiscard]] HWY_INLINE T total() const { return hn::GetLane(hn::SumOfLanes(Tag<T>(), v)); }
};
using Floats = Pack<float>;
using Wide = Pack<double>;

// These are overloads because templates would not convert their arguments implicitly.
// NOLINTBEGIN(bugprone-macro-parentheses): P is a type
#define SPIRALTORCH_PACK_FUNCTIONS(P)                                               \
  HWY_INLINE P operator+(P a, P b) { return hn::Add(a.v, b.v); }                    \
  HWY_INLINE P operator-(P a, P b) { return hn::Sub(a.v, b.v); }                    \
  HWY_INLINE P operator*(P a, P b) { return hn::Mul(a.v, b.v); }                    \
  HWY_INLINE P operator/(P a, P b) { return hn::Div(a.v, b.v); }                    \
  HWY_INLINE P operator-(P a) { return hn::Neg(a.v); }                              \
  HWY_INLINE P fused(P a, P b, P c) { return hn::MulAdd(a.v, b.v, c.v); }           \
  HWY_INLINE P root(P a) { return hn::Sqrt(a.v); }                                  \
  HWY_INLINE P magnitude(P a) { return hn::Abs(a.v); }                              \
  HWY_INLINE P with_sign(P a, P sign) { return hn::CopySign(a.v, sign.v); }         \
  /* `yes` where a ≤ b, and `no` elsewhere, so also where either is NaN. */         \
  HWY_INLINE P where_at_most(P a, P b, P yes, P no) {                               \
    return hn::IfThenElse(hn::Le(a.v, b.v), yes.v, no.v);                           \
  }                                                                                 \
  /* These two let NaN pass. */                                                     \
  HWY_INLINE P at_least(P a, P least) { return where_at_most(a, least, least, a); } \
  HWY_INLINE P at_most(P a, P most) { return where_at_most(most, a, most, a); }
// NOLINTEND(bugprone-macro-parentheses)
SPIRALTORCH_PACK_FUNCTIONS(Floats)
SPIRALTORCH_PACK_FUNCTIONS(Wide)
#undef SPIRALTORCH_PACK_FUNCTIONS

/// Returns log(1 + x) for x ≥ 0, and NaN for infinity. The second term corrects the rounding of y =
/// 1 + x. That matters only near y = 1, where 2 − y approximates 1/y.
template <class T>
HWY_INLINE Pack<T> log_of_1_plus(Pack<T> x) {
  const Pack<T> y = x + T{1};
  return fused(x - (y - T{1}), at_least(T{2} - y, T{0}), hn::Log(Tag<T>(), y.v));
}

/// Returns eˣ − 1 for 0 ≤ x ≤ 80. Unlike Highway's function, it propagates NaN.
template <class T>
HWY_INLINE Pack<T> exp_minus_1(Pack<T> x) {
  return fused(x, T{0}, hn::Expm1(Tag<T>(), x.v));
}

/// The columns that one vector of T covers. With kIsPart there are fewer columns than lanes, and
/// the spare lanes load zeros. Memory may hold floats even if the lanes are doubles.
template <class T, bool kIsPart>
struct Columns {
  std::int64_t first;
  std::int64_t count;

  template <class U>
  [[nodiscard]] HWY_INLINE Pack<T> load(const U* row) const {
    const auto lanes = load_lanes(hn::Rebind<U, Tag<T>>(), row + first);
    if constexpr (std::is_same_v<U, T>) {
      return lanes;
    } else {
      return hn::PromoteTo(Tag<T>(), lanes);
    }
  }

  template <class U>
  HWY_INLINE void store(Pack<T> x, U* row) const {
    const hn::Rebind<U, Tag<T>> d;
    if constexpr (std::is_same_v<U, T>) {
      store_lanes(d, x.v, row + first);
    } else {
      store_lanes(d, hn::DemoteTo(d, x.v), row + first);
    }
  }

  HWY_INLINE void add(Pack<T> x, T* row) const { store(load(row) + x, row); }

  /// x with zeros in the lanes beyond these columns.
  [[nodiscard]] HWY_INLINE Pack<T> only(Pack<T> x) const {
    return kIsPart ? hn::IfThenElseZero(mask(Tag<T>()), x.v) : x.v;
  }

 private:
  template <class D>
  [[nodiscard]] HWY_INLINE auto mask(D d) const {
    return hn::FirstN(d, static_cast<std::size_t>(count));
  }

  template <class D>
  HWY_INLINE hn::Vec<D> load_lanes(D d, const hn::TFromD<D>* from) const {
    if constexpr (!kIsPart) {
      return hn::LoadU(d, from);
    } else if constexpr (HWY_MEM_OPS_MIGHT_FAULT == 0) {
      return hn::MaskedLoad(mask(d), d, from);
    } else {
      // A vector that is loaded from numbers just stored would wait until they reach the cache.
      hn::Vec<D> lanes = hn::Zero(d);
      for (std::size_t j = hn::MaxLanes(D()) - 1; j > 0; --j) {
        if (static_cast<std::int64_t>(j) <= count) {
          lanes = hn::IfThenElse(hn::FirstN(d, j), hn::Set(d, from[j - 1]), lanes);
        }
      }
      return lanes;
    }
  }

  template <class D>
  HWY_INLINE void store_lanes(D d, hn::Vec<D> x, hn::TFromD<D>* to) const {
    if constexpr (!kIsPart) {
      hn::StoreU(x, d, to);
    } else if constexpr (HWY_MEM_OPS_MIGHT_FAULT == 0) {
      hn::BlendedStore(x, mask(d), d, to);
    } else {
      std::array<hn::TFromD<D>, hn::MaxLanes(D())> lanes{};
      hn::StoreU(x, d, lanes.data());
      copy_part(lanes.data(), to);
    }
  }

  // Copies `count` elements. The loop's constant bound keeps the compiler from calling memcpy.
  template <class U>
  HWY_INLINE void copy_part(const U* from, U* to) const {
    for (std::int64_t j = 0; j < static_cast<std::int64_t>(hn::MaxLanes(Tag<T>())); ++j) {
      if (j < count) {
        to[j] = from[j];
      }
    }
  }
};

/// Calls `body(columns)` for whole vectors of T, and then for the part that is left.
template <class T, class Body>
HWY_INLINE void each_vector(std::int64_t cols, const Body& body) {
  constexpr auto kStep = static_cast<std::int64_t>(hn::MaxLanes(Tag<T>()));
  std::int64_t j = 0;
  for (; j + kStep <= cols; j += kStep) {
    body(Columns<T, false>{j, kStep});
  }
  if (j < cols) {
    body(Columns<T, true>{j, cols - j});
  }
}

/// The attributes of a lambda for `each_vector`. It must be inlined to keep its sums in registers.
#undef SPIRALTORCH_VECTOR_BODY
#if defined(__GNUC__)
#define SPIRALTORCH_VECTOR_BODY HWY_ATTR __attribute__((always_inline))
#else
#define SPIRALTORCH_VECTOR_BODY HWY_ATTR
#endif

/// An inner product, from the vectors of `each_vector`.
template <class T>
class Dot {
 public:
  HWY_INLINE Dot() : lanes_(T{0}) {}
  HWY_INLINE void add(Pack<T> a, Pack<T> b) { lanes_ = fused(a, b, lanes_); }
  [[nodiscard]] HWY_INLINE T value() const { return lanes_.total(); }
  [[nodiscard]] HWY_INLINE Pack<T> lanes() const { return lanes_; }

 private:
  Pack<T> lanes_;
};

template <class T, class U>
HWY_INLINE T squared_norm(const U* row, std::int64_t cols) {
  // Two sums, so that an addition need not wait for the one before it.
  Dot<T> squares;
  Dot<T> others;
  each_vector<T>(cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
    const Pack<T> x = at.load(row);
    squares.add(x, x);
    const Dot<T> used = squares;
    squares = others;
    others = used;
  });
  return (squares.lanes() + others.lanes()).total();
}

/// to = factor·from.
template <class T, class U>
HWY_INLINE void scale_row(const U* from, std::int64_t cols, T factor, U* to) {
  each_vector<T>(cols,
                 [&](auto at) SPIRALTORCH_VECTOR_BODY { at.store(at.load(from) * factor, to); });
}

/// Returns a pointer to the `cols` spatial coordinates of row i of a gradient. Sets the row's time
/// coordinate, if it has one, to 0.
template <class T>
HWY_INLINE T* spatial_gradient(detail::Rows<T> gradient, std::int64_t i, std::int64_t cols) {
  if (gradient.cols > cols) {
    gradient.row(i)[0] = 0;
  }
  return gradient.last(cols).row(i);
}

/// 1/√(t² − ‖s‖²), which scales a sum (t, s) of points onto the hyperboloid.
inline double inverse_length(double time, double squared_space) {
  const double length = std::sqrt(squared_space);
  return 1 / std::sqrt(std::max(time - length, time * 0x1p-53) * (time + length));
}

inline void round_to(const double* sums, std::int64_t count, float* to) {
  if (to != nullptr) {
    std::transform(sums, sums + count, to, [](double sum) { return static_cast<float>(sum); });
  }
}

/// Returns the rows per task. This depends only on the shape, so sums do not depend on the number
/// of threads.
inline std::int64_t block_rows(std::int64_t cols) {
  return std::max<std::int64_t>(32, 32'768 / std::max<std::int64_t>(cols, 8));
}

/// Calls `body(begin, end, sums)` for blocks of rows in parallel, and returns the `count`
/// accumulated sums.
template <class T, class Body>
std::vector<double> sum_blocks(std::int64_t rows, std::int64_t block, std::int64_t count,
                               const Body& body) {
  const std::int64_t blocks = (rows + block - 1) / block;
  const std::int64_t apart = count == 0 ? 0 : count + 16;  // threads share no cache line
  std::vector<T> parts(static_cast<std::size_t>(blocks * apart));
  parallel_blocks(rows, block, [&](std::int64_t b, std::int64_t begin, std::int64_t end) HWY_ATTR {
    body(begin, end, parts.data() + b * apart);
  });

  std::vector<double> sums(static_cast<std::size_t>(count));
  for (std::int64_t b = 0; b < blocks; ++b) {
    std::transform(sums.begin(), sums.end(), parts.begin() + b * apart, sums.begin(),
                   [](double sum, T part) { return sum + part; });
  }
  return sums;
}

/// Like `sum_blocks`, but calls `body(i, sums)` for each row i.
template <class T, class Body>
std::vector<double> sum_rows(std::int64_t rows, std::int64_t block, std::int64_t count,
                             const Body& body) {
  return sum_blocks<T>(rows, block, count, [&](auto begin, auto end, T* sums) HWY_ATTR {
    const Body own = body;  // stores cannot alias a copy, so its captures stay in registers
    for (std::int64_t i = begin; i < end; ++i) {
      own(i, sums);
    }
  });
}

/// Calls `body(i)` for each row i, in parallel blocks.
template <class Body>
void each_row(std::int64_t rows, std::int64_t block, const Body& body) {
  sum_rows<float>(rows, block, 0, [body](std::int64_t i, float* /*sums*/) HWY_ATTR { body(i); });
}

/// The rows per tile, few enough to stay in the cache between passes. Per-row values, such as a
/// square root or a logarithm, are vectorised across the rows of a tile.
constexpr std::int64_t kTileRows = 32;
template <class T = double>
using TileColumn = std::array<T, kTileRows>;

/// `sum_blocks` with `body(first, count, sums)` for each tile.
template <class T, class Body>
std::vector<double> sum_tiles(FloatRows matrix, std::int64_t count, const Body& body) {
  const std::int64_t block = block_rows(matrix.cols) / kTileRows * kTileRows;
  return sum_blocks<T>(matrix.rows, block, count, [&](auto begin, auto end, T* sums) HWY_ATTR {
    const Body own = body;
    for (std::int64_t first = begin; first < end; first += kTileRows) {
      own(first, std::min(kTileRows, end - first), sums);
    }
  });
}

/// Computes several inner products for each row i of a tile. `body(i, at, products)` adds the terms
/// of the columns `at`.
template <class T, std::size_t kProducts, class Body>
HWY_INLINE void row_products(std::int64_t count, std::int64_t cols,
                             const std::array<T*, kProducts>& out, const Body& body) {
  for (std::int64_t i = 0; i < count; ++i) {
    Dot<T> products[kProducts];
    each_vector<T>(cols, [&](auto at) SPIRALTORCH_VECTOR_BODY { body(i, at, products); });
    for (std::size_t k = 0; k < kProducts; ++k) {
      out[k][i] = products[k].value();
    }
  }
}

/// Computes the inner products of a tile's gradients g with their rows of x, and with two vectors.
HWY_INLINE void gradient_products(FloatRows g, FloatRows x,
                                  const std::array<const double*, 2>& vectors, std::int64_t first,
                                  std::int64_t count, const std::array<double*, 3>& out) {
  row_products(count, x.cols, out,
               [&](std::int64_t i, auto at, auto* products) SPIRALTORCH_VECTOR_BODY {
                 const Wide grad_y = at.load(g.row(first + i));
                 products[0].add(grad_y, at.load(x.row(first + i)));
                 products[1].add(grad_y, at.load(vectors[0]));
                 products[2].add(grad_y, at.load(vectors[1]));
               });
}

/// Adds a weighted sum of the rows of a tile to `sums`.
HWY_INLINE void add_weighted_rows(FloatRows x, std::int64_t first, std::int64_t count,
                                  const double* weights, double* sums) {
  each_vector<double>(x.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
    Wide sum = 0.0;
    for (std::int64_t i = 0; i < count; ++i) {
      sum = fused(at.load(x.row(first + i)), weights[i], sum);
    }
    at.add(sum, sums);
  });
}

/// Copies the first column of the rows of a tile.
template <class T>
HWY_INLINE void copy_times(FloatRows x, std::int64_t first, std::int64_t count, T* out) {
  for (std::int64_t i = 0; i < count; ++i) {
    out[i] = x.row(first + i)[0];
  }
}

/// The squared norms of the rows of a tile.
template <class T>
HWY_INLINE void squared_norms(FloatRows x, std::int64_t first, std::int64_t count, T* out) {
  row_products<T, 1>(count, x.cols, {out},
                     [&](std::int64_t i, auto at, Dot<T>* square) SPIRALTORCH_VECTOR_BODY {
                       const Pack<T> row = at.load(x.row(first + i));
                       square->add(row, row);
                     });
}

}  // namespace spiraltorch::cpu::HWY_NAMESPACE::row_loop
HWY_AFTER_NAMESPACE();

#endif
