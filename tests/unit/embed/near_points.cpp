#include <doctest/doctest.h>

#include <cmath>
#include <string>
#include <vector>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"

using namespace spiraltorch;

namespace {

Hierarchy family() {
  return Hierarchy::from_edges({{"dog", "canine"},
                                {"wolf", "canine"},
                                {"cat", "feline"},
                                {"lion", "feline"},
                                {"canine", "animal"},
                                {"feline", "animal"}});
}

HierarchyEmbedding fitted(EmbeddingOptions options) {
  options.dim = 3;
  options.epochs = 5;
  HierarchyEmbedding out(options);
  out.fit(family());
  return out;
}

}  // namespace

TEST_CASE("nodes near a node's own point are the node and its neighbours") {
  for (const char* manifold : {"poincare", "lorentz", "euclidean"}) {
    for (const double curvature : {-1.0, -0.25}) {
      if (curvature != -1.0 && std::string(manifold) == "euclidean") continue;  // it has none
      CAPTURE(manifold);
      CAPTURE(curvature);
      const auto embedding = fitted({.manifold = manifold, .curvature = curvature});
      const auto found = embedding.nearest(embedding.vector("dog"), 20);
      const auto expected = embedding.nearest("dog", 20);
      REQUIRE(found.size() == 7);
      CHECK(found[0].first == "dog");
      CHECK(found[0].second == doctest::Approx(0).epsilon(1e-3));
      for (std::size_t i = 0; i < expected.size(); ++i) {
        CHECK(found[i + 1].first == expected[i].first);
        CHECK(found[i + 1].second == doctest::Approx(expected[i].second).epsilon(1e-4));
      }
    }
  }
}

TEST_CASE("distances from a point are the ball's") {
  const auto embedding = fitted({.curvature = -2.0});
  const PoincareBall ball(-2.0);
  const Tensor point =
      ball.frechet_mean(Tensor::cat_rows({embedding.vector("wolf"), embedding.vector("lion")}));
  const auto found = embedding.nearest(point, 3);
  REQUIRE(found.size() == 3);
  double before = 0.0;
  for (const auto& [name, distance] : found) {
    CHECK(distance == doctest::Approx(ball.dist(point, embedding.vector(name)).item()));
    CHECK(distance >= before);
    before = distance;
  }
}

TEST_CASE("queries refuse invalid points") {
  const auto embedding = fitted({});
  CHECK_THROWS_WITH_AS((void)embedding.nearest(Tensor(1, 2)),
                       "[nearest] point: got (1, 2), expected (1, 3), as a row of vectors",
                       InvalidArgument);
  CHECK_THROWS_AS((void)embedding.nearest(Tensor(2, 3)), InvalidArgument);
  CHECK_THROWS_AS((void)embedding.nearest(Tensor(1, 3, {1, 0, 0})), InvalidArgument);
  CHECK_THROWS_AS((void)embedding.nearest(Tensor(1, 3, {NAN, 0, 0})), InvalidArgument);
  CHECK_THROWS_AS((void)embedding.nearest(Tensor(1, 3), 0), InvalidArgument);
  CHECK_THROWS_AS((void)HierarchyEmbedding().nearest(Tensor(1, 10)), InvalidArgument);
}

TEST_CASE("an observing callback sees every epoch") {
  HierarchyEmbedding embedding({.dim = 2, .epochs = 4, .burn_in = 0});
  std::vector<std::int64_t> seen;
  const auto look = [&](const EmbeddingProgress& at) { seen.push_back(at.epoch); };
  CHECK(embedding.fit(family(), look));
  CHECK(embedding.resume(family(), look));  // nothing is left to do
  CHECK(seen == std::vector<std::int64_t>{1, 2, 3, 4});
}
