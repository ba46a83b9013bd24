// The passes around the product of a hyperbolic convolution, for the CPU. They run the formulas
// that the GPU's kernels have too, on tiles of pixels.
#include <algorithm>
#include <cmath>
#include <vector>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"
#include "spiraltorch/runtime/layer_detail.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/conv_norm_layers.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/pixel_tile-inl.hpp"
#include "backend/cpu/simd/windows-inl.hpp"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace pixel_tile {
namespace {

using detail::ConvNormCall;
using detail::ConvNormGradientCall;
using detail::TangentCall;
using std::cosh;
using std::log1p;
using std::sinh;
using std::sqrt;

bool exists(FloatRows matrix) { return matrix.data != nullptr; }
bool exists(const float* numbers) { return numbers != nullptr; }
double element(FloatRows matrix, int i, int j) { return exists(matrix) ? matrix.row(i)[j] : 0.0F; }
void set_element(FloatRows matrix, int i, int j, double value) {
  if (exists(matrix)) {
    matrix.row(i)[j] = static_cast<float>(value);
  }
}

// The wheel ships this text, because a GPU compiles it at run time.
#define DEVICE HWY_INLINE
// NOLINTNEXTLINE(bugprone-macro-parentheses): k is a name
#define EACH_CHANNEL(k) for (std::int64_t k = 0; k < team.width(); ++k)
#include "../../../../python/spiraltorch/torch/kernels/conv_norm_formulas.cuh"

static_assert(kRate + 1 == detail::kConvNormTerms);

// Calls `body(team, begin, end, sums)` for blocks of whole tiles in parallel, and returns the
// `count` accumulated sums.
template <class Body>
std::vector<double> sum_pixels(FloatRows matrix, std::int64_t count, const Body& body) {
  const std::int64_t block = row_loop::block_rows(matrix.cols) / kPixels * kPixels;
  const auto of_block = [&](std::int64_t begin, std::int64_t end, double* sums) HWY_ATTR {
    Team team(matrix.cols);
    body(team, begin, end, sums);
  };
  return row_loop::sum_blocks<double>(matrix.rows, block, count, of_block);
}

#define EACH_TILE \
  for (std::int64_t first = begin; team.move_to(first, end), first < end; first += kPixels)

// Tangent vectors of the ball

void tangents(const TangentCall& call) {
  const std::int64_t size = row_loop::grid_size(call), windows = row_loop::window_count(call);
  const Geometry space = geometry_of(call.kappa, call.rim);
  std::vector<float> squares(static_cast<std::size_t>(call.points.rows));
  sum_pixels(call.points, 0,
             [&](Team& team, auto begin, auto end, double*) SPIRALTORCH_VECTOR_BODY {
               EACH_TILE { team.set_number(squares.data(), write_tangents(team, space, call)); }
             });

  row_loop::sum_grids(call, [&](std::int64_t number, double* /*sum*/) HWY_ATTR {
    float* norms = call.times + number * windows;
    row_loop::WindowSums(call).gather(squares.data() + number * size, norms);
    row_loop::each_vector<float>(windows, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      at.store(root(at.load(norms) + static_cast<float>(kLeastWindow * kLeastWindow)), norms);
    });
  });
}

double tangents_gradient(const TangentCall& call) {
  // A window's gradient reaches each of its vectors in proportion to that vector.
  const std::int64_t size = row_loop::grid_size(call), windows = row_loop::window_count(call);
  std::vector<float> rates(static_cast<std::size_t>(call.points.rows));
  row_loop::sum_grids(call, [&](std::int64_t number, double* /*sum*/) HWY_ATTR {
    std::vector<float> own(static_cast<std::size_t>(windows));
    const std::int64_t first = number * windows;
    row_loop::each_vector<float>(windows, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      at.store(at.load(call.grad_times + first) / at.load(call.times + first), own.data());
    });
    row_loop::WindowSums(call).scatter(own.data(), rates.data() + number * size);
  });

  const Geometry space = geometry_of(call.kappa, call.rim);
  const auto of_block = [&](Team& team, auto begin, auto end, double* sum) SPIRALTORCH_VECTOR_BODY {
    Number shares = 0.0F;
    EACH_TILE {
      shares = shares + write_tangents_gradient(team, space, call, team.number(rates.data()));
    }
    *sum = sum_of_pixels(shares);
  };
  return sum_pixels(call.points, 1, of_block)[0];
}

// The forward passes

// Writes the coordinates of a block, and in training their sums and those of their squares. In
// evaluation mode the statistics are known, so it also computes the output points.
HWY_INLINE void first_pass(Team& team, const ConvNormCall& call, std::int64_t begin,
                           std::int64_t end, double* sums) {
  const Geometry space = geometry_of(call.kappa, call.rim);
  const Channels plain = team.sums(), squares = team.sums(), centres = team.sums();
  EACH_TILE {
    const Channels q = coordinates_of(team, space, call);
    team.keep(call.coordinates, q);
    if (!call.is_training) {
      write_points(team, space, call, q);
      continue;
    }

    // Deviations from the block's first pixel keep the variance accurate beside a large mean.
    if (first == begin) {
      EACH_CHANNEL(k) { centres[k] = hn::GetLane(q[k].low); }
    }
    const Number is_pixel = team.is_pixel();
    EACH_CHANNEL(k) {
      const Number deviation = (q[k] - centres[k]) * is_pixel;
      plain[k] = plain[k] + deviation;
      squares[k] = fused(deviation, deviation, squares[k]);
    }
  }

  EACH_CHANNEL(k) {
    const double centre = hn::GetLane(centres[k].low), deviations = sum_of_pixels(plain[k]);
    const double sum = deviations + centre * static_cast<double>(end - begin);
    sums[2 * k] = sum;
    sums[2 * k + 1] = sum_of_pixels(squares[k]) + centre * (deviations + sum);
  }
}

void conv_norm(const ConvNormCall& call) {
  const auto width = static_cast<int>(call.products.cols);
  const auto count = static_cast<double>(call.products.rows);
  for (int j = 0; j < width; ++j) {
    write_plane(call, call.kappa, j);
    if (!call.is_training) {
      write_statistics(call, call.kappa, j, count, 0, 0);
    }
  }
  const std::vector<double> moments =
      sum_pixels(call.products, 2 * call.products.cols,
                 [&](Team& team, auto begin, auto end, double* sums)
                     SPIRALTORCH_VECTOR_BODY { first_pass(team, call, begin, end, sums); });
  if (!call.is_training) {
    return;
  }

  const double* own = moments.data();
  for (int j = 0; j < width; ++j, own += 2) {
    write_statistics(call, call.kappa, j, count, own[0], own[1]);
  }
  const Geometry space = geometry_of(call.kappa, call.rim);
  sum_pixels(call.products, 0,
             [&](Team& team, auto begin, auto end, double*) SPIRALTORCH_VECTOR_BODY {
               EACH_TILE { write_points(team, space, call, team.kept(call.coordinates)); }
             });
}

// The backward passes

// Runs `pass(team, sums)` on all tiles. Returns the three `ChannelSums` of each channel, and then
// the sum of what the pass returns.
template <class Pass>
std::vector<double> sum_channels(FloatRows matrix, const Pass& pass) {
  const auto of_block = [&](Team& team, auto begin, auto end, double* sums)
                            SPIRALTORCH_VECTOR_BODY {
                              ChannelSums own{team.sums(), team.sums(), team.sums()};
                              Number shares = 0.0F;
                              EACH_TILE { shares = shares + pass(team, own); }
                              EACH_CHANNEL(k) {
                                *sums++ = sum_of_pixels(own.first[k]);
                                *sums++ = sum_of_pixels(own.second[k]);
                                *sums++ = sum_of_pixels(own.third[k]);
                              }
                              *sums = sum_of_pixels(shares);
                            };
  return sum_pixels(matrix, 3 * matrix.cols + 1, of_block);
}

double conv_norm_gradient(const ConvNormGradientCall& call) {
  const Geometry space = geometry_of(call.kappa, call.rim);
  const auto width = static_cast<int>(call.products.cols);
  const auto count = static_cast<double>(call.products.rows);

  const std::vector<double> of_norm =
      sum_channels(call.products, [&](Team& team, ChannelSums& sums) SPIRALTORCH_VECTOR_BODY {
        return write_points_gradient(team, space, call, sums);
      });
  double grad_log_kappa = of_norm.back();
  const double* own = of_norm.data();
  for (int j = 0; j < width; ++j, own += 3) {
    grad_log_kappa += write_statistics_gradient(call, call.kappa, j, count, own[0], own[1]);
  }

  const std::vector<double> of_planes =
      sum_channels(call.products, [&](Team& team, ChannelSums& sums) SPIRALTORCH_VECTOR_BODY {
        write_coordinates_gradient(team, space, call, sums);
        return Number(0.0F);
      });
  own = of_planes.data();
  for (int j = 0; j < width; ++j, own += 3) {
    grad_log_kappa += write_plane_gradient(call, call.kappa, j, own[0], own[1], own[2]);
  }
  return grad_log_kappa;
}

#undef DEVICE
#undef EACH_CHANNEL
#undef EACH_TILE

}  // namespace
}  // namespace pixel_tile

constexpr detail::ConvNormKernels kConvNorm{pixel_tile::tangents, pixel_tile::tangents_gradient,
                                            pixel_tile::conv_norm, pixel_tile::conv_norm_gradient};

}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#if HWY_ONCE
namespace spiraltorch {

const detail::ConvNormKernels& detail::conv_norm_kernels() {
  using namespace cpu;  // the list of SIMD versions assumes this namespace
  static constexpr SimdVersion<ConvNormKernels> kVersions[] = {
#define SPIRALTORCH_SIMD_TABLE kConvNorm
#include "backend/cpu/simd/versions.inc"
  };
  return pick_version<ConvNormKernels>(kVersions);
}

}  // namespace spiraltorch
#endif
