// An optimiser's step in two parts, so that its checks can share a wait for a GPU with others.
#pragma once

#include <memory>

#include "spiraltorch/optim/optimizer.hpp"
#include "tensor/readout.hpp"

namespace spiraltorch::optim {

/// All that can fail comes first. It reserves the optimiser for this thread while it lives.
class PlannedStep {
 public:
  /// Returns whether it is a built-in optimiser whose step can overflow although the gradients are
  /// finite, which is so on the hyperboloid.
  [[nodiscard]] static bool has_results_to_check(const Optimizer& optimizer);
  /// Computes what a step needs, and changes nothing. Unless the gradients are `trusted` to be
  /// finite, it checks those on the CPU.
  PlannedStep(Optimizer& optimizer, bool trusted);
  ~PlannedStep();
  PlannedStep(const PlannedStep&) = delete;
  PlannedStep& operator=(const PlannedStep&) = delete;

  /// Adds the tensors on GPUs that `check` would look at.
  void measure(detail::Readout& readout);
  /// Returns whether `readout` shows that they all are finite.
  [[nodiscard]] bool is_confirmed(const detail::Readout& readout) const;
  /// Throws `non_finite` for a gradient that is not trusted and not finite, and for a step that
  /// overflows. With `is_confirmed`, it skips the tensors on GPUs.
  void check(bool is_confirmed) const;
  /// Changes the parameters and the optimiser's state.
  void take();

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace spiraltorch::optim
