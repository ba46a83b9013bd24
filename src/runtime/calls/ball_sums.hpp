// What the callers and the kernels of means and of all pairs' distances agree on.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <span>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/kernel.hpp"

namespace spiraltorch {

/// Returns whether a GPU computes the gradient of the distances between the rows of x and y by
/// matrix products. Small sets do not repay the launches, and the notes of 64 bytes a point must
/// fit into one binding.
[[nodiscard]] inline bool multiplies_pairs(const KernelOperand& x, const KernelOperand& y) {
  constexpr std::int64_t kLeastRows = 32;
  constexpr double kLeastMultiplications = 1 << 21;
  const bool is_wgpu = x.buffer->device().type == DeviceType::wgpu;
  return std::min(x.rows, y.rows) >= kLeastRows && x.rows + y.rows <= 1 << (is_wgpu ? 21 : 27) &&
         static_cast<double>(x.size()) * static_cast<double>(y.rows) >= kLeastMultiplications;
}

/// The bits of a Fréchet mean's status while a GPU still iterates. Afterwards the status is 0, or
/// infinite if the mean has not converged.
inline constexpr std::uint32_t kMeanIsRunning = 0x7fc00001;

[[noreturn]] inline void refuse_unconverged_mean(double norm, double tol, std::int64_t max_iter) {
  fail(Errc::not_converged, "frechet_mean",
       text("scaled gradient norm after ", max_iter, " iterations: got ", norm,
            ", expected at most ", tol));
}

/// Throws for the first mean that has not converged. `statuses` has each mean's status and norm.
inline void check_mean_statuses(std::span<const float> statuses, double tol,
                                std::int64_t max_iter) {
  for (std::size_t i = 0; i + 1 < statuses.size(); i += 2) {
    if (!std::isfinite(statuses[i])) refuse_unconverged_mean(statuses[i + 1], tol, max_iter);
  }
}

}  // namespace spiraltorch
