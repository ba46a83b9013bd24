#include "spiraltorch/geometry/group_means.hpp"

#include <doctest/doctest.h>

#include <vector>

#include "ball_oracle.hpp"
#include "check_error.hpp"
#include "spiraltorch/runtime/parallel.hpp"

using namespace spiraltorch;
using geometry::group_means;

namespace {

using Groups = std::vector<std::int64_t>;
IndexTensor list(const Groups& groups) {
  return IndexTensor::from_values(std::ssize(groups), 1, groups);
}

Tensor points(std::int64_t rows, const PoincareBall& ball, std::uint64_t seed = 1) {
  return ball.expmap0(Tensor::randn(rows, 3, seed).scale(0.7 * ball.radius()));
}

std::vector<oracle::Row> rows_in(const Tensor& x, const Groups& groups, std::int64_t wanted) {
  std::vector<oracle::Row> out;
  for (std::int64_t i = 0; i < x.rows(); ++i) {
    if (groups[static_cast<std::size_t>(i)] != wanted) continue;
    oracle::Row row;
    for (std::int64_t j = 0; j < x.cols(); ++j) row.push_back(x.at(i, j));
    out.push_back(row);
  }
  return out;
}

}  // namespace

TEST_CASE("group_means: each row is the mean of its group by the formula") {
  const Groups groups{2, 0, 1, 2, 2, 0, 2, 1, 2};
  for (const double curvature : {-1.0, -0.01, -30.0}) {
    const PoincareBall ball(curvature);
    const Tensor x = points(9, ball);
    const Tensor weights(9, 1, {1, 2, 3, 0, 5, 1e-30, 7, 8, 1e30});
    for (const bool weighted : {false, true}) {
      const Tensor got =
          group_means(x, list(groups), ball, {.weights = weighted ? Weights(weights) : Weights()});
      REQUIRE(got.shape() == Shape{3, 3});
      for (std::int64_t k = 0; k < 3; ++k) {
        auto w = rows_in(weights, groups, k);
        if (!weighted) w.assign(w.size(), {1});
        const auto want = oracle::Ball{-curvature}.mean(rows_in(x, groups, k), w);
        for (std::int64_t j = 0; j < 3; ++j) {
          const auto expected = static_cast<double>(want[static_cast<std::size_t>(j)]);
          CHECK(std::abs(got.at(k, j) - expected) <= 2e-7 * ball.radius());
        }
      }
    }
  }
}

TEST_CASE("group_means: gradients are those of each group's own mean") {
  const PoincareBall ball(-0.5);
  const Groups groups{1, 0, 1, 1, 0};
  Tensor x = points(5, ball, 3);
  Tensor w(5, 1, {0.5F, 4, 2, 1, 300});
  x.requires_grad_();
  w.requires_grad_();
  const Tensor factors = Tensor::randn(2, 3, 5);
  (group_means(x, list(groups), ball, {.weights = w}) * factors).sum().backward();
  const std::vector<float> by_x = x.grad()->data();
  const std::vector<float> by_w = w.grad()->data();
  x.zero_grad();
  w.zero_grad();
  for (std::int64_t k = 0; k < 2; ++k) {
    std::vector<Tensor> own;
    std::vector<Tensor> weights;
    for (std::int64_t i = 0; i < 5; ++i) {
      if (groups[static_cast<std::size_t>(i)] != k) continue;
      own.push_back(x.row(i));
      weights.push_back(w.row(i));
    }
    (ball.frechet_mean(Tensor::cat_rows(own), Tensor::cat_rows(weights)) * factors.row(k))
        .sum()
        .backward();
  }
  CHECK(Tensor(5, 3, std::span<const float>(by_x)).allclose(*x.grad(), 1e-6, 1e-7));
  CHECK(Tensor(5, 1, std::span<const float>(by_w)).allclose(*w.grad(), 1e-6, 1e-7));
}

TEST_CASE("group_means: deterministic for any number of threads; NaN stays in its group") {
  const PoincareBall ball;
  Tensor x = points(4000, ball, 9);
  Groups groups;
  for (std::int64_t i = 0; i < 4000; ++i) groups.push_back(i < 2000 ? 0 : i % 50);
  const Tensor all = group_means(x, list(groups), ball);
  const ScopedThreadCount one(1);
  CHECK(all.data() == group_means(x, list(groups), ball).data());
  x.set(3999, 0, std::nanf(""));
  const Tensor spoilt = group_means(x, list(groups), ball);
  CHECK(std::isnan(spoilt.at(49, 1)));
  CHECK(spoilt.at(48, 1) == all.at(48, 1));
}

TEST_CASE("group_means: bad arguments are refused") {
  const PoincareBall ball;
  const Tensor x = points(3, ball);
  const auto refuses = [&](Errc code, const Groups& groups,
                           const geometry::GroupMeansOptions& options = {}) {
    check_error(code, [&] { (void)group_means(x, list(groups), ball, options); });
  };
  refuses(Errc::length_mismatch, {0, 1});
  refuses(Errc::out_of_range, {0, -1, 1});
  refuses(Errc::invalid_value, {0, 2, 2});
  refuses(Errc::invalid_value, {0, 1, 2'000'000'000});
  refuses(Errc::invalid_value, {0, 1, 1}, {.weights = std::vector<double>{0, 1, 1}});
  refuses(Errc::length_mismatch, {0, 1, 1}, {.weights = std::vector<double>{1, 1}});
  refuses(Errc::invalid_value, {0, 1, 1}, {.tol = 0});
  refuses(Errc::not_converged, {0, 0, 0}, {.tol = 1e-15, .max_iter = 1});
}
