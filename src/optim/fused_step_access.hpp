// Exposes an optimiser's update rule and moment buffers to a fused kernel that runs whole training
// steps on the device. The optimiser's step count is updated afterwards.
#pragma once

#include <cstdint>
#include <vector>

#include "runtime/calls/optim.hpp"
#include "spiraltorch/optim/optimizer.hpp"
#include "spiraltorch/runtime/buffer.hpp"

namespace spiraltorch::optim {

/// Reserves the optimiser for this thread for the lifetime of the object.
class FusedStepAccess {
 public:
  /// Whether it is a built-in optimiser with one parameter group, one step count and dense
  /// updates.
  [[nodiscard]] static bool supports(const Optimizer& optimizer);
  explicit FusedStepAccess(Optimizer& optimizer);

  [[nodiscard]] OptimStepCall rule() const;
  [[nodiscard]] std::int64_t steps() const noexcept { return optimizer_.parameter_steps_.front(); }
  /// The parameter's buffer, followed by those of its moments. Empty if the optimiser does not have
  /// the parameter.
  [[nodiscard]] std::vector<const Buffer*> buffers_of(const nn::Parameter& parameter);
  /// Adds `taken` to the step count. For 0, the optimiser is restored to its former state.
  void record_steps(std::int64_t taken);

 private:
  Optimizer& optimizer_;
  OneThread::Use exclusive_use_;
  std::vector<Optimizer::Slots> slots_;
};

}  // namespace spiraltorch::optim
