#include "spiraltorch/embed/report.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>
#include <random>

#include "check_error.hpp"
#include "placed.hpp"
#include "small_fits.hpp"

using namespace spiraltorch;

namespace {

constexpr ReportOptions kFigures{.compare = false};

// Points anywhere in the disk, row by row.
std::vector<double> scattered(std::size_t nodes) {
  std::mt19937 random(11);
  std::uniform_real_distribution<double> anywhere(-0.65, 0.65);
  std::vector<double> points(2 * nodes);
  for (double& x : points) x = anywhere(random);
  return points;
}

struct Found {
  double mean_rank = 0.0, precision = 0.0;
  std::int64_t ancestors = 0;
};

// The ancestors of u among all that are not, by acosh distances. Node i's parent is parents[i].
Found found_by_hand(const std::vector<double>& points, const std::vector<std::int64_t>& parents,
                    std::size_t u) {
  const auto distance = [&](std::size_t v) {
    const double* x = &points[2 * u];
    const double* y = &points[2 * v];
    const double apart = std::pow(x[0] - y[0], 2) + std::pow(x[1] - y[1], 2);
    return std::acosh(1 + 2 * apart /
                              ((1 - x[0] * x[0] - x[1] * x[1]) * (1 - y[0] * y[0] - y[1] * y[1])));
  };
  std::vector<bool> above(parents.size(), false);
  std::vector<double> hits;
  for (std::int64_t v = parents[u]; v >= 0; v = parents[std::size_t(v)]) {
    above[std::size_t(v)] = true;
    hits.push_back(distance(std::size_t(v)));
  }
  std::sort(hits.begin(), hits.end());
  Found out;
  out.ancestors = std::ssize(hits);
  for (std::size_t i = 0; i < hits.size(); ++i) {
    double closer = 0;
    for (std::size_t v = 0; v < parents.size(); ++v) {
      if (v != u && !above[v] && distance(v) < hits[i]) ++closer;
    }
    out.mean_rank += (closer + 1) / double(hits.size());
    out.precision += double(i + 1) / (closer + double(i + 1)) / double(hits.size());
  }
  return out;
}

std::vector<std::int64_t> parents_in_tree(std::size_t nodes) {
  std::vector<std::int64_t> out{-1};
  for (std::size_t i = 1; i < nodes; ++i) out.push_back(std::int64_t(i - 1) / 3);
  return out;
}

SettingsComparison compared(std::vector<ComparedSetting> settings) {
  return {.settings = std::move(settings), .nodes = 90, .sampled = false, .finished = true};
}

}  // namespace

TEST_CASE("the worst nodes are those of plain loops, and the figures those of evaluate") {
  const auto parents = parents_in_tree(60);
  const Hierarchy tree = Hierarchy::from_parents(parents);
  for (const char* dtype : {"float32", "float64"}) {
    const HierarchyEmbedding e = placed_at(scattered(60), {.dim = 2, .dtype = dtype});
    const std::vector<double> points = e.unit_coordinates();
    const EmbeddingReport r = embedding_report(e, tree, {.worst = 1000, .compare = false});
    REQUIRE(r.worst_nodes.size() > 50);
    double precisions = 0, last = 1e9;
    for (const ReportedNode& n : r.worst_nodes) {
      CAPTURE(n.name);
      const Found want = found_by_hand(points, parents, std::stoul(n.name));
      CHECK(n.mean_rank == doctest::Approx(want.mean_rank).epsilon(1e-12));
      CHECK(n.average_precision == doctest::Approx(want.precision).epsilon(1e-12));
      CHECK(n.ancestors == want.ancestors);
      CHECK(n.depth == want.ancestors);
      CHECK(n.mean_rank <= last);
      CHECK(n.average_precision < 1);
      last = n.mean_rank;
      precisions += n.average_precision;
    }
    // Those that are not named rank all ancestors first.
    const double rest = 59 - double(r.worst_nodes.size());
    const EmbeddingEvaluation whole = e.evaluate(tree);
    CHECK(whole.map == doctest::Approx((precisions + rest) / 59));
    CHECK(r.evaluation.map == whole.map);
    CHECK(r.evaluation.mean_rank == whole.mean_rank);
    CHECK(r.evaluation.per_depth.size() == whole.per_depth.size());
    CHECK(r.evaluation.per_depth.at(3).map == whole.per_depth.at(3).map);
    CHECK(!r.evaluation.sampled);
    CHECK(!r.comparison);
  }
}

TEST_CASE("figures are those of evaluate for every manifold and for a sample") {
  const Hierarchy h = tree(70);
  for (const char* manifold : {"poincare", "lorentz", "euclidean"}) {
    for (const char* dtype : {"float32", "float64"}) {
      EmbeddingOptions o = quick();
      o.manifold = manifold;
      o.dtype = dtype;
      if (o.manifold != "euclidean") o.curvature = -0.3;
      const HierarchyEmbedding e = fitted(h, o);
      CAPTURE(manifold);
      CAPTURE(dtype);
      CHECK(embedding_report(e, h, kFigures).evaluation.map == e.evaluate(h).map);
      const auto some = embedding_report(e, h, {.sample = 20, .seed = 4, .compare = false});
      CHECK(some.evaluation.sampled);
      CHECK(some.evaluation.nodes == 20);
      CHECK(some.evaluation.mean_rank == e.evaluate(h, 20, 4).mean_rank);
    }
  }
}

TEST_CASE("branches: children of a root, roots of a forest, parts of what holds most") {
  const auto branches = [](const std::vector<std::int64_t>& parents) {
    const Hierarchy h = Hierarchy::from_parents(parents);
    const HierarchyEmbedding e =
        placed_at(scattered(parents.size()), {.dim = 2, .dtype = "float64"});
    std::map<std::string, std::array<std::int64_t, 3>> out;
    for (const ReportedBranch& b :
         embedding_report(e, h, {.worst = 99, .compare = false}).branches) {
      double precisions = 0;
      for (std::size_t i = 0; i < parents.size(); ++i) {
        std::int64_t top = std::int64_t(i);
        while (top >= 0 && std::to_string(top) != b.name) top = parents[std::size_t(top)];
        if (top < 0 || parents[i] < 0) continue;
        precisions += found_by_hand(e.unit_coordinates(), parents, i).precision;
      }
      CHECK(b.map == doctest::Approx(precisions / double(b.nodes)).epsilon(1e-12));
      out[b.name] = {b.size, b.nodes, b.pairs};
    }
    return out;
  };
  using Branches = std::map<std::string, std::array<std::int64_t, 3>>;
  // 0 has 1, 2 and 3; 1 has 4 and 5; 2 has 6.
  CHECK(branches({-1, 0, 0, 0, 1, 1, 2}) ==
        Branches{{"1", {3, 3, 5}}, {"2", {2, 2, 3}}, {"3", {1, 1, 1}}});
  // Three trees, of which one is a single node.
  CHECK(branches({-1, 0, 0, -1, 3, 3, -1}) == Branches{{"0", {3, 2, 2}}, {"3", {3, 2, 2}}});
  // Below the root, 1 holds seven of nine: its children stand in its place.
  CHECK(branches({-1, 0, 0, 1, 1, 3, 4, 4, 4}) ==
        Branches{{"2", {1, 1, 1}}, {"3", {2, 2, 5}}, {"4", {4, 4, 11}}});
  CHECK(branches({-1, 0}) == Branches{{"1", {1, 1, 1}}});
}

TEST_CASE("a report prints without terminal control characters, and as JSON") {
  const Hierarchy h =
      Hierarchy::from_edges({{"a\x1b[31m", "top"}, {"b", "top"}, {"c", "b"}, {"d", "b"}});
  const HierarchyEmbedding e = fitted(h, {.dim = 2, .epochs = 1, .burn_in = 0});
  EmbeddingReport r = embedding_report(e, h, kFigures);
  r.worst_nodes.push_back({.name = "a\x1b[31m", .label = "A\nB", .mean_rank = 2.5});
  CHECK(r.text().find('\x1b') == std::string::npos);
  CHECK(r.text().find("A\\x0AB (a\\x1B[31m)\n") != std::string::npos);
  CHECK(r.text().starts_with("MAP "));
  CHECK(r.json().find(R"("comparison": null)") != std::string::npos);
  CHECK(r.json().find(R"("label": "A\nB")") != std::string::npos);
}

TEST_CASE("settings are compared by training them") {
  const Hierarchy h = random_tree(50);
  const EmbeddingOptions model{.epochs = 8, .burn_in = 1, .seed = 5};
  std::vector<std::int64_t> epochs;
  const auto tried = compare_settings(h, model, {.dims = {2, 4}}, [&](const EmbeddingProgress& p) {
    epochs.push_back(p.epoch);
    CHECK(p.epochs == 36);
    return true;
  });
  REQUIRE(tried.settings.size() == 4);
  std::vector<std::int64_t> every(36);
  std::iota(every.begin(), every.end(), 1);
  CHECK(epochs == every);
  CHECK((tried.finished && !tried.sampled && tried.nodes == 50));
  EmbeddingOptions third = model;
  third.dim = 2;
  third.objective = "focused";
  const auto alone = fitted(h, third).evaluate(h);
  CHECK((tried.settings[2].dim == 2 && tried.settings[2].objective == "focused"));
  CHECK(tried.settings[2].map == alone.map);
  CHECK(tried.settings[2].mean_rank == alone.mean_rank);
}

TEST_CASE("the alternatives of the default method are what it returns") {
  const Hierarchy h = random_tree(50);
  const auto tried = compare_alternatives(h, {.dim = 10, .method = "auto"});
  REQUIRE(tried.settings.size() == 2);
  for (const ComparedSetting& s : tried.settings) CHECK((s.method == "auto" && s.map == 1.0));
  CHECK(compare_alternatives(h, {.epochs = 2, .burn_in = 1}).settings[0].method == "train");
}

TEST_CASE("a goal that chooses the objective is compared in no other one") {
  const Hierarchy h = tree(30);
  for (const char* goal : {"parent", "links"}) {
    const EmbeddingOptions o{.dim = 4, .epochs = 1, .burn_in = 0, .goal = goal};
    const SettingsComparison found = compare_alternatives(h, o);
    REQUIRE(found.settings.size() == 4);  // 4, 5, 10 and 20 dimensions
    for (const ComparedSetting& s : found.settings) CHECK(s.objective == "focused");
    CHECK(found.settings.front().map == fitted(h, o).evaluate(h).map);
  }
}

TEST_CASE("distances are compared by no ranks of ancestors") {
  const Hierarchy h = tree(30);
  const EmbeddingOptions o{.dim = 4, .epochs = 1, .goal = "distances"};
  check_error(Errc::unsupported, [&] { (void)compare_settings(h, o); });
  const EmbeddingReport found = embedding_report(fitted(h, o), h);
  CHECK(!found.comparison);
  CHECK(found.evaluation.pairs > 0);
}

TEST_CASE("a sample has its nodes' ancestors, and no more nodes than asked for") {
  const EmbeddingOptions model{.epochs = 1, .burn_in = 0};
  const auto nodes = [&](const Hierarchy& h, std::int64_t sample, std::uint64_t seed = 0) {
    const auto tried = compare_settings(
        h, model, {.dims = {2}, .objectives = {"papers"}, .sample = sample, .seed = seed});
    CHECK(tried.sampled == (tried.nodes < h.len()));
    return tried.nodes;
  };
  CHECK(nodes(star(500), 100) == 100);
  CHECK(nodes(star(500), 500) == 500);
  for (std::uint64_t seed = 0; seed < 5; ++seed) {
    // Of a chain every sample is the upper end.
    CHECK(nodes(chain(3000), 60, seed) <= 60);
    CHECK(nodes(chain(3000), 60, seed) >= 30);
    CHECK(nodes(tree(3000), 200, seed) <= 200);
    CHECK(nodes(tree(3000), 200, seed) > 190);
  }
}

TEST_CASE("a comparison can be stopped, and keeps what was measured") {
  const Hierarchy h = tree(40);
  const EmbeddingOptions model{.dim = 3, .epochs = 4, .burn_in = 0};
  const auto stopped =
      compare_alternatives(h, model, 2000, 0, [](const auto& p) { return p.epoch < 5; });
  CHECK(!stopped.finished);
  REQUIRE(stopped.settings.size() == 1);
  CHECK(stopped.settings[0].dim == 3);
  const auto all = compare_alternatives(h, model);
  std::vector<std::pair<std::int64_t, std::string>> tried;
  for (const ComparedSetting& s : all.settings) tried.emplace_back(s.dim, s.objective);
  CHECK(tried == decltype(tried){
                     {3, "papers"}, {5, "papers"}, {10, "papers"}, {20, "papers"}, {3, "focused"}});
  // Batches have the papers' objective alone; 20 dimensions are doubled.
  const auto batches =
      compare_alternatives(h, {.dim = 20, .epochs = 1, .burn_in = 0, .mode = "batch"});
  REQUIRE(batches.settings.size() == 2);
  CHECK(batches.settings[1].dim == 40);
}

TEST_CASE("advice names what a measured difference is worth") {
  const ComparedSetting five{5, "papers", 0.91, 3.0};
  const auto advice = [&](std::vector<ComparedSetting> others) {
    others.insert(others.begin(), five);
    return compared(others).advice();
  };
  CHECK(advice({}).empty());
  CHECK(advice({{10, "papers", 0.97, 1.5}, {20, "papers", 0.974, 1.4}}) ==
        "10 dimensions would raise MAP from 0.910 to 0.970.");
  CHECK(advice({{10, "papers", 0.914, 2.9}}) == "More dimensions do not help.");
  CHECK(advice({{10, "papers", 0.90, 2.9}, {5, "focused", 0.95, 2.0}}) ==
        "More dimensions do not help; the objective 'focused' would raise MAP from 0.910 to "
        "0.950.");
  CHECK(advice({{5, "focused", 0.911, 2.0}}) ==
        "The objective 'focused' would lower the mean rank from 3.00 to 2.00.");
  CHECK(advice({{5, "focused", 0.90, 2.0}}) ==
        "The objective 'focused' would lower the mean rank from 3.00 to 2.00, but MAP as well, "
        "from 0.910 to 0.900.");
  SettingsComparison part = compared({five, {10, "papers", 0.91, 3.0}});
  part.sampled = true;
  CHECK(part.advice() ==
        "On the sample more dimensions do not help. All nodes may need more dimensions than a part "
        "of "
        "them.");
  CHECK(advice({{10, "papers", 0.91, 3.0}, {5, "focused", 0.90, 3.1}}) ==
        "More dimensions do not help, nor does the objective 'focused'.");
  CHECK(advice({{5, "focused", 0.91, 2.8}}) == "The objective 'focused' does not help.");
}

TEST_CASE("as few dimensions as come near the best") {
  const auto tried = compared({{2, "papers", 0.7, 9},
                               {5, "papers", 0.955, 2},
                               {10, "papers", 0.96, 2},
                               {20, "papers", 0.958, 2},
                               {3, "focused", 0.99, 1}});
  CHECK(tried.smallest_dim("papers") == 5);
  CHECK(tried.smallest_dim("papers", 0.001) == 10);
  CHECK(tried.smallest_dim("papers", 1) == 2);
  CHECK(tried.smallest_dim("focused") == 3);
  check_error(Errc::out_of_range, [&] { (void)tried.smallest_dim("other"); });
}

TEST_CASE("reports and comparisons that cannot be made") {
  const Hierarchy h = tree(10);
  const HierarchyEmbedding e = fitted(h, quick());
  check_error(Errc::empty_input, [&] { (void)embedding_report(HierarchyEmbedding(), h); });
  check_error(Errc::invalid_value, [&] { (void)embedding_report(e, h, {.worst = -1}); });
  check_error(Errc::invalid_value, [&] { (void)embedding_report(e, h, {.sample = 0}); });
  check_error(Errc::out_of_range, [&] { (void)embedding_report(e, tree(11)); });
  check_error(Errc::empty_input, [&] { (void)compare_settings(h, {}, {.dims = {}}); });
  check_error(Errc::empty_input, [&] { (void)compare_settings(h, {}, {.objectives = {}}); });
  check_error(Errc::invalid_value, [&] { (void)compare_settings(h, {}, {.sample = 1}); });
  check_error(Errc::invalid_value, [&] { (void)compare_settings(h, {}, {.dims = {0}}); });
}
