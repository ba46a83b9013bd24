// The geometry's kernels, for bindings to other tensor libraries.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/runtime/kernel.hpp"

/// The geometry's kernels for libraries that allocate and differentiate by themselves. Not part of
/// the stable API: nothing is recorded, and the caller checks shapes and devices.
namespace spiraltorch::detail {

/// A row-wise operation, or `dist_matrix`, whose gradient on the hyperboloid needs the CPU. An
/// operand of one row is repeated. Operands are float32; on the CPU, those of the ball's row-wise
/// operations other than `to_lorentz` may be float64.
struct GeometryCall {
  std::string_view name;  ///< as in Python; `squared_dist` for the square of `dist`
  double curvature = -1.0;
  std::optional<double> rim;  ///< of the ball; none for the hyperboloid
  std::span<const KernelOperand> operands;
};

/// Writes the result.
SPIRALTORCH_API void geometry_forward(const GeometryCall& call, const KernelOperand& result);

/// Given the result's gradient `arriving`, writes operand k's gradient to `gradients[k]`, if that
/// is set. A broadcast operand has a row for each row of the result. On the CPU `dist_matrix` is
/// faster with its result as a third operand.
SPIRALTORCH_API void geometry_backward(const GeometryCall& call, const KernelOperand& arriving,
                                       std::span<const std::optional<KernelOperand>> gradients);

/// Returns the sum of the inner products of the rows of two contiguous matrices on the CPU,
/// computed in double. `b` may have one row, which is repeated. `rows`, unless null, receives each
/// product.
SPIRALTORCH_API double sum_of_products(const KernelOperand& a, const KernelOperand& b,
                                       double* rows);

}  // namespace spiraltorch::detail
