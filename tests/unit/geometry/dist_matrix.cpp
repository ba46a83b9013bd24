// `dist_matrix` at sizes at which the CPU uses matrix products, against `dist` of each pair.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <vector>

#include "check_error.hpp"
#include "spiraltorch/geometry/lorentz.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace st = spiraltorch;

namespace {

// Tangent vectors of about this length, in five clusters of the given relative width.
st::Tensor clustered(st::Shape shape, double length, double width, std::uint64_t seed) {
  const std::vector<float> centres = st::Tensor::randn(5, shape.cols, 1).data();
  std::vector<float> rows;
  for (std::size_t k = 0; k < static_cast<std::size_t>(shape.rows * shape.cols); ++k) {
    rows.push_back(centres[k % centres.size()]);
  }
  const st::Tensor v = st::Tensor(shape.rows, shape.cols, rows) +
                       st::Tensor::randn(shape.rows, shape.cols, seed) * width;
  return v / v.norm(st::Axis::cols) * length;
}

double relative_error(const st::Tensor& found, const st::Tensor& expected) {
  return (found - expected).norm().item() / expected.norm().item();
}

template <class Space>
void check_against_pairs(const Space& space, const st::Tensor& first, const st::Tensor& second) {
  std::vector<st::Tensor> leaves{first.clone(), second.clone(), first.clone(), second.clone()};
  for (st::Tensor& leaf : leaves) leaf.requires_grad_();
  const st::Tensor weights = st::Tensor::randn(first.rows(), second.rows(), 9);
  const st::Tensor matrix = space.dist_matrix(leaves[0], leaves[1]);
  (matrix * weights).sum().backward();

  double worst = 0.0;
  for (std::int64_t i = 0; i < first.rows(); ++i) {
    const st::Tensor row = space.dist(leaves[2].row(i), leaves[3]);
    (row * weights.row(i).transpose()).sum().backward();
    const std::vector<float> expected = row.data();
    for (std::int64_t j = 0; const double distance : expected) {
      worst = std::max(worst, std::abs(matrix.at(i, j++) - distance) / (distance + 1e-30));
    }
  }
  CHECK(worst < 2e-6);
  CHECK(relative_error(leaves[0].grad().value(), leaves[2].grad().value()) < 1e-5);
  CHECK(relative_error(leaves[1].grad().value(), leaves[3].grad().value()) < 1e-5);
}

}  // namespace

TEST_CASE("dist_matrix of large sets and its gradient equal dist of each pair") {
  const st::PoincareBall ball(-0.25);
  const st::Lorentz hyperboloid(-0.25);
  for (const std::int64_t dim : {2, 19}) {
    for (const double radius : {1e-3, 2.0, 16.0, 40.0}) {  // at 40 the ball clips
      for (const double width : {0.0, 1e-4, 0.3, 100.0}) {
        CAPTURE(dim);
        CAPTURE(radius);
        CAPTURE(width);
        const st::Tensor u = clustered({29, dim}, radius, width, 2);
        const st::Tensor v = clustered({99, dim}, radius, width, 3);
        check_against_pairs(ball, ball.expmap0(u / 2.0), ball.expmap0(v / 2.0));
        check_against_pairs(hyperboloid, hyperboloid.expmap0(hyperboloid.lift(u)),
                            hyperboloid.expmap0(hyperboloid.lift(v)));
      }
    }
  }
}

TEST_CASE("dist_matrix is accurate in clusters, also if they overlap or have tighter ones") {
  const st::PoincareBall ball;
  const st::Lorentz hyperboloid;
  for (const double width : {1e-3, 0.1, 0.55}) {
    CAPTURE(width);
    const st::Tensor u = st::Tensor::cat_rows(
        {clustered({150, 24}, 2.0, width, 2), clustered({50, 24}, 2.0, 1e-5, 4)});
    const st::Tensor v = st::Tensor::cat_rows(
        {clustered({40, 24}, 2.0, 1e-5, 5), clustered({120, 24}, 2.0, width, 3)});
    check_against_pairs(ball, ball.expmap0(u / 2.0), ball.expmap0(v / 2.0));
    const st::Tensor x = hyperboloid.expmap0(hyperboloid.lift(u));
    check_against_pairs(hyperboloid, x, hyperboloid.expmap0(hyperboloid.lift(v)));
    const st::Tensor matrix = hyperboloid.dist_matrix(x);
    CHECK(matrix.data() == matrix.transpose().data());
  }
}

TEST_CASE("dist_matrix of several chunks does not depend on threads") {
  const st::PoincareBall ball;
  const st::Tensor x = ball.expmap0(clustered({100, 16}, 1.0, 0.3, 2));
  const st::Tensor y = ball.expmap0(clustered({2060, 16}, 1.0, 0.3, 3));
  check_against_pairs(ball, x.slice({.stop = 24}, {}), y);

  const int threads = st::thread_count();
  st::set_thread_count(1);
  const std::vector<float> alone = ball.dist_matrix(x, y).data();
  st::set_thread_count(3);
  CHECK(ball.dist_matrix(x, y).data() == alone);
  st::set_thread_count(threads);
}

TEST_CASE("dist_matrix of a large set with itself is symmetric with a zero diagonal") {
  const st::PoincareBall ball;
  const st::Tensor matrix = ball.dist_matrix(ball.expmap0(clustered({130, 37}, 2.0, 0.5, 2)));
  CHECK(matrix.data() == matrix.transpose().data());
  for (std::int64_t i = 0; i < matrix.rows(); ++i) CHECK(matrix.at(i, i) == 0.0);
}
