// Checks of values on a GPU that share one wait with other checks.
#pragma once

#include <functional>
#include <vector>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// While it lives, it collects this thread's checks of tensors on a GPU. Its owner measures all
/// probes together, and calls `report` if one of them is not finite.
class DeferredChecks {
 public:
  DeferredChecks();
  ~DeferredChecks();
  DeferredChecks(const DeferredChecks&) = delete;
  DeferredChecks& operator=(const DeferredChecks&) = delete;

  /// Returns whether a check of this tensor would be deferred now.
  [[nodiscard]] static bool defers(const Tensor& probe);
  /// Stops collecting, so that later checks run at once.
  void close() noexcept;
  [[nodiscard]] const std::vector<Tensor>& probes() const noexcept { return probes_; }
  /// Closes, and calls the functions of the probes that are not finite, in their order.
  void report();

 private:
  friend void check_if_non_finite(const Tensor& probe, std::function<void()> explain);
  DeferredChecks* outer_;
  bool is_open_ = true;
  std::vector<Tensor> probes_;
  std::vector<std::function<void()>> explanations_;
};

/// Calls `explain` if an element of `probe` is NaN or infinite. That function finds the cause and
/// throws. For a GPU's tensor inside `DeferredChecks`, this happens later and needs no wait now. So
/// the work that follows must tolerate bad values, `explain` must own what it reads, and nobody may
/// change `probe` in place.
void check_if_non_finite(const Tensor& probe, std::function<void()> explain);

}  // namespace spiraltorch::detail
