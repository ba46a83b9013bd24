#include "spiraltorch/nn/learnable_ball.hpp"

#include <doctest/doctest.h>

#include <cmath>
#include <functional>
#include <string>
#include <vector>

#include "ball_oracle.hpp"
#include "check_error.hpp"
#include "spiraltorch/nn/poincare_fc.hpp"
#include "spiraltorch/tensor/autograd.hpp"

using namespace spiraltorch;
using namespace spiraltorch::nn;
using oracle::Real;
using oracle::Row;

namespace {

// An operation of two rows, by this class and by its formula.
struct Case {
  std::string name;
  std::function<Tensor(const LearnableBall&, const Tensor&, const Tensor&)> operation;
  std::function<Row(const oracle::Ball&, const Row&, const Row&)> formula;
};

const std::vector<Case>& cases() {
  static const std::vector<Case> list{
      {"expmap0", [](auto& b, auto&, auto& v) { return b.expmap0(v); },
       [](auto& o, auto&, auto& v) { return o.exp0(v); }},
      {"logmap0", [](auto& b, auto& x, auto&) { return b.logmap0(x); },
       [](auto& o, auto& x, auto&) { return o.log0(x); }},
      {"expmap", [](auto& b, auto& x, auto& v) { return b.expmap(x, v); },
       [](auto& o, auto& x, auto& v) { return o.exp(x, v); }},
      {"logmap", [](auto& b, auto& x, auto& y) { return b.logmap(x, y); },
       [](auto& o, auto& x, auto& y) { return o.log(x, y); }},
      {"mobius_add", [](auto& b, auto& x, auto& y) { return b.mobius_add(x, y); },
       [](auto& o, auto& x, auto& y) { return o.add(x, y); }},
      {"geodesic", [](auto& b, auto& x, auto& y) { return b.geodesic(x, y, 0.3); },
       [](auto& o, auto& x, auto& y) { return o.geodesic(x, y, 0.3L); }},
      {"dist", [](auto& b, auto& x, auto& y) { return b.dist(x, y); },
       [](auto& o, auto& x, auto& y) { return Row{o.dist(x, y)}; }},
      {"squared dist", [](auto& b, auto& x, auto& y) { return b.dist(x, y, true); },
       [](auto& o, auto& x, auto& y) { return Row{o.dist(x, y) * o.dist(x, y)}; }},
      {"dist_matrix", [](auto& b, auto& x, auto& y) { return b.dist_matrix(x, y); },
       [](auto& o, auto& x, auto& y) { return Row{o.dist(x, y)}; }},
      {"project", [](auto& b, auto& x, auto&) { return b.project(x.scale(9)); },
       [](auto& o, auto& x, auto&) { return o.project(oracle::scaled(9, x)); }},
  };
  return list;
}

Row row_of(const Tensor& x) {
  const auto data = x.data();
  return {data.begin(), data.end()};
}

}  // namespace

TEST_CASE("LearnableBall: operations and their derivatives by the curvature, by the formulas") {
  for (const double curvature : {-1.0, -0.3, -4.0}) {
    CAPTURE(curvature);
    const double unit = 1.0 / std::sqrt(-curvature);
    const Tensor x = Tensor(1, 3, {0.3F, -0.5F, 0.1F}).scale(unit);
    const Tensor y = Tensor(1, 3, {-0.2F, 0.4F, 0.6F}).scale(unit);
    for (const Case& c : cases()) {
      CAPTURE(c.name);
      const LearnableBall ball(curvature);
      const Tensor got = c.operation(ball, x, y);
      const auto formula = [&](Real logarithm) {
        return c.formula(oracle::Ball{std::exp(logarithm)}, row_of(x), row_of(y));
      };
      const Real at = ball.log_curvature().item();
      const Row want = formula(at);
      const Real step = 1e-6L;
      const Row above = formula(at + step);
      const Row below = formula(at - step);
      REQUIRE(got.size() == std::ssize(want));
      Real slope = 0;
      for (std::size_t j = 0; j < want.size(); ++j) {
        const auto column = static_cast<std::int64_t>(j);
        CHECK(std::abs(got.at(0, column) - double(want[j])) <= 2e-6 * std::max(unit, unit * unit));
        slope += Real(j + 1) * (above[j] - below[j]) / (2 * step);
      }
      got.backward(Tensor::from_fn(1, got.cols(), [](auto, auto j) { return double(j + 1); }));
      CHECK(ball.log_curvature().grad()->item() ==
            doctest::Approx(double(slope)).epsilon(2e-5).scale(unit));
    }
    CHECK(LearnableBall(curvature).curvature().item() == doctest::Approx(curvature).epsilon(1e-6));
  }
}

TEST_CASE(
    "LearnableBall: a layer of curvature -1 between to_unit and from_unit is one of its own") {
  const LearnableBall ball(-0.25);
  PoincareFC unit(3, 2);
  PoincareFC own(3, 2, -0.25);
  const NoGrad guard;
  Parameter(own.weight()).copy_(unit.weight());
  Parameter(unit.offset()).copy_(Tensor(1, 2, {0.1F, -0.2F}));
  Parameter(own.offset()).copy_(Tensor(1, 2, {0.2F, -0.4F}));  // lengths: over √κ
  const Tensor x(2, 3, {0.3F, -0.5F, 0.1F, 1.2F, 0.4F, -0.6F});
  CHECK(ball.from_unit(unit(ball.to_unit(x))).allclose(own(x), 1e-5, 1e-6));
}

TEST_CASE("LearnableBall: bad arguments are refused") {
  check_error(Errc::curvature, [] { LearnableBall bad(0.0); });
  check_error(Errc::curvature, [] { LearnableBall bad(1.0); });
  check_error(Errc::shape_mismatch, [] { (void)LearnableBall().dist(Tensor(1, 2), Tensor(1, 3)); });
}
