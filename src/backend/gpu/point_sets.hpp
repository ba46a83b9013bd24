// Sets of points of the ball or the hyperboloid, and the distances of all their pairs.
#pragma once

#include <cstdint>
#include <optional>

#include "backend/gpu/task.hpp"

namespace spiraltorch::gpu {

/// The space of a set's points, whose curvature is −κ.
struct PointSpace {
  double kappa;
  std::optional<double> rim{};  ///< of the ball; the hyperboloid has none

  /// Adds the parameters from `shift` to `edge_low` of wgsl/point_sets.wgsl.
  void add_to(Task& task) const;
};

/// The notes of wgsl/point_notes.wgsl about one or two sets. The constructor computes them.
class PointSets {
 public:
  /// Without `y`, it computes only the fields that means need.
  PointSets(Device& device, const PointSpace& space, const KernelOperand& x,
            const KernelOperand* y = nullptr);

  [[nodiscard]] std::int64_t dim() const { return dim_; }
  [[nodiscard]] const Scratch& notes() const { return notes_; }
  /// Returns a task of a shader that includes wgsl/point_sets.wgsl, with that part's bindings and
  /// parameters.
  [[nodiscard]] Task task(const Shader& shader, std::int64_t threads = kThreads) const;
  /// Returns the number of workgroups of a task in which several threads share each row.
  [[nodiscard]] std::uint64_t workgroups(std::int64_t rows) const;

  static constexpr std::int64_t kThreads = 256;

 private:
  Device& device_;
  PointSpace space_;
  const KernelOperand& x_;
  const KernelOperand& y_;
  std::int64_t count_, dim_, fields_, lanes_;
  Scratch notes_;
};

/// Computes the distances of all pairs by a matrix product, if the points are wide and many.
/// Returns whether it did.
[[nodiscard]] bool distances_by_product(const KernelArgs& args, const PointSpace& space);

/// Computes the gradient with respect to x by two matrix products. `g` has a row for each row of x,
/// and is contiguous or the transpose of a contiguous matrix.
void distance_gradient_by_product(const KernelOperand& x, const KernelOperand& y,
                                  const KernelOperand& g, const KernelOperand& out,
                                  const PointSpace& space);

/// Returns the transpose of a matrix, in the same memory.
[[nodiscard]] inline KernelOperand transposed_view(const KernelOperand& x) {
  return {x.buffer, x.cols, x.rows, x.col_stride, x.row_stride, x.type};
}

}  // namespace spiraltorch::gpu
