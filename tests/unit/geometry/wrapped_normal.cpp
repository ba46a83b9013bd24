#include "spiraltorch/geometry/wrapped_normal.hpp"

#include <doctest/doctest.h>

#include <cmath>
#include <numbers>

#include "ball_oracle.hpp"
#include "check_error.hpp"
#include "spiraltorch/geometry/lorentz.hpp"

using namespace spiraltorch;

namespace {

using oracle::Real;
using oracle::Row;

Row row_of(const Tensor& x, std::int64_t i) {
  Row out;
  for (std::int64_t j = 0; j < x.cols(); ++j) out.push_back(x.at(x.rows() == 1 ? 0 : i, j));
  return out;
}

// The density by Nagano's formula on the hyperboloid, in long double: N(v; 0, σ²)·(r/sinh r)ⁿ⁻¹.
Real log_density(const Row& mean, const Row& scale, const Row& x, Real kappa) {
  const oracle::Ball ball{kappa};
  const Row zero(mean.size(), 0);
  const Row v = oracle::scaled(2, ball.transport(mean, zero, ball.log(mean, x)));
  Real out = 0;
  for (std::size_t j = 0; j < v.size(); ++j) {
    const Real s = scale[scale.size() == 1 ? 0 : j];
    out -= v[j] * v[j] / (2 * s * s) + std::log(s) + std::log(2 * std::numbers::pi_v<Real>) / 2;
  }
  const Real r = std::sqrt(kappa) * ball.dist(mean, x);
  return r == 0 ? out : out - Real(v.size() - 1) * std::log(std::sinh(r) / r);
}

}  // namespace

TEST_CASE("WrappedNormal: densities by the formula, and their gradients") {
  for (const double curvature : {-1.0, -0.04, -9.0}) {
    CAPTURE(curvature);
    const PoincareBall ball(curvature);
    const double unit = ball.radius();
    Tensor mean = ball.expmap0(Tensor(1, 3, {0.3F, -0.2F, 0.5F}).scale(unit));
    Tensor scale = Tensor(1, 3, {0.4F, 1.1F, 0.7F}).scale(unit);
    Tensor x = ball.expmap0(Tensor::randn(6, 3, 4).scale(unit));
    for (std::int64_t j = 0; j < 3; ++j) x.set(0, j, mean.at(0, j));  // the mean itself
    for (Tensor* leaf : {&mean, &scale, &x}) leaf->requires_grad_();
    const Tensor got = WrappedNormal(mean, scale, ball).log_prob(x);
    REQUIRE(got.shape() == Shape{6, 1});
    got.sum().backward();
    const auto total = [&](const Row& m, const Row& s, const Tensor& points, std::int64_t row,
                           std::int64_t col, Real step) {
      Real sum = 0;
      for (std::int64_t i = 0; i < points.rows(); ++i) {
        Row at = row_of(points, i);
        if (i == row) at[static_cast<std::size_t>(col)] += step;
        sum += log_density(m, s, at, -Real(curvature));
      }
      return sum;
    };
    const Row m = row_of(mean, 0);
    const Row s = row_of(scale, 0);
    for (std::int64_t i = 0; i < 6; ++i) {
      CHECK(
          got.at(i, 0) ==
          doctest::Approx(double(log_density(m, s, row_of(x, i), -Real(curvature)))).epsilon(2e-6));
    }
    const Real h = 1e-6L * Real(unit);
    const auto close = [&](double gradient, Real above, Real below) {
      const double expected = double((above - below) / (2 * h)) * unit;
      CHECK(gradient * unit == doctest::Approx(expected).epsilon(1e-4).scale(1));
    };
    for (std::int64_t j = 0; j < 3; ++j) {
      const auto moved = [&](Row row, Real by) {
        row[static_cast<std::size_t>(j)] += by;
        return row;
      };
      close(mean.grad()->at(0, j), total(moved(m, h), s, x, -1, 0, 0),
            total(moved(m, -h), s, x, -1, 0, 0));
      close(scale.grad()->at(0, j), total(m, moved(s, h), x, -1, 0, 0),
            total(m, moved(s, -h), x, -1, 0, 0));
      for (std::int64_t i = 0; i < 6; ++i) {
        close(x.grad()->at(i, j), total(m, s, x, i, j, h), total(m, s, x, i, j, -h));
      }
    }
  }
}

TEST_CASE("WrappedNormal: the density is 1 in all, by the ball's volume") {
  const PoincareBall ball(-2.0);
  const WrappedNormal normal(Tensor(1, 2, {0.2F, 0.1F}), Tensor(1, 2, {0.3F, 0.5F}), ball);
  // Polar coordinates about the origin: sinh(√κ r)/√κ dr dφ.
  const std::int64_t rings = 400;
  const std::int64_t angles = 64;
  const double root = std::sqrt(2.0);
  const double end = 5.0;
  const auto radius = [&](std::int64_t i) {
    return (double(i / angles) + 0.5) * end / double(rings);
  };
  const Tensor grid = Tensor::from_fn(rings * angles, 2, [&](std::int64_t i, std::int64_t j) {
    const double angle = 2 * std::numbers::pi * double(i % angles) / double(angles);
    return std::tanh(root * radius(i) / 2) / root * (j == 0 ? std::cos(angle) : std::sin(angle));
  });
  const Tensor densities = normal.log_prob(grid);
  double sum = 0;
  for (std::int64_t i = 0; i < grid.rows(); ++i) {
    sum += std::exp(densities.at(i, 0)) * std::sinh(root * radius(i)) / root;
  }
  CHECK(sum * end / double(rings) * 2 * std::numbers::pi / double(angles) ==
        doctest::Approx(1.0).epsilon(1e-4));
}

TEST_CASE("WrappedNormal: samples are normal vectors at the mean, by seed, with gradients") {
  const PoincareBall ball(-0.7);
  Tensor mean(1, 2, {0.5F, -0.3F});
  Tensor scale(1, 2, {0.2F, 0.6F});
  mean.requires_grad_();
  scale.requires_grad_();
  const WrappedNormal normal(mean, scale, ball);
  const Tensor x = normal.sample(20'000, 11);
  const Tensor back =
      ball.parallel_transport(mean, Tensor(1, 2), ball.logmap(mean, x)).scale(2).detach();
  const Tensor want = Tensor::randn(20'000, 2, 11) * scale.detach();
  CHECK(back.allclose(want, 1e-4, 1e-5));
  CHECK(x.data() == normal.sample(20'000, 11).data());
  CHECK(x.data() != normal.sample(20'000, 12).data());
  x.sum().backward();
  CHECK(mean.grad()->squared_l2_norm() > 0);
  CHECK(scale.grad()->squared_l2_norm() > 0);
}

TEST_CASE("WrappedNormal: several means, one number as scale, and what it refuses") {
  const Tensor means(3, 2, {0.1F, 0, 0, 0.5F, -0.7F, 0});
  const WrappedNormal normal(means, 0.1);
  CHECK(normal.sample({}, 1).shape() == Shape{3, 2});
  const Tensor each = normal.log_prob(means);
  for (std::int64_t i = 0; i < 3; ++i) {  // at the mean: 1/(2πσ²)
    CHECK(each.at(i, 0) == doctest::Approx(-std::log(2 * std::numbers::pi * 0.01)));
    CHECK(WrappedNormal(means.row(i), 0.1).log_prob(means).at(0, 0) ==
          doctest::Approx(normal.log_prob(means.row(0)).at(i, 0)).epsilon(1e-5));
  }
  check_error(Errc::invalid_value, [&] { (void)normal.sample(4); });
  check_error(Errc::invalid_value, [&] { (void)WrappedNormal(means.row(0), 1.0).sample(0); });
  check_error(Errc::invalid_value, [&] { WrappedNormal(means, 0.0); });
  check_error(Errc::non_finite, [&] { WrappedNormal(means, HUGE_VAL); });
  check_error(Errc::shape_mismatch, [&] { WrappedNormal(means, Tensor::ones(2, 1)); });
  check_error(Errc::shape_mismatch, [&] { WrappedNormal(means, Tensor::ones(1, 3)); });
  check_error(Errc::shape_mismatch, [&] { (void)normal.log_prob(Tensor(3, 3)); });
}
