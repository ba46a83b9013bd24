#include "backend/cpu/simd/ball_midpoint.hpp"

#include <algorithm>
#include <array>
#include <vector>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"
#include "spiraltorch/base/limits.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/ball_midpoint.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/ball_block-inl.hpp"
#include "backend/cpu/simd/row_loop-inl.hpp"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace row_loop {
namespace {

using BlockColumn = std::array<double, kMostBlockRows>;

// A transposed block of rows, in which a vector holds one coordinate of several rows.
class PointBlock {
 public:
  HWY_INLINE PointBlock(const WeightedRows& p, std::int64_t first, std::int64_t count)
      : cols_(p.cols),
        size_(cpu::HWY_NAMESPACE::block_rows(p.cols)),
        data_(panel_memory(cols_ * size_)) {
    load_block(p.x + first * cols_, cols_, count, cols_, data_, size_);
  }

  [[nodiscard]] float* column(std::int64_t j) const { return data_ + j * size_; }
  [[nodiscard]] std::int64_t size() const { return size_; }

  template <class At>
  [[nodiscard]] HWY_INLINE Wide squared_norms(At at) const {
    Wide sum = 0.0;
    for (std::int64_t j = 0; j < cols_; ++j) {
      sum = fused(at.load(column(j)), at.load(column(j)), sum);
    }
    return sum;
  }

 private:
  std::int64_t cols_;
  std::int64_t size_;
  float* data_;
};

// The point of a row with this squared norm is `scale` times the row. Its conformal factor λ is
// `factor`, which is NaN if the row is not finite.
struct Clipped {
  HWY_INLINE Clipped(const BallSpace& ball, Wide squared_norm)
      : square(squared_norm * ball.kappa),
        edge(ball_edge(ball.rim) * ball_edge(ball.rim)),
        scale(is_inside() ? Wide(1.0) : choose(1.0, ball.rim / root(square))),
        factor(2.0 / (1.0 - square * scale * scale)) {}

  [[nodiscard]] HWY_INLINE bool is_inside() const {
    return hn::AllTrue(Tag<double>(), hn::Le(square.v, edge.v));
  }
  [[nodiscard]] HWY_INLINE Wide choose(Wide inside, Wide clipped) const {
    return where_at_most(square, edge, inside, clipped);
  }

  Wide square, edge, scale, factor;
};

// Calls `body(first, rows, sums)` for each block, and returns the `count` accumulated sums.
template <class Body>
std::vector<double> sum_point_blocks(const WeightedRows& p, std::int64_t count, const Body& body) {
  const std::int64_t size = cpu::HWY_NAMESPACE::block_rows(p.cols);
  const std::int64_t task = (row_loop::block_rows(p.cols) + size - 1) / size * size;
  return sum_blocks<double>(p.rows, task, count, [&](auto begin, auto end, double* sums) HWY_ATTR {
    for (std::int64_t first = begin; first < end; first += size) {
      body(first, std::min(size, end - first), sums);
    }
  });
}

std::vector<double> midpoint_sums(const WeightedRows& p) {
  return sum_point_blocks(p, p.cols + 1, [&](auto first, auto count, double* sums) HWY_ATTR {
    const PointBlock block(p, first, count);
    BlockColumn factors;
    Dot<double> times;
    each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Clipped point(p.ball, block.squared_norms(at));
      const Wide weight = at.load(p.w + first);
      at.store(weight * point.factor * point.scale, factors.data());
      times.add(weight, point.factor - 1.0);
    });
    sums[p.cols] += times.value();

    for (std::int64_t j = 0; j < p.cols; ++j) {
      Dot<double> sum;
      each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
        sum.add(at.load(factors.data()), at.load(block.column(j)));
      });
      sums[j] += sum.value();
    }
  });
}

void midpoint_sums_gradient(const WeightedRows& p, const double* g, float* grad_x,
                            float* grad_weights) {
  sum_point_blocks(p, 0, [&](auto first, auto count, double* /*sums*/) HWY_ATTR {
    const PointBlock block(p, first, count);
    each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Clipped point(p.ball, block.squared_norms(at));
      Wide along = 0.0;
      for (std::int64_t j = 0; j < p.cols; ++j) {
        along = fused(at.load(block.column(j)), g[j], along);
      }
      at.store(fused(along * point.scale, point.factor, (point.factor - 1.0) * g[p.cols]),
               grad_weights + first);

      // The gradient of a clipped point has no radial part.
      const Wide of_g = at.load(p.w + first) * point.factor * point.scale;
      const Wide radial = point.choose((along + g[p.cols]) * point.factor, -along / point.square);
      const Wide of_row = of_g * radial * p.ball.kappa;
      for (std::int64_t j = 0; j < p.cols; ++j) {
        at.store(fused(at.load(block.column(j)), of_row, of_g * g[j]), block.column(j));
      }
    });
    transpose_to(block.column(0), block.size(), p.cols, count, grad_x + first * p.cols, p.cols);
  });
}

}  // namespace
}  // namespace row_loop

const BallMidpointTable kBallMidpoint{row_loop::midpoint_sums, row_loop::midpoint_sums_gradient};

}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#define SPIRALTORCH_SIMD_TABLE kBallMidpoint
#define SPIRALTORCH_SIMD_GETTER ball_midpoint_table
#include "backend/cpu/simd/getter.inc"
