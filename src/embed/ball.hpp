#pragma once

// Arithmetic on single points of the unit Poincaré ball (curvature −1) in double: norms, geodesic
// directions and Möbius translations, on spans of coordinates.

#include <algorithm>
#include <cmath>
#include <span>

#include "spiraltorch/base/philox.hpp"

namespace spiraltorch::ball {

[[nodiscard]] inline double square(std::span<const double> x) {
  double sum = 0.0;
  for (const double v : x) sum += v * v;
  return sum;
}

[[nodiscard]] inline double squared_distance(std::span<const double> x, std::span<const double> y) {
  double sum = 0.0;
  for (std::size_t k = 0; k < x.size(); ++k) sum += (x[k] - y[k]) * (x[k] - y[k]);
  return sum;
}

inline void normalise(std::span<double> v) {
  const double norm = std::sqrt(square(v));
  for (double& x : v) x = norm > 0 ? x / norm : 0.0;
}

/// Fills v with normally distributed numbers. `block_of(j)` gives the random words for coordinates
/// j and j + 1.
template <class Block>
void fill_with_normals(std::span<double> v, const Block& block_of) {
  for (std::size_t j = 0; j < v.size(); j += 2) {
    const auto words = block_of(j);
    const auto pair = normals_from_words(words[0], words[1]);
    std::copy_n(pair.begin(), std::min(pair.size(), v.size() - j), &v[j]);
  }
}

/// Writes the unit vector at x that points to y, the direction of (−x)⊕y. With d = y − x it is
/// (1−|x|²)·d − |d|²·x, normalised. It is zero if the points coincide.
inline void towards(std::span<const double> x, std::span<const double> y, std::span<double> out) {
  double apart = 0.0;
  for (std::size_t k = 0; k < x.size(); ++k) {
    out[k] = y[k] - x[k];
    apart += out[k] * out[k];
  }
  const double gap = 1.0 - square(x);
  for (std::size_t k = 0; k < x.size(); ++k) out[k] = gap * out[k] - apart * x[k];
  normalise(out);
}

/// Moves x by `length` along the geodesic of the unit vector `direction`, which gives
/// x⊕tanh(length/2)·direction.
inline void move(std::span<double> x, std::span<const double> direction, double length) {
  const double t = std::tanh(length / 2);
  double dot = 0.0;
  for (std::size_t k = 0; k < x.size(); ++k) dot += x[k] * direction[k] * t;
  const double xx = square(x);
  const double on_x = 1 + 2 * dot + t * t;
  const double on_direction = (1 - xx) * t;
  const double denominator = 1 + 2 * dot + xx * t * t;
  for (std::size_t k = 0; k < x.size(); ++k)
    x[k] = (on_x * x[k] + on_direction * direction[k]) / denominator;
}

/// Scales x down to this norm if it is longer.
inline void keep_within(std::span<double> x, double norm) {
  const double now = std::sqrt(square(x));
  if (now <= norm) return;
  for (double& v : x) v *= norm / now;
}

}  // namespace spiraltorch::ball
