#pragma once

// The tile trainer's working copy of the points, in preorder and padded for SIMD, and the
// Riemannian step that applies an epoch's summed gradients (forces).

#include <cstdint>
#include <span>
#include <vector>

#include "base/aligned.hpp"
#include "base/non_copyable.hpp"
#include "embed/train/tiles/kernels.hpp"
#include "embed/train/tiles/partition.hpp"

namespace spiraltorch::tiles {

inline constexpr std::int64_t kRowsOfThread = 128;  ///< the least number of rows for a thread

/// The parameters of one epoch.
struct Epoch {
  Objective objective;
  double rate = 0;       ///< the learning rate, which sets the step if the gradient is small
  double reach = 0;      ///< a leaf's step limit, which sets the step if the gradient is large
  double gap = 0;        ///< the least 1 − |x|², if larger than the dtype's own minimum
  double remaining = 1;  ///< a factor on the step limit, which falls to 0 at the end of training
  double subtree = 1, damping = 0.5;  ///< as in `StepLimits`
  std::uint64_t seed = 0;
  std::int64_t number = 0;

  /// The random word for a tile's negative sampling.
  [[nodiscard]] std::uint32_t random_word(std::int64_t tile) const;
};

/// A table's rows by preorder position, as kernels read them, and the sums of their gradients.
template <class T>
class Points : NonCopyable {
 public:
  /// `rows` maps each position of `partition` to its row in the table. `sizes`, the subtree sizes
  /// of all positions, is needed only if the points are to move.
  Points(std::span<const std::int32_t> rows, std::int64_t dim,
         std::span<const std::int32_t> sizes = {}, Partition partition = {});

  /// All points, padded to a whole tile.
  [[nodiscard]] const Rows<T>& all() const noexcept { return points_; }
  [[nodiscard]] const Rows<T>& sums() const noexcept { return sums_; }
  /// Copies the points from the table, and clears the sums.
  void load(const T* table, const Epoch& epoch) const;
  /// Takes a step for the positions [begin, end), and writes the new points to the table.
  void move(T* table, const Epoch& epoch, std::int64_t begin, std::int64_t end) const;

 private:
  [[nodiscard]] double reach_of(std::size_t position, const Epoch& epoch) const;

  std::span<const std::int32_t> rows_;
  std::vector<float> reaches_;        // each node's step limit, relative to a leaf's
  std::vector<std::uint8_t> levels_;  // by local position, in a deep forest only
  Aligned<T> memory_;
  Rows<T> points_, sums_;
};

}  // namespace spiraltorch::tiles
