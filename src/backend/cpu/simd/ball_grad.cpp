#include "backend/cpu/simd/ball_grad.hpp"

#include <algorithm>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/ball_grad.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/ball_block-inl.hpp"
#include "backend/cpu/simd/ball_math-inl.hpp"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

// A forward-mode dual number with derivatives with respect to the three products of `Rows`: the
// SIMD counterpart of `Dual`.
struct Slope {
  W value;
  W by[3];
};

HWY_INLINE Slope input(int k, W value) {
  const W zero = hn::Zero(Wide());
  Slope out{value, {zero, zero, zero}};
  out.by[k] = set(1.0);
  return out;
}

// Applies the chain rule: the result has this value, and ca·a′ + cb·b′ as its derivatives.
HWY_INLINE Slope chain(W value, const Slope& a, W ca, const Slope& b, W cb) {
  Slope out{value, {}};
  for (int k = 0; k < 3; ++k) out.by[k] = hn::MulAdd(ca, a.by[k], hn::Mul(cb, b.by[k]));
  return out;
}
HWY_INLINE Slope chain(W value, const Slope& a, W ca) {
  Slope out{value, {}};
  for (int k = 0; k < 3; ++k) out.by[k] = hn::Mul(ca, a.by[k]);
  return out;
}
HWY_INLINE Slope operator+(const Slope& a, const Slope& b) {
  return chain(hn::Add(a.value, b.value), a, set(1.0), b, set(1.0));
}
HWY_INLINE Slope operator*(const Slope& a, const Slope& b) {
  return chain(hn::Mul(a.value, b.value), a, b.value, b, a.value);
}
HWY_INLINE Slope operator*(W a, const Slope& b) { return chain(hn::Mul(a, b.value), b, a); }
HWY_INLINE Slope operator/(const Slope& a, const Slope& b) {
  const W inverse = hn::Div(set(1.0), b.value);
  const W q = hn::Mul(a.value, inverse);
  return chain(q, a, inverse, b, hn::Neg(hn::Mul(q, inverse)));
}
HWY_INLINE Slope gap(W kappa, const Slope& squares) {  // 1 − κ|x|²
  return chain(hn::NegMulAdd(kappa, squares.value, set(1.0)), squares, hn::Neg(kappa));
}

constexpr double kSeries = 1e-3;  // below this, six terms of the series are exact in double

// Returns f(√n)/√n, whose derivative is ½(f'(√n) − f(√n)/√n)/n. Uses a series near 0.
HWY_INLINE Slope ratio_of(const Slope& n, W f, W derivative, const double (&c)[6]) {
  const W root = hn::Sqrt(n.value);
  const auto near = hn::Lt(n.value, set(kSeries));
  const W safe = hn::IfThenElse(near, set(1.0), n.value);
  W value = hn::Div(f, hn::IfThenElse(near, set(1.0), root));
  W slope = hn::Div(hn::Mul(set(0.5), hn::Sub(derivative, value)), safe);
  if (!hn::AllFalse(Wide(), near)) {
    W series = set(c[5]);
    W steps = hn::Zero(Wide());
    for (int k = 4; k >= 0; --k) {
      steps = hn::MulAdd(steps, n.value, series);
      series = hn::MulAdd(series, n.value, set(c[k]));
    }
    value = hn::IfThenElse(near, series, value);
    slope = hn::IfThenElse(near, steps, slope);
  }
  return chain(value, n, slope);
}

HWY_INLINE Slope tanh_ratio(const Slope& n) {
  const W y = tanh_of(hn::Sqrt(n.value));
  return ratio_of(n, y, hn::NegMulAdd(y, y, set(1.0)),
                  {1.0, -1.0 / 3, 2.0 / 15, -17.0 / 315, 62.0 / 2835, -1382.0 / 155925});
}
HWY_INLINE Slope artanh_ratio(const Slope& n) {
  return ratio_of(n, artanh_of(hn::Sqrt(n.value)), hn::Div(set(1.0), hn::Sub(set(1.0), n.value)),
                  {1.0, 1.0 / 3, 1.0 / 5, 1.0 / 7, 1.0 / 9, 1.0 / 11});
}
HWY_INLINE Slope asinh_ratio(const Slope& n) {
  return ratio_of(n, asinh_of(hn::Sqrt(n.value)),
                  hn::Div(set(1.0), hn::Sqrt(hn::Add(set(1.0), n.value))),
                  {1.0, -1.0 / 6, 3.0 / 40, -5.0 / 112, 35.0 / 1152, -63.0 / 2816});
}

// Products of operand rows p and q: |p|², |q|², and the third one, which is |p ± q|² or <p, q>.
struct Rows {
  Slope pp, qq, third;
  W kappa;
  double edge;  ///< a point is inside up to this √κ·|x|
  bool squared;
};

// A result row is on_p·p + on_u·u, where u is p ± q or q; for `dist` it is the number on_p.
// `inside` is the result's κ|x|², which shows whether it is in the ball.
struct Result {
  Slope on_p, on_u;
  W inside;
};

// The number of operand rows, whether the second is a point, and the sign of q in u = p ± q (0 for
// u = q).
template <int rows, bool q_is_point, int sign, bool number = false>
struct Traits {
  static constexpr int kRows = rows;
  static constexpr bool kPIsPoint = true;
  static constexpr bool kQIsPoint = q_is_point;
  static constexpr int kSign = sign;
  static constexpr bool kNumber = number;
};

HWY_INLINE Slope nothing() { return chain(hn::Zero(Wide()), input(0, set(0.0)), set(0.0)); }

struct Expmap0 : Traits<1, false, 0> {
  static constexpr bool kPIsPoint = false;
  static Result apply(const Rows& x) {
    const Slope n = x.kappa * x.pp;
    const Slope ratio = tanh_ratio(n);
    return {ratio, nothing(), hn::Mul(hn::Mul(ratio.value, ratio.value), n.value)};
  }
};

struct Logmap0 : Traits<1, false, 0> {
  static Result apply(const Rows& x) {
    return {artanh_ratio(x.kappa * x.pp), nothing(), hn::Zero(Wide())};
  }
};

// p ⊕ q = (κ|u|²·p + (1−κ|p|²)·u)/D with D = κ|u|² + (1−κ|p|²)(1−κ|q|²).
struct MobiusAdd : Traits<2, true, 1> {
  static Result apply(const Rows& x) {
    const Slope on_p = x.kappa * x.third;
    const Slope c = gap(x.kappa, x.pp);
    const Slope d = on_p + c * gap(x.kappa, x.qq);
    return {on_p / d, c / d, hn::Div(on_p.value, d.value)};
  }
};

// p ⊕ k·q with k = tanh(√κ|q|/c)/(√κ|q|) and c = 1−κ|p|².
struct Expmap : Traits<2, false, 0> {
  static Result apply(const Rows& x) {
    const Slope c = gap(x.kappa, x.pp);
    const Slope k = tanh_ratio(x.kappa * x.qq / (c * c)) / c;
    const Slope step = k * k * x.qq;
    const Slope sum = x.pp + set(2.0) * (k * x.third) + step;  // |p + kq|²
    const Slope n = x.kappa * sum;
    const Slope d = n + c * gap(x.kappa, step);
    // Where the sum cancels, the inner products are too inaccurate, so the row is marked for the
    // scalar path.
    const auto cancels = hn::Lt(sum.value, hn::Mul(set(1e-3), hn::Add(x.pp.value, step.value)));
    return {(n + c) / d, k * c / d, hn::IfThenElse(cancels, set(2.0), hn::Div(n.value, d.value))};
  }
};

// −h·(κ|u|²·p + (1−κ|p|²)·u) with m = κ|u|²/((1−κ|p|²)(1−κ|q|²)) and
// h = asinh √m/√m/((1−κ|q|²)√(1+m)).
struct Logmap : Traits<2, true, -1> {
  static Result apply(const Rows& x) {
    const Slope n = x.kappa * x.third;
    const Slope c = gap(x.kappa, x.pp);
    const Slope other = gap(x.kappa, x.qq);
    const Slope m = n / (c * other);
    const W more = hn::Sqrt(hn::Add(set(1.0), m.value));
    const Slope root = chain(more, m, hn::Div(set(0.5), more));
    const Slope h = set(-1.0) * (asinh_ratio(m) / (other * root));
    return {h * n, h * c, hn::Zero(Wide())};
  }
};

// The distance is (2/√κ)·asinh √m with m = κ|p − q|²/((1−κ|p|²)(1−κ|q|²)). Its derivative is 0
// where the points coincide.
struct Dist : Traits<2, true, -1, true> {
  static Result apply(const Rows& x) {
    const Slope m = x.kappa * x.third / (gap(x.kappa, x.pp) * gap(x.kappa, x.qq));
    const W q = hn::Sqrt(m.value);
    const W more = hn::Sqrt(hn::Add(set(1.0), m.value));
    const W angle = asinh_of(q);
    const W root = hn::Sqrt(x.kappa);
    const W slope =
        x.squared ? hn::Div(hn::Mul(set(4.0), ratio(angle, q, set(1.0))), hn::Mul(x.kappa, more))
                  : ratio(hn::Div(set(1.0), hn::Mul(root, more)), q, set(0.0));
    return {chain(angle, m, slope), nothing(), hn::Zero(Wide())};
  }
};

// A transposed block of rows: the operands, which their gradients overwrite, and the incoming
// gradient.
struct Block {
  std::int64_t rows;
  std::int64_t stride;  // between a row's coordinates
  std::int64_t cols;
  float* p;
  float* q;
  float* v;
  float* g;
};

// The incoming gradient's inner products with p and u, or its value for a scalar result.
struct Arriving {
  W on_p, on_u;
};

template <class Op>
HWY_INLINE W second_of(W p, W q) {
  if constexpr (Op::kSign > 0) return hn::Add(p, q);
  if constexpr (Op::kSign < 0) return hn::Sub(p, q);
  return q;
}

template <class Op>
HWY_INLINE Arriving add_products(const Block& b, std::int64_t r, Rows& x) {
  W pp = hn::Zero(Wide()), qq = pp, third = pp, gp = pp, gu = pp;
  for (std::int64_t j = 0; j < b.cols; ++j) {
    const std::int64_t at = j * b.stride + r;
    const W p = load_wide(b.p + at);
    pp = hn::MulAdd(p, p, pp);
    W u = p;
    if constexpr (Op::kRows == 2) {
      const W q = load_wide(b.q + at);
      u = second_of<Op>(p, q);
      qq = hn::MulAdd(q, q, qq);
      third = hn::MulAdd(Op::kSign == 0 ? p : u, u, third);
    }
    if constexpr (!Op::kNumber) {
      const W g = load_wide(b.g + at);
      gp = hn::MulAdd(g, p, gp);
      if constexpr (Op::kRows == 2) gu = hn::MulAdd(g, u, gu);
    }
  }
  x.pp = input(0, pp);
  x.qq = input(1, qq);
  x.third = input(2, third);
  if constexpr (Op::kNumber) return {load_wide(b.g + r), hn::Zero(Wide())};
  return {gp, gu};
}

// Whether κ|x|² is that of a point inside the ball. False if it is not finite.
HWY_INLINE auto is_inside(const Rows& x, W squares) {
  return hn::Le(squares, set(x.edge * x.edge));
}

template <class Op>
void name_others(const Rows& x, const Result& k, std::int64_t rows, std::uint8_t* left) {
  const W finite = hn::Add(x.pp.value, x.qq.value);
  auto done = hn::And(is_inside(x, k.inside), hn::Lt(finite, set(1e300)));
  if constexpr (Op::kPIsPoint) {
    done = hn::And(done, is_inside(x, hn::Mul(x.kappa, x.pp.value)));
  }
  if constexpr (Op::kQIsPoint) {
    done = hn::And(done, is_inside(x, hn::Mul(x.kappa, x.qq.value)));
  }
  if (hn::AllTrue(Wide(), done)) return;
  HWY_ALIGN double lanes[kWideLanes];
  hn::Store(hn::IfThenElse(done, set(0.0), set(1.0)), Wide(), lanes);
  for (std::int64_t i = 0; i < std::min(kWideLanes, rows); ++i) left[i] = lanes[i] != 0.0;
}

template <class Op>
void differentiate(const BallGradJob& job, const Block& b, std::int64_t r, std::uint8_t* left) {
  Rows x;
  x.kappa = set(job.kappa);
  x.edge = ball_edge(job.rim);
  x.squared = job.squared;
  const Arriving g = add_products<Op>(b, r, x);
  const Result k = Op::apply(x);
  name_others<Op>(x, k, b.rows - r, left + r);
  W by[3];
  for (int i = 0; i < 3; ++i)
    by[i] = hn::MulAdd(g.on_p, k.on_p.by[i], hn::Mul(g.on_u, k.on_u.by[i]));
  const W on_p = hn::Add(by[0], by[0]);
  const W on_q = hn::Add(by[1], by[1]);
  const W on_third = Op::kSign == 0 ? by[2] : hn::Add(by[2], by[2]);
  for (std::int64_t j = 0; j < b.cols; ++j) {
    const std::int64_t at = j * b.stride + r;
    const W p = load_wide(b.p + at);
    const W arriving = Op::kNumber ? hn::Zero(Wide()) : load_wide(b.g + at);
    W by_p = hn::MulAdd(on_p, p, hn::Mul(k.on_p.value, arriving));
    if constexpr (Op::kNumber) by_p = hn::Mul(on_p, p);
    if constexpr (Op::kRows == 2) {
      const W q = load_wide(b.q + at);
      const W u = second_of<Op>(p, q);
      const W through_u = Op::kNumber ? hn::Mul(on_third, u)
                                      : hn::MulAdd(k.on_u.value, arriving, hn::Mul(on_third, u));
      W by_q;
      if constexpr (Op::kSign == 0) {
        by_p = hn::MulAdd(on_third, q, by_p);
        by_q = hn::MulAdd(on_third, p, hn::MulAdd(on_q, q, hn::Mul(k.on_u.value, arriving)));
      } else {
        by_p = hn::Add(by_p, through_u);
        by_q = Op::kSign > 0 ? hn::MulAdd(on_q, q, through_u) : hn::MulSub(on_q, q, through_u);
      }
      hn::StoreU(hn::DemoteTo(Narrow(), by_q), Narrow(), b.q + at);
    }
    hn::StoreU(hn::DemoteTo(Narrow(), by_p), Narrow(), b.p + at);
  }
}

// Transports v from p to q. With u = q − p, n = κ|u|² and the gaps cp = 1 − κ|p|² and cq, the
// result is (cq/cp)(v + 2(A q + B u)/D), where
//     A = κ(u·v(cp + n) − q·v n),  B = −κ(q·v cq + u·v(1 − cq)),  D = cp·cq + n.
// It has too many inner products for `Slope`, so its backward pass is written out.
struct Transport : Traits<3, true, -1> {
  struct Products {
    W pp, qq, uu, qv, uv, gq, gu, gv;
  };

  // The multiples of one row in the gradient with respect to another.
  struct Multiples {
    W g_in_v, g_in_q, g_in_u, p_in_p, q_in_q, u_in_u, qv, uv;
  };

  static HWY_INLINE Products products(const Block& b, std::int64_t r) {
    const W zero = hn::Zero(Wide());
    Products x{zero, zero, zero, zero, zero, zero, zero, zero};
    for (std::int64_t j = 0; j < b.cols; ++j) {
      const std::int64_t at = j * b.stride + r;
      const W p = load_wide(b.p + at), q = load_wide(b.q + at), u = hn::Sub(q, p);
      const W v = load_wide(b.v + at), g = load_wide(b.g + at);
      x = {hn::MulAdd(p, p, x.pp), hn::MulAdd(q, q, x.qq), hn::MulAdd(u, u, x.uu),
           hn::MulAdd(q, v, x.qv), hn::MulAdd(u, v, x.uv), hn::MulAdd(g, q, x.gq),
           hn::MulAdd(g, u, x.gu), hn::MulAdd(g, v, x.gv)};
    }
    return x;
  }

  static HWY_INLINE Multiples multiples(const Products& x, W kappa) {
    const W one = set(1.0), twice_kappa = kappa + kappa;
    const W cp = one - kappa * x.pp, cq = one - kappa * x.qq, n = kappa * x.uu;
    const W a = kappa * (x.uv * (cp + n) - x.qv * n);
    const W b = hn::Neg(kappa) * (x.qv * cq + x.uv * (one - cq));
    const W inverse_cp = one / cp, inverse_d = one / (cp * cq + n);
    const W scale = cq * inverse_cp, weight = (scale + scale) * inverse_d;

    // Backpropagate to cq/cp, D, A and B. The last two have a further factor κ.
    const W turned = (a * x.gq + b * x.gu) * inverse_d;
    const W grad_scale = x.gv + turned + turned, grad_d = hn::Neg(weight) * turned;
    const W grad_a = kappa * weight * x.gq, grad_b = kappa * weight * x.gu;
    const W grad_cp = grad_d * cq + grad_a * x.uv - grad_scale * scale * inverse_cp;
    const W grad_cq = grad_d * cp + grad_b * (x.uv - x.qv) + grad_scale * inverse_cp;
    return {.g_in_v = scale,
            .g_in_q = weight * a,
            .g_in_u = weight * b,
            .p_in_p = hn::Neg(twice_kappa) * grad_cp,
            .q_in_q = hn::Neg(twice_kappa) * grad_cq,
            .u_in_u = twice_kappa * (grad_d + grad_a * (x.uv - x.qv)),
            .qv = hn::Neg(grad_a * n + grad_b * cq),
            .uv = grad_a * (cp + n) - grad_b * (one - cq)};
  }
};

template <>
void differentiate<Transport>(const BallGradJob& job, const Block& b, std::int64_t r,
                              std::uint8_t* left) {
  const Transport::Products x = Transport::products(b, r);
  const Transport::Multiples k = Transport::multiples(x, set(job.kappa));

  // A vector that is not finite makes q·v, and so `inside`, NaN.
  const Rows rows{input(0, x.pp), input(1, x.qq),     nothing(),
                  set(job.kappa), ball_edge(job.rim), false};
  name_others<Transport>(rows, {nothing(), nothing(), hn::Sub(x.qv, x.qv)}, b.rows - r, left + r);

  for (std::int64_t j = 0; j < b.cols; ++j) {
    const std::int64_t at = j * b.stride + r;
    const W p = load_wide(b.p + at), q = load_wide(b.q + at), u = hn::Sub(q, p);
    const W v = load_wide(b.v + at), g = load_wide(b.g + at);
    const W grad_u = hn::MulAdd(k.u_in_u, u, hn::MulAdd(k.uv, v, k.g_in_u * g));
    const W grad_q = hn::MulAdd(k.q_in_q, q, hn::MulAdd(k.qv, v, hn::MulAdd(k.g_in_q, g, grad_u)));
    const W grad_v = hn::MulAdd(k.qv, q, hn::MulAdd(k.uv, u, k.g_in_v * g));
    hn::StoreU(hn::DemoteTo(Narrow(), hn::MulSub(k.p_in_p, p, grad_u)), Narrow(), b.p + at);
    hn::StoreU(hn::DemoteTo(Narrow(), grad_q), Narrow(), b.q + at);
    hn::StoreU(hn::DemoteTo(Narrow(), grad_v), Narrow(), b.v + at);
  }
}

// Prefetches one short row per SIMD lane, of this block's results and the next block's operands.
template <class Op>
HWY_INLINE void prefetch_rows(const BallGradJob& job, std::int64_t written, std::int64_t read) {
  constexpr std::int64_t kLine = 16;
  if (job.cols > kMostBlockRows || read + kWideLanes > job.rows) return;
  for (std::size_t k = 0; k < Op::kRows; ++k) {
    for (std::int64_t j = 0; j < kWideLanes * job.cols; j += kLine) {
      if (job.out[k] != nullptr) __builtin_prefetch(job.out[k] + written * job.cols + j, 1);
      if (job.stride[k] != 0) __builtin_prefetch(job.in[k] + read * job.stride[k] + j);
    }
  }
}

template <class Op>
void run(const BallGradJob& job) {
  const std::int64_t size = block_rows(job.cols);
  const std::int64_t panel = job.cols * size;
  float* memory = panel_memory((Op::kRows + 1) * panel);
  for (std::int64_t first = 0; first < job.rows; first += size) {
    const std::int64_t rows = std::min(size, job.rows - first);
    const Block b{rows,
                  size,
                  job.cols,
                  memory,
                  memory + panel,
                  memory + 2 * panel,
                  memory + Op::kRows * panel};
    const auto load = [&](const float* from, std::int64_t stride, std::int64_t cols, float* to) {
      load_block(from + first * stride, stride, rows, cols, to, size);
    };
    for (std::size_t k = 0; k < Op::kRows; ++k) {
      load(job.in[k], job.stride[k], job.cols, memory + static_cast<std::int64_t>(k) * panel);
    }
    load(job.g, job.g_stride, Op::kNumber ? 1 : job.cols, b.g);
    for (std::int64_t r = 0; r < rows; r += kWideLanes) {
      prefetch_rows<Op>(job, first + r, first + r + size);
      differentiate<Op>(job, b, r, job.left + first);
    }
    for (std::size_t k = 0; k < Op::kRows; ++k) {
      if (job.out[k] == nullptr) continue;
      transpose_to(memory + static_cast<std::int64_t>(k) * panel, size, job.cols, rows,
                   job.out[k] + first * job.cols, job.cols);
    }
  }
}

}  // namespace
const BallGradTable kBallGrad{{run<Expmap0>, run<Logmap0>, run<MobiusAdd>, run<Expmap>, run<Logmap>,
                               run<Dist>, run<Transport>}};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#define SPIRALTORCH_SIMD_TABLE kBallGrad
#define SPIRALTORCH_SIMD_GETTER ball_grad_table
#include "backend/cpu/simd/getter.inc"
