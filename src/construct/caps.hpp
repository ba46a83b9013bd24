#pragma once

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <span>
#include <utility>

#include "base/aligned.hpp"
#include "base/non_copyable.hpp"
#include "construct/kernels.hpp"

// The geometry of the construction. A point v of the unit ball is no farther from u than the origin
// is if 2⟨u, v⟩ ≥ |v|²(1 + |u|²). The directions of such points u form a spherical cap around the
// direction of v. An embedding is exact if each node's cap holds its descendants and nothing else.
// Distances between directions are chords; a cap's size is the chord from its centre to its edge.
namespace spiraltorch::construct {

/// Convert between a point's distance from the origin (at curvature −1) and its norm.
[[nodiscard]] inline double norm_at(double radius) { return std::tanh(radius / 2); }
[[nodiscard]] inline double radius_at(double norm) { return 2 * std::atanh(norm); }

[[nodiscard]] inline float cap_size(double norm) {
  return static_cast<float>(std::sqrt(2 * (1 - norm)));
}

/// Returns the chord below which a point of norm `point` lies in the cap of a point of norm `cap`.
[[nodiscard]] inline float cap_border(double point, double cap) {
  const double inset = (1 - point) * (1 - point) * cap / point;
  return static_cast<float>(std::sqrt(std::max(0.0, 2 * (1 - cap) - inset)));
}

/// Returns whether u lies in the cap of v. It evaluates 2⟨u, v⟩ ≥ |v|²(1 + |u|²) in a form without
/// cancellation.
template <class T>
[[nodiscard]] bool is_in_cap(const T* u, const T* v, std::int64_t dim) {
  double apart = 0, uu = 0, vv = 0;
  for (std::int64_t k = 0; k < dim; ++k) {
    const double a = u[k], b = v[k];
    apart += (a - b) * (a - b);
    uu += a * a;
    vv += b * b;
  }
  return apart <= uu * (1 - vv);
}

/// The radii that a dtype's precision allows, as distances from the origin.
struct Precision {
  double rim;       ///< the leaves' radius; beyond it is room for nodes added later
  double deep_rim;  ///< the leaves' radius in a hierarchy that needs more depth
  double limit;     ///< the largest radius of any node
  float rounding;   ///< the largest change of a norm when a point is stored

  [[nodiscard]] static constexpr Precision of(bool is_float64) {
    return is_float64 ? Precision{20, 23, 24, 0} : Precision{12, 14, 14.4, 6e-8F};
  }
  /// Returns the largest rounding error in a direction, or in the edge of a cap of this size.
  [[nodiscard]] float error(float size) const { return rounding / size + 2e-7F; }
};

inline void normalize(std::span<float> x) {
  float squares = 0;
  for (const float c : x) squares += c * c;
  const float scale = squares > 0 ? 1 / std::sqrt(squares) : 0;
  for (float& c : x) c *= scale;
}

[[nodiscard]] inline float chord_between(std::span<const float> x, std::span<const float> y) {
  float squares = 0;
  for (std::size_t k = 0; k < x.size(); ++k) squares += (x[k] - y[k]) * (x[k] - y[k]);
  return std::sqrt(squares);
}

/// Calls `visit(first + lane)` for each bit of a mask.
template <class F>
void for_each_lane(std::uint32_t mask, std::int64_t first, const F& visit) {
  for (; mask != 0; mask &= mask - 1) visit(first + std::countr_zero(mask));
}

/// Unit vectors with two chord thresholds each, stored in the SIMD blocks that `Kernels::compare`
/// reads.
class CapBlocks : NonCopyable {
 public:
  static constexpr float kNever = -9;  ///< a threshold that no chord is below, whatever the slack
  static constexpr float kAlways = 9;

  CapBlocks(std::int64_t dim, std::int64_t capacity)
      : dim_(dim), data_(memory_.at_least((capacity / kLanes + 1) * kLanes * (dim + 2))) {}

  [[nodiscard]] std::int64_t dim() const { return dim_; }
  /// Coordinate k is at `centre(i)[k * kLanes]`.
  [[nodiscard]] float* centre(std::int64_t i) const {
    return data_ + (i & -kLanes) * (dim_ + 2) + (i & (kLanes - 1));
  }
  [[nodiscard]] float& inner(std::int64_t i) const { return centre(i)[dim_ * kLanes]; }
  [[nodiscard]] float& outer(std::int64_t i) const { return centre(i)[(dim_ + 1) * kLanes]; }

  /// Sets entry i's centre. The stride `step` of x is 1 for a plain vector, and `kLanes` for a
  /// centre in a block.
  void set_centre(std::int64_t i, const float* x, std::int64_t step = 1) {
    float* into = centre(i);
    for (std::int64_t k = 0; k < dim_; ++k) into[k * kLanes] = x[k * step];
  }
  void get_centre(std::int64_t i, float* x) const {
    const float* from = centre(i);
    for (std::int64_t k = 0; k < dim_; ++k) x[k] = from[k * kLanes];
  }
  /// Writes the point that has this norm and the entry's direction.
  template <class T>
  void get_point(std::int64_t i, double norm, T* point) const {
    const float* from = centre(i);
    double squares = 0;
    for (std::int64_t k = 0; k < dim_; ++k) squares += double{from[k * kLanes]} * from[k * kLanes];
    const double scale = squares > 0 ? norm / std::sqrt(squares) : 0;
    for (std::int64_t k = 0; k < dim_; ++k) point[k] = static_cast<T>(from[k * kLanes] * scale);
  }
  [[nodiscard]] float chord(std::int64_t i, const float* x) const {
    const float* from = centre(i);
    float squares = 0;
    for (std::int64_t k = 0; k < dim_; ++k) {
      const float apart = x[k] - from[k * kLanes];
      squares += apart * apart;
    }
    return std::sqrt(squares);
  }

  /// Calls `visit(first, masks, valid)` for each block with entries in [begin, end). Bit j of
  /// `valid` is set if entry `first + j` is in that range.
  template <class F>
  void compare(std::int64_t begin, std::int64_t end, const float* x, std::pair<float, float> slack,
               const F& visit) const {
    for (std::int64_t first = begin & -kLanes; first < end; first += kLanes) {
      const std::uint32_t to = (1U << std::min(end - first, kLanes)) - 1;
      const std::uint32_t valid = to & (~0U << std::max<std::int64_t>(begin - first, 0));
      visit(first, compare_(centre(first), dim_, x, slack.first, slack.second), valid);
    }
  }
  /// Calls `visit(i)` for each entry in [begin, end) whose chord is below its inner threshold plus
  /// the slack.
  template <class F>
  void find(std::int64_t begin, std::int64_t end, const float* x, float slack,
            const F& visit) const {
    compare(begin, end, x, {slack, 0},
            [&](std::int64_t first, LaneMasks masks, std::uint32_t valid) {
              for_each_lane(masks.inner & valid, first, visit);
            });
  }

 private:
  std::int64_t dim_;
  Aligned<float> memory_;
  float* data_;
  decltype(Kernels::compare) compare_ = kernels().compare;
};

}  // namespace spiraltorch::construct
