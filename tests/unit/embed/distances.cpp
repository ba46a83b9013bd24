// Distances that follow the lengths of paths: the construction, its refinement and its figures.
#include <algorithm>
#include <cmath>
#include <numeric>
#include <span>

#include "check_error.hpp"
#include "embed/ball.hpp"
#include "embed/train/distances/construction.hpp"
#include "embed/train/distances/paths.hpp"
#include "embed/train/distances/spectral.hpp"
#include "small_fits.hpp"
#include "temporary.hpp"

using namespace spiraltorch;

namespace {

const Hierarchy kChain =
    Hierarchy::from_edges({{"b", "a", 1.0}, {"c", "b", 2.0}, {"d", "c", 0.5}, {"e", "d", 3.0}});
// Two ways from a to d: 1 + 1 and 5. Two nodes lie apart. The mean edge is 2.
const Hierarchy kRound = Hierarchy::from_edges(
    {{"b", "a", 1.0}, {"a", "b", 2.0}, {"d", "b", 1.0}, {"d", "a", 5.0}, {"y", "x", 1.0}});

std::vector<double> lengths_from(const PathLengths& paths, std::int32_t position) {
  std::vector<double> out(static_cast<std::size_t>(paths.vertices()));
  paths.lengths_from(position, out);
  for (double& length : out) length *= paths.unit();
  return out;
}

EmbeddingOptions for_distances(std::int64_t dim, const char* dtype = "float64") {
  return {.dim = dim, .dtype = dtype, .goal = EmbeddingGoal::distances};
}

// The mean of |d / (scale · t) − 1| by plain loops over all lengths.
double distortion_of(const HierarchyEmbedding& e, const Hierarchy& h, double scale) {
  const PathLengths paths(h);
  double sum = 0.0;
  int pairs = 0;
  for (std::int32_t i = 0; i < h.size(); ++i) {
    const std::vector<double> lengths = lengths_from(paths, i);
    for (std::int32_t j = 0; j < i; ++j, ++pairs) {
      const auto at = [&](std::int32_t k) { return h.nodes()[static_cast<std::size_t>(k)]; };
      const double d = e.distance(at(i), at(j));
      sum += std::abs(d / (scale * lengths[static_cast<std::size_t>(j)]) - 1.0);
    }
  }
  return sum / pairs;
}

}  // namespace

TEST_CASE("shortest paths go along edges in either direction") {
  CHECK(lengths_from(PathLengths(kChain), 2) == std::vector<double>{2.0, 3.0, 0.0, 0.5, 3.5});
  const PathLengths round(kRound);
  CHECK(round.vertices() == 6);  // one joins the two parts
  const std::vector<double> from_d = lengths_from(round, kRound.index("d"));
  CHECK(from_d[static_cast<std::size_t>(kRound.index("a"))] == 2.0);
  const std::vector<double> from_x = lengths_from(round, kRound.index("x"));
  // The part of a, b and d has no root, so b, its first node, stands for one.
  CHECK(from_x[static_cast<std::size_t>(kRound.index("b"))] == doctest::Approx(2 * 2.0));
}

TEST_CASE("equally long edges give the shorter way round a ring") {
  const Hierarchy ring = Hierarchy::from_edges(
      {{"a", "b", 3.0}, {"b", "c", 3.0}, {"c", "d", 3.0}, {"d", "e", 3.0}, {"e", "a", 3.0}});
  CHECK(lengths_from(PathLengths(ring), 0) == std::vector<double>{0.0, 3.0, 6.0, 6.0, 3.0});
}

TEST_CASE("the nearest nodes, by length") {
  const auto near = PathLengths(kChain).find_nearest(2, 3);
  REQUIRE(near.size() == 3);
  CHECK(near[0].vertex == kChain.index("d"));
  CHECK(near[0].length == 0.5);
  CHECK(near[1].vertex == kChain.index("b"));
  CHECK(near[2].vertex == kChain.index("a"));
  CHECK(PathLengths(kChain).find_nearest(2, 100).size() == 4);
}

TEST_CASE("spread_directions maximises the angles between directions") {
  const auto widest_cosine = [](std::size_t count, std::size_t dim) {
    const std::vector<double> all = spread_directions(count, dim, 0);
    double most = -1.0;
    for (std::size_t i = 0; i < count; ++i) {
      const std::span a(all.data() + i * dim, dim);
      CHECK(ball::square(a) == doctest::Approx(1.0));
      for (std::size_t j = 0; j < i; ++j) {
        most = std::max(most, std::inner_product(a.begin(), a.end(), all.data() + j * dim, 0.0));
      }
    }
    return most;
  };
  CHECK(widest_cosine(2, 5) == doctest::Approx(-1.0));
  CHECK(widest_cosine(6, 5) == doctest::Approx(-1.0 / 5));  // a regular simplex
  CHECK(widest_cosine(5, 2) < std::cos(1.2));               // 72 degrees are 1.257
  CHECK(widest_cosine(12, 3) < std::cos(1.0));              // an icosahedron has 1.107
}

TEST_CASE("edges of a constructed tree have their lengths") {
  const PathLengths paths(tree(40));
  const std::vector<double> points = TreeConstruction(paths, 4, 1).points(12.0);
  const double scale = 12.0 / paths.tree().radius;
  for (std::size_t i = 0; i < paths.tree().parent.size(); ++i) {
    const std::int32_t parent = paths.tree().parent[i];
    if (parent < 0) continue;
    const std::span a(points.data() + 4 * i, 4);
    const std::span b(points.data() + 4 * static_cast<std::size_t>(parent), 4);
    double apart = 0.0;
    for (std::size_t k = 0; k < 4; ++k) apart += (a[k] - b[k]) * (a[k] - b[k]);
    const double gaps = (1 - ball::square(a)) * (1 - ball::square(b));
    CHECK(2 * std::asinh(std::sqrt(apart / gaps)) ==
          doctest::Approx(scale * paths.tree().length[i]).epsilon(1e-6));
  }
}

TEST_CASE("a chain's lengths are embedded exactly, as far as the radius allows") {
  const HierarchyEmbedding e = fitted(kChain, for_distances(3));
  const DistanceEvaluation found = e.evaluate_distances(kChain);
  CHECK(found.average_distortion < 1e-5);
  CHECK(found.worst_distortion == doctest::Approx(1.0).epsilon(1e-4));
  // The middle, c, is 3.5 from the farther end, which lies at radius 29.
  CHECK(found.scale == doctest::Approx(29.0 / 3.5).epsilon(1e-3));
  CHECK(found.pairs == 10);
  CHECK(e.distance("a", "e") == doctest::Approx(6.5 * found.scale).epsilon(1e-4));
}

TEST_CASE("figures of distances equal plain loops, and no other scale has a better average") {
  for (const Hierarchy& h : {tree(60), kRound}) {
    const HierarchyEmbedding e = fitted(h, for_distances(3, "float32"));
    const DistanceEvaluation found = e.evaluate_distances(h);
    CHECK(found.average_distortion ==
          doctest::Approx(distortion_of(e, h, found.scale)).epsilon(1e-5));
    for (const double other : {0.98, 0.999, 1.001, 1.02}) {
      CHECK(distortion_of(e, h, other * found.scale) >= found.average_distortion - 1e-7);
    }
    CHECK(!found.sampled);
    CHECK(e.evaluate_distances(h, 2).sampled);
    CHECK(e.evaluate_distances(h, 2).pairs == 2 * h.size() - 3);
  }
}

TEST_CASE("the refinement takes a third and more off what the construction leaves") {
  const Hierarchy h = random_tree(400);
  EmbeddingOptions o = for_distances(5, "float32");
  const double refined = fitted(h, o).evaluate_distances(h).average_distortion;
  o.epochs = 1;
  o.lr = 1e-9;
  CHECK(refined < 0.67 * fitted(h, o).evaluate_distances(h).average_distortion);
}

TEST_CASE("eigenvectors recover points of the ball from their distances to some of them") {
  constexpr std::size_t kCount = 60, kMarks = 20;
  for (const std::size_t dim : {2U, 3U}) {
    std::vector<double> truth(kCount * dim);
    const auto row = [&](std::vector<double>& all, std::size_t i) {
      return std::span(all).subspan(i * dim, dim);
    };
    const auto distance = [&](std::vector<double>& all, std::size_t i, std::size_t j) {
      const double gaps = (1 - ball::square(row(all, i))) * (1 - ball::square(row(all, j)));
      return 2 * std::asinh(std::sqrt(ball::squared_distance(row(all, i), row(all, j)) / gaps));
    };
    for (std::size_t i = 0; i < kCount; ++i) {
      random_direction(1, i, row(truth, i));
      for (double& x : row(truth, i)) x *= 0.3 + 0.1 * static_cast<double>(i % 7);
    }
    std::vector<std::int32_t> landmarks(kMarks);
    std::iota(landmarks.begin(), landmarks.end(), 0);
    std::vector<float> lengths;
    for (std::size_t i = 0; i < kMarks * kCount; ++i) {
      lengths.push_back(static_cast<float>(distance(truth, i / kCount, i % kCount)));
    }

    // Each point is moved by 0.01, so a distance may be off by 0.02.
    const double radius = *std::ranges::max_element(lengths) / 2;
    std::vector<double> found = spectral_points(landmarks, lengths, dim, radius, 0);
    double worst = 0.0;
    for (std::size_t i = 0; i < kCount; ++i) {
      for (std::size_t j = 0; j < i; ++j) {
        worst = std::max(worst, std::abs(distance(found, i, j) - distance(truth, i, j)));
      }
    }
    CHECK(worst < 0.025);
  }
}

TEST_CASE("small graphs with cycles train in any dimension, with any number of threads") {
  std::vector<NamedEdge> wheel;
  for (int i = 0; i < 300; ++i) {
    wheel.push_back({std::to_string(i), std::to_string((i + 1) % 300)});
    wheel.push_back({std::to_string(i), "hub" + std::to_string(i / 30)});
  }
  const Hierarchy triangle = Hierarchy::from_edges({{"a", "b"}, {"b", "c"}, {"c", "a"}});
  const Hierarchy collapsed =
      Hierarchy::from_edges({{"a", "b", 1e-305}, {"b", "c", 1e-305}, {"c", "a", 1.0}});
  for (const Hierarchy& h : {triangle, collapsed, kRound}) {
    for (const std::int64_t dim : {1, 2, 7}) CHECK(all_finite(fitted(h, for_distances(dim))));
  }
  EmbeddingOptions o = for_distances(2, "float32");
  o.epochs = 2;
  o.threads = 1;
  const std::vector<double> alone = fitted(Hierarchy::from_edges(wheel), o).coordinates();
  o.threads = 3;
  CHECK(fitted(Hierarchy::from_edges(wheel), o).coordinates() == alone);
}

TEST_CASE("distance training is deterministic for any number of threads, and resumes") {
  const Hierarchy h = tree(700);
  for (const char* dtype : {"float32", "float64"}) {
    EmbeddingOptions o = for_distances(4, dtype);
    o.epochs = 6;
    o.threads = 1;
    const std::vector<double> whole = fitted(h, o).coordinates();
    o.threads = 3;
    HierarchyEmbedding part(o);
    CHECK(!part.fit(h, [](const EmbeddingProgress& p) { return p.epoch < 4; }));
    const TemporaryFolder folder;
    part.save(folder.file("part"));
    HierarchyEmbedding back = HierarchyEmbedding::load(folder.file("part"));
    CHECK(back.options().goal == "distances");
    CHECK(back.resume(h));
    CHECK(back.coordinates() == whole);
  }
}

TEST_CASE("branches without length bring their ends together") {
  const Hierarchy h = Hierarchy::read_text("((a:1,b:0)n:2,(c:1,d:-0.1)m:1)r;", {.lengths = true});
  const HierarchyEmbedding e = fitted(h, for_distances(6));
  const DistanceEvaluation found = e.evaluate_distances(h);
  CHECK(found.pairs == 7 * 6 / 2 - 2);
  CHECK(found.average_distortion < 0.05);
  CHECK(e.distance("b", "n") < 0.2 * found.scale);
  CHECK(e.distance("a", "n") == doctest::Approx(found.scale).epsilon(0.1));
}

TEST_CASE("lengths of any size give the same points, and a scale in their own measure") {
  const auto tree_with = [](double unit) {
    return Hierarchy::from_edges({{"b", "a", unit},
                                  {"c", "a", 2 * unit},
                                  {"d", "b", unit / 2},
                                  {"e", "b", 3 * unit},
                                  {"f", "c", unit}});
  };
  const Hierarchy usual = tree_with(1.0);
  for (const char* dtype : {"float32", "float64"}) {
    const HierarchyEmbedding e = fitted(usual, for_distances(3, dtype));
    const DistanceEvaluation wanted = e.evaluate_distances(usual);
    for (const int exponent : {-960, -500, -140, -20, 20, 140, 500, 960}) {
      const Hierarchy h = tree_with(std::ldexp(1.0, exponent));
      const HierarchyEmbedding other = fitted(h, for_distances(3, dtype));
      CHECK(other.coordinates() == e.coordinates());
      const DistanceEvaluation found = other.evaluate_distances(h);
      CHECK(found.average_distortion == wanted.average_distortion);
      CHECK(found.worst_distortion == wanted.worst_distortion);
      CHECK(found.scale == std::ldexp(wanted.scale, -exponent));
      CHECK(found.pairs == 15);
    }
  }
}

TEST_CASE("evaluate_distances: coincident points have infinite worst distortion") {
  const HierarchyEmbedding e =
      HierarchyEmbedding::from_points({"a", "b", "c"}, Tensor(3, 2, std::vector<float>(6, 0.25F)));
  const DistanceEvaluation found =
      e.evaluate_distances(Hierarchy::from_edges({{"b", "a"}, {"c", "a"}}));
  CHECK(found.average_distortion == 1.0);
  CHECK(std::isinf(found.worst_distortion));
}

TEST_CASE("small and degenerate hierarchies train for distances") {
  for (const Hierarchy& h :
       {Hierarchy::from_edges({{"a", ""}}), Hierarchy::from_edges({{"b", "a"}}),
        Hierarchy::from_edges({{"a", ""}, {"b", ""}, {"c", ""}}), tree(30)}) {
    for (const std::int64_t dim : {1, 2, 7}) {
      EmbeddingOptions o = for_distances(dim, "float32");
      o.epochs = 5;
      CHECK(all_finite(fitted(h, o)));
    }
  }
}

TEST_CASE("cyclic graphs train by distances or direct edges, but not by their closure") {
  const Hierarchy ring = Hierarchy::from_edges(
      {{"a", "b"}, {"b", "a"}, {"b", "c"}, {"c", "b"}, {"c", "d"}, {"d", "c"}});
  CHECK(fitted(ring, for_distances(3)).evaluate_distances(ring).average_distortion < 1e-4);
  EmbeddingOptions o = quick();
  o.epochs = 100;
  check_error(Errc::invalid_value, [&] { HierarchyEmbedding(o).fit(ring); });
  o.closure = false;
  const HierarchyEmbedding e = fitted(ring, o);
  CHECK(all_finite(e));
  CHECK(e.distance("a", "b") < e.distance("a", "d"));
}

TEST_CASE("distances train the same whatever the mode and the device, if there is such a one") {
  EmbeddingOptions o = for_distances(3);
  const std::vector<double> wanted = fitted(kChain, o).coordinates();
  o.mode = "batch";
  CHECK(fitted(kChain, o).coordinates() == wanted);
  o.mode = "auto";
  o.device = "wgpu";
  CHECK(fitted(kChain, o).coordinates() == wanted);
  o.device = "cuda:x";
  check_error(Errc::invalid_value, [&] { (void)HierarchyEmbedding(o); });
  check_error(Errc::invalid_value, [] { HierarchyEmbedding({.device = "tpu", .goal = "links"}); });
}

TEST_CASE("flat space and samples of nothing are refused") {
  EmbeddingOptions o = for_distances(3);
  o.manifold = "euclidean";
  check_error(Errc::unsupported, [&] { (void)HierarchyEmbedding(o); });
  const HierarchyEmbedding e = fitted(kChain, for_distances(3));
  check_error(Errc::invalid_value, [&] { (void)e.evaluate_distances(kChain, 0); });
  check_error(Errc::out_of_range, [&] { (void)e.evaluate_distances(kRound); });
}
