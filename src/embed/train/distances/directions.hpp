#pragma once

// Well-separated and random unit vectors. The tree construction places the neighbours of a vertex
// along them.

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace spiraltorch {

/// `count` unit vectors of `dim` dimensions, row-major, spread as far apart as possible. Up to dim
/// + 1 are the corners of a regular simplex, which is optimal. More start at random and repel each
/// other, for more iterations the fewer they are.
[[nodiscard]] std::vector<double> spread_directions(std::size_t count, std::size_t dim,
                                                    std::uint64_t seed);

/// A random unit vector that is determined by the seed and `number`.
void random_direction(std::uint64_t seed, std::uint64_t number, std::span<double> out);

}  // namespace spiraltorch
