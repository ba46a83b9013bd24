// Points keep their manifold from a parameter or its file to an index, an embedding and a table.
#include <doctest/doctest.h>

#include <cmath>
#include <sstream>
#include <string>
#include <variant>

#include "check_error.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/nn/embedding.hpp"
#include "spiraltorch/search/index.hpp"

using namespace spiraltorch;

namespace {

Tensor two_points() { return {2, 2, {0.45, 0, 0, 0.4}}; }

// Their distance in the ball of curvature −κ.
doctest::Approx distance_at(double kappa) {
  const double gaps = (1 - kappa * 0.45 * 0.45) * (1 - kappa * 0.4 * 0.4);
  const double half = std::asinh(std::sqrt(kappa / gaps) * std::hypot(0.45, 0.4));
  return doctest::Approx(2 * half / std::sqrt(kappa)).epsilon(1e-5);
}

double in_index(const Tensor& points, const search::IndexOptions& options = {}) {
  return search::Index(points, options).nearest("0", 1)[0].second;
}

double in_embedding(const Tensor& points, const PointSpace& space = {}) {
  return HierarchyEmbedding::from_points({"a", "b"}, points, space).nearest("a", 1)[0].second;
}

Tensor reloaded(const Tensor& points) {
  std::stringstream file;
  points.save(file);
  return Tensor::load(file);
}

}  // namespace

TEST_CASE("a parameter's manifold replaces the defaults") {
  int warnings = 0;
  const WarningScope scope([&](std::string_view) { ++warnings; });
  for (const double kappa : {0.25, 4.0}) {
    const PoincareBall ball(-kappa);
    const nn::Parameter table(two_points(), ball);
    const nn::Parameter lifted(ball.to_lorentz(two_points()), Lorentz(-kappa));
    for (const Tensor& points :
         {Tensor(table), Tensor(lifted), reloaded(table), reloaded(lifted)}) {
      CHECK(in_index(points) == distance_at(kappa));
      CHECK(in_index(points, {.curvature = -kappa}) == distance_at(kappa));
      CHECK(in_embedding(points) == distance_at(kappa));
    }
    CHECK(nn::PoincareEmbedding::from_pretrained(table)->distance(0, 1) == distance_at(kappa));
    check_fails(Errc::curvature_mismatch, {"Lorentz", "to_poincare"},
                [&] { (void)nn::PoincareEmbedding::from_pretrained(lifted); });
  }
  CHECK(warnings == 0);
}

TEST_CASE("a stated curvature that differs is refused") {
  const nn::Parameter table(two_points(), PoincareBall(-4.0));
  check_error(Errc::curvature_mismatch, [&] { (void)in_index(table, {.curvature = -2.0}); });
  check_error(Errc::curvature_mismatch, [&] { (void)in_embedding(table, {.curvature = -2.0}); });
  CHECK_THROWS_AS((void)nn::PoincareEmbedding::from_pretrained(table, -1.0), Error);
}

TEST_CASE("values that do not fill their rows are refused") {
  const search::PointRows ragged(std::vector<double>(7, 0.1), 3);
  search::Index index(two_points());
  check_error(Errc::length_mismatch, [&] { (void)search::Index(ragged); });
  check_error(Errc::length_mismatch, [&] { (void)index.nearest(ragged); });
  check_error(Errc::length_mismatch, [&] { (void)index.add(ragged); });
  check_error(Errc::length_mismatch,
              [&] { (void)HierarchyEmbedding::from_points({"a", "b", "c"}, ragged); });
}
