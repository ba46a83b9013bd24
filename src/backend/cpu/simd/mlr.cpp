#include "backend/cpu/simd/mlr.hpp"

#include <algorithm>
#include <cmath>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/mlr.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/mlr_block-inl.hpp"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

// asinh u of any sign.
HWY_INLINE W signed_asinh(W u) {
  const W value = hn::CopySign(asinh_of(hn::Abs(u)), u);
  return hn::IfThenElse(hn::IsNaN(u), u, value);
}

// asinh u, and its derivatives by A, by −T and by s, for r >= 0; A itself.
struct Terms {
  W value, by_a, by_t, by_s, a;
};

HWY_INLINE Terms near_terms(const MlrClass& k, W a, W t) {
  const W cosh = set(k.cosh);
  const W sinh = set(k.sinh);
  const W u = hn::MulSub(a, cosh, hn::Mul(t, sinh));
  const W inverse = hn::Div(set(1.0), hn::Sqrt(hn::MulAdd(u, u, set(1.0))));
  return {signed_asinh(u), hn::Mul(cosh, inverse), hn::Mul(sinh, inverse),
          hn::Mul(hn::MulSub(a, sinh, hn::Mul(t, cosh)), inverse), a};
}

// `apart` is T − A.
HWY_INLINE Terms far_terms(const MlrClass& k, W a, W t, W apart) {
  const W decay = set(k.decay);
  const W one = set(1.0);
  const W small = hn::Mul(hn::Add(t, a), decay);
  const W q = hn::Sub(apart, small);
  const W d = hn::Sqrt(hn::MulAdd(q, q, hn::Mul(set(4.0), decay)));
  const W inverse = hn::Div(one, d);
  W value;
  if (k.s < kMlrFar) {
    value = signed_asinh(hn::Mul(set(-k.half_power), q));
  } else {
    const W length = hn::Mul(set(0.5), hn::Add(q, d));
    value = hn::Neg(hn::Add(set(k.s), safe_log(Wide(), length)));
  }
  return {value, hn::Mul(hn::Add(one, decay), inverse), hn::Mul(hn::Sub(one, decay), inverse),
          hn::Neg(hn::Mul(hn::Add(apart, small), inverse)), a};
}

// T − A = |√κy − ẑ|²/(1 − n), from the coordinates where it cancels.
HWY_INLINE W distance_to_ideal(const MlrJob& job, const Block& b, std::int64_t c, std::int64_t r,
                               W a, W t) {
  const W apart = hn::Sub(t, a);
  const auto cancels = hn::Lt(apart, hn::Mul(t, set(1e-3)));
  if (hn::AllFalse(Wide(), cancels)) return apart;
  const MlrClass& k = job.parameters[c];
  const double* normal = job.normals + (c / kTile) * job.cols * kTile + c % kTile;
  const W scale = hn::Mul(hn::Sqrt(set(job.kappa)), load(b.clamp + r));
  W sum = hn::Zero(Wide());
  for (std::int64_t j = 0; j < job.cols; ++j) {
    const W e = set(k.sign * normal[j * kTile] * k.inverse);
    const W v = hn::MulSub(scale, load(b.x + j * b.size + r), e);
    sum = hn::MulAdd(v, v, sum);
  }
  return hn::IfThenElse(cancels, hn::Mul(hn::Mul(set(0.5), load(b.lambda + r)), sum), apart);
}

// Terms of class c for the rows from r on.
HWY_INLINE Terms evaluate(const MlrJob& job, const Block& b, std::int64_t c, std::int64_t r) {
  const MlrClass& k = job.parameters[c];
  const W product = hn::Mul(load(b.dots + c * b.size + r), set(k.inverse));
  const W a = hn::Mul(load(b.scale + r), product);
  const W t = load(b.time + r);
  const W sign = set(k.sign);
  const W mirrored = hn::Mul(sign, a);
  Terms terms;
  if (k.s < kMlrNear) {
    terms = near_terms(k, mirrored, t);
  } else {
    terms = far_terms(k, mirrored, t, distance_to_ideal(job, b, c, r, mirrored, t));
  }
  terms.value = hn::Mul(sign, terms.value);
  terms.by_t = hn::Mul(sign, terms.by_t);
  terms.a = a;
  return terms;
}

void forward(const MlrJob& job, float* out) {
  Block b = make_block(job);
  const double two = 2.0 / std::sqrt(job.kappa);
  for (std::int64_t first = 0; first < job.rows; first += b.size) {
    load_rows(job, first, b);
    class_products(job, b);
    for (std::int64_t c = 0; c < job.classes; ++c) {
      const W factor = set(two * job.parameters[c].length);
      for (std::int64_t r = 0; r < b.rows; r += kWideLanes) {
        const W value = hn::Mul(factor, evaluate(job, b, c, r).value);
        hn::StoreU(hn::DemoteTo(Narrow(), value), Narrow(), b.turned + c * b.size + r);
      }
    }
    transpose_to(b.turned, b.size, job.classes, b.rows, out + first * job.classes, job.classes);
  }
}

// Turns the products into weights gC√κλp, and sums what the classes need. Rows beyond those in use
// are 0, as is their g.
void weigh(const MlrJob& job, const Block& b, double* sums) {
  const std::int64_t classes = padded_classes(job.classes);
  const double two = 2.0 / std::sqrt(job.kappa);
  std::fill(b.radial, b.radial + b.size, 0.0);
  for (std::int64_t c = 0; c < job.classes; ++c) {
    W along = hn::Zero(Wide());
    W turn = along;
    const W factor = set(two * job.parameters[c].length);
    for (std::int64_t r = 0; r < b.rows; r += kWideLanes) {
      const Terms terms = evaluate(job, b, c, r);
      const W g = load_wide(b.turned + c * b.size + r);
      const W ca = hn::Mul(terms.by_a, terms.a);
      along = hn::MulAdd(g, hn::Sub(terms.value, ca), along);
      turn = hn::MulAdd(g, terms.by_s, turn);
      store(hn::Mul(hn::Mul(g, terms.by_a), load(b.scale + r)), b.dots + c * b.size + r);
      const W radial = hn::NegMulAdd(terms.by_t, load(b.lambda + r), ca);
      store(hn::MulAdd(hn::Mul(factor, g), radial, load(b.radial + r)), b.radial + r);
    }
    if (sums == nullptr) continue;
    sums[classes * job.cols + c] += total(along);
    sums[classes * (job.cols + 1) + c] += total(turn);
  }
  std::fill(b.dots + job.classes * b.size, b.dots + classes * b.size, 0.0);
}

// sums[c][j] += Σ_rows weight·x
HWY_INLINE void add_column(const Block& b, std::int64_t c, std::int64_t cols, std::int64_t j,
                           double* sums) {
  W sum = hn::Zero(Wide());
  for (std::int64_t r = 0; r < b.rows; r += kWideLanes) {
    sum = hn::MulAdd(load(b.dots + c * b.size + r), load(b.x + j * b.size + r), sum);
  }
  sums[c * cols + j] += total(sum);
}

// sums += Σ_rows weight·x for all classes.
HWY_NOINLINE void sum_rows(const MlrJob job, const Block b, std::int64_t first, double* sums) {
  const std::int64_t whole = job.cols / kPair * kPair;
  double* x = b.gradient;  // free until `sum_classes`
  for (std::int64_t begin = 0; begin < whole; begin += kNear) {
    const std::int64_t width = std::min(kNear, whole - begin);
    for (std::int64_t r = 0; r < b.rows; ++r) {
      const float* row = job.x + (first + r) * job.cols + begin;
      for (std::int64_t j = 0; j < width; j += kWideLanes)
        store(load_wide(row + j), x + r * width + j);
    }
    for (std::int64_t c = 0; c < job.classes; c += kTile) {
      for (std::int64_t j = 0; j < width; j += kPair) {
        double* to = sums + c * job.cols + begin + j;
        for (std::int64_t i = 0; i < kTile; ++i) __builtin_prefetch(to + (kTile + i) * job.cols);
        Patch patch(to, job.cols);
        for (std::int64_t r = 0; r < b.rows; ++r)
          patch.add(b.dots + c * b.size + r, b.size, x + r * width + j);
        patch.finish();
      }
    }
  }
  for (std::int64_t c = 0; c < job.classes; ++c) {
    for (std::int64_t j = whole; j < job.cols; ++j) add_column(b, c, job.cols, j, sums);
  }
}

// gradient[j..j+3] += Σ_c weight·z over the classes of tiles [first, last), for two vectors of
// rows.
HWY_INLINE void add_rows(const MlrJob& job, const Block& b, std::int64_t first, std::int64_t last,
                         std::int64_t j, std::int64_t r) {
  Patch patch(b.gradient + j * b.size + r, b.size);
  for (std::int64_t tile = first; tile < last; ++tile) {
    const double* z = job.normals + (tile * job.cols + j) * kTile;
    const double* w = b.dots + tile * kTile * b.size + r;
    __builtin_prefetch(z + 32 + r % 16);
    for (std::int64_t c = 0; c < kTile; ++c) patch.add(z + c, kTile, w + c * b.size);
  }
  patch.finish();
}

// The same for one column.
HWY_INLINE void add_row(const MlrJob& job, const Block& b, std::int64_t first, std::int64_t last,
                        std::int64_t j, std::int64_t r) {
  double* to = b.gradient + j * b.size + r;
  W sum = load(to);
  for (std::int64_t c = first * kTile; c < last * kTile; ++c) {
    const double z = job.normals[(c / kTile * job.cols + j) * kTile + c % kTile];
    sum = hn::MulAdd(load(b.dots + c * b.size + r), set(z), sum);
  }
  store(sum, to);
}

// Σ_c weight·z, some tiles at a time: they stay in the cache.
HWY_NOINLINE void sum_classes(const MlrJob job, const Block b) {
  constexpr std::int64_t kTiles = 6;
  const std::int64_t tiles = padded_classes(job.classes) / kTile;
  std::fill(b.gradient, b.gradient + job.cols * b.size, 0.0);
  for (std::int64_t first = 0; first < tiles; first += kTiles) {
    const std::int64_t last = std::min(tiles, first + kTiles);
    std::int64_t j = 0;
    for (; j + 4 <= job.cols; j += 4) {
      for (std::int64_t r = 0; r < b.rows; r += kPair) add_rows(job, b, first, last, j, r);
    }
    for (; j < job.cols; ++j) {
      for (std::int64_t r = 0; r < b.rows; r += kWideLanes) add_row(job, b, first, last, j, r);
    }
  }
}

// Gradients by the rows of a block; of a clamped row only the part across it.
void rows_gradient(const MlrJob& job, const Block& b, float* by_x) {
  sum_classes(job, b);
  const W two = set(2.0 / std::sqrt(job.kappa));
  for (std::int64_t r = 0; r < b.rows; r += kWideLanes) {
    const auto clamped = hn::Ne(load(b.clamp + r), set(1.0));
    W along = hn::Mul(hn::Mul(set(job.kappa), load(b.lambda + r)), load(b.radial + r));
    if (!hn::AllFalse(Wide(), clamped)) {
      W squares = hn::Zero(Wide());
      W product = squares;
      for (std::int64_t j = 0; j < job.cols; ++j) {
        const W x = load(b.x + j * b.size + r);
        squares = hn::MulAdd(x, x, squares);
        product = hn::MulAdd(x, load(b.gradient + j * b.size + r), product);
      }
      along = hn::IfThenElse(clamped, hn::Neg(hn::Mul(two, hn::Div(product, squares))), along);
    }
    for (std::int64_t j = 0; j < job.cols; ++j) {
      const std::int64_t at = j * b.size + r;
      const W value = hn::MulAdd(along, load(b.x + at), hn::Mul(two, load(b.gradient + at)));
      hn::StoreU(hn::DemoteTo(Narrow(), value), Narrow(), b.turned + at);
    }
  }
  transpose_to(b.turned, b.size, job.cols, b.rows, by_x, job.cols);
}

void backward(const MlrJob& job, const float* g, float* by_x, double* sums) {
  Block b = make_block(job);
  for (std::int64_t first = 0; first < job.rows; first += b.size) {
    load_rows(job, first, b);
    load_block(g + first * job.classes, job.classes, b.rows, job.classes, b.turned, b.size);
    class_products(job, b);
    weigh(job, b, sums);
    if (sums != nullptr) sum_rows(job, b, first, sums);
    if (by_x != nullptr) rows_gradient(job, b, by_x + first * job.cols);
  }
}

}  // namespace
const MlrTable kMlr{forward, backward};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#define SPIRALTORCH_SIMD_TABLE kMlr
#define SPIRALTORCH_SIMD_GETTER mlr_table
#include "backend/cpu/simd/getter.inc"
