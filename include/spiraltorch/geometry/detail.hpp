// The geometry's kernels, for bindings to other tensor libraries.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/runtime/kernel.hpp"

/// The geometry's kernels, for libraries with their own allocator and autograd. Not part of the
/// stable API: no gradient is recorded, and the caller checks shapes and devices.
namespace spiraltorch::detail {

/// The arguments of a row-wise operation or of `dist_matrix`. An operand with one row is broadcast.
/// Operands are float32; on the CPU, the ball's row-wise operations other than `to_lorentz` also
/// take float64. On the hyperboloid, the gradient of `dist_matrix` is available only on the CPU.
struct GeometryCall {
  std::string_view name;  ///< as in Python; `squared_dist` for the square of `dist`
  double curvature = -1.0;
  std::optional<double> rim;  ///< the ball's clipping radius; nullopt for the hyperboloid
  std::span<const KernelOperand> operands;
};

/// Computes the operation, and writes it to `result`.
SPIRALTORCH_API void geometry_forward(const GeometryCall& call, const KernelOperand& result);

/// Given the upstream gradient `arriving`, writes the gradient with respect to operand k to
/// `gradients[k]`, if that is set. The gradient of a broadcast operand has a row for each row of
/// the result. On the CPU, `dist_matrix` is faster if its result is passed as a third operand.
SPIRALTORCH_API void geometry_backward(const GeometryCall& call, const KernelOperand& arriving,
                                       std::span<const std::optional<KernelOperand>> gradients);

/// Returns the sum of the row-wise inner products of two contiguous matrices on the CPU, computed
/// in double. `b` may have one row, which is broadcast. `rows`, unless null, receives each product.
SPIRALTORCH_API double sum_of_products(const KernelOperand& a, const KernelOperand& b,
                                       double* rows);

}  // namespace spiraltorch::detail
