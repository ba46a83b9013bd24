#include <doctest/doctest.h>

#include <cmath>
#include <sstream>

#include "ball_oracle.hpp"
#include "check_error.hpp"
#include "spiraltorch/nn/poincare_batch_norm.hpp"
#include "spiraltorch/nn/poincare_fc.hpp"
#include "spiraltorch/optim/optimizer.hpp"
#include "support.hpp"

using namespace spiraltorch;
using namespace spiraltorch::nn;
using nn_test::check_gradient;
using oracle::Real;
using oracle::Row;

namespace {

std::vector<Row> wide(const Tensor& x) {
  std::vector<Row> out;
  for (const auto& row : x.tolist()) out.emplace_back(row.begin(), row.end());
  return out;
}

void check_rows(const Tensor& got, const std::vector<Row>& want, double tolerance) {
  REQUIRE(got.rows() == std::ssize(want));
  for (std::int64_t i = 0; i < got.rows(); ++i) {
    for (std::int64_t j = 0; j < got.cols(); ++j) {
      const Real expected = want[static_cast<std::size_t>(i)][static_cast<std::size_t>(j)];
      CHECK(std::abs(got.at(i, j) - double(expected)) <= tolerance);
    }
  }
}

Tensor batch(std::int64_t rows, const PoincareBall& ball, std::uint64_t seed) {
  const Tensor about = ball.expmap0(Tensor(1, 3, {0.5F, -0.3F, 0.2F}).scale(ball.radius()));
  return ball.mobius_add(about,
                         ball.expmap0(Tensor::randn(rows, 3, seed).scale(0.3 * ball.radius())));
}

void set(const Parameter& parameter, const Tensor& value) {
  const NoGrad guard;
  Parameter(parameter).copy_(value);
}

}  // namespace

TEST_CASE("PoincareBatchNorm: a batch by the formula, then the running values") {
  for (const double curvature : {-1.0, -0.09}) {
    CAPTURE(curvature);
    PoincareBatchNorm layer(3, curvature, "norm", {.eps = 1e-3, .momentum = 0.25});
    const PoincareBall ball(curvature);
    const oracle::Ball exact{-Real(curvature)};
    const double unit = ball.radius();
    set(layer.weight(), Tensor::full(1, 1, 0.8));
    set(layer.bias(), ball.expmap0(Tensor(1, 3, {-0.4F, 0.1F, 0.2F}).scale(unit)));
    const Row bias = wide(layer.bias())[0];
    const auto normalised = [&](const Tensor& x, const Row& mean, Real variance) {
      const Real factor = 0.8F / std::sqrt(variance + 1e-3L);
      std::vector<Row> out;
      for (const Row& row : wide(x)) {
        const Row v = exact.transport(mean, bias, exact.log(mean, row));
        out.push_back(exact.exp(bias, oracle::scaled(factor, v)));
      }
      return out;
    };
    Row running_mean(3, 0);
    Real running_variance = 1;
    for (std::uint64_t step = 0; step < 5; ++step) {
      const Tensor x = batch(7, ball, step);
      const auto rows = wide(x);
      const Row mean = exact.mean(rows, std::vector<Row>(7, Row{1}));
      Real variance = 0;
      for (const Row& row : rows) variance += exact.dist(mean, row) * exact.dist(mean, row) / 7;
      check_rows(layer(x), normalised(x, mean, variance), 2e-6 * unit);
      const Real share = std::max(0.25L, 1.0L / Real(step + 1));
      running_mean = exact.geodesic(running_mean, mean, share);
      running_variance += share * (variance - running_variance);
    }
    check_rows(layer.running_mean(), {running_mean}, 1e-6 * unit);
    CHECK(layer.running_variance().item() ==
          doctest::Approx(double(running_variance)).epsilon(1e-6));
    layer.eval();
    const Tensor x = batch(4, ball, 9);
    check_rows(layer(x), normalised(x, running_mean, running_variance), 3e-6 * unit);
    check_rows(layer(x.row(1)), {normalised(x, running_mean, running_variance)[1]}, 3e-6 * unit);
    check_rows(layer.running_mean(), {running_mean}, 1e-6 * unit);  // unchanged
  }
}

TEST_CASE("PoincareBatchNorm: gradients go through the mean and the variance") {
  PoincareBatchNorm layer(3, -1.0);
  set(layer.bias(), Tensor(1, 3, {0.1F, -0.2F, 0.3F}));
  Tensor x = batch(5, PoincareBall(), 2).detach();
  x.requires_grad_();
  for (const bool training : {true, false}) {
    layer.train(training);
    check_gradient([&] { return layer(x); }, {x, layer.weight(), layer.bias()});
  }
}

TEST_CASE("PoincareBatchNorm: its file has the running values; what it refuses") {
  PoincareBatchNorm layer(3);
  (void)layer(batch(6, PoincareBall(), 5));
  std::stringstream file;
  layer.save(file);
  PoincareBatchNorm other(3);
  other.load(file);
  CHECK(other.running_mean().data() == layer.running_mean().data());
  CHECK(other.running_variance().data() == layer.running_variance().data());
  CHECK(layer.running_variance().item() != 1.0);
  check_error(Errc::shape_mismatch, [&] { (void)layer(Tensor(2, 2)); });
  check_error(Errc::invalid_value, [] { PoincareBatchNorm bad(0); });
  check_error(Errc::invalid_value, [] { PoincareBatchNorm bad(2, -1.0, "n", {.momentum = 1.5}); });
  check_error(Errc::invalid_value, [] { PoincareBatchNorm bad(2, -1.0, "n", {.eps = 0}); });
}

TEST_CASE("PoincareFC: the answer's distances from the axes' hyperplanes are the logits") {
  for (const double curvature : {-1.0, -0.04, -25.0}) {
    for (const double gain : {1.0, 12.0}) {
      CAPTURE(curvature);
      CAPTURE(gain);
      PoincareFC layer(3, 4, curvature, "fc", {.gain = gain});
      const Real kappa = -curvature;
      const PoincareBall ball(curvature);
      set(layer.offset(), Tensor(1, 4, {0.2F, 0, -0.1F, 0.3F}).scale(ball.radius()));
      const Tensor x = batch(6, ball, 8);
      std::vector<Row> want;
      for (const Row& p : wide(x)) {
        Row w;
        const Real lambda = oracle::Ball{kappa}.lambda(p);
        for (std::int64_t k = 0; k < 4; ++k) {
          Row z;
          for (std::int64_t j = 0; j < 3; ++j) z.push_back(layer.weight().at(j, k));
          const Real size = std::sqrt(oracle::dot(z, z));
          const Real r = 2 * std::sqrt(kappa) * Real(layer.offset().at(0, k));
          const Real v =
              2 * size / std::sqrt(kappa) *
              std::asinh(lambda * std::sqrt(kappa) * oracle::dot(p, z) / size * std::cosh(r) -
                         (lambda - 1) * std::sinh(r));
          w.push_back(std::sinh(std::sqrt(kappa) * v) / std::sqrt(kappa));
        }
        const Real time = std::sqrt(1 + kappa * oracle::dot(w, w));
        want.push_back(oracle::Ball{kappa}.project(oracle::scaled(1 / (1 + time), w)));
      }
      check_rows(layer(x), want, 1e-6 * ball.radius());
    }
  }
}

TEST_CASE("PoincareFC: gradients, the flat limit, the rim") {
  PoincareFC layer(3, 2, -0.8);
  set(layer.offset(), Tensor(1, 2, {0.2F, -0.1F}));
  Tensor x = batch(4, PoincareBall(-0.8), 3).detach();
  x.requires_grad_();
  check_gradient([&] { return layer(x); }, {x, layer.weight(), layer.offset()});

  PoincareFC flat(3, 2, -1e-10);
  const Tensor small = Tensor::randn(5, 3, 1);
  CHECK(flat(small).allclose(small.matmul(flat.weight()).scale(2), 1e-4, 1e-5));

  for (const double rim : {kBallMax, kWidestRim}) {
    PoincareFC far(1, 2, -1.0, "far", {.rim = rim});
    set(far.weight(), Tensor(1, 2, {1000, 0}));
    const Tensor point(1, 1, {0.9F}, {.requires_grad = true});
    const Tensor end = far(point);
    CHECK(end.at(0, 0) == doctest::Approx(rim).epsilon(1e-7));
    end.sum().backward();
    CHECK(std::isfinite(point.grad()->item()));
    CHECK(std::isfinite(far.weight().grad()->at(0, 0)));
  }
  check_error(Errc::shape_mismatch, [&] { (void)layer(Tensor(2, 2)); });
  check_error(Errc::invalid_value, [] { PoincareFC bad(2, 0); });
}
