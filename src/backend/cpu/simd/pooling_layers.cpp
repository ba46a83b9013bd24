// Fused kernels of the layers that take centroids of points: pooling and batch normalisation.
#include <algorithm>
#include <cmath>
#include <span>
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
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace row_loop {
namespace {

using detail::FloatRows;

// The windows of one grid of points.
class Grid {
 public:
  HWY_INLINE Grid(const detail::CentroidCall& call, std::int64_t number)
      : call_(call),
        size_(call.points.rows / call.grids),
        first_(number * size_),
        cols_(call.points.cols - 1),
        times_(static_cast<std::size_t>(size_)),
        centroid_(static_cast<std::size_t>(cols_)) {
    for (std::int64_t i = 0; i < size_; ++i) {
      times_.data()[i] = std::sqrt(1 / call.kappa + squared_norm<double>(space(i), cols_));
    }
  }

  HWY_INLINE void write_centroid(std::int64_t window, float* out) {
    find_centroid(window);
    const double unit = 1 / std::sqrt(call_.kappa);
    out[0] = static_cast<float>(time_ * unit);
    each_vector<double>(cols_, [&](auto d, std::int64_t j) HWY_ATTR {
      write(d, hn::Mul(hn::LoadU(d, centroid_.data() + j), hn::Set(d, unit)), out + 1 + j);
    });
  }

  HWY_INLINE void clear(FloatRows by_points) const {
    for (std::int64_t i = 0; i < size_; ++i) {
      std::fill_n(by_points.row(first_ + i), by_points.cols, 0.0F);
    }
  }

  // Adds to the gradients of the window's points, and returns the gradient by κ.
  HWY_INLINE double add_gradient(std::int64_t window, const float* arriving, FloatRows by_points) {
    find_centroid(window);
    const double kappa = call_.kappa;
    const double unit = 1 / std::sqrt(kappa);
    const double* centroid = centroid_.data();
    Dot<double> product;
    each_vector<double>(cols_, [&](auto d, std::int64_t j) HWY_ATTR {
      product.add(read(d, arriving + 1 + j), hn::LoadU(d, centroid + j));
    });
    const double along = product.value() + arriving[0] * time_;
    const double scale = inverse_ * unit;
    const double by_time = (arriving[0] - along * time_) * scale;

    double by_kappa = along * unit / (-2 * kappa);
    for (const std::int64_t i : members(window)) {
      if (i < 0) {
        continue;
      }
      const double rate = by_time / times_.data()[i];
      const float* x = space(i);
      float* out = by_points.row(first_ + i) + 1;
      each_vector<double>(cols_, [&](auto d, std::int64_t j) HWY_ATTR {
        const auto by_total = plus(d, read(d, arriving + 1 + j), hn::LoadU(d, centroid + j), along);
        write(d, plus(d, plus(d, read(d, out + j), by_total, scale), read(d, x + j), rate),
              out + j);
      });
      by_kappa -= rate * (0.5 / (kappa * kappa));
    }
    return by_kappa;
  }

 private:
  [[nodiscard]] const float* space(std::int64_t i) const {
    return call_.points.row(first_ + i) + 1;
  }

  [[nodiscard]] std::span<const std::int64_t> members(std::int64_t window) const {
    return {call_.members + window * call_.window_size,
            static_cast<std::size_t>(call_.window_size)};
  }

  // At curvature −1.
  HWY_INLINE void find_centroid(std::int64_t window) {
    double* total = centroid_.data();
    std::fill_n(total, cols_, 0.0);
    double time = 0;
    for (const std::int64_t i : members(window)) {
      if (i < 0) {
        continue;
      }
      const float* x = space(i);
      time += times_.data()[i];
      each_vector<double>(cols_, [&](auto d, std::int64_t j)
                                     HWY_ATTR { accumulate(d, total + j, read(d, x + j), 1.0); });
    }

    inverse_ = inverse_length(time, total, cols_);
    Dot<double> squares;
    each_vector<double>(cols_, [&](auto d, std::int64_t j) HWY_ATTR {
      const auto x = hn::Mul(hn::LoadU(d, total + j), hn::Set(d, inverse_));
      squares.add(x, x);
      hn::StoreU(x, d, total + j);
    });
    time_ = std::sqrt(1 + squares.value());
  }

  detail::CentroidCall call_;
  std::int64_t size_;
  std::int64_t first_;
  std::int64_t cols_;
  std::vector<double> times_;
  std::vector<double> centroid_;
  double time_ = 1;
  double inverse_ = 1;  // what scaled the window's total to the centroid
};

std::int64_t block_grids(const detail::CentroidCall& call) {
  return std::max<std::int64_t>(1, block_rows(call.points.cols) * call.grids / call.points.rows);
}

void centroids(const detail::CentroidCall& call, FloatRows result) {
  const std::int64_t windows = result.rows / call.grids;
  each_row(call.grids, block_grids(call), [&](std::int64_t number) HWY_ATTR {
    Grid grid(call, number);
    for (std::int64_t w = 0; w < windows; ++w) {
      grid.write_centroid(w, result.row(number * windows + w));
    }
  });
}

double centroids_gradient(const detail::CentroidCall& call, FloatRows arriving,
                          FloatRows by_points) {
  const std::int64_t windows = arriving.rows / call.grids;
  const auto step = [&](std::int64_t number, double* by_kappa) HWY_ATTR {
    Grid grid(call, number);
    grid.clear(by_points);
    for (std::int64_t w = 0; w < windows; ++w) {
      *by_kappa += grid.add_gradient(w, arriving.row(number * windows + w), by_points);
    }
  };
  return sum_rows<double>(call.grids, block_grids(call), 1, step)[0];
}

void batch_norm(const detail::BatchNormCall& call, FloatRows result) {
  BatchNorm(call).forward(result);
}

detail::BatchNormGradients batch_norm_gradient(const detail::BatchNormCall& call,
                                               FloatRows arriving, FloatRows by_points,
                                               float* by_bias) {
  return BatchNorm(call).backward(arriving, by_points, by_bias);
}

}  // namespace
}  // namespace row_loop

constexpr detail::PoolingLayerKernels kPoolingLayers{
    row_loop::batch_norm, row_loop::batch_norm_gradient, row_loop::centroids,
    row_loop::centroids_gradient};

}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#if HWY_ONCE
namespace spiraltorch {

const detail::PoolingLayerKernels& detail::pooling_layer_kernels() {
  using namespace cpu;  // the list of versions is written for it
  static constexpr SimdVersion<PoolingLayerKernels> kVersions[] = {
#define SPIRALTORCH_SIMD_TABLE kPoolingLayers
#include "backend/cpu/simd/versions.inc"
  };
  return pick_version<PoolingLayerKernels>(kVersions);
}

}  // namespace spiraltorch
#endif
