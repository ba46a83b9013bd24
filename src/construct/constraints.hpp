// Finding a direction that satisfies distance constraints to other points.
#pragma once

#include <cstdint>
#include <span>

#include "construct/caps.hpp"

// The allowed directions of one point of a given norm, as a range of chord lengths to each other
// point. A direction within all ranges is found by projecting onto one violated range after the
// other (the relaxation method of Agmon, and of Motzkin and Schoenberg, 1954).
namespace spiraltorch::construct {

class Constraints {
 public:
  /// Constraints beyond `capacity` are dropped, and count as violated.
  Constraints(std::int64_t dim, std::int64_t capacity, Precision precision)
      : ranges_(dim, capacity), capacity_(capacity), precision_(precision) {}

  /// Removes all constraints, and sets the norm of the next point.
  void reset(double norm);
  /// These functions add the constraint for another point, given its direction in a block and its
  /// norm.
  void add_ancestor(const float* centre, double norm);
  void add_descendant(const float* centre, double norm);
  void add_unrelated(const float* centre, double norm);
  /// Removes all constraints but the first `count`.
  void truncate(std::int64_t count) { size_ = count; }
  [[nodiscard]] std::int64_t size() const { return size_; }

  /// The least chord between unrelated points of these norms.
  [[nodiscard]] float separation(double norm, double other) const;

  /// Moves `x` into all ranges, if possible at least `margin` from their borders. Returns the sum
  /// of the remaining violations, or 0 if there are none.
  float project(std::span<float> x, float margin);
  /// The number of constraint comparisons so far, as a measure of work.
  [[nodiscard]] std::int64_t work() const { return work_; }

 private:
  void add(const float* centre, float low, float high);
  [[nodiscard]] float gap(float size) const { return 0.002F * size + precision_.error(size); }
  float sweep(std::span<float> x, float margin);

  CapBlocks ranges_;  // the inner threshold is the least chord, the outer the greatest
  std::int64_t capacity_;
  Precision precision_;
  std::int64_t size_ = 0;
  std::int64_t work_ = 0;
  double norm_ = 0;
  float gap_ = 0;  // the margin to each border, which absorbs rounding
};

/// Sets `x` to a random direction about `spread` away from `centre`, which points into a
/// `CapBlocks` block. The noise depends only on the seed, the row and the attempt.
void draw_direction(std::span<float> x, const float* centre, float spread, std::uint64_t seed,
                    std::int64_t row, int attempt);

}  // namespace spiraltorch::construct
