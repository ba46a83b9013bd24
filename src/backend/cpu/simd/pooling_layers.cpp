// Fused kernels of the layers that combine several points: pooling, batch normalisation, the time
// coordinates of a convolution, residual connections and the outputs of attention.
#include <algorithm>
#include <cmath>
#include <limits>
#include <vector>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"
#include "spiraltorch/runtime/layer_detail.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/pooling_layers.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/batch_norm-inl.hpp"
#include "backend/cpu/simd/row_loop-inl.hpp"
#include "backend/cpu/simd/windows-inl.hpp"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace row_loop {
namespace {

using detail::ResidualCall;

void batch_norm(const detail::BatchNormCall& call, const detail::RunningStatistics& running,
                FloatRows result) {
  BatchNorm(call).forward(running, result);
}

detail::ScalarGradients batch_norm_gradient(const detail::BatchNormCall& call,
                                            FloatRows grad_output, FloatRows grad_points,
                                            float* grad_bias) {
  return BatchNorm(call).backward(grad_output, grad_points, grad_bias);
}

// Pooling

void centroids(const WindowCall& call, const float* weights, FloatRows result) {
  sum_grids(call, [&](std::int64_t number, double* /*sum*/) HWY_ATTR {
    Centroids(call, weights, number).write(result, number * window_count(call));
  });
}

double centroids_gradient(const WindowCall& call, const float* weights, FloatRows grad_output,
                          FloatRows grad_points, float* grad_weights) {
  return sum_grids(call, [&](std::int64_t number, double* grad_log_kappa) HWY_ATTR {
    Centroids grid(call, weights, number);
    *grad_log_kappa +=
        grid.write_gradients(grad_output, number * window_count(call), grad_points, grad_weights);
  });
}

// Convolutions

enum class SpaceUse : std::uint8_t { copy, compare };

// Writes the times. If it compares the spatial coordinates, it returns the sum of the differences.
template <SpaceUse kUse>
double split_or_compare(const WindowCall& call, FloatRows space, float* times) {
  const FloatRows from = call.points.space();
  const std::int64_t size = grid_size(call);
  const std::int64_t windows = window_count(call);
  const auto offset = static_cast<float>(1.0 / call.kappa);
  return sum_grids(call, [=](std::int64_t number, double* sum) HWY_ATTR {
    std::vector<float> squares(static_cast<std::size_t>(size));
    Floats differences = 0.0F;
    row_products<float, 1>(size, from.cols, {squares.data()},
                           [&](std::int64_t i, auto at, auto* square) SPIRALTORCH_VECTOR_BODY {
                             const Floats x = at.load(from.row(number * size + i));
                             square->add(x, x);
                             if constexpr (kUse == SpaceUse::copy) {
                               at.store(x, space.row(number * size + i));
                             } else {
                               const Floats other = at.load(space.row(number * size + i));
                               differences = differences + magnitude(x - other);
                             }
                           });
    *sum += differences.total();

    float* own = times + number * windows;
    WindowSums(call).gather(squares.data(), own);
    each_vector<float>(windows, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      at.store(root(at.load(own) + offset), own);
    });
  });
}

void split(const WindowCall& call, FloatRows space, float* times) {
  split_or_compare<SpaceUse::copy>(call, space, times);
}

bool is_split(const WindowCall& call, FloatRows space, float* times) {
  return split_or_compare<SpaceUse::compare>(call, space, times) == 0;
}

double split_gradient(const WindowCall& call, const float* times, const float* grad_times,
                      FloatRows grad_space, FloatRows grad_points) {
  const FloatRows x = call.points.last(grad_space.cols);
  const std::int64_t size = grid_size(call);
  const std::int64_t windows = window_count(call);
  const auto step = [=](std::int64_t number, double* sum) HWY_ATTR {
    // A window's time gradient reaches each of its points in proportion to the point's coordinates.
    std::vector<float> rates(static_cast<std::size_t>(windows));
    Floats total = 0.0F;
    each_vector<float>(windows, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Floats rate =
          at.load(grad_times + number * windows) / at.load(times + number * windows);
      at.store(rate, rates.data());
      total = total + at.only(rate);
    });
    *sum += total.total();
    if (grad_points.data == nullptr) {
      return;
    }

    std::vector<float> of_point(static_cast<std::size_t>(size));
    WindowSums(call).scatter(rates.data(), of_point.data());
    for (std::int64_t i = number * size; const float rate : of_point) {
      float* out = spatial_gradient(grad_points, i, x.cols);
      each_vector<float>(x.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
        at.store(fused(at.load(x.row(i)), rate, at.load(grad_space.row(i))), out);
      });
      ++i;
    }
  };
  return sum_grids(call, step) / (-2 * call.kappa);
}

// Residual connections. The result's spatial coordinates are F·(x + wy). For a centroid, F is the
// scale divided by √(1 + w² + 2wC), where C is the cosh of the distance at curvature −1. Computing
// C cancels for close points, so it is done in double.

// The inner products of a tile's rows.
struct PairProducts {
  TileColumn<> xx, xy, yy;
};

struct Pair {
  Wide xx, xy, yy, x_time, y_time, cosh, factor, time;
};

HWY_INLINE void find_products(const ResidualCall& call, std::int64_t first, std::int64_t count,
                              PairProducts& products) {
  const std::array out{products.xx.data(), products.xy.data(), products.yy.data()};
  row_products(count, call.x.cols, out,
               [&](std::int64_t i, auto at, auto* sums) SPIRALTORCH_VECTOR_BODY {
                 const Wide x = at.load(call.x.row(first + i));
                 const Wide y = at.load(call.y.row(first + i));
                 sums[0].add(x, x);
                 sums[1].add(x, y);
                 sums[2].add(y, y);
               });
}

template <class At>
HWY_INLINE Pair pair_of(const ResidualCall& call, const PairProducts& products, At at) {
  const double w = call.weight;
  const Wide xx = at.load(products.xx.data());
  const Wide xy = at.load(products.xy.data());
  const Wide yy = at.load(products.yy.data());
  Pair pair{xx, xy, yy, 1.0, 1.0, 1.0, call.scale, 1.0};
  if (call.is_centroid) {
    pair.x_time = root(fused(xx, call.kappa, 1.0));
    pair.y_time = root(fused(yy, call.kappa, 1.0));
    pair.cosh = at_least(fused(pair.x_time, pair.y_time, xy * -call.kappa), 1.0);
    pair.factor = call.scale / root(fused(pair.cosh, 2 * w, 1 + w * w));
  }
  const Wide square = at_least(fused(yy, w * w, fused(xy, 2 * w, xx)), 0.0);
  pair.time = root(fused(pair.factor * pair.factor, square, 1 / call.kappa));
  return pair;
}

void residual(const ResidualCall& call, FloatRows points) {
  sum_tiles<double>(
      call.x, 0, [=](std::int64_t first, std::int64_t count, double* /*sums*/) HWY_ATTR {
        PairProducts products;
        find_products(call, first, count, products);
        TileColumn<> factors, times;
        each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
          const Pair pair = pair_of(call, products, at);
          at.store(pair.factor, factors.data());
          at.store(pair.time, times.data());
        });

        const auto weight = static_cast<float>(call.weight);
        for (std::int64_t i = 0; i < count; ++i) {
          float* out = points.row(first + i);
          out[0] = static_cast<float>(times.data()[i]);
          const auto factor = static_cast<float>(factors.data()[i]);
          each_vector<float>(call.x.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
            const Floats x = at.load(call.x.row(first + i));
            at.store(fused(at.load(call.y.row(first + i)), weight, x) * factor, out + 1);
          });
        }
      });
}

// The gradients with respect to x and y are linear combinations of the output gradient g, x and y.
struct PairSlopes {
  TileColumn<> with_x, with_y, grad_time;  // g·x, g·y and the gradient of the result's time
  TileColumn<> factor, x_of_x, mixed, y_of_y;
};

// Adds to the gradients with respect to log κ and the weight.
HWY_INLINE void find_slopes(const ResidualCall& call, const PairProducts& products,
                            std::int64_t count, PairSlopes& slopes, double* sums) {
  const double w = call.weight;
  Wide grad_log_kappa = 0.0;
  Wide grad_weight = 0.0;
  each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
    const Pair p = pair_of(call, products, at);
    const Wide rate = at.load(slopes.grad_time.data()) / p.time;
    const Wide with_x = fused(rate * p.factor, fused(p.xy, w, p.xx), at.load(slopes.with_x.data()));
    const Wide with_y = fused(rate * p.factor, fused(p.yy, w, p.xy), at.load(slopes.with_y.data()));

    // The gradient with respect to the radicand, and from it the gradient with respect to κ·C.
    const double unit = call.is_centroid ? -0.5 / (call.scale * call.scale) : 0;
    const Wide grad_square = fused(with_y, w, with_x) * p.factor * p.factor * p.factor * unit;
    const Wide grad_coupling = grad_square * (2 * w * call.kappa);
    const Wide both = 1.0 / (p.x_time * p.y_time);
    const Wide y_over_x = p.y_time * p.y_time * both;
    const Wide x_over_y = p.x_time * p.x_time * both;
    const Wide of_sum = rate * p.factor * p.factor;
    at.store(p.factor, slopes.factor.data());
    at.store(fused(grad_coupling, y_over_x, of_sum), slopes.x_of_x.data());
    at.store(of_sum * w - grad_coupling, slopes.mixed.data());
    at.store(fused(grad_coupling, x_over_y, of_sum * (w * w)), slopes.y_of_y.data());

    const Wide growth = fused(p.xx, y_over_x, p.yy * x_over_y) * 0.5 - p.xy;
    grad_log_kappa = grad_log_kappa + at.only(grad_coupling * growth - rate * (0.5 / call.kappa));
    grad_weight = grad_weight + at.only(p.factor * with_y + grad_square * (p.cosh + w) * 2.0);
  });
  sums[0] += grad_log_kappa.total();
  sums[1] += grad_weight.total();
}

detail::ScalarGradients residual_gradient(const ResidualCall& call, FloatRows grad_output,
                                          FloatRows grad_x, FloatRows grad_y) {
  const auto step = [=](std::int64_t first, std::int64_t count, double* sums) HWY_ATTR {
    const FloatRows g = grad_output.space();
    PairProducts products;
    find_products(call, first, count, products);
    PairSlopes slopes;
    row_products<double, 2>(count, g.cols, {slopes.with_x.data(), slopes.with_y.data()},
                            [&](std::int64_t i, auto at, auto* with) SPIRALTORCH_VECTOR_BODY {
                              const Wide grad_s = at.load(g.row(first + i));
                              with[0].add(grad_s, at.load(call.x.row(first + i)));
                              with[1].add(grad_s, at.load(call.y.row(first + i)));
                            });
    copy_times(grad_output, first, count, slopes.grad_time.data());

    find_slopes(call, products, count, slopes, sums);

    for (std::int64_t i = 0; i < count; ++i) {
      const auto own = static_cast<std::size_t>(i);
      float* to_x = spatial_gradient(grad_x, first + i, g.cols);
      float* to_y = spatial_gradient(grad_y, first + i, g.cols);
      each_vector<double>(g.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
        const Wide x = at.load(call.x.row(first + i));
        const Wide y = at.load(call.y.row(first + i));
        const Wide direct = at.load(g.row(first + i)) * slopes.factor[own];
        at.store(fused(x, slopes.x_of_x[own], fused(y, slopes.mixed[own], direct)), to_x);
        at.store(fused(y, slopes.y_of_y[own], fused(x, slopes.mixed[own], direct * call.weight)),
                 to_y);
      });
    }
  };
  const std::vector<double> sums = sum_tiles<double>(call.x, 2, step);
  return {sums[0], sums[1]};
}

// Sums of points

// Returns the factor that scales a sum onto the hyperboloid of curvature −1, given its time and its
// squared spatial norm. A time whose square would lose precision counts as an empty sum.
HWY_INLINE float normalizing_factor(float time, float square) {
  const float length = std::sqrt(square);
  const float behind = std::max(time - length, time * std::numeric_limits<float>::epsilon() / 2);
  return time <= 1e-15F ? 0.0F : 1 / std::sqrt(behind * (time + length));
}

void normalize(FloatRows sums, double kappa, FloatRows points) {
  const auto unit = static_cast<float>(1 / std::sqrt(kappa));
  const FloatRows space = sums.space();
  each_row(sums.rows, block_rows(sums.cols), [=](std::int64_t i) HWY_ATTR {
    const auto square = squared_norm<float>(space.row(i), space.cols);
    const float factor = normalizing_factor(sums.row(i)[0], square);
    points.row(i)[0] = std::sqrt(1 + square * factor * factor) * unit;
    scale_row(space.row(i), space.cols, factor * unit, points.row(i) + 1);
  });
}

double normalize_gradient(FloatRows sums, double kappa, FloatRows grad_output,
                          FloatRows grad_sums) {
  const auto unit = static_cast<float>(1 / std::sqrt(kappa));
  const auto step = [=](std::int64_t i, double* grad_log_kappa) HWY_ATTR {
    const float* total = sums.row(i);
    const float* g = grad_output.row(i);
    Dot<float> squares;
    Dot<float> product;
    each_vector<float>(sums.cols - 1, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      squares.add(at.load(total + 1), at.load(total + 1));
      product.add(at.load(total + 1), at.load(g + 1));
    });
    const float factor = normalizing_factor(total[0], squares.value());
    const float time = factor == 0 ? 1 : total[0] * factor;
    const float along = product.value() * factor + g[0] * time;
    *grad_log_kappa -= along * unit / 2;

    float* out = grad_sums.row(i);
    out[0] = (g[0] - along * time) * (factor * unit);
    each_vector<float>(sums.cols - 1, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      at.store(fused(at.load(total + 1), along * factor, at.load(g + 1)) * (factor * unit),
               out + 1);
    });
  };
  return sum_rows<double>(sums.rows, block_rows(sums.cols), 1, step)[0];
}

}  // namespace
}  // namespace row_loop

constexpr detail::PoolingLayerKernels kPoolingLayers{row_loop::batch_norm,
                                                     row_loop::batch_norm_gradient,
                                                     row_loop::centroids,
                                                     row_loop::centroids_gradient,
                                                     row_loop::split,
                                                     row_loop::is_split,
                                                     row_loop::split_gradient,
                                                     row_loop::residual,
                                                     row_loop::residual_gradient,
                                                     row_loop::normalize,
                                                     row_loop::normalize_gradient};

}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#if HWY_ONCE
namespace spiraltorch {

const detail::PoolingLayerKernels& detail::pooling_layer_kernels() {
  using namespace cpu;  // the list of SIMD versions assumes this namespace
  static constexpr SimdVersion<PoolingLayerKernels> kVersions[] = {
#define SPIRALTORCH_SIMD_TABLE kPoolingLayers
#include "backend/cpu/simd/versions.inc"
  };
  return pick_version<PoolingLayerKernels>(kVersions);
}

}  // namespace spiraltorch
#endif
