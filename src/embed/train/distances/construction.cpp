#include "embed/train/distances/construction.hpp"

#include <algorithm>
#include <functional>
#include <numeric>
#include <span>

#include "base/index.hpp"
#include "embed/ball.hpp"
#include "embed/train/distances/directions.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch {
namespace {

// Applies the Householder reflection with the normal `mirror` to v.
void reflect(std::span<double> v, std::span<const double> mirror) {
  const double norm = ball::square(mirror);
  if (norm == 0) return;
  const double dot = std::inner_product(v.begin(), v.end(), mirror.begin(), 0.0);
  for (std::size_t k = 0; k < v.size(); ++k) v[k] -= 2 * dot / norm * mirror[k];
}

}  // namespace

TreeConstruction::TreeConstruction(const PathLengths& paths, std::int64_t dim, std::uint64_t seed)
    : paths_(paths), axes_(at(dim)), seed_(seed), neighbours_(at(paths.vertices()), 0) {
  const std::vector<std::int32_t>& parents = paths.tree().parent;
  for (std::size_t i = 0; i < parents.size(); ++i) {
    if (parents[i] < 0) continue;
    ++neighbours_[i];
    ++neighbours_[at(parents[i])];
  }
  std::vector<std::size_t> counts;
  for (const std::size_t count : neighbours_) {
    if (count > 0 && sets_.try_emplace(count).second) counts.push_back(count);
  }
  parallel_blocks(std::ssize(counts), 1, [&](std::int64_t i, std::int64_t, std::int64_t) {
    sets_.at(counts[at(i)]) = spread_directions(counts[at(i)], axes_, seed_);
  });
}

std::vector<double> TreeConstruction::points(double radius) const {
  const PathLengths::Tree& tree = paths_.tree();
  const std::size_t axes = axes_;
  const double scale = tree.radius > 0 ? radius / tree.radius : 1.0;
  std::vector<std::int32_t> placed(tree.order.size(), 0);
  std::vector<double> points(tree.order.size() * axes, 0.0), up(axes), direction(axes),
      mirror(axes), first(axes);
  const auto point = [&](std::int32_t i) { return std::span(points.data() + at(i) * axes, axes); };
  for (const std::int32_t i : tree.order) {
    check_interrupt();
    const std::int32_t parent = tree.parent[at(i)];
    if (parent < 0) continue;
    // The first direction of a set points to the parent, except at the root.
    const std::int32_t above = tree.parent[at(parent)];
    const std::span all(sets_.at(neighbours_[at(parent)]));
    const std::size_t mine = at(placed[at(parent)]++) + (above >= 0 ? 1 : 0);
    std::copy_n(all.begin() + static_cast<std::ptrdiff_t>(mine * axes), axes, direction.begin());
    if (above >= 0) {
      // Small sets of directions are planar. Without a random rotation, a binary tree would lie in
      // one plane.
      random_direction(seed_, tree.order.size() + at(parent), mirror);
      std::copy_n(all.begin(), axes, first.begin());
      reflect(first, mirror);
      reflect(direction, mirror);
      // A second reflection turns the first direction towards the parent.
      ball::towards(point(parent), point(above), up);
      std::ranges::transform(first, up, mirror.begin(), std::minus<>());
      reflect(direction, mirror);
    }
    std::copy_n(point(parent).begin(), axes, point(i).begin());
    ball::move(point(i), direction, scale * tree.length[at(i)]);
  }
  return points;
}

}  // namespace spiraltorch
