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

/// `count` unit vectors of `dim` dimensions, row-major, spread as far apart as possible. Up to dim
/// + 1 are the corners of a regular simplex, which is optimal. More start at random and repel each
/// other, for more iterations the fewer they are.
[[nodiscard]] std::vector<double> spread_directions(std::size_t count, std::size_t dim,
                                                    std::uint64_t seed);

/// Points of the unit ball, one a vertex, `dim` coordinates each: Sarkar's construction (2011) in
/// any dimension along the tree of shortest paths, from its middle at the origin to `radius`.
/// Neighbours of a vertex lie in well separated directions (van Spengler & Mettes, 2025).
class TreeConstruction {
 public:
  /// Finds the directions, which take most of the time and serve every radius.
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
