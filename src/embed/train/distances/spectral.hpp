#pragma once

// Initial points for the goal "distances" on graphs with cycles, from the eigenvectors of the path
// lengths between some landmarks.

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace spiraltorch {

/// Returns one point of the unit ball per node, with `dim` coordinates. `lengths` has a row for
/// each of the `landmarks`, with its path lengths to all nodes. The lengths are scaled so that the
/// longest is twice the `radius`.
///
/// On the hyperboloid, cosh of a distance is the Lorentz product of two points. The matrix of these
/// products therefore has one positive eigenvalue, whose eigenvector holds the time coordinates,
/// and `dim` negative ones for the other coordinates (Keller-Ressel & Nargang, 2020). All nodes are
/// projected on the eigenvectors of the landmarks.
[[nodiscard]] std::vector<double> spectral_points(std::span<const std::int32_t> landmarks,
                                                  std::span<const float> lengths, std::size_t dim,
                                                  double radius, std::uint64_t seed);

}  // namespace spiraltorch
