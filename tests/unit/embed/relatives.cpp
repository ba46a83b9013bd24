#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "check_error.hpp"
#include "embed/train/schedule.hpp"
#include "placed.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "trees.hpp"

using namespace spiraltorch;

// Guesses about relatives against plain loops over an embedding's coordinates.
namespace {

using Names = std::vector<std::string>;

// The rules of src/embed/README.md, node by node.
struct Plain {
  std::vector<double> x;
  std::size_t dim, count;
  bool closed = true, parent_first = false;
  double pull;
  std::shared_ptr<const Hierarchy> trained_on;  // which gives the numbers of ancestors

  explicit Plain(const HierarchyEmbedding& e)
      : x(e.unit_coordinates()),
        dim(static_cast<std::size_t>(e.options().dim)),
        count(x.size() / dim),
        closed(e.options().closure),
        parent_first(closed && e.options().goal == "parent"),
        pull(e.epochs_done() > 0 && trains_in_tiles(e.options()) ? 0.8 : 0.6),
        trained_on(e.hierarchy()) {}

  [[nodiscard]] double square(std::size_t u) const {
    double out = 0.0;
    for (std::size_t j = u * dim; j < (u + 1) * dim; ++j) out += x[j] * x[j];
    return out;
  }
  [[nodiscard]] double radius(std::size_t u) const { return 2 * std::atanh(std::sqrt(square(u))); }
  [[nodiscard]] double distance(std::size_t u, std::size_t v) const {
    double apart = 0.0;
    for (std::size_t j = 0; j < dim; ++j) apart += std::pow(x[u * dim + j] - x[v * dim + j], 2);
    return std::acosh(1 + 2 * apart / ((1 - square(u)) * (1 - square(v))));
  }
  // Those nearer the origin, nearest first, up to a share of the radius.
  [[nodiscard]] std::vector<std::pair<double, std::size_t>> inner(std::size_t u, double far) const {
    std::vector<std::pair<double, std::size_t>> out;
    for (std::size_t v = 0; v < count; ++v) {
      if (square(v) < square(u) && distance(u, v) <= far * radius(u)) {
        out.emplace_back(distance(u, v), v);
      }
    }
    std::sort(out.begin(), out.end());
    return out;
  }
  [[nodiscard]] int step(std::size_t u) const {
    const auto near = inner(u, 1.4);
    if (near.empty()) return -1;
    const auto score = [&](const auto& one) {
      return one.first - (parent_first ? 0.3 : closed ? pull : 0.0) * radius(one.second);
    };
    return static_cast<int>(std::min_element(near.begin(), near.end(), [&](auto& a, auto& b) {
                              return score(a) < score(b);
                            })->second);
  }
  // The less, the lower v is among the ancestors of u.
  [[nodiscard]] double height(std::size_t u, std::size_t v) const {
    return parent_first ? distance(u, v) - 0.6 * radius(v) : -radius(v);
  }
  // The number of ancestors that agrees best with the way up and with a gap in the distances.
  [[nodiscard]] std::size_t estimate(std::size_t u, const std::vector<std::size_t>& way) const {
    const auto near = inner(u, 1.4);
    double best = -1.0, common = 0.0;
    std::size_t take = 0;
    for (std::size_t i = 0; i < near.size(); ++i) {
      common += std::count(way.begin(), way.end(), near[i].second) > 0 ? 1.0 : 0.0;
      const double next = i + 1 < near.size() ? near[i + 1].first : 1.4 * radius(u);
      const double score = 2 * common / static_cast<double>(i + 1 + way.size()) +
                           3 * std::min(0.1, (next - near[i].first) / radius(u));
      if (score <= best) continue;
      best = score;
      take = i + 1;
    }
    return take;
  }
  [[nodiscard]] std::vector<std::size_t> ancestors(std::size_t u) const {
    std::vector<std::size_t> way, out;
    for (int up = step(u); up >= 0; up = step(way.back()))
      way.push_back(static_cast<std::size_t>(up));
    if (!closed) return way;
    const std::size_t take =
        trained_on ? trained_on->ancestors(trained_on->nodes()[u]).size() : estimate(u, way);
    const auto near = inner(u, trained_on && take > 20 ? 2.0 : 1.4);
    for (std::size_t i = 0; i < std::min(take, near.size()); ++i) out.push_back(near[i].second);
    std::sort(out.begin(), out.end(), [&](auto a, auto b) { return square(a) > square(b); });
    if (parent_first && !out.empty()) {
      const auto height = [&](auto v) { return distance(u, v) - 0.6 * radius(v); };
      const auto parent = std::min_element(out.begin(), out.end(),
                                           [&](auto a, auto b) { return height(a) < height(b); });
      std::rotate(out.begin(), parent, parent + 1);
    }
    return out;
  }
};

HierarchyEmbedding trained(EmbeddingOptions options, const Hierarchy& hierarchy) {
  options.epochs = 60;
  options.burn_in = 5;
  HierarchyEmbedding out(std::move(options));
  out.fit(hierarchy);
  return out;
}

Names sorted(Names names) {
  std::sort(names.begin(), names.end());
  return names;
}

void check_all(const HierarchyEmbedding& e) {
  const Plain plain(e);
  std::map<std::size_t, Names> below, children;
  std::vector<std::vector<std::size_t>> above;
  for (std::size_t u = 0; u < plain.count; ++u) {
    above.push_back(plain.ancestors(u));
    for (const std::size_t v : above.back()) below[v].push_back(e.names()[u]);
    if (!above.back().empty()) children[above.back()[0]].push_back(e.names()[u]);
  }
  for (std::size_t u = 0; u < plain.count; ++u) {
    const std::string& name = e.names()[u];
    INFO(name);
    Names want;
    for (const std::size_t v : above[u]) want.push_back(e.names()[v]);
    const EmbeddingGuess ancestors = e.ancestors(name);
    CHECK(ancestors.names() == want);
    for (const auto& [found, distance] : ancestors) CHECK(distance == e.distance(name, found));
    CHECK(sorted(e.children(name).names()) == sorted(children[u]));
    const EmbeddingGuess descendants = e.descendants(name);
    CHECK(sorted(descendants.names()) == sorted(below[u]));
    CHECK(std::is_sorted(descendants.begin(), descendants.end(),
                         [](const auto& a, const auto& b) { return a.second < b.second; }));
    if (!want.empty()) CHECK(e.closest_parents(name, 1).best() == want[0]);

    const std::size_t other = u * 7 % plain.count;
    double least = std::numeric_limits<double>::infinity();
    std::optional<std::string> lowest;
    for (std::size_t v = 0; v < plain.count; ++v) {
      const auto is_above = [&](std::size_t node) {
        return v == node || std::count(above[node].begin(), above[node].end(), v) > 0;
      };
      const double height = plain.height(u, v) + plain.height(other, v);
      if (!is_above(u) || !is_above(other) || height >= least) continue;
      least = height;
      lowest = e.names()[v];
    }
    CHECK(e.lowest_common_ancestor(name, e.names()[other]).best() == lowest);
  }
}

}  // namespace

TEST_CASE("relatives are those that plain loops find, whatever the space and the type") {
  const Hierarchy hierarchy = random_tree(150);
  check_all(trained({.dim = 3}, hierarchy));
  check_all(trained({.dim = 3, .mode = "pools"}, hierarchy));
  check_all(trained({.dim = 4, .objective = "focused", .dtype = "float64"}, hierarchy));
  check_all(trained({.dim = 3, .manifold = "lorentz", .curvature = -0.5}, hierarchy));
  check_all(trained({.dim = 3, .curvature = -2.0, .closure = false}, hierarchy));
  check_all(trained({.dim = 3, .goal = "parent"}, hierarchy));
  check_all(trained({.dim = 3, .closure = false, .goal = "parent"}, hierarchy));
}

TEST_CASE("a node has as many relatives as were counted, and imported points estimate them") {
  std::vector<std::pair<std::string, std::string>> edges;  // every third node has a second parent
  for (int i = 1; i < 60; ++i) {
    edges.emplace_back(std::to_string(i), std::to_string(i - (i % 3 == 2 ? 2 : 1)));
    if (i % 3 == 0) edges.emplace_back(std::to_string(i), std::to_string(i - 2));
  }
  check_all(trained({.dim = 5}, Hierarchy::from_edges(edges)));
  const HierarchyEmbedding e = trained({.dim = 3}, random_tree(150));
  check_all(HierarchyEmbedding::from_points(e.names(), e.vectors()));
}

TEST_CASE("most relatives of a trained tree are right") {
  const Hierarchy hierarchy = tree(364);
  HierarchyEmbedding e({.dim = 5, .objective = "focused"});
  e.fit(hierarchy);
  double found = 0, right = 0, own = 0, parents = 0;
  for (const std::string& name : e.names()) {
    const EmbeddingGuess prediction = e.ancestors(name, &hierarchy);
    const auto both =
        std::count(prediction.in_hierarchy->begin(), prediction.in_hierarchy->end(), true);
    found += static_cast<double>(prediction.size());
    right += static_cast<double>(both);
    own += static_cast<double>(both) + static_cast<double>(prediction.missing->size());
    const EmbeddingGuess parent = e.closest_parents(name, 1, &hierarchy);
    parents += !parent.empty() && parent.in_hierarchy->front() ? 1 : 0;
  }
  CHECK(own == 3 + 9 * 2 + 27 * 3 + 81 * 4 + 243 * 5);
  CHECK(right / found > 0.9);
  CHECK(right / own > 0.9);
  CHECK(parents / 363 > 0.9);
}

TEST_CASE("the search index finds the same relatives as a scan") {
  const Hierarchy hierarchy = random_tree(4200);  // the least that get an index: 4,096
  HierarchyEmbedding e({.dim = 3, .epochs = 20, .burn_in = 2});
  e.fit(hierarchy);
  std::vector<Names> scanned;
  const auto ask = [&](std::size_t i) {
    const std::string& name = e.names()[i * 400];
    Names out = e.ancestors(name).names();
    for (const std::string& parent : e.closest_parents(name, 30).names()) out.push_back(parent);
    return out;
  };
  for (std::size_t i = 0; i < 10; ++i) scanned.push_back(ask(i));
  std::stringstream file;
  e.save(file);
  HierarchyEmbedding indexed = HierarchyEmbedding::load(file);
  (void)indexed.nearest_many(Names(300, "7"), 1);  // as many questions as make one
  for (std::size_t i = 0; i < 10; ++i) {
    e = indexed;
    CHECK(ask(i) == scanned[i]);
  }
}

TEST_CASE("the way up follows a ray to the origin") {
  const double near = std::tanh(0.5), far = std::tanh(1.5);  // radii 1 and 3
  const HierarchyEmbedding e = placed_at({0, 0, near, 0, far, 0, -far, 0, std::tanh(2.0), 0},
                                         {.dim = 2, .dtype = "float64"});
  // 4 lies at radius 4 behind 2 and 1, 3 on the other side of the origin.
  CHECK(e.ancestors("4").names() == Names{"2", "1", "0"});
  CHECK(e.closest_parents("4", 9).names() == Names{"2", "1", "0", "3"});
  CHECK(e.closest_parents("0").empty());  // at the origin
  CHECK(e.ancestors("4")[0].second == doctest::Approx(1.0));
  CHECK(e.lowest_common_ancestor("4", "2").best() == "2");
  CHECK(e.lowest_common_ancestor("4", "3").best() == "0");
  CHECK(e.lowest_common_ancestor({"4"}).best() == "4");
}

TEST_CASE("true relatives are returned beside the predicted ones") {
  const HierarchyEmbedding e =
      placed_at({0, 0, std::tanh(0.5), 0, std::tanh(1.5), 0, -std::tanh(1.5), 0},
                {.dim = 2, .dtype = "float64"});
  // 2 below 1 and 3, these below 0, and a node that the embedding lacks.
  const auto own = Hierarchy::from_edges(
      {{"2", "1"}, {"2", "3"}, {"1", "0"}, {"3", "0"}, {"0", "top"}, {"4", "1"}});
  const EmbeddingGuess prediction = e.ancestors("2", &own);
  REQUIRE(prediction.names() == Names{"1", "0"});
  CHECK(prediction.in_hierarchy == std::vector<bool>{true, true});
  CHECK(prediction.missing == Names{"3", "top"});
  CHECK(e.closest_parents("2", 2, &own).in_hierarchy == std::vector<bool>{true, false});
  CHECK(e.children("1", &own).missing == Names{"4"});
  CHECK(e.descendants("3", &own).missing == Names{"2"});
  const EmbeddingGuess common = e.lowest_common_ancestor({"2", "3"}, &own);
  CHECK(common.best() == "0");
  CHECK(common.in_hierarchy == std::vector<bool>{false});
  CHECK(common.missing == Names{"3"});
  CHECK(prediction.text() ==
        "ancestors of 2, inferred from the geometry\n"
        "  2.0000  both       1\n"
        "  3.0000  both       0\n"
        "          hierarchy  3\n"
        "          hierarchy  top\n");
  CHECK(e.ancestors("2").text(1) ==
        "ancestors of 2, inferred from the geometry\n  2.0000  1\n          and 1 more\n");
  CHECK(e.ancestors("0").text() == "ancestors of 0, inferred from the geometry: none\n");
  CHECK_FALSE(e.ancestors("2").in_hierarchy);
  const auto other = Hierarchy::from_edges({{"a", "b"}});
  check_fails(Errc::out_of_range, {"ancestors", "hierarchy", "'2'"},
              [&] { (void)e.ancestors("2", &other); });

  const auto ring = Hierarchy::from_edges({{"2", "1"}, {"1", "0"}, {"0", "1"}});
  const Hierarchy merged = ring.without_cycles(CyclePolicy::collapse);  // 0 and 1 are one node
  CHECK(e.ancestors("2", &merged).in_hierarchy == std::vector<bool>{true, true});
}

TEST_CASE("questions about relatives refuse what has no answer") {
  const Hierarchy hierarchy = tree(13);
  const HierarchyEmbedding e = trained({.dim = 2}, hierarchy);
  check_fails(Errc::invalid_value, {"k: got 0"}, [&] { (void)e.closest_parents("1", 0); });
  check_fails(Errc::out_of_range, {"'13'"}, [&] { (void)e.ancestors("13"); });
  check_fails(Errc::empty_input, {"names must not be empty"},
              [&] { (void)e.lowest_common_ancestor(Names{}); });
  const HierarchyEmbedding flat = trained({.dim = 2, .manifold = "euclidean"}, hierarchy);
  check_fails(Errc::unsupported, {"euclidean"}, [&] { (void)flat.closest_parents("1"); });
  check_fails(Errc::unsupported, {"euclidean"}, [&] { (void)flat.ancestors("1"); });
  check_fails(Errc::unsupported, {"euclidean"}, [&] { (void)flat.children("1"); });
  check_fails(Errc::unsupported, {"euclidean"}, [&] { (void)flat.descendants("1"); });
  check_fails(Errc::unsupported, {"euclidean"},
              [&] { (void)flat.lowest_common_ancestor("1", "2"); });
  check_fails(Errc::empty_input, {"ancestors"}, [&] { (void)HierarchyEmbedding().ancestors("1"); });
}
