// Fused kernels of the layers that treat each point by itself.
#include <algorithm>
#include <cmath>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"
#include "spiraltorch/runtime/layer_detail.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/row_layers.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/row_loop-inl.hpp"
#include "hwy/contrib/math/math-inl.h"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace row_loop {
namespace {

using detail::FloatRows;
using detail::HeadCall;
using detail::LiftCall;
using detail::LogitsCall;

void round_to(const double* sums, std::int64_t count, float* to) {
  std::transform(sums, sums + count, to, [](double sum) { return static_cast<float>(sum); });
}

bool are_on_hyperboloid(FloatRows points, double kappa, double tolerance) {
  const auto offset = static_cast<float>(1.0 / kappa);
  const auto test = [&](std::int64_t i, float* failures) HWY_ATTR {
    const float* point = points.row(i);
    const float time = std::sqrt(offset + squared_norm<float>(point + 1, points.cols - 1));
    *failures += std::abs(point[0] / time - 1) <= tolerance ? 0.0F : 1.0F;
  };
  return sum_rows<float>(points.rows, block_rows(points.cols), 1, test)[0] == 0;
}

// Spatial coordinates of a result. The rectifier lets NaN pass.
template <class D>
HWY_INLINE auto coordinates(D d, const LiftCall& call, std::int64_t i, std::int64_t j) {
  auto x = read(d, call.space.row(i) + j);
  if (call.column != nullptr) {
    x = plus(d, x, read(d, call.row + j), call.column[i]);
  }
  return call.relu ? hn::IfThenZeroElse(hn::Le(x, hn::Zero(d)), x) : x;
}

void lift(const LiftCall& given, FloatRows points) {
  const auto offset = static_cast<float>(1.0 / given.kappa);
  each_row(points.rows, block_rows(points.cols), [&](std::int64_t i) HWY_ATTR {
    const LiftCall call = given;  // stores cannot change a copy, so it stays in registers
    float* point = points.row(i);
    Dot<float> squares;
    each_vector<float>(call.space.cols, [&](auto d, std::int64_t j) HWY_ATTR {
      const auto x = coordinates(d, call, i, j);
      squares.add(x, x);
      write(d, x, point + 1 + j);
    });
    point[0] = std::sqrt(offset + squares.value());
  });
}

double lift_gradient(const LiftCall& given, FloatRows arriving, FloatRows by_space,
                     float* by_column, float* by_row) {
  const std::int64_t cols = by_space.cols;
  const auto offset = static_cast<float>(1.0 / given.kappa);
  const auto step = [&](std::int64_t i, float* sums) HWY_ATTR {
    const LiftCall call = given;
    const float* g = arriving.row(i);
    float* out = by_space.row(i);

    // The time's gradient passes to the coordinates, in proportion to them.
    Dot<float> squares;
    each_vector<float>(cols, [&](auto d, std::int64_t j) HWY_ATTR {
      const auto x = coordinates(d, call, i, j);
      squares.add(x, x);
    });
    const float rate = g[0] / std::sqrt(offset + squares.value());
    sums[0] += rate;

    Dot<float> with_row;
    each_vector<float>(cols, [&](auto d, std::int64_t j) HWY_ATTR {
      const auto x = coordinates(d, call, i, j);
      auto by_x = plus(d, read(d, g + 1 + j), x, rate);
      by_x = call.relu ? hn::IfThenZeroElse(hn::Le(x, hn::Zero(d)), by_x) : by_x;
      write(d, by_x, out + j);
      if (call.column != nullptr) {
        with_row.add(by_x, read(d, call.row + j));
        accumulate(d, sums + 1 + j, by_x, call.column[i]);
      }
    });
    if (call.column != nullptr) {
      by_column[i] = with_row.value();
    }
  };

  const std::int64_t row_size = given.row != nullptr ? cols : 0;
  const auto sums = sum_rows<float>(by_space.rows, block_rows(cols), 1 + row_size, step);
  round_to(sums.data() + 1, row_size, by_row);
  return sums[0] / (-2 * given.kappa * given.kappa);
}

void split(FloatRows points, FloatRows space, float* squares) {
  each_row(space.rows, block_rows(space.cols), [&](std::int64_t i) HWY_ATTR {
    const float* from = points.row(i) + 1;
    float* to = space.row(i);
    Dot<float> sum;
    each_vector<float>(space.cols, [&](auto d, std::int64_t j) HWY_ATTR {
      const auto x = read(d, from + j);
      sum.add(x, x);
      write(d, x, to + j);
    });
    squares[i] = sum.value();
  });
}

void split_gradient(FloatRows space, FloatRows by_space, const float* by_squares,
                    FloatRows by_points) {
  each_row(space.rows, block_rows(space.cols), [&](std::int64_t i) HWY_ATTR {
    const float* x = space.row(i);
    const float* g = by_space.row(i);
    const float rate = 2 * by_squares[i];
    float* out = by_points.row(i);
    out[0] = 0;
    each_vector<float>(space.cols, [&](auto d, std::int64_t j) HWY_ATTR {
      write(d, plus(d, read(d, g + j), read(d, x + j), rate), out + 1 + j);
    });
  });
}

// The sinh of the distances of row i from the hyperplanes from c on.
template <class D>
HWY_INLINE auto sines(D d, const LogitsCall& call, std::int64_t i, std::int64_t c) {
  const auto scaled = hn::Mul(read(d, call.products.row(i) + c), read(d, call.slope + c));
  return plus(d, scaled, read(d, call.shift + c), call.time[i]);
}

template <class D, class V>
HWY_INLINE V cosines(D d, V u) {
  return hn::Sqrt(hn::MulAdd(u, u, hn::Set(d, 1.0F)));
}

// asinh|u| = ½ log1p(2|u|(|u| + √(1 + u²))). Highway's logarithm would lose NaN and infinity.
template <class D, class V>
HWY_INLINE V distances(D d, V u, V cosine) {
  const V size = hn::Abs(u);
  const V argument = hn::Mul(hn::Add(size, size), hn::Add(size, cosine));
  const V half = plus(d, hn::Mul(argument, hn::Zero(d)), hn::Log1p(d, argument), 0.5F);
  return hn::CopySignToAbs(half, u);
}

void logits(const LogitsCall& given, FloatRows out) {
  each_row(out.rows, block_rows(out.cols), [&](std::int64_t i) HWY_ATTR {
    const LogitsCall call = given;
    const float gain = call.gains[i];
    float* to = out.row(i);
    each_vector<float>(out.cols, [&](auto d, std::int64_t c) HWY_ATTR {
      const auto u = sines(d, call, i, c);
      const auto scale = hn::Mul(read(d, call.scale + c), hn::Set(d, gain));
      write(d, hn::Mul(distances(d, u, cosines(d, u)), scale), to + c);
    });
  });
}

void logits_gradient(const LogitsCall& given, FloatRows arriving,
                     const detail::LogitsGradients& out) {
  const std::int64_t classes = arriving.cols;
  const auto step = [&](std::int64_t i, float* sums) HWY_ATTR {
    const LogitsCall call = given;
    const float gain = call.gains[i];
    const float* from = arriving.row(i);
    const float* factor = out.factor;
    float* to = out.weighted.row(i);
    Dot<float> by_time;
    Dot<float> by_gain;
    each_vector<float>(classes, [&](auto d, std::int64_t c) HWY_ATTR {
      const auto u = sines(d, call, i, c);
      const auto cosine = cosines(d, u);
      const auto g = read(d, from + c);
      const auto scale = read(d, call.scale + c);

      const auto with_distance = hn::Mul(g, distances(d, u, cosine));
      by_gain.add(with_distance, scale);
      accumulate(d, sums + c, with_distance, gain);

      const auto by_u = hn::Div(hn::Mul(g, hn::Set(d, gain)), cosine);
      const auto weighted = hn::Mul(by_u, read(d, factor + c));
      by_time.add(by_u, hn::Mul(read(d, call.shift + c), scale));
      accumulate(d, sums + classes + c, weighted, call.time[i]);
      write(d, weighted, to + c);
    });
    out.by_time[i] = by_time.value();
    out.by_gains[i] = by_gain.value();
  };

  const auto sums = sum_rows<float>(arriving.rows, block_rows(classes), 2 * classes, step);
  round_to(sums.data(), classes, out.by_scale);
  round_to(sums.data() + classes, classes, out.weighted_with_time);
}

void head(const HeadCall& given, FloatRows products) {
  each_row(products.rows, block_rows(products.cols), [&](std::int64_t i) HWY_ATTR {
    const HeadCall call = given;

    // What follows from the norm of the features.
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
    each_vector<float>(products.cols, [&](auto d, std::int64_t c) HWY_ATTR {
      const auto scaled = hn::Mul(read(d, row + c), hn::Set(d, factor));
      const auto u = plus(d, scaled, read(d, call.shift + c), time);
      const auto scale = hn::Mul(read(d, call.scale + c), hn::Set(d, gain));
      write(d, hn::Mul(distances(d, u, cosines(d, u)), scale), row + c);
    });
  });
}

}  // namespace
}  // namespace row_loop

constexpr detail::RowLayerKernels kRowLayers{
    row_loop::are_on_hyperboloid, row_loop::lift,   row_loop::lift_gradient,   row_loop::split,
    row_loop::split_gradient,     row_loop::logits, row_loop::logits_gradient, row_loop::head};

}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#if HWY_ONCE
namespace spiraltorch {

const detail::RowLayerKernels& detail::row_layer_kernels() {
  using namespace cpu;  // the list of versions is written for it
  static constexpr SimdVersion<RowLayerKernels> kVersions[] = {
#define SPIRALTORCH_SIMD_TABLE kRowLayers
#include "backend/cpu/simd/versions.inc"
  };
  return pick_version<RowLayerKernels>(kVersions);
}

}  // namespace spiraltorch
#endif
