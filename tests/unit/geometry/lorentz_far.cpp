#include <algorithm>
#include <cmath>
#include <functional>
#include <map>

#include "golden.hpp"
#include "spiraltorch/geometry/lorentz.hpp"
#include "spiraltorch/tensor/autograd.hpp"

using namespace spiraltorch;
using golden::Json;

namespace {

using Call = std::function<Tensor(const Lorentz&, const std::vector<Tensor>&)>;

const std::map<std::string, Call>& calls() {
  static const std::map<std::string, Call> list{
      {"expmap", [](auto& h, auto& x) { return h.expmap(x[0], x[1]); }},
      {"logmap", [](auto& h, auto& x) { return h.logmap(x[0], x[1]); }},
      {"geodesic", [](auto& h, auto& x) { return h.geodesic(x[0], x[1], x[2]); }},
      {"parallel_transport",
       [](auto& h, auto& x) { return h.parallel_transport(x[0], x[1], x[2]); }},
      {"dist", [](auto& h, auto& x) { return h.dist(x[0], x[1]); }},
      {"egrad2rgrad", [](auto& h, auto& x) { return h.egrad2rgrad(x[0], x[1]); }},
      {"to_poincare_tangent", [](auto& h, auto& x) { return h.to_poincare_tangent(x[0], x[1]); }},
  };
  return list;
}

// The distance of a row from the right one, in parts of its length. Devices may take what a float32
// loses beside 1 for 0.
double error(const Tensor& got, const Json& right) {
  const std::vector<double> want = golden::flat(right);
  const auto data = got.data();
  REQUIRE(data.size() == want.size());
  double apart = 0.0;
  double size = golden::device().type == DeviceType::cpu ? 1e-30 : 1e-24;
  for (std::size_t j = 0; j < want.size(); ++j) {
    apart = std::hypot(apart, double(data[j]) - want[j]);
    size = std::hypot(size, want[j]);
  }
  return apart / size;
}

Tensor row(std::initializer_list<double> values) {
  return {1, static_cast<std::int64_t>(values.size()), std::vector<double>(values)};
}

}  // namespace

// Values and gradients of exact_lorentz.py, up to radius 38.
TEST_CASE("golden vectors of the hyperboloid far out") {
  const Json file = golden_file("lorentz_far.json");
  const double tolerance = golden::device().type == DeviceType::cpu ? 2e-7 : 2e-6;
  for (const Json& one : file.at("cases")) {
    const auto name = one.at("fn").get<std::string>();
    const auto radius = one.at("radius").get<int>();
    CAPTURE(name);
    CAPTURE(radius);
    std::vector<Tensor> x;
    for (const Json& operand : one.at("operands")) {
      x.push_back(golden::tensor(Json::array({operand})));
      x.back().requires_grad_(true);
    }
    CAPTURE(x[0].cols());
    const Tensor y = calls().at(name)(Lorentz(-1.0), x);
    CHECK(error(y, one.at("expected")) <= tolerance);
    y.backward(golden::tensor(Json::array({one.at("weights")})));
    for (std::size_t k = 0; k < x.size(); ++k) {
      CAPTURE(k);
      const bool hardest = name == "expmap" && radius > 30;
      CHECK(error(*x[k].grad(), one.at("gradients")[k]) <= (hardest ? 1e-3 : 2 * tolerance));
    }
  }
}

// In one column a point is a number ρ: all operations are sums of such numbers.
TEST_CASE("hyperboloid: far points of every curvature in one column of space") {
  for (const double kappa : {0.01, 1.0, 4.0, 1e6}) {
    CAPTURE(kappa);
    const Lorentz h(-kappa);
    const double unit = h.radius();
    const auto point = [&](double rho) { return h.project(row({0.0, unit * std::sinh(rho)})); };
    const auto rho_of = [&](const Tensor& x, std::int64_t i = 0) {
      return std::asinh(double(x.at(i, 1)) / unit);
    };
    for (const double a : {-38.0, -20.0, -1.0, 0.0, 0.5, 14.0, 30.0}) {
      for (const double b : {-37.0, -13.0, 0.0, 2.0, 21.0, 39.0}) {
        CAPTURE(a);
        CAPTURE(b);
        const Tensor x = point(a), y = point(b);
        const double from = rho_of(x), to = rho_of(y);
        CHECK(h.dist(x, y).at(0, 0) / unit == doctest::Approx(std::abs(to - from)).epsilon(1e-6));
        for (const double t : {-0.01, 0.25, 0.5, 1.0, 1.02}) {
          const double right = std::clamp(from + t * (to - from), -40.0, 40.0);
          CHECK(rho_of(h.geodesic(x, y, t)) == doctest::Approx(right).epsilon(1e-6));
        }
        const Tensor v = h.logmap(x, y);
        const double length = (to - from) * unit;
        CHECK(v.at(0, 1) == doctest::Approx(length * std::cosh(from)).epsilon(1e-6));
        const Tensor w = h.parallel_transport(x, y, v);
        CHECK(w.at(0, 1) == doctest::Approx(length * std::cosh(to)).epsilon(1e-6));
        const double step = double(v.at(0, 1)) / std::cosh(from) / unit;
        CHECK(rho_of(h.expmap(x, v)) == doctest::Approx(from + step).epsilon(1e-6).scale(1.0));
      }
    }
  }
}

TEST_CASE("hyperboloid: a geodesic beyond its ends, also through the origin") {
  const Lorentz h;
  // In the plane: from far out towards the origin, past it and out again.
  const Tensor x = h.project(row({0.0, std::sinh(30.0), 0.0}));
  const Tensor y = h.project(row({0.0, std::sinh(28.0), 1e-12}));
  const Tensor d = h.dist(x, y);
  for (const double t : {3.0, 10.0, 14.0, 20.0, -2.0}) {
    CAPTURE(t);
    const Tensor z = h.geodesic(x, y, t);
    CHECK(h.dist(x, z).at(0, 0) == doctest::Approx(std::abs(t) * d.at(0, 0)).epsilon(1e-5));
    CHECK(h.dist(y, z).at(0, 0) == doctest::Approx(std::abs(t - 1) * d.at(0, 0)).epsilon(1e-5));
  }
}
