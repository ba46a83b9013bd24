// A GPU's kernels for the adaptive quadrature of integrated gradients.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <span>

#include "base/non_copyable.hpp"
#include "runtime/offer.hpp"
#include "spiraltorch/runtime/kernel.hpp"

namespace spiraltorch {

/// A piece of the straight line between two consecutive points of one row's path.
struct QuadraturePiece {
  std::uint32_t row, line;
  std::array<float, 4> positions;  ///< fractions of the line: the three nodes, and the piece's end
  float outer_weight, middle_weight;
};

/// What the host reads of a piece.
struct PieceReport {
  std::array<float, 3> slopes;  ///< the derivative along the line at each node
  float exceeding;              ///< the number of columns whose error is above its limit
  float worst;                  ///< the largest squared error, relative to the tolerance
};

/// The operands and rules of one integral. All operands are contiguous, and fit a binding.
struct QuadratureJob {
  KernelOperand path;     ///< (points·rows, c), with the points below each other
  KernelOperand allowed;  ///< (rows, 1): the tolerances, which the first round may widen
  KernelOperand shares;   ///< (rows, c): receives the attributions of the accepted pieces
  double rounding, aim, part_of_round, least_left;  ///< the constants of zspace/quadrature.hpp
};

/// The state of an integral on a GPU. A round calls these functions in their order, and none waits.
class QuadratureKernels : NonCopyable {
 public:
  virtual ~QuadratureKernels() = default;
  /// Begins a round. The pieces are sorted by their rows.
  virtual void set_pieces(std::span<const QuadraturePiece> pieces) = 0;
  /// Writes the point at one of the `positions` of every `step`th piece.
  virtual void interpolate(std::size_t position, std::int64_t step, const KernelOperand& out) = 0;
  /// Integrates the gradients at the three nodes, and writes a `PieceReport` for each piece.
  virtual void measure(std::span<const KernelOperand, 3> gradients,
                       const KernelOperand& reports) = 0;
  /// Adds the pieces whose flag is not 0 to the totals.
  virtual void accept(std::span<const std::uint32_t> flags) = 0;
};

/// An optional feature (see `offer_of`).
using OpenQuadrature = std::unique_ptr<QuadratureKernels> (*)(const QuadratureJob& job);

}  // namespace spiraltorch
