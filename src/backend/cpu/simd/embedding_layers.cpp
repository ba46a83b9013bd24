// Fused kernels that train tables of points: entailment cones, and Adam's step on the hyperboloid.
//
// Both kernels split a row into its components parallel and orthogonal to a point's ray. The
// orthogonal one is computed per coordinate in double, because a difference of inner products would
// cancel.
#include <cmath>
#include <numbers>
#include <vector>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"
#include "spiraltorch/runtime/layer_detail.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/embedding_layers.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/row_loop-inl.hpp"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace row_loop {
namespace {

using detail::AdamCall;
using detail::ConeCall;

// 1/x for x > 0, and 0 for x = 0.
HWY_INLINE Wide inverse_or_0(Wide x) { return where_at_most(x, 0.0, 0.0, 1.0 / x); }

// Entailment cones. At curvature −1, let L be the norm of the parent's spatial coordinates, and p
// and A the child's components parallel and orthogonal to them. With the time coordinates t and u,
// the direction to the child has the outward component O = tp − Lu. The energy is atan2(A, O) −
// asin(2K/L), or 0.

constexpr double kLeastNorm = 1e-15;  // a parent with a smaller norm has no direction

// Inner products for writing the child's row as c·X + W, where X is the parent's row and W ⟂ X.
struct ConeProducts {
  TileColumn<> xx, c, ww;
};

HWY_INLINE void split_children(const ConeCall& call, std::int64_t first, std::int64_t count,
                               ConeProducts& out) {
  const FloatRows x = call.parents;
  const FloatRows y = call.children;
  row_products<double, 2>(count, x.cols, {out.xx.data(), out.c.data()},
                          [&](std::int64_t i, auto at, auto* sums) SPIRALTORCH_VECTOR_BODY {
                            const Wide parent = at.load(x.row(first + i));
                            sums[0].add(parent, parent);
                            sums[1].add(parent, at.load(y.row(first + i)));
                          });
  each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
    const Wide xx = at.load(out.xx.data());
    at.store(where_at_most(xx, 0.0, 0.0, at.load(out.c.data()) / xx), out.c.data());
  });
  row_products<double, 1>(count, x.cols, {out.ww.data()},
                          [&](std::int64_t i, auto at, auto* square) SPIRALTORCH_VECTOR_BODY {
                            const Wide w = fused(at.load(x.row(first + i)), -out.c.data()[i],
                                                 at.load(y.row(first + i)));
                            square->add(w, w);
                          });

  // For a child collinear with its parent, the orthogonal component is only rounding error.
  each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
    const Wide c = at.load(out.c.data());
    const Wide ww = at.load(out.ww.data());
    const Wide beyond_rounding = ww - c * c * at.load(out.xx.data()) * 1e-28;
    at.store(where_at_most(beyond_rounding, 0.0, 0.0, ww), out.ww.data());
  });
}

// `factor` turns a row into spatial coordinates at curvature −1. `log_slope` is the derivative of
// its logarithm with respect to half the row's squared norm.
struct RowScale {
  Wide factor, log_slope;
};

HWY_INLINE RowScale scale_of(const ConeCall& call, Wide square) {
  const double unit = std::sqrt(call.kappa);
  if (call.rim == 0) {
    return {unit, 0.0};
  }
  const double most = call.rim * call.rim;
  const Wide q = square * call.kappa;
  const Wide factor = 2 * call.rim * unit / (root(at_least(q, most)) * (1.0 - at_most(q, most)));
  return {factor, where_at_most(q, most, factor * unit, -1.0 / square)};
}

struct Cone {
  RowScale x, y;
  Wide xx, yy, c;
  Wide length, along, across;  // L, p and A
  Wide x_time, y_time, outward;
  Wide cosine;  // cosine of the cone's half-angle, times L
  Wide excess;  // a multiple of the energy's sine, which is at most 0 inside the cone
};

template <class At>
HWY_INLINE Cone cone_of(const ConeCall& call, const ConeProducts& products, At at) {
  const Wide xx = at.load(products.xx.data());
  const Wide c = at.load(products.c.data());
  const Wide ww = at.load(products.ww.data());
  const Wide yy = fused(c * c, xx, ww);
  const RowScale x = scale_of(call, xx);
  const RowScale y = scale_of(call, yy);

  const Wide norm = root(xx);
  const Wide length = x.factor * norm;
  const Wide along = y.factor * c * norm;
  const Wide across = y.factor * root(ww);
  const Wide x_time = root(fused(length, length, 1.0));
  const Wide y_time = root(fused(along, along, fused(across, across, 1.0)));

  // Use differences from the parent, so that a child equal to its parent gives exactly 0.
  const Wide rise = along - length;
  const Wide later = fused(rise, along + length, across * across) / (x_time + y_time);
  const Wide outward = x_time * rise - length * later;

  // A parent at the origin entails every point.
  const double sine = 2 * call.aperture;
  const Wide cosine = root(at_least(length * length - sine * sine, kLeastNorm * kLeastNorm));
  const Wide excess = across * cosine - outward * sine;
  const Wide kept = where_at_most(length, kLeastNorm, excess * 0.0, excess);
  return {x, y, xx, yy, c, length, along, across, x_time, y_time, outward, cosine, kept};
}

void cone(const ConeCall& call, float* energies) {
  const auto step = [=](std::int64_t first, std::int64_t count, double* /*sums*/) HWY_ATTR {
    ConeProducts products;
    split_children(call, first, count, products);
    each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Cone k = cone_of(call, products, at);
      const Wide cotangent = fused(k.outward, k.cosine, k.across * (2 * call.aperture)) / k.excess;
      const Wide angle = std::numbers::pi / 2 - Wide(hn::Atan(Tag<double>(), cotangent.v));
      at.store(fused(k.excess, 0.0, where_at_most(k.excess, 0.0, 0.0, angle)), energies + first);
    });
  };
  sum_tiles<double>(call.parents, 0, step);
}

// The gradients with respect to a parent and its child are linear combinations of the parent's row
// X and the child's component W orthogonal to X.
struct ConeSlopes {
  TileColumn<> x_of_x, x_of_w, y_of_x, y_of_w;
};

// Returns the gradient with respect to log κ.
HWY_INLINE double find_cone_slopes(const ConeCall& call, const ConeProducts& products,
                                   const float* grad_output, std::int64_t count, ConeSlopes& out) {
  Wide grad_log_kappa = 0.0;
  each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
    const Cone k = cone_of(call, products, at);
    const Wide g = at.load(grad_output);
    const auto outside = [&](Wide slope) SPIRALTORCH_VECTOR_BODY {
      return where_at_most(k.excess, 0.0, 0.0, slope * g);
    };

    // The gradients with respect to `across`, `along` and `length`.
    const Wide rate = 1.0 / fused(k.across, k.across, k.outward * k.outward);
    const Wide length_over_time = k.length / k.y_time;
    const Wide grad_across = fused(k.across * k.across, length_over_time, k.outward) * rate;
    const Wide grad_along = (length_over_time * k.along - k.x_time) * k.across * rate;
    const double sine = 2 * call.aperture;
    const Wide narrowing = where_at_most(k.length, sine, 0.0, sine / (k.length * k.cosine));
    const Wide grad_length =
        fused(k.y_time - k.along * k.length / k.x_time, k.across * rate, narrowing);

    // The gradients with respect to both log norms, and to the angle between the rows.
    const Wide grad_log_x = grad_length * k.length * fused(k.x.log_slope, k.xx, 1.0);
    const Wide grad_log_y = fused(grad_along, k.along, grad_across * k.across);
    const Wide grad_angle = grad_across * k.along - grad_along * k.across;
    grad_log_kappa =
        grad_log_kappa +
        at.only(outside(fused(grad_log_y, fused(k.y.log_slope, k.yy, 1.0), grad_log_x)));

    const Wide per_x = k.x.factor / k.length;
    const Wide per_w = k.y.factor * inverse_or_0(k.across);
    const Wide of_y = grad_log_y * k.y.log_slope;
    at.store(outside(grad_log_x * per_x * per_x), out.x_of_x.data());
    at.store(outside(-grad_angle * per_x * per_w), out.x_of_w.data());
    at.store(outside(fused(k.y.factor * grad_along, per_x, of_y * k.c)), out.y_of_x.data());
    at.store(outside(fused(k.y.factor * grad_across, per_w, of_y)), out.y_of_w.data());
  });
  return grad_log_kappa.total() / 2;
}

double cone_gradient(const ConeCall& call, const float* grad_output, FloatRows grad_parents,
                     FloatRows grad_children) {
  const std::int64_t cols = call.parents.cols;
  const auto step = [=](std::int64_t first, std::int64_t count, double* sums) HWY_ATTR {
    ConeProducts products;
    split_children(call, first, count, products);
    ConeSlopes slopes;
    *sums += find_cone_slopes(call, products, grad_output + first, count, slopes);

    for (std::int64_t i = 0; i < count; ++i) {
      const auto own = static_cast<std::size_t>(i);
      float* to_x = spatial_gradient(grad_parents, first + i, cols);
      float* to_y = spatial_gradient(grad_children, first + i, cols);
      each_vector<double>(cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
        const Wide x = at.load(call.parents.row(first + i));
        const Wide w = fused(x, -products.c[own], at.load(call.children.row(first + i)));
        at.store(fused(x, slopes.x_of_x[own], w * slopes.x_of_w[own]), to_x);
        at.store(fused(x, slopes.y_of_x[own], w * slopes.y_of_w[own]), to_y);
      });
    }
  };
  return sum_tiles<double>(call.parents, 1, step)[0];
}

// Adam's step. Let s be a point's spatial coordinates, and W the component of the new first moment
// orthogonal to s, which mixes the old moment and the gradient. The step follows the new moment, so
// the new point and the transported moment are both linear combinations of s and W.

constexpr double kLongestStep = 80.0;             // reaches the maximum radius from any point
constexpr double kFarthest = 1.1769263341851e17;  // sinh 40, at the maximum radius

struct StepProducts {
  TileColumn<> ss, sm, sg, gg;  // inner products of s, the old moment m and the gradient g
  TileColumn<> c, ww;           // W is β₁m + (1 − β₁)g − c·s
  TileColumn<> g_time;
};

template <class At>
HWY_INLINE Wide moment_across(const AdamCall& call, std::int64_t row, double c, At at) {
  const Wide old = at.load(call.mean.row(row) + 1) * call.beta1;
  const Wide mixed = fused(at.load(call.gradient.row(row) + 1), 1 - call.beta1, old);
  return fused(at.load(call.points.row(row) + 1), -c, mixed);
}

HWY_INLINE void split_moments(const AdamCall& call, std::int64_t first, std::int64_t count,
                              StepProducts& out) {
  const std::int64_t cols = call.points.cols - 1;
  const std::array sums{out.ss.data(), out.sm.data(), out.sg.data(), out.gg.data()};
  row_products(count, cols, sums, [&](std::int64_t i, auto at, auto* to) SPIRALTORCH_VECTOR_BODY {
    const Wide s = at.load(call.points.row(first + i) + 1);
    const Wide g = at.load(call.gradient.row(first + i) + 1);
    to[0].add(s, s);
    to[1].add(s, at.load(call.mean.row(first + i) + 1));
    to[2].add(s, g);
    to[3].add(g, g);
  });
  copy_times(call.gradient, first, count, out.g_time.data());
  each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
    const Wide mixed =
        fused(at.load(out.sg.data()), 1 - call.beta1, at.load(out.sm.data()) * call.beta1);
    at.store(mixed * inverse_or_0(at.load(out.ss.data())), out.c.data());
  });
  row_products<double, 1>(count, cols, {out.ww.data()},
                          [&](std::int64_t i, auto at, auto* square) SPIRALTORCH_VECTOR_BODY {
                            const Wide w = moment_across(call, first + i, out.c.data()[i], at);
                            square->add(w, w);
                          });
}

// Updates the second moments with this squared norm. Returns the factor that turns the first moment
// into the step.
template <class At>
HWY_INLINE Wide step_factor(const AdamCall& call, std::int64_t first, Wide square, At at) {
  Wide second = fused(square, 1 - call.beta2, at.load(call.squares + first) * call.beta2);
  at.store(second, call.squares + first);
  if (call.largest != nullptr) {
    second = at_least(second, at.load(call.largest + first));
    at.store(second, call.largest + first);
  }
  return -call.rate / (root(second) + call.eps);
}

struct StepSlopes {
  TileColumn<> y_of_s, y_of_w, y_time, m_of_s, m_of_w, m_time;
};

HWY_INLINE void find_steps(const AdamCall& call, const StepProducts& products, std::int64_t first,
                           std::int64_t count, StepSlopes& out) {
  const double unit = std::sqrt(call.kappa);
  each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
    const Wide ss = at.load(products.ss.data());
    const Wide ww = at.load(products.ww.data());
    const Wide per_s = inverse_or_0(root(ss));
    const Wide sine = root(ss) * unit;  // sinh of the radius
    const Wide cosine = root(fused(ss, call.kappa, 1.0));

    // The outward parts of the Riemannian gradient, with weight decay, and of the new moment.
    const Wide along = at.load(products.sg.data()) * per_s;
    const Wide radius = log_of_1_plus(sine + sine * sine / (cosine + 1.0)) / unit;
    const Wide rising =
        fused(along, cosine, sine * at.load(products.g_time.data())) + radius * call.weight_decay;
    const Wide old = at.load(products.sm.data()) * per_s / cosine;
    const Wide outward = fused(rising, 1 - call.beta1, old * call.beta1);
    const Wide sideways = at_least(at.load(products.gg.data()) - along * along, 0.0);
    const Wide k = step_factor(call, first, fused(rising, rising, sideways), at);

    // Move along the geodesic by the distance n, measured at curvature −1.
    const Wide speed = root(fused(outward, outward, ww)) * unit;
    const Wide n = at_most(magnitude(k) * speed, kLongestStep);
    const Wide grown = exp_minus_1(n);
    const Wide half = grown / fused(grown, 2.0, 2.0);
    const Wide sinh = with_sign(half * (grown + 2.0), k);
    const Wide cosh = fused(half, grown, 1.0);
    const Wide of_s = outward * cosine * per_s;
    const Wide y_of_w = sinh * inverse_or_0(speed);
    const Wide y_of_s = fused(y_of_w, of_s, cosh);
    const Wide m_of_s = fused(cosh, of_s, sinh * speed);

    const Wide square = fused(y_of_s * y_of_s, ss, y_of_w * y_of_w * ww);
    const Wide clip = at_most(kFarthest / unit / root(square), 1.0);
    const Wide time = root(fused(square, clip * clip, 1 / call.kappa));
    const Wide product = fused(y_of_s * m_of_s, ss, y_of_w * cosh * ww);
    at.store(y_of_s * clip, out.y_of_s.data());
    at.store(y_of_w * clip, out.y_of_w.data());
    at.store(time, out.y_time.data());
    at.store(m_of_s * clip, out.m_of_s.data());
    at.store(cosh * clip, out.m_of_w.data());
    at.store(product * clip * clip / time, out.m_time.data());
  });
}

void adam_step(const AdamCall& given) {
  const auto step = [call = given](std::int64_t first, std::int64_t count,
                                   double* /*sums*/) HWY_ATTR {
    StepProducts products;
    split_moments(call, first, count, products);
    StepSlopes slopes;
    find_steps(call, products, first, count, slopes);

    for (std::int64_t i = 0; i < count; ++i) {
      const auto own = static_cast<std::size_t>(i);
      float* point = call.points.row(first + i);
      float* mean = call.mean.row(first + i);
      each_vector<double>(call.points.cols - 1, [&](auto at) SPIRALTORCH_VECTOR_BODY {
        const Wide s = at.load(point + 1);
        const Wide w = moment_across(call, first + i, products.c[own], at);
        at.store(fused(s, slopes.y_of_s[own], w * slopes.y_of_w[own]), point + 1);
        at.store(fused(s, slopes.m_of_s[own], w * slopes.m_of_w[own]), mean + 1);
      });
      point[0] = static_cast<float>(slopes.y_time[own]);
      mean[0] = static_cast<float>(slopes.m_time[own]);
    }
  };
  sum_tiles<double>(given.points, 0, step);
}

}  // namespace
}  // namespace row_loop

constexpr detail::EmbeddingLayerKernels kEmbeddingLayers{row_loop::cone, row_loop::cone_gradient,
                                                         row_loop::adam_step};

}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#if HWY_ONCE
namespace spiraltorch {

const detail::EmbeddingLayerKernels& detail::embedding_layer_kernels() {
  using namespace cpu;  // the list of SIMD versions assumes this namespace
  static constexpr SimdVersion<EmbeddingLayerKernels> kVersions[] = {
#define SPIRALTORCH_SIMD_TABLE kEmbeddingLayers
#include "backend/cpu/simd/versions.inc"
  };
  return pick_version<EmbeddingLayerKernels>(kVersions);
}

}  // namespace spiraltorch
#endif
