#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <string>
#include <vector>

#include "base/safetensors.hpp"
#include "check_error.hpp"
#include "embed/train/schedule.hpp"
#include "small_fits.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"

using namespace spiraltorch;

TEST_CASE("tiles: equal bits for any number of threads, and after a stop") {
  const Hierarchy h = random_tree(3000);  // several waves
  for (const char* dtype : {"float32", "float64"}) {
    EmbeddingOptions o{.epochs = 4, .burn_in = 0, .threads = 1, .dtype = dtype};
    const auto one = fitted(h, o).vectors().data();
    for (const int threads : {2, 3, 4, 8, 16}) {
      o.threads = threads;
      CHECK(fitted(h, o).vectors().data() == one);
    }
    HierarchyEmbedding stopped(o);
    CHECK_FALSE(stopped.fit(h, [](const EmbeddingProgress& p) { return p.epoch < 2; }));
    HierarchyEmbedding again = HierarchyEmbedding::from_bytes(stopped.to_bytes());
    CHECK(again.resume(h));
    CHECK(again.vectors().data() == one);
  }
}

TEST_CASE("tiles: what 'auto' means on the CPU, and what they refuse") {
  CHECK(mode_of({}) == TrainingMode::tiles);
  CHECK(mode_of({.curvature = -2, .objective = "focused", .epochs = 9}) == TrainingMode::tiles);
  for (EmbeddingOptions o : std::vector<EmbeddingOptions>{{.dim = 2},
                                                          {.manifold = "euclidean"},
                                                          {.sampling_power = 1},
                                                          {.grouped = false},
                                                          {.burn_in_factor = 0.1},
                                                          {.local_negatives = 2},
                                                          {.local_from = 0.5},
                                                          {.init = "uniform"},
                                                          {.closure = false},
                                                          {.goal = "parent"},
                                                          {.goal = "links"}}) {
    CHECK(mode_of(o) == TrainingMode::pools);
    CHECK(trains_in_tiles(o));
    o.mode = EmbeddingMode::tiles;
    o.epochs = o.burn_in = 3;
    CHECK(all_finite(fitted(tree(40), o)));
  }
  check_fails(Errc::unsupported, {"tiles", "cuda", "the cpu"},
              [] { check_embedding_options({.device = "cuda", .mode = "tiles"}); });
}

TEST_CASE("tiles: a given rate keeps the default schedule, and only the mode 'pools' converts it") {
  using doctest::Approx;
  CHECK(Schedule({.lr = 0.05, .mode = "pools"}, 1000).rate(0) == Approx(0.05 * 6 * 150 / 350));
  CHECK(
      Schedule({.objective = "focused", .epochs = 10, .lr = 0.05, .mode = "pools"}, 1000).rate(0) ==
      Approx(1));
  CHECK(Schedule({.lr = 0.05}, 1000).rate(0) == 0.05);
  CHECK(Schedule({.lr = 0.05}, 1000).total() == Schedule({}, 1000).total());
  CHECK(Schedule({.mode = "pools"}, 1000).total() == 350);
}

TEST_CASE("tiles: a pickled training that began in pools by 'auto' keeps their schedule") {
  const Hierarchy h = tree(60);
  EmbeddingOptions o = quick();
  o.mode = "pools";
  HierarchyEmbedding stopped(o);
  CHECK_FALSE(stopped.fit(h, [](const EmbeddingProgress& p) { return p.epoch < 5; }));
  SafetensorsFile file = parse_safetensors("test", "test", stopped.to_bytes());
  std::string& stored = file.metadata["options"];
  stored.replace(stored.find("pools"), 5, "hogwild");  // its other word in stored files
  for (const char* mode : {"auto", "hogwild"}) {
    file.metadata["mode"] = mode;
    auto old =
        HierarchyEmbedding::from_bytes(pack_safetensors("test", file.entries, file.metadata));
    CHECK(old.resume(h));
    CHECK(old.vectors().data() == fitted(h, o).vectors().data());
  }
}

TEST_CASE("tiles: a constant rate, and a reach that rises for three quarters of the run") {
  using doctest::Approx;
  const Schedule s({}, 1000);
  CHECK(s.total() == 150);
  CHECK(Schedule({.dim = 4}, 1000).total() == 350);
  for (const std::int64_t epoch : {0, 50, 149}) CHECK(s.rate(epoch) == Approx(0.3));
  CHECK(Schedule({.epochs = 400}, 1000).rate(0) == Approx(0.1));
  CHECK(Schedule({.epochs = 1, .burn_in = 0}, 1000).reach(0) == Approx(0.025));
  CHECK(s.reach(0) == Approx(0.025));
  CHECK(s.reach(37) == Approx(0.025 + 1.375 / 27));
  CHECK(s.reach(112) == Approx(1.4));
  CHECK(s.remaining(37) == 1);
  CHECK(s.remaining(137) == Approx(1.0 / 3));
  CHECK(Schedule({.epochs = 6, .burn_in = 0}, 1000).reach(0) == Approx(1.4));
  CHECK(Schedule({.objective = "focused"}, 1000).local(149) == 0);
}

TEST_CASE("tiles: absurd rates, curvatures and powers leave points inside the ball") {
  for (const Hierarchy& h : {star(2), chain(20), random_tree(70)}) {
    for (const double curvature : {-1e-8, -1.0, -1e8}) {
      for (const double lr : {1e-300, 1.0, 1e300}) {
        for (const double radius : {1e-9, 0.9999999}) {
          for (const std::int64_t dim : {1, 3}) {
            const auto e = fitted(h, {.dim = dim,
                                      .curvature = curvature,
                                      .loss_power = dim == 1 ? 1 : 4,
                                      .epochs = 30,
                                      .lr = lr,
                                      .negatives = dim == 1 ? 1 : 1'000'000'000'000,
                                      .burn_in = 0,
                                      .init_radius = radius,
                                      .mode = "tiles"});
            CHECK(all_finite(HierarchyEmbedding::from_bytes(e.to_bytes())));  // which checks norms
          }
        }
      }
    }
  }
}

TEST_CASE("tiles: absurd rates leave Euclidean points within 1,024 of the origin") {
  const auto e =
      fitted(random_tree(70), {.dim = 3, .manifold = "euclidean", .epochs = 300, .lr = 1e300});
  CHECK(all_finite(e));
  for (const float x : e.vectors().data()) CHECK(std::abs(x) <= 1024);
}

TEST_CASE("tiles rank as well as batches") {
  const Hierarchy h = random_tree(200);
  for (const double curvature : {-1.0, -0.5, -2.0}) {
    EmbeddingOptions o{.dim = 5, .curvature = curvature, .mode = "batch"};
    const double map = fitted(h, o).evaluate(h).map;
    for (const char* mode : {"tiles", "pools"}) {
      o.mode = mode;
      CHECK(fitted(h, o).evaluate(h).map > map - 0.005);
    }
  }
}

TEST_CASE("tiles find most parents, inside the rim of a default ball") {
  const Hierarchy h = random_tree(400);
  for (const std::int64_t epochs : {100, 600}) {
    const HierarchyEmbedding e = fitted(h, {.dim = 5, .epochs = epochs});
    const auto found = std::ranges::count_if(h.edges(), [&](const Edge& edge) {
      const auto prediction = e.closest_parents(std::to_string(edge.child), 1);
      return !prediction.nodes.empty() && prediction.nodes[0].first == std::to_string(edge.parent);
    });
    CHECK(found > 200);
    CHECK(PoincareBall(-1.0).project(e.vectors()).data() == e.vectors().data());
  }
}
