#include "embed/goal.hpp"

#include <cmath>
#include <limits>

#include "check_error.hpp"
#include "embed/query/relatives.hpp"
#include "small_fits.hpp"
#include "temporary.hpp"

using namespace spiraltorch;

TEST_CASE("the goal 'links' is the documented options, by dimension") {
  const Hierarchy h = tree(60);
  EmbeddingOptions high{.dim = 10, .epochs = 5, .goal = EmbeddingGoal::links};
  const auto chosen = fitted(h, high).vectors().data();
  high.goal = "ancestors";
  CHECK(fitted(h, high).vectors().data() != chosen);
  high.objective = "focused";
  high.negatives = 100;
  high.local_negatives = 5;
  high.burn_in = 100;
  high.init_radius = 0.1;
  CHECK(fitted(h, high).vectors().data() == chosen);

  const EmbeddingOptions low =
      with_goal({.dim = 5, .device = "cuda", .goal = EmbeddingGoal::links});
  CHECK(with_goal({.dim = 5, .goal = EmbeddingGoal::links}).local_negatives == 10);
  CHECK(low.loss_power == 2.0);
  CHECK(low.local_negatives == 20);
  CHECK(low.burn_in == 300);
  CHECK(low.epochs == 900);
  CHECK(low.init_radius == 0.02);
}

TEST_CASE("explicit options override a goal's defaults") {
  const EmbeddingOptions o = with_goal({.dim = 5,
                                        .loss_power = 1.25,
                                        .local_negatives = 3,
                                        .epochs = 7,
                                        .negatives = 11,
                                        .burn_in = 0,
                                        .init_radius = 0.5,
                                        .goal = EmbeddingGoal::links});
  CHECK(o.loss_power == 1.25);
  CHECK(o.local_negatives == 3);
  CHECK(o.epochs == 7);
  CHECK(o.negatives == 11);
  CHECK(o.burn_in == 0);
  CHECK(o.init_radius == 0.5);
}

TEST_CASE("a stopped training keeps its goal") {
  const Hierarchy h = tree(60);
  for (const char* goal : {"parent", "links"}) {
    const EmbeddingOptions o{.dim = 5, .epochs = 6, .burn_in = 2, .goal = goal};
    HierarchyEmbedding part(o);
    CHECK(!part.fit(h, [](const EmbeddingProgress& p) { return p.epoch < 5; }));
    const TemporaryFolder folder;
    part.save(folder.file("part"));
    HierarchyEmbedding back = HierarchyEmbedding::load(folder.file("part"));
    CHECK(back.options().goal == goal);
    CHECK(back.resume(h));
    CHECK(back.vectors().data() == fitted(h, o).vectors().data());
  }
}

TEST_CASE("the goal 'parent' puts the parent before the other ancestors, and keeps these near") {
  const Hierarchy h = tree(600);
  const EmbeddingOptions o{.dim = 5, .epochs = 150};
  const auto figures = [&](const char* goal, const char* relation) {
    EmbeddingOptions with = o;
    with.goal = goal;
    return fitted(h, with).evaluate(h, {}, 0, relation).map;
  };
  CHECK(figures("parent", "parents") > 0.9);
  CHECK(figures("ancestors", "parents") < 0.8);
  CHECK(figures("parent", "ancestors") > 0.9);
}

TEST_CASE("the goal 'parent' has equal bits for any number of threads, in float64 as well") {
  const Hierarchy h = tree(3000, 40);
  for (const char* dtype : {"float32", "float64"}) {
    EmbeddingOptions o{.dim = 2, .epochs = 1, .negatives = 12, .burn_in = 1, .threads = 1};
    o.dtype = dtype;
    o.goal = "parent";
    const auto one = fitted(h, o).coordinates();
    o.threads = 2;
    CHECK(fitted(h, o).coordinates() == one);
  }
}

TEST_CASE("goals that are unknown or cannot be reached") {
  check_error(Errc::invalid_value, [] { HierarchyEmbedding({.goal = "children"}); });
  check_error(Errc::unsupported, [] { HierarchyEmbedding({.mode = "batch", .goal = "links"}); });
  check_error(Errc::unsupported, [] { HierarchyEmbedding({.grouped = false, .goal = "parent"}); });
}

TEST_CASE("the score of a parent: its distance less a part of its radius") {
  CHECK(parent_score(2.0, 3.0, 5.0) == doctest::Approx(0.2));
  CHECK(parent_score(2.0, 5.0, 5.0) == std::numeric_limits<double>::infinity());
  CHECK(parent_score(4.0, 1.0, 5.0) > parent_score(2.0, 3.0, 5.0));
  CHECK(parent_score(2.0, 3.0, 5.0, parent_pull({.goal = "parent"})) == doctest::Approx(1.1));
  CHECK(parent_pull({.closure = false}) == 0.0);
}
