#include "spiraltorch/search/index.hpp"

#include <doctest/doctest.h>

#include <limits>
#include <string>
#include <thread>

#include "check_error.hpp"
#include "some_points.hpp"
#include "spiraltorch/geometry/lorentz.hpp"

using namespace spiraltorch;
using search::Index;
using search::PointRows;

namespace {

constexpr std::int64_t kDim = 3, kCount = 3000;

std::vector<double> scaled(std::vector<double> x, double by) {
  for (double& value : x) value *= by;
  return x;
}

// The hyperboloid's points of the ball of radius `radius`, time first.
std::vector<double> lifted(const std::vector<double>& unit, double radius) {
  std::vector<double> out;
  for (std::size_t i = 0; i < unit.size(); i += kDim) {
    const double square = plain::square(&unit[i], kDim);
    out.push_back(radius * (1 + square) / (1 - square));
    for (std::size_t j = i; j < i + kDim; ++j) out.push_back(radius * 2 * unit[j] / (1 - square));
  }
  return out;
}

}  // namespace

TEST_CASE("rows and distances in either model, of any curvature") {
  const plain::Rows x = plain::points(plain::Kind::spread, kCount, kDim, false, 2);
  const plain::Rows requested = plain::points(plain::Kind::near, 20, kDim, true, 7);
  for (const double curvature : {-1.0, -4.0, -0.3}) {
    const double radius = 1 / std::sqrt(-curvature);
    for (const bool lorentz : {false, true}) {
      CAPTURE(curvature);
      CAPTURE(lorentz);
      const auto given = [&](const plain::Rows& unit) {
        return PointRows(lorentz ? lifted(unit, radius) : scaled(unit, radius),
                         std::ssize(unit) / kDim);
      };
      const Index index(given(x),
                        {.manifold = lorentz ? "lorentz" : "poincare", .curvature = curvature});
      CHECK(index.size() == kCount);
      CHECK(index.width() == kDim + (lorentz ? 1 : 0));
      const auto [rows, distances] = index.nearest(given(requested), 7);
      REQUIRE(rows.shape() == Shape{20, 7});
      for (std::int64_t q = 0; q < 20; ++q) {
        const double* u = &requested[std::size_t(q * kDim)];
        const auto want = plain::scan(x, kDim, u, -1, [](std::int64_t) { return true; });
        for (std::int64_t i = 0; i < 7; ++i) {
          const double distance = radius * plain::distance(want[std::size_t(i)].order, u, kDim);
          CHECK(distances.at(q, i) == doctest::Approx(distance).epsilon(1e-6));
          if (curvature == -1.0 && !lorentz) CHECK(rows.at(q, i) == want[std::size_t(i)].row);
        }
      }
    }
  }
}

TEST_CASE("names, rows, distances within a radius, and who may be found") {
  const plain::Rows x = plain::points(plain::Kind::spread, kCount, kDim, false, 2);
  std::vector<std::string> names;
  for (std::int64_t i = 0; i < kCount; ++i) names.push_back("n" + std::to_string(i));
  const Index index(PointRows(x, kCount), {.names = names});
  const Index numbered(PointRows(x, kCount));
  const double* u = &x[17 * kDim];
  const auto all = plain::scan(x, kDim, u, 17, [](std::int64_t) { return true; });
  const double radius = plain::distance(all[40].order, u, kDim);
  const auto found = index.within("n17", radius);
  REQUIRE(found.size() == 41);
  for (std::size_t i = 0; i < found.size(); ++i) {
    CHECK(found[i].first == names[std::size_t(all[i].row)]);
    CHECK(found[i].second == doctest::Approx(plain::distance(all[i].order, u, kDim)));
  }
  CHECK(index.within("n17", 0).empty());
  CHECK(index.within("n17", std::numeric_limits<double>::infinity()).size() == kCount - 1);
  CHECK(numbered.within("17", radius)[3].first == std::to_string(all[3].row));
  CHECK(index.within(PointRows({u, u + kDim}, 1), radius).size() == 42);  // itself, too
  CHECK(index.nearest("n17", 5).size() == 5);
  CHECK(index.nearest("n17", 5)[4] == found[4]);
  const auto above = index.nearest("n17", 4, {.ancestors = true});
  for (const auto& [name, distance] : above) {
    const double* v = &x[std::size_t(index.row(name) * kDim)];
    CHECK(plain::square(v, kDim) < plain::square(u, kDim));
  }
  CHECK(index.nearest("n17", 4, {.rows = {{5, 17, 3}}}).size() == 2);
  const auto many = index.nearest_many({"n17", "n3"}, 5);
  CHECK(many.rows.at(0, 4) == all[4].row);
  const auto few = index.nearest(PointRows({u, u + kDim}, 1), 3, {.rows = {{8}}});
  CHECK(few.rows.tolist() == std::vector<std::vector<std::int64_t>>{{8, -1, -1}});
  CHECK(few.distances.at(0, 1) == std::numeric_limits<float>::infinity());
  CHECK(index.name(8) == "n8");
  CHECK(numbered.name(8) == "8");
}

TEST_CASE("new points, with names and without, while others ask") {
  const plain::Rows x = plain::points(plain::Kind::spread, kCount, kDim, false, 2);
  const auto part = [&](std::int64_t from, std::int64_t to) {
    return PointRows({x.begin() + from * kDim, x.begin() + to * kDim}, to - from);
  };
  Index index(part(0, 2000), {.names = [] {
                std::vector<std::string> names;
                for (int i = 0; i < 2000; ++i) names.push_back("n" + std::to_string(i));
                return names;
              }()});
  const Index before = index;
  std::thread other([&] {
    for (int i = 0; i < 300; ++i) CHECK(index.nearest("n5", 3).size() == 3);
  });
  for (std::int64_t i = 2000; i < kCount; i += 50) {
    std::vector<std::string> names;
    for (std::int64_t j = i; j < i + 50; ++j) names.push_back("n" + std::to_string(j));
    CHECK(index.add(part(i, i + 50), names) == i);
  }
  other.join();
  CHECK(before.size() == 2000);
  CHECK(index.size() == kCount);
  const auto all = plain::scan(x, kDim, &x[5 * kDim], 5, [](std::int64_t) { return true; });
  const auto found = index.nearest("n5", 30);
  for (std::size_t i = 0; i < 30; ++i) CHECK(found[i].first == "n" + std::to_string(all[i].row));
  check_error(Errc::length_mismatch, [&] { index.add(part(0, 1)); });
  check_error(Errc::invalid_value, [&] { index.add(part(0, 1), {"n2500"}); });
  check_error(Errc::invalid_value, [&] { index.add(part(0, 2), {"a", "a"}); });
  CHECK(index.size() == kCount);
  Index numbered(part(0, 3));
  CHECK(numbered.add(part(3, 5)) == 3);
  CHECK(numbered.nearest("4", 9).size() == 4);
  check_error(Errc::invalid_value, [&] { numbered.add(part(0, 1), {"a"}); });
}

TEST_CASE("an index refuses invalid points, names and numbers") {
  const double nan = std::numeric_limits<double>::quiet_NaN();
  const Index index(PointRows({0.1, 0.2, -0.3, 0.4}, 2));
  check_error(Errc::empty_input, [] { Index(PointRows({}, 0)); });
  check_error(Errc::invalid_value, [] { Index(PointRows({0.8, 0.8}, 1)); });
  check_error(Errc::non_finite, [&] { Index(PointRows({nan, 0.1}, 1)); });
  check_error(Errc::curvature, [] { Index(PointRows({0.1}, 1), {.curvature = 1.0}); });
  check_error(Errc::invalid_value, [] { Index(PointRows({0.1}, 1), {.manifold = "ball"}); });
  check_error(Errc::invalid_value, [] { Index(PointRows({2, 0.1}, 1), {.manifold = "lorentz"}); });
  for (const double far : {1e17, 1e200}) {  // the ball's coordinates would be 1, or 0 after 1e154
    check_error(Errc::invalid_value,
                [&] { Index(PointRows({far, far}, 1), {.manifold = "lorentz"}); });
  }
  check_error(Errc::length_mismatch, [] { Index(PointRows({0.1}, 1), {.names = {"a", "b"}}); });
  check_error(Errc::invalid_value, [] { Index(PointRows({0.1, 0.2}, 2), {.names = {"a", "a"}}); });
  check_error(Errc::shape_mismatch, [&] { (void)index.nearest(PointRows({0.1}, 1)); });
  check_error(Errc::empty_input, [&] { (void)index.nearest(PointRows({}, 0)); });
  check_error(Errc::empty_input, [&] { (void)index.nearest_many({}); });
  CHECK(Index(PointRows({0.1}, 1)).nearest_many({"0"}).distances.shape() == Shape{1, 0});
  check_error(Errc::invalid_value, [&] { (void)index.nearest("0", 0); });
  check_error(Errc::invalid_value, [&] { (void)index.within("0", nan); });
  check_error(Errc::out_of_range, [&] { (void)index.within("2", 1.0); });
  check_error(Errc::out_of_range, [&] { (void)index.nearest("0", 1, {.rows = {{2}}}); });
  check_error(Errc::out_of_range, [&] { (void)index.name(2); });
  CHECK(index.repr() == "Index(points=2, dim=2, curvature=-1)");
}
