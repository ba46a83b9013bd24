#include "backend/cpu/simd/lorentz_dist.hpp"

#include <algorithm>
#include <cmath>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/lorentz_dist.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/ball_block-inl.hpp"
#include "backend/cpu/simd/ball_math-inl.hpp"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

constexpr double kExactRadius = 10.0;  // where the difference keeps eight digits

// The columns of space of a block of rows, turned; gradients take their places.
struct Sheet {
  std::int64_t stride;  // between coordinates
  std::int64_t cols;    // of space
  float* x;
  float* y;
};

struct Separation {
  W x0, y0, delta;
  W m;  // sinh² of half the scaled distance
};

Separation separation_of(const LorentzDistJob& job, const Sheet& b, std::int64_t r) {
  W xx = hn::Zero(Wide()), yy = xx, ss = xx, st = xx;
  for (std::int64_t j = 0; j < b.cols; ++j) {
    const W x = load_wide(b.x + j * b.stride + r);
    const W y = load_wide(b.y + j * b.stride + r);
    const W s = hn::Sub(x, y);
    xx = hn::MulAdd(x, x, xx);
    yy = hn::MulAdd(y, y, yy);
    ss = hn::MulAdd(s, s, ss);
    st = hn::MulAdd(s, hn::Add(x, y), st);
  }
  const W unit = hn::Div(set(1.0), set(job.kappa));
  Separation out;
  out.x0 = hn::Sqrt(hn::Add(unit, xx));
  out.y0 = hn::Sqrt(hn::Add(unit, yy));
  out.delta = hn::Div(st, hn::Add(out.x0, out.y0));
  const W squares = hn::NegMulAdd(out.delta, out.delta, ss);
  out.m = hn::Mul(set(0.25 * job.kappa), hn::Max(squares, hn::Zero(Wide())));
  return out;
}

void name_far_rows(const LorentzDistJob& job, const Separation& d, std::int64_t rows,
                   std::uint8_t* left) {
  const W most = set(std::cosh(kExactRadius) / std::sqrt(job.kappa));
  const auto near = hn::And(hn::Le(d.x0, most), hn::Le(d.y0, most));
  if (hn::AllTrue(Wide(), near)) return;
  HWY_ALIGN double lanes[kWideLanes];
  hn::Store(hn::IfThenElse(near, set(0.0), set(1.0)), Wide(), lanes);
  for (std::int64_t i = 0; i < std::min(kWideLanes, rows); ++i) left[i] = lanes[i] != 0.0;
}

void put_distances(const LorentzDistJob& job, const Separation& d, std::int64_t first) {
  const W half = hn::Div(asinh_of(hn::Sqrt(d.m)), hn::Sqrt(set(job.kappa)));
  const W distance = hn::Add(half, half);
  HWY_ALIGN double lanes[kWideLanes];
  hn::Store(job.squared ? hn::Mul(distance, distance) : distance, Wide(), lanes);
  for (std::int64_t i = 0; i < std::min(kWideLanes, job.rows - first); ++i) {
    job.value[first + i] = static_cast<float>(lanes[i]);
  }
}

// ∂distance/∂m times κ/2, and the gradient that arrives.
W slope_of(const LorentzDistJob& job, const Separation& d, std::int64_t first) {
  HWY_ALIGN double lanes[kWideLanes];
  for (std::int64_t i = 0; i < kWideLanes; ++i) {
    lanes[i] = job.g[std::min(first + i, job.rows - 1) * job.g_stride];
  }
  const W q = hn::Sqrt(d.m);
  const W more = hn::Sqrt(hn::Add(set(1.0), d.m));
  const W slope = job.squared ? hn::Div(ratio(asinh_of(q), q, set(1.0)), hn::Mul(set(0.5), more))
                              : ratio(hn::Div(set(0.5 * std::sqrt(job.kappa)), more), q, set(0.0));
  return hn::Mul(slope, hn::Load(Wide(), lanes));
}

void put_gradients(const Sheet& b, std::int64_t r, const Separation& d, W slope) {
  const W on_x = hn::Div(d.delta, d.x0);
  const W on_y = hn::Div(d.delta, d.y0);
  for (std::int64_t j = 0; j < b.cols; ++j) {
    float* at_x = b.x + j * b.stride + r;
    float* at_y = b.y + j * b.stride + r;
    const W x = load_wide(at_x);
    const W y = load_wide(at_y);
    const W s = hn::Sub(x, y);
    const W by_x = hn::Mul(slope, hn::NegMulAdd(on_x, x, s));
    const W by_y = hn::Mul(slope, hn::MulSub(on_y, y, s));
    hn::StoreU(hn::DemoteTo(Narrow(), by_x), Narrow(), at_x);
    hn::StoreU(hn::DemoteTo(Narrow(), by_y), Narrow(), at_y);
  }
}

// A turned block back to rows, whose time has no gradient.
void store_sheet(const float* from, std::int64_t size, std::int64_t rows, std::int64_t cols,
                 float* to) {
  transpose_to(from, size, cols - 1, rows, to + 1, cols);
  for (std::int64_t i = 0; i < rows; ++i) to[i * cols] = 0.0F;
}

void run_sheet(const LorentzDistJob& job) {
  const std::int64_t space = job.cols - 1;
  const std::int64_t size = block_rows(space);
  const std::int64_t panel = space * size;
  float* memory = panel_memory(2 * panel);
  const Sheet b{size, space, memory, memory + panel};
  for (std::int64_t first = 0; first < job.rows; first += size) {
    const std::int64_t rows = std::min(size, job.rows - first);
    for (std::size_t k = 0; k < 2; ++k) {
      load_block(job.in[k] + first * job.stride[k] + 1, job.stride[k], rows, space,
                 k == 0 ? b.x : b.y, size);
    }
    for (std::int64_t r = 0; r < rows; r += kWideLanes) {
      const Separation d = separation_of(job, b, r);
      name_far_rows(job, d, rows - r, job.left + first + r);
      if (job.value != nullptr) {
        put_distances(job, d, first + r);
      } else {
        put_gradients(b, r, d, slope_of(job, d, first + r));
      }
    }
    for (std::size_t k = 0; k < 2; ++k) {
      if (job.by[k] == nullptr) continue;
      store_sheet(k == 0 ? b.x : b.y, size, rows, job.cols, job.by[k] + first * job.cols);
    }
  }
}

}  // namespace
const LorentzDistTable kLorentzDist{run_sheet};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#define SPIRALTORCH_SIMD_TABLE kLorentzDist
#define SPIRALTORCH_SIMD_GETTER lorentz_dist_table
#include "backend/cpu/simd/getter.inc"
