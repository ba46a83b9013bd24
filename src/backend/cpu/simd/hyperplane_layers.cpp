// Fused kernels of the layers whose results are signed distances from hyperplanes.
//
// At curvature −1, take the hyperplane with normal z at distance a from the origin. The point (t,
// s) has the distance d = asinh(⟨s, z⟩ cosh a/‖z‖ − t sinh a) from it. Since s is a multiple of an
// input row x, the caller's matrix products, forward and backward, use x itself.
#include <algorithm>
#include <cmath>
#include <vector>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"
#include "spiraltorch/runtime/layer_detail.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/hyperplane_layers.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/row_loop-inl.hpp"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace row_loop {
namespace {

using detail::BallPointCall;
using detail::HyperplaneCall;
using detail::HyperplaneGradients;
using detail::HyperplaneMatrices;
using detail::RowMap;

constexpr double kFarthest = 35.0;  // beyond any clipping radius; sinh² still fits float32

// The layout of the saved values: one Point per input row, followed by one Plane per hyperplane.
struct Point {
  double norm;        // norm of the row
  double factor;      // s/x
  double time;        // t
  double elasticity;  // ∂log‖s‖/∂log √κ
};
struct Plane {
  double length;  // ‖z‖
  double growth;  // ∂a/∂log √κ
  double sinh;
  double cosh;
};
static_assert(sizeof(Point) == detail::kHyperplaneSaved * sizeof(double));
static_assert(sizeof(Plane) == detail::kHyperplaneSaved * sizeof(double));

Point* points_of(const HyperplaneCall& call) { return reinterpret_cast<Point*>(call.saved); }
Plane* planes_of(const HyperplaneCall& call, std::int64_t rows) {
  return reinterpret_cast<Plane*>(call.saved + rows * detail::kHyperplaneSaved);
}

Point point_at(double norm, double radius) {
  const double grown = std::expm1(std::min(radius, kFarthest));
  const double sinh = grown * (2 + grown) / (2 * (1 + grown));
  const double cosh = 1 + grown - sinh;
  return {norm, sinh / norm, cosh, radius > kFarthest ? 0 : radius * cosh / sinh};
}

// Maps a row with this squared norm to its point. `clipped` is the result for a clipped row of norm
// 1.
HWY_INLINE Point point_of(const HyperplaneCall& call, const Point& clipped, double square) {
  const double norm = std::sqrt(square);
  const double unit = std::sqrt(call.kappa) * call.unit;
  if (call.map == RowMap::ball) {
    const bool is_clipped = unit * norm > call.limit;
    const double length = is_clipped ? call.limit : unit * norm;
    const double conformal = 2 / ((1 - length) * (1 + length));
    return {norm, conformal * (is_clipped ? length / norm : unit), conformal - 1,
            is_clipped ? 0 : conformal - 1};
  }
  if (call.map == RowMap::clipped && norm > call.limit) {
    return {norm, clipped.factor / norm, clipped.time, clipped.elasticity};
  }
  if (call.map != RowMap::linear && norm != 0) {
    return point_at(norm, unit * norm);
  }
  return {norm, unit, std::sqrt(1 + unit * unit * square), 1};
}

Point clipped_point(const HyperplaneCall& call) {
  const bool has_one = call.map == RowMap::clipped;
  return has_one ? point_at(1, std::sqrt(call.kappa) * call.unit * call.limit) : Point{};
}

// `position` is the hyperplane's offset or bias at curvature −1.
Plane plane_of(const HyperplaneCall& call, double length, double position) {
  if (call.is_bias) {
    const double sinh = length == 0 ? 0 : -position / length;
    const double cosh = std::sqrt(1 + sinh * sinh);
    return {length, sinh / cosh, sinh, cosh};
  }
  const double grown = std::expm1(std::abs(position));
  const double half = grown / (2 * (1 + grown));
  return {length, position, std::copysign(half * (2 + grown), position), 1 + half * grown};
}

// Writes the saved values, and returns the largest product of a point's time and a hyperplane's
// cosh a.
template <class T>
double describe(const HyperplaneCall& call, detail::Rows<T> x, detail::Rows<T> normals) {
  const Point clipped = clipped_point(call);
  Point* points = points_of(call);
  each_row(x.rows, block_rows(x.cols), [=](std::int64_t i) HWY_ATTR {
    points[i] = point_of(call, clipped, squared_norm<T>(x.row(i), x.cols));
  });
  double largest_time = 1;
  for (std::int64_t i = 0; i < x.rows; ++i) {
    largest_time = std::max(largest_time, points[i].time);
  }

  Plane* planes = planes_of(call, x.rows);
  const double unit = std::sqrt(call.kappa) * call.offset_unit;
  each_row(normals.rows, block_rows(normals.cols), [=](std::int64_t c) HWY_ATTR {
    const double length = std::sqrt(squared_norm<T>(normals.row(c), normals.cols));
    planes[c] = plane_of(call, length, call.offsets != nullptr ? unit * call.offsets[c] : 0);
  });
  double largest_cosh = 1;
  for (std::int64_t c = 0; c < normals.rows; ++c) {
    largest_cosh = std::max(largest_cosh, planes[c].cosh);
  }
  return largest_time * largest_cosh;
}

// The factors of the logits that do not depend on the hyperplane.
class Gain {
 public:
  Gain(const HyperplaneCall& call, std::int64_t cols)
      : is_clipped_(call.map == RowMap::clipped),
        mean_unit_(1 / std::sqrt(static_cast<double>(cols))),
        common_(call.gain_power == 0 ? call.gain
                                     : call.gain * std::pow(call.kappa, call.gain_power)),
        elasticity_(2 * call.gain_power) {
    if (is_clipped_) {
      // The cosine between a random direction and a clipped point is about 1/√cols.
      const Point clipped = clipped_point(call);
      const double sine = clipped.factor * mean_unit_;
      const double cosine = std::sqrt(1 + sine * sine);
      const double typical = std::log1p(sine + sine * sine / (1 + cosine));
      common_ /= typical;
      elasticity_ -= clipped.elasticity * sine / (typical * cosine);
    }
  }

  [[nodiscard]] double common() const { return common_; }
  // ∂log common/∂log √κ.
  [[nodiscard]] double elasticity() const { return elasticity_; }
  [[nodiscard]] bool follows_norm(const Point& point) const {
    return is_clipped_ && point.norm * mean_unit_ >= 1;
  }
  [[nodiscard]] double of(const Point& point) const {
    return follows_norm(point) ? point.norm * mean_unit_ : 1.0;
  }

 private:
  bool is_clipped_;
  double mean_unit_;
  double common_;
  double elasticity_;
};

// Evaluates `function` for each hyperplane.
template <class T, class Function>
std::vector<T> per_plane(const Plane* planes, std::int64_t count, const Function& function) {
  std::vector<T> found(static_cast<std::size_t>(count));
  std::transform(planes, planes + count, found.begin(),
                 [&](const Plane& plane) { return static_cast<T>(function(plane)); });
  return found;
}

// asinh|u| = ½ log1p(2|u|(|u| + √(1 + u²))).
template <class T>
HWY_INLINE Pack<T> distances(Pack<T> u) {
  const Pack<T> size = magnitude(u);
  const Pack<T> argument = (size + size) * (size + root(fused(u, u, T{1})));
  return with_sign(log_of_1_plus(argument) * T{0.5}, u);
}

template <class T>
bool logits(const HyperplaneCall& call, const HyperplaneMatrices<T>& in, FloatRows out,
            double limit) {
  const std::int64_t classes = out.cols;
  if (describe(call, in.x, in.normals) > limit) {
    return false;
  }
  const Point* points = points_of(call);
  const Plane* planes = planes_of(call, out.rows);

  const Gain gain(call, in.x.cols);
  const auto slopes = per_plane<T>(
      planes, classes, [](const Plane& z) { return z.length == 0 ? 0 : z.cosh / z.length; });
  const auto shifts = per_plane<T>(planes, classes, [](const Plane& z) { return -z.sinh; });
  const auto scales =
      per_plane<T>(planes, classes, [&](const Plane& z) { return z.length * gain.common(); });
  each_row(out.rows, block_rows(classes), [&](std::int64_t i) HWY_ATTR {
    const auto factor = static_cast<T>(points[i].factor);
    const auto time = static_cast<T>(points[i].time);
    const auto size = static_cast<T>(gain.of(points[i]));
    T* products = in.products.row(i);
    each_vector<T>(classes, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Pack<T> along = at.load(products) * factor * at.load(slopes.data());
      const Pack<T> d = distances(fused(at.load(shifts.data()), time, along));
      at.store(d, products);
      at.store(d * at.load(scales.data()) * size, out.row(i));
    });
  });
  return true;
}

// Let g be a logit's gradient times its row's gain. The terms g·d, g·tanh d and g/cosh d are summed
// over the hyperplanes for each point, and over the points for each hyperplane.
template <class T>
class LogitsGradient {
 public:
  LogitsGradient(const HyperplaneCall& call, const HyperplaneMatrices<T>& in,
                 const HyperplaneGradients<T>& out)
      : call_(call),
        in_(in),
        out_(out),
        classes_(in.products.cols),
        planes_(planes_of(call, in.x.rows)),
        gain_(call, in.x.cols),
        scales_(times_gain([](const Plane& z) { return z.length; })),
        shifts_(times_gain([](const Plane& z) { return -z.length * z.sinh; })),
        slopes_(times_gain([](const Plane& z) { return z.cosh; })) {}

  double run(FloatRows grad_output) const {
    const auto of_point = [&](std::int64_t i, T* sums) HWY_ATTR {
      sums[3 * classes_] += static_cast<T>(point_gradient(i, grad_output.row(i), sums));
    };
    const auto sums =
        sum_rows<T>(grad_output.rows, block_rows(classes_), 3 * classes_ + 1, of_point);
    const auto of_plane = [&](std::int64_t c, double* grad_log_root)
                              HWY_ATTR { *grad_log_root += plane_gradient(c, sums.data() + c); };
    return (sums.back() + sum_rows<double>(classes_, block_rows(in_.x.cols), 1, of_plane)[0]) / 2;
  }

 private:
  template <class Function>
  [[nodiscard]] std::vector<T> times_gain(const Function& function) const {
    return per_plane<T>(planes_, classes_,
                        [&](const Plane& z) { return function(z) * gain_.common(); });
  }

  // Returns the gradient with respect to log √κ.
  HWY_INLINE double point_gradient(std::int64_t i, const float* grad_output, T* sums) const {
    const Point point = points_of(call_)[i];
    const auto size = static_cast<T>(gain_.of(point));
    const auto factor = static_cast<T>(point.factor);
    const auto time = static_cast<T>(point.time);
    const std::int64_t classes = classes_;
    const T* distances = in_.products.row(i);
    T* weighted = out_.weighted.row(i);
    Dot<T> with_distance;
    Dot<T> with_tanh;
    Dot<T> grad_time;
    each_vector<T>(classes, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Pack<T> d = at.load(distances);
      const Pack<T> g = at.load(grad_output) * size;
      const Pack<T> grown = exp_minus_1(at_most(magnitude(d), T{44}));  // its square is finite
      const Pack<T> twice = grown * (grown + T{2});                     // e^2|d| − 1
      const Pack<T> inverse = T{1} / (twice + T{2});
      const Pack<T> g_tanh = g * with_sign(twice * inverse, d);
      const Pack<T> grad_sine = g * (fused(grown, T{2}, T{2}) * inverse);

      with_distance.add(g * d, at.load(scales_.data()));
      with_tanh.add(g_tanh, at.load(scales_.data()));
      grad_time.add(grad_sine, at.load(shifts_.data()));
      at.add(g * d, sums);
      at.add(g_tanh, sums + classes);
      at.add(grad_sine * time, sums + 2 * classes);
      at.store(grad_sine * at.load(slopes_.data()) * factor, weighted);
    });

    // The gradients with respect to the logarithms of the factor, of ‖s‖ and of ‖x‖.
    const double sinh = point.factor * point.norm;
    const double grad_factor = with_tanh.value() - point.time * grad_time.value();
    const double through_time = grad_time.value() * sinh * (sinh / point.time);
    if (out_.grad_x.data != nullptr) {
      const bool is_clipped = call_.map == RowMap::clipped && point.norm > call_.limit;
      const double elasticity = is_clipped ? 0 : point.elasticity;
      double grad_norm = (elasticity - 1) * grad_factor + elasticity * through_time;
      grad_norm += gain_.follows_norm(point) ? with_distance.value() : 0;
      const double radial = point.norm == 0 ? 0 : grad_norm / (point.norm * point.norm);
      T* grad_x = spatial_gradient(out_.grad_x, i, in_.x.cols);
      scale_row(in_.x.row(i), in_.x.cols, static_cast<T>(radial), grad_x);
    }
    return point.elasticity * (grad_factor + through_time);
  }

  // Returns the gradient with respect to log √κ.
  HWY_INLINE double plane_gradient(std::int64_t c, const double* sums) const {
    const Plane& z = planes_[c];
    const double with_distance = gain_.common() * sums[0];
    const double with_tanh = gain_.common() * sums[classes_];
    const double with_time = gain_.common() * sums[2 * classes_];
    const double by_length = (with_tanh * z.sinh - with_time) / z.cosh;  // a's gradient over ‖z‖
    if (out_.grad_normals.data != nullptr) {
      const double through_bias = call_.is_bias ? by_length * z.growth : 0;
      const double grad_length = with_distance - with_tanh - z.sinh * with_time - through_bias;
      const auto radial = static_cast<T>(z.length == 0 ? 0 : grad_length / z.length);
      scale_row(in_.normals.row(c), in_.normals.cols, radial, out_.grad_normals.row(c));
    }
    if (out_.grad_offsets != nullptr) {
      const double slope = call_.is_bias && z.length != 0 ? -1 / z.cosh : z.length;
      out_.grad_offsets[c] =
          static_cast<float>(by_length * slope * std::sqrt(call_.kappa) * call_.offset_unit);
    }
    return by_length * z.length * z.growth + gain_.elasticity() * with_distance * z.length;
  }

  HyperplaneCall call_;
  HyperplaneMatrices<T> in_;
  HyperplaneGradients<T> out_;
  std::int64_t classes_;
  const Plane* planes_;
  Gain gain_;
  std::vector<T> scales_;
  std::vector<T> shifts_;
  std::vector<T> slopes_;
};

template <class T>
double logits_gradient(const HyperplaneCall& call, const HyperplaneMatrices<T>& in,
                       FloatRows grad_output, const HyperplaneGradients<T>& out) {
  return LogitsGradient<T>(call, in, out).run(grad_output);
}

// Outputs in the ball. The vector y = sinh(distances) holds the spatial coordinates of the output
// on the hyperboloid of curvature −1.

struct Projection {
  double factor;     // scales y to the point in the ball
  double log_slope;  // −∂log factor/∂(‖y‖²/2)
};

HWY_INLINE Projection projection_of(const BallPointCall& call, std::int64_t i) {
  const auto square = squared_norm<double>(call.distances.row(i), call.distances.cols);
  const double time = std::sqrt(1 + square);
  if (square > call.rim * call.rim * (1 + time) * (1 + time)) {
    return {call.rim / std::sqrt(square * call.kappa), 1 / square};
  }
  return {1 / ((1 + time) * std::sqrt(call.kappa)), 1 / (time * (1 + time))};
}

void ball_point(const BallPointCall& call, FloatRows points) {
  each_row(points.rows, block_rows(points.cols), [=](std::int64_t i) HWY_ATTR {
    // Past the boundary only the direction matters, and shifting all distances equally keeps it.
    float* y = call.distances.row(i);
    Floats largest = static_cast<float>(kFarthest);
    each_vector<float>(points.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      largest = at_least(magnitude(at.load(y)), largest);
    });
    const Floats excess =
        Floats(hn::MaxOfLanes(Tag<float>(), largest.v)) - static_cast<float>(kFarthest);

    each_vector<float>(points.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Floats d = at.load(y);
      const Floats grown = exp_minus_1(at_least(magnitude(d) - excess, 0.0F));
      at.store(with_sign((grown + grown / (grown + 1.0F)) * 0.5F, d), y);
    });
    scale_row(y, points.cols, projection_of(call, i).factor, points.row(i));
  });
}

double ball_point_gradient(const BallPointCall& call, FloatRows grad_output,
                           FloatRows grad_distances) {
  const std::int64_t cols = grad_output.cols;
  const auto step = [=](std::int64_t i, double* grad_log_kappa) HWY_ATTR {
    const Projection projection = projection_of(call, i);
    const float* y = call.distances.row(i);
    const float* g = grad_output.row(i);
    Dot<double> product;
    each_vector<double>(
        cols, [&](auto at) SPIRALTORCH_VECTOR_BODY { product.add(at.load(g), at.load(y)); });
    const double along = product.value();
    *grad_log_kappa -= along * projection.factor / 2;

    // Near the boundary the component along y cancels, so y's gradient is computed in double.
    float* out = grad_distances.row(i);
    each_vector<double>(cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      at.store(fused(at.load(y), -along * projection.log_slope, at.load(g)) * projection.factor,
               out);
    });
    each_vector<float>(cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      at.store(at.load(out) * root(fused(at.load(y), at.load(y), 1.0F)), out);
    });
  };
  return sum_rows<double>(grad_output.rows, block_rows(cols), 1, step)[0];
}

// A head whose hyperplane terms are precomputed

void head(const detail::HeadCall& call, FloatRows products) {
  each_row(products.rows, block_rows(products.cols), [=](std::int64_t i) HWY_ATTR {
    // Compute the terms that depend on the norm of the features.
    const std::int64_t width = call.features.cols;
    const double length = std::sqrt(squared_norm<double>(call.features.row(i), width));
    double stretch = call.unit;
    double size = 1.0;
    if (call.is_clipped && length > 0) {
      stretch = std::sinh(std::min(length * call.unit, call.largest_radius)) / length;
      size = std::max(length / std::sqrt(static_cast<double>(width)), 1.0);
    }
    const auto time = static_cast<float>(std::hypot(length * stretch, 1.0));
    const auto factor = static_cast<float>(stretch);
    const auto gain = static_cast<float>(size);

    float* row = products.row(i);
    each_vector<float>(products.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Floats u = fused(at.load(call.shift), time, at.load(row) * factor);
      at.store(distances(u) * (at.load(call.scale) * gain), row);
    });
  });
}

}  // namespace
}  // namespace row_loop

constexpr detail::HyperplaneLayerKernels kHyperplaneLayers{
    {row_loop::logits<float>, row_loop::logits_gradient<float>},
    {row_loop::logits<double>, row_loop::logits_gradient<double>},
    row_loop::ball_point,
    row_loop::ball_point_gradient,
    row_loop::head};

}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#if HWY_ONCE
namespace spiraltorch {

const detail::HyperplaneLayerKernels& detail::hyperplane_layer_kernels() {
  using namespace cpu;  // the list of SIMD versions assumes this namespace
  static constexpr SimdVersion<HyperplaneLayerKernels> kVersions[] = {
#define SPIRALTORCH_SIMD_TABLE kHyperplaneLayers
#include "backend/cpu/simd/versions.inc"
  };
  return pick_version<HyperplaneLayerKernels>(kVersions);
}

}  // namespace spiraltorch
#endif
