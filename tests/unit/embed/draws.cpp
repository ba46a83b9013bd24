#include <doctest/doctest.h>

#include <array>
#include <cmath>
#include <string>
#include <vector>

#include "embed/train/tiles/training.hpp"
#include "embed/train/training.hpp"

using namespace spiraltorch;

// How often nodes are drawn as negatives, told by whom they move.
namespace {

constexpr std::array<std::int64_t, 3> kLeaves{2, 8, 32};  // below each of three roots
constexpr std::int64_t kNodes = 45;
constexpr std::int64_t kEpochs = 300;

using Counts = std::array<double, 3>;  // of each root

// Nodes 0 to 2 are the roots; the leaves of each follow.
Hierarchy three_stars() {
  std::vector<std::int64_t> parents(3, -1);
  for (std::size_t root = 0; root < 3; ++root) {
    parents.insert(parents.end(), static_cast<std::size_t>(kLeaves[root]),
                   static_cast<std::int64_t>(root));
  }
  return Hierarchy::from_parents(parents);
}

// One negative a leaf and epoch. Each epoch begins anew with every point on an axis of its own, so
// that a root leaves a leaf's axis only if that leaf draws it. What others drag along is smaller by
// the rate, 10⁻⁴.
Counts drawn(EmbeddingOptions o, std::int64_t first_epoch) {
  const Hierarchy h = three_stars();
  const TrainingLinks links("test", h, true);
  o.dim = kNodes;
  o.negatives = 1;
  o.lr = 1e-4;
  o.burn_in_factor = 1.0;
  o.burn_in = kEpochs;
  const Schedule schedule(o, kNodes);
  const EmbeddingTraining training(links, o, schedule);
  std::vector<double> points(static_cast<std::size_t>(kNodes * kNodes), 0.0);
  for (std::size_t i = 0; i < points.size(); i += kNodes + 1) points[i] = 0.1;
  Counts counts{};
  for (std::int64_t epoch = 0; epoch < kEpochs; ++epoch) {
    EmbeddingTable table = training.table_of(points);
    (void)training.epoch(table, first_epoch + epoch);
    const auto moved = table.narrow.data();
    std::size_t leaf = 3;
    for (std::size_t own = 0; own < 3; ++own) {
      for (std::int64_t k = 0; k < kLeaves[own]; ++k, ++leaf) {
        for (std::size_t root = 0; root < 3; ++root) {
          const float along = moved[root * kNodes + leaf];
          if (root != own && std::abs(along) > 1e-7F) ++counts[root];
        }
      }
    }
  }
  return counts;
}

// The same by the rule. A root's degree is its number of leaves, a leaf's 1. Batches draw until a
// node is neither the leaf nor its root.
Counts expected(double power) {
  Counts weights{};
  double total = kNodes - 3;
  for (std::size_t root = 0; root < 3; ++root) {
    weights[root] = std::pow(static_cast<double>(kLeaves[root]), power);
    total += weights[root];
  }
  Counts out{};
  for (std::size_t root = 0; root < 3; ++root) {
    for (std::size_t own = 0; own < 3; ++own) {
      const double among = total - weights[own] - 1;
      const auto draws = static_cast<double>(kEpochs * kLeaves[own]);
      if (own != root) out[root] += draws * weights[root] / among;
    }
  }
  return out;
}

void check_counts(const Counts& got, const Counts& want) {
  for (std::size_t root = 0; root < 3; ++root) {
    CAPTURE(root);
    // Five standard deviations of a count.
    CHECK(std::abs(got[root] - want[root]) < 5 * std::sqrt(want[root]));
  }
}

}  // namespace

TEST_CASE("burn-in draws negatives by degree^power, batches draw all alike later") {
  for (const double power : {0.5, 1.0}) {
    CAPTURE(power);
    check_counts(drawn({.sampling_power = power, .mode = "batch"}, 0), expected(power));
  }
  check_counts(drawn({.sampling_power = 1.0, .mode = "batch"}, kEpochs), expected(0.0));
}

TEST_CASE("burn-in in tiles weights negatives by degree^power") {
  // All points are equally far apart, so a leaf's step away from a root, along that root's axis, is
  // proportional to the root's weight. Root 2 has four times the degree of root 1.
  const auto ratio = [](double power, std::int64_t epoch) {
    const EmbeddingOptions o{
        .dim = kNodes, .lr = 1e-4, .burn_in = 1, .sampling_power = power, .mode = "tiles"};
    std::vector<double> points(static_cast<std::size_t>(kNodes * kNodes), 0.0);
    for (std::size_t i = 0; i < points.size(); i += kNodes + 1) points[i] = 0.1;
    EmbeddingTable table = table_on({}, points, o);
    (void)tiles::training("test", three_stars(), o, nullptr)->epoch(table, epoch);
    const auto moved = table.narrow.data();
    constexpr std::size_t kLeafOfRoot0 = 3 * kNodes;
    return static_cast<double>(moved[kLeafOfRoot0 + 2] / moved[kLeafOfRoot0 + 1]);
  };
  for (const double power : {0.5, 1.0})
    CHECK(ratio(power, 0) == doctest::Approx(std::pow(4.0, power)).epsilon(0.01));
  CHECK(ratio(1.0, 1) == doctest::Approx(1.0).epsilon(0.01));
}
