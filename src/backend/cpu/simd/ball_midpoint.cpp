#include "backend/cpu/simd/ball_midpoint.hpp"

#include <vector>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"
#include "spiraltorch/base/limits.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/ball_midpoint.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/row_loop-inl.hpp"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace row_loop {
namespace {

// The point of a row with this squared norm is `scale` times the row. Its conformal factor λ is
// `factor`, which is NaN if the row is not finite.
struct Clipped {
  HWY_INLINE Clipped(const BallSpace& ball, Wide squared_norm)
      : square(squared_norm * ball.kappa),
        edge(ball_edge(ball.rim) * ball_edge(ball.rim)),
        scale(choose(1.0, ball.rim / root(square))),
        factor(2.0 / (1.0 - square * scale * scale)) {}

  [[nodiscard]] HWY_INLINE Wide choose(Wide inside, Wide clipped) const {
    return where_at_most(square, edge, inside, clipped);
  }

  Wide square, edge, scale, factor;
};

// The kernels only read the points.
FloatRows matrix_of(const WeightedRows& p) {
  return {const_cast<float*>(p.x), p.rows, p.cols, p.cols};
}

std::vector<double> midpoint_sums(const WeightedRows& p) {
  const FloatRows x = matrix_of(p);
  return sum_tiles<double>(x, x.cols + 1, [&](auto first, auto count, double* sums) HWY_ATTR {
    TileColumn<> column;
    squared_norms(x, first, count, column.data());
    Dot<double> times;
    each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Clipped point(p.ball, at.load(column.data()));
      const Wide weight = at.load(p.w + first);
      at.store(weight * point.factor * point.scale, column.data());
      times.add(weight, point.factor - 1.0);
    });
    add_weighted_rows(x, first, count, column.data(), sums);
    sums[x.cols] += times.value();
  });
}

void midpoint_sums_gradient(const WeightedRows& p, const double* g, float* grad_x,
                            float* grad_weights) {
  const FloatRows x = matrix_of(p);
  sum_tiles<double>(x, 0, [&](auto first, auto count, double* /*sums*/) HWY_ATTR {
    TileColumn<> squares, products, of_g, of_row;
    row_products<double, 2>(count, x.cols, {squares.data(), products.data()},
                            [&](std::int64_t i, auto at, auto* sums) SPIRALTORCH_VECTOR_BODY {
                              const Wide row = at.load(x.row(first + i));
                              sums[0].add(row, row);
                              sums[1].add(row, at.load(g));
                            });

    // The gradient of a clipped point has no radial part.
    each_vector<double>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Clipped point(p.ball, at.load(squares.data()));
      const Wide along = at.load(products.data());
      const Wide factor = at.load(p.w + first) * point.factor * point.scale;
      const Wide radial = point.choose((along + g[x.cols]) * point.factor, -along / point.square);
      at.store(factor, of_g.data());
      at.store(factor * radial * p.ball.kappa, of_row.data());
      at.store(fused(along * point.scale, point.factor, (point.factor - 1.0) * g[x.cols]),
               grad_weights + first);
    });

    for (std::int64_t i = 0; i < count; ++i) {
      each_vector<double>(x.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
        const Wide radial = at.load(x.row(first + i)) * of_row.data()[i];
        at.store(fused(at.load(g), of_g.data()[i], radial), grad_x + (first + i) * x.cols);
      });
    }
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
