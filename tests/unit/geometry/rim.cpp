#include <doctest/doctest.h>

#include <cmath>
#include <functional>
#include <random>
#include <vector>

#include "ball_oracle.hpp"
#include "check_error.hpp"
#include "geometry/layers.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"

using namespace spiraltorch;
using oracle::Real;
using oracle::Row;

// Balls with a rim of their own.
namespace {

constexpr double kWide = 0.999999;

// Rows of norms between 0.9 and just beyond `rim`, for curvature −κ.
Tensor far_points(std::int64_t rows, std::int64_t cols, double kappa, double rim, unsigned seed) {
  std::mt19937 engine(seed);
  std::normal_distribution<double> normal;
  std::uniform_real_distribution<double> uniform;
  std::vector<double> out;
  for (std::int64_t i = 0; i < rows; ++i) {
    Row row;
    for (std::int64_t j = 0; j < cols; ++j) row.push_back(normal(engine));
    const double gap = (1.0 - rim) * std::pow(0.1 / (1.0 - rim), uniform(engine) * 1.1 - 0.1);
    const Real scale = (1.0 - gap) / std::sqrt(kappa * oracle::dot(row, row));
    for (const Real v : row) out.push_back(static_cast<double>(scale * v));
  }
  return Tensor(rows, cols, std::span<const double>(out));
}

std::vector<Row> rows_of(const Tensor& x) {
  std::vector<Row> out;
  for (const auto& row : x.tolist()) out.emplace_back(row.begin(), row.end());
  return out;
}

struct Case {
  const char* name;
  std::function<Tensor(const PoincareBall&, const Tensor&, const Tensor&)> call;
  std::function<Row(const oracle::Ball&, const Row&, const Row&)> expected;
};

const std::vector<Case> kCases{
    {"project", [](auto& b, auto& x, auto&) { return b.project(x); },
     [](auto& o, auto& x, auto&) { return o.project(x); }},
    {"expmap0", [](auto& b, auto& x, auto&) { return b.expmap0(x.scale(20)); },
     [](auto& o, auto& x, auto&) { return o.exp0(oracle::scaled(20, x)); }},
    {"logmap0", [](auto& b, auto& x, auto&) { return b.logmap0(x); },
     [](auto& o, auto& x, auto&) { return o.log0(x); }},
    {"mobius_add", [](auto& b, auto& x, auto& y) { return b.mobius_add(x, y); },
     [](auto& o, auto& x, auto& y) { return o.add(x, y); }},
    {"logmap", [](auto& b, auto& x, auto& y) { return b.logmap(x, y); },
     [](auto& o, auto& x, auto& y) { return o.log(x, y); }},
    {"dist", [](auto& b, auto& x, auto& y) { return b.dist(x, y); },
     [](auto& o, auto& x, auto& y) { return Row{o.dist(x, y)}; }},
    {"geodesic", [](auto& b, auto& x, auto& y) { return b.geodesic(x, y, 0.5); },
     [](auto& o, auto& x, auto& y) { return o.geodesic(x, y, 0.5); }},
    {"conformal_factor", [](auto& b, auto& x, auto&) { return b.conformal_factor(x); },
     [](auto& o, auto& x, auto&) { return Row{o.lambda(o.project(x))}; }},
    {"to_lorentz", [](auto& b, auto& x, auto&) { return b.to_lorentz(x); },
     [](auto& o, auto& x, auto&) { return o.lorentz(x); }},
};

}  // namespace

TEST_CASE("operations up to a rim of one's own, against long double") {
  for (const double rim : {kWide, 0.5}) {
    for (const double kappa : {1.0, 4.0}) {
      const PoincareBall ball(-kappa, rim);
      const oracle::Ball reference{kappa, rim};
      const Tensor x = far_points(60, 3, kappa, rim, 1), y = far_points(60, 3, kappa, rim, 2);
      const std::vector<Row> a = rows_of(x), b = rows_of(y);
      for (const Case& c : kCases) {
        CAPTURE(c.name);
        CAPTURE(rim);
        CAPTURE(kappa);
        const std::vector<Row> got = rows_of(c.call(ball, x, y));
        for (std::size_t i = 0; i < got.size(); ++i) {
          const Row want = c.expected(reference, a[i], b[i]);
          const Row apart = oracle::combine(1, got[i], -1, want);
          CHECK(std::sqrt(oracle::dot(apart, apart) / oracle::dot(want, want)) < 1e-6L);
        }
      }
    }
  }
}

TEST_CASE("distances and their gradients end at the rim") {
  const Tensor origin(1, 1);
  const auto at = [&](const PoincareBall& ball, float x, double& slope) {
    const Tensor point(1, 1, {x}, {.requires_grad = true});
    const Tensor d = ball.dist(origin, point);
    d.sum().backward();
    slope = point.grad()->item();
    return d.item();
  };
  double slope = 0.0;
  const double x = 0.999998F;  // as float32 has it
  CHECK(at(PoincareBall(-1.0, kWide), 0.999998F, slope) ==
        doctest::Approx(2 * std::atanh(x)).epsilon(1e-7));
  CHECK(slope == doctest::Approx(2 / (1 - x * x)).epsilon(1e-6));
  CHECK(at(PoincareBall(), 0.999998F, slope) == doctest::Approx(2 * std::atanh(1 - 1e-5)));
  CHECK(slope == 0.0);
  CHECK(PoincareBall(-1.0, kWide).product_dist(origin, Tensor(1, 1, {0.999998F})) ==
        doctest::Approx(2 * std::atanh(x)).epsilon(1e-12));
}

TEST_CASE("a mean of far points is as far from both") {
  const PoincareBall ball(-1.0, kWide);
  const Tensor x(2, 2, {0.999998F, 0.0F, -0.2F, 0.9F});
  const Tensor mean = ball.frechet_mean(x);
  const double near = ball.dist(mean, x.row(0)).item(), far = ball.dist(mean, x.row(1)).item();
  CHECK(near == doctest::Approx(far).epsilon(1e-4));
  CHECK(near + far == doctest::Approx(ball.dist(x.row(0), x.row(1)).item()).epsilon(1e-4));
}

TEST_CASE("what project gives is left alone, and layers reach as far") {
  for (const double rim : {kWide, 0.9999, 0.3}) {
    const PoincareBall ball(-2.0, rim);
    const Tensor once = ball.project(far_points(300, 7, 2.0, rim, 5).scale(1.001));
    CHECK(ball.project(once).data() == once.data());
    CHECK(once.norm(Axis::cols).max().item() * std::sqrt(2.0) ==
          doctest::Approx(rim).epsilon(2e-7));
  }
  const PoincareBall ball(-1.0, kWide);
  const Tensor x(1, 2, {0.999998F, 0.0F}), unit(2, 2, {1, 0, 0, 1});
  CHECK(geometry::mobius_affine(ball, x, unit, nullptr).at(0, 0) ==
        doctest::Approx(0.999998).epsilon(1e-7));
  // The signed distance to the hyperplane through the origin, times 2.
  CHECK(geometry::hyperplane_logits(ball, x, unit, Tensor(1, 2)).at(0, 0) ==
        doctest::Approx(4 * std::atanh(double{0.999998F})).epsilon(1e-6));
}

TEST_CASE("rims outside (0, 0.999999] are refused") {
  for (const double bad : {0.0, -0.5, 1.0, 0.9999995, double(NAN)}) {
    check_error(Errc::invalid_value, [&] { (void)PoincareBall(-1.0, bad); });
  }
  CHECK(PoincareBall(-1.0, kWide).repr() == "PoincareBall(curvature=-1, rim=0.999999)");
  CHECK(PoincareBall().rim() == 1.0 - 1e-5);
  CHECK(!(PoincareBall(-1.0, kWide) == PoincareBall(-1.0)));
}
