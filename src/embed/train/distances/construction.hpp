// The initial points for the goal "distances": a combinatorial embedding of the shortest-path tree,
// without optimisation.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "embed/train/distances/paths.hpp"

namespace spiraltorch {

/// Writes a random unit vector that is determined by the seed and `number`.
void random_direction(std::uint64_t seed, std::uint64_t number, std::span<double> out);

/// Returns `count` unit vectors of `dim` dimensions, row-major, spread as far apart as possible. Up
/// to dim + 1 vectors form a regular simplex, which is optimal. Larger sets start at random and
/// repel each other, with more iterations for fewer vectors.
[[nodiscard]] std::vector<double> spread_directions(std::size_t count, std::size_t dim,
                                                    std::uint64_t seed);

/// Computes one point of the unit ball per vertex, with `dim` coordinates. It applies Sarkar's
/// construction (2011), in any dimension, to the shortest-path tree, from the tree's centre at the
/// origin out to `radius`. The neighbours of a vertex lie in well separated directions (van
/// Spengler & Mettes, 2025).
class TreeConstruction {
 public:
  /// Computes the directions, which take most of the time and are reused for every radius.
  TreeConstruction(const PathLengths& paths, std::int64_t dim, std::uint64_t seed);
  [[nodiscard]] std::vector<double> points(double radius) const;

 private:
  const PathLengths& paths_;
  std::size_t axes_;
  std::uint64_t seed_;
  std::vector<std::size_t> neighbours_;              // each vertex's degree in the tree
  std::map<std::size_t, std::vector<double>> sets_;  // sets of directions, by their size
};

}  // namespace spiraltorch
