#include "embed/train/distances/construction.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <numeric>

#include "base/index.hpp"
#include "embed/ball.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch {
namespace {

constexpr std::uint64_t kDirectionBlocks = std::uint64_t{5}
                                           << 60;  // a Philox block range; start.cpp uses 1 << 63
// the most pairwise coordinate operations spent on spreading one set of directions
constexpr double kWork = 3e7;
constexpr std::size_t kRounds = 100;

// Writes the corners of a regular simplex, as the columns of Helmert's matrix: corner i has
// 1/√(k(k+1)) on the axes k > i, and −k/√(k(k+1)) on its own axis.
void simplex(std::size_t count, std::size_t dim, std::vector<double>& out) {
  for (std::size_t i = 0; i < count; ++i) {
    const std::span corner(out.data() + i * dim, dim);
    for (std::size_t k = std::max<std::size_t>(i, 1); k < count; ++k) {
      const auto axis = static_cast<double>(k);
      corner[k - 1] = (k == i ? -axis : 1.0) / std::sqrt(axis * (axis + 1));
    }
    ball::normalise(corner);
  }
}

// Spreads unit vectors by repulsion that falls with the fifth power of the distance, in shrinking
// steps.
void push_apart(std::size_t count, std::size_t dim, std::vector<double>& all) {
  constexpr double kTouching = 1e-9;
  const double pairs = static_cast<double>(count) * static_cast<double>(count * dim);
  const auto rounds = std::min(kRounds, static_cast<std::size_t>(kWork / pairs));
  std::vector<double> next(all.size()), direction(dim);
  for (std::size_t round = 0; round < rounds; ++round) {
    const double step = 1.0 - static_cast<double>(round) / static_cast<double>(rounds);
    for (std::size_t i = 0; i < count; ++i) {
      check_interrupt();
      const double* x = all.data() + i * dim;
      std::fill(direction.begin(), direction.end(), 0.0);
      double total = 0.0;
      for (std::size_t j = 0; j < count; ++j) {
        if (j == i) continue;
        const double* y = all.data() + j * dim;
        double apart = kTouching;
        for (std::size_t k = 0; k < dim; ++k) apart += (x[k] - y[k]) * (x[k] - y[k]);
        const double push = 1.0 / (apart * apart * apart);
        total += push;
        for (std::size_t k = 0; k < dim; ++k) direction[k] += push * (x[k] - y[k]);
      }
      const std::span row(next.data() + i * dim, dim);
      for (std::size_t k = 0; k < dim; ++k) row[k] = x[k] + step * direction[k] / total;
      ball::normalise(row);
    }
    all.swap(next);
  }
}

// Applies the Householder reflection with the normal `mirror` to v.
void reflect(std::span<double> v, std::span<const double> mirror) {
  const double norm = ball::square(mirror);
  if (norm == 0) return;
  const double dot = std::inner_product(v.begin(), v.end(), mirror.begin(), 0.0);
  for (std::size_t k = 0; k < v.size(); ++k) v[k] -= 2 * dot / norm * mirror[k];
}

}  // namespace

void random_direction(std::uint64_t seed, std::uint64_t number, std::span<double> out) {
  ball::fill_with_normals(out, [&](std::size_t k) {
    return philox_block(seed, kDirectionBlocks + number, static_cast<std::uint32_t>(k),
                        PhiloxDomain::embedding);
  });
  ball::normalise(out);
}

std::vector<double> spread_directions(std::size_t count, std::size_t dim, std::uint64_t seed) {
  std::vector<double> out(count * dim, 0.0);
  if (count == 1) {
    out[0] = 1.0;
  } else if (count <= dim + 1) {
    simplex(count, dim, out);
  } else {
    for (std::size_t i = 0; i < count; ++i) {
      random_direction(seed, i, std::span(out).subspan(i * dim, dim));
    }
    push_apart(count, dim, out);
  }
  return out;
}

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
    // Direction 0 of a vertex's set is reserved for the edge to its parent, except at the root.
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
