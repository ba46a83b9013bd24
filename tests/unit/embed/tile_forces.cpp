#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <numeric>
#include <random>
#include <string>
#include <vector>

#include "backend/cpu/simd/level.hpp"
#include "embed/train/tiles/engine.hpp"
#include "trees.hpp"

using namespace spiraltorch;

// An epoch in tiles against the objective of docs/internals/embedding-algorithm.md, differentiated
// numerically.
namespace {

using Numbers = std::vector<double>;

std::size_t at(std::int64_t i) { return static_cast<std::size_t>(i); }

// Two roots, some nodes with two parents, and a last tile that is not full.
TrainingLinks graph_links(bool closure) {
  std::mt19937 random(2);
  std::vector<NamedEdge> edges;
  for (unsigned i = 2; i < 35; ++i) {
    edges.push_back({std::to_string(i), std::to_string(random() % i)});
    if (i % 5 == 0) edges.push_back({std::to_string(i), std::to_string(random() % i)});
  }
  const Hierarchy h = Hierarchy::from_edges(edges);
  TrainingLinks out("test", h, closure);
  out.mark_parents(h);
  return out;
}

double dot(const double* x, const double* y, std::int64_t dim) {
  return std::inner_product(x, x + dim, y, 0.0);
}

class Definition {
 public:
  Definition(const TrainingLinks& links, const tiles::Objective& o, std::int64_t dim)
      : links_(links), o_(o), dim_(dim) {
    for (std::int32_t u = 0; u < links.nodes(); ++u) counts_.push_back(counts_of(u));
  }

  // The objective, and the sum of ℓ.
  [[nodiscard]] std::pair<double, double> loss(const Numbers& x) const {
    double out = 0, plain = 0;
    for (std::int32_t u = 0; u < links_.nodes(); ++u) {
      double strangers = 0, others = 0;
      for (const auto& [v, count] : counts_[at(u)]) strangers += count * decay(x, u, v);
      const auto row = links_.links.row(u);
      const std::int32_t* direct = links_.direct.data() + links_.links.begin(u);
      for (std::size_t k = 0; k < row.size(); ++k)
        others += 0.7 * (1 - direct[k]) * decay(x, u, row[k]);
      for (std::size_t k = 0; k < row.size(); ++k) {
        const double e = decay(x, u, row[k]);
        plain += std::log1p(strangers / e);
        out += 3 / std::sqrt(row.size()) * std::pow(std::log1p(strangers / e), o_.power);
        out += o_.parent * direct[k] * std::pow(std::log1p((strangers + others) / e), o_.power);
      }
    }
    return {out / o_.power, plain};
  }

  // Where the rule takes a node: x ⊕ tanh(|v|/2)·v/|v|.
  [[nodiscard]] Numbers step(Numbers all, std::int64_t node, double rate, double reach) const {
    double* x = all.data() + node * dim_;
    const double xx = dot(x, x, dim_), h = 1e-6;
    Numbers v;
    for (std::int64_t j = 0; j < dim_; ++j) {
      const double was = x[j];
      x[j] = was + h;
      const double more = loss(all).first;
      x[j] = was - h;
      v.push_back((loss(all).first - more) / (2 * h) * (o_.euclidean ? 1 : (1 - xx) / 2));
      x[j] = was;
    }
    const double times = 1 / (1 / rate + std::sqrt(dot(v.data(), v.data(), dim_)) / reach);
    if (o_.euclidean) {
      for (std::size_t j = 0; j < v.size(); ++j) v[j] = x[j] + times * v[j];
      return v;
    }
    const double along = dot(v.data(), x, dim_);
    for (std::size_t j = 0; j < v.size(); ++j) v[j] = times * (v[j] - 0.5 * along * x[j]);
    const double length = std::sqrt(dot(v.data(), v.data(), dim_));
    for (double& y : v) y *= std::tanh(length / 2) / length;
    const double xy = dot(v.data(), x, dim_), yy = dot(v.data(), v.data(), dim_);
    for (std::size_t j = 0; j < v.size(); ++j) {
      v[j] = ((1 + 2 * xy + yy) * x[j] + (1 - xx) * v[j]) / (1 + 2 * xy + xx * yy);
    }
    return v;
  }

 private:
  [[nodiscard]] double decay(const Numbers& all, std::int64_t u, std::int64_t v) const {
    const double *x = all.data() + u * dim_, *y = all.data() + v * dim_;
    const double xx = dot(x, x, dim_), yy = dot(y, y, dim_), apart = xx + yy - 2 * dot(x, y, dim_);
    if (o_.euclidean) return std::exp(-apart);
    return std::exp(-o_.scale * std::acosh(1 + 2 * apart / ((1 - xx) * (1 - yy))));
  }
  // The lowest node of the forest at or above both, or -1.
  [[nodiscard]] std::int32_t common(std::int32_t u, std::int32_t v) const {
    for (; u >= 0; u = links_.forest.parent[at(u)]) {
      for (std::int32_t w = v; w >= 0; w = links_.forest.parent[at(w)]) {
        if (w == u) return u;
      }
    }
    return -1;
  }
  [[nodiscard]] std::map<std::int32_t, double> counts_of(std::int32_t u) const {
    std::map<std::int32_t, double> layers, out;
    for (std::int32_t v = 0; v < links_.nodes(); ++v) {
      const bool known = v == u || std::ranges::binary_search(links_.links.row(u), v);
      if (!known || common(u, v) != v) ++layers[common(u, v)];
      if (!known) out[v] = 0;
    }
    for (auto& [v, count] : out) {
      count = (o_.negatives - o_.local) / static_cast<double>(out.size()) +
              o_.local / static_cast<double>(layers.size()) / layers.at(common(u, v));
      const auto& order = links_.forest.preorder;
      if (!o_.emphasis.empty())
        count *= o_.emphasis[at(std::ranges::find(order, v) - order.begin())];
    }
    return out;
  }

  const TrainingLinks& links_;
  tiles::Objective o_;
  std::int64_t dim_;
  std::vector<std::map<std::int32_t, double>> counts_;
};

void check_epoch(const tiles::Objective& objective, std::int64_t dim, bool closure = true) {
  CAPTURE(dim);
  const TrainingLinks links = graph_links(closure);
  std::mt19937 random(7);
  std::uniform_real_distribution<double> uniform(-0.98, 0.98);
  Numbers start(at(links.nodes() * dim));
  for (double& x : start) x = static_cast<float>(uniform(random) / std::sqrt(dim));
  const tiles::Epoch epoch{.objective = objective, .rate = 0.02, .reach = 0.2};
  const Definition definition(links, objective, dim);
  Numbers want(start.size());
  for (std::size_t position = 0; position < at(links.nodes()); ++position) {
    const std::int64_t node = links.forest.preorder[position];
    const double reach = epoch.reach * std::pow(links.forest.sizes[position], 0.05);
    std::ranges::copy(definition.step(start, node, epoch.rate, reach), want.begin() + node * dim);
  }
  const auto compare = [&]<class T>(std::vector<T> table, double tolerance) {
    const T unit = objective.euclidean ? T(kEuclideanUnit) : T(1);
    for (T& x : table) x *= unit;
    const double loss = tiles::Engine<T>(links, dim, 100).run(table.data(), epoch);
    CHECK(loss == doctest::Approx(definition.loss(start).second).epsilon(tolerance));
    for (std::size_t i = 0; i < want.size(); ++i)
      REQUIRE(std::abs(table[i] / unit - want[i]) < tolerance);
  };
  const cpu::SimdLevel before = cpu::simd_level();
  for (const cpu::SimdLevel level : cpu::simd_levels()) {
    cpu::set_simd_level(level);
    compare(start, 1e-7);
    compare(std::vector<float>(start.begin(), start.end()), 1e-5);
  }
  cpu::set_simd_level(before);
}

}  // namespace

TEST_CASE("tiles: an epoch follows the objective's gradient in any number of dimensions") {
  for (const std::int64_t dim : {2, 3, 4, 7, 8, 10, 16, 33}) check_epoch({.negatives = 20}, dim);
}

TEST_CASE("tiles: an epoch follows the gradient of every objective") {
  std::vector<float> emphasis(35);
  for (std::size_t i = 0; i < emphasis.size(); ++i) emphasis[i] = 0.5F * static_cast<float>(i % 5);
  for (const bool closure : {true, false}) {
    check_epoch({.negatives = 5, .euclidean = true}, 3, closure);
    check_epoch({.negatives = 5, .local = 1, .power = 2, .parent = 3, .euclidean = true}, 10,
                closure);
    check_epoch({.negatives = 5, .emphasis = emphasis}, 3, closure);
    check_epoch({.negatives = 5, .power = 2.5}, 3, closure);
    check_epoch({.negatives = 9, .local = 4}, 3, closure);
    check_epoch({.negatives = 5, .scale = 3, .power = 1.7}, 3, closure);
    check_epoch({.negatives = 5, .local = 1, .scale = 0.5, .power = 2, .parent = 3}, 3, closure);
  }
}

TEST_CASE("tiles: over all sampling offsets every node counts once") {
  constexpr std::uint32_t kCombs = 1 << 13;
  for (const Hierarchy& h : {random_tree(500), star(300), chain(200)}) {
    const TrainingLinks links("test", h, false);
    const tiles::Plan plan(links, 30);
    for (const std::int64_t tile : {std::int64_t{0}, plan.tiles() / 2, plan.tiles() - 1}) {
      std::vector<std::int32_t> positions(at(plan.capacity(tile))), layers(positions);
      std::vector<float> weights(positions.size());
      Numbers counted(at(links.nodes()));
      for (std::uint32_t comb = 0; comb < kCombs; ++comb) {
        const auto c =
            plan.draw(tile, comb << 19U, positions.data(), layers.data(), weights.data());
        REQUIRE(c.count <=
                std::min<std::int64_t>(plan.capacity(tile), std::ssize(c.relatives) + 31));
        REQUIRE(std::is_sorted(c.positions + c.relatives.size(), c.positions + c.count));
        for (std::size_t i = 0; i < at(c.count); ++i) counted[at(positions[i])] += weights[i];
      }
      for (const double count : counted) REQUIRE(std::abs(count / kCombs - 1) < 0.01);
    }
  }
}
