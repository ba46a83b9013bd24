// A roundtable's weighting of a gradient on a GPU, whose energies are read later.
#pragma once

#include <cstddef>

#include "spiraltorch/train/roundtable.hpp"
#include "tensor/readout.hpp"

namespace spiraltorch::train {

/// Does the work of `RoundtableSchedule::weighted` without waiting for the device.
class PendingBands {
 public:
  /// Returns whether the schedule's weights are fixed. A function needs the energies first.
  [[nodiscard]] static bool serves(const RoundtableSchedule& schedule);
  /// Splits and weights the gradient, and adds its energies to `readout`. Its checks are deferred.
  PendingBands(const RoundtableSchedule& schedule, const Tensor& gradient,
               detail::Readout& readout);

  /// The weighted gradient. An entry that was not finite stays so, whatever its weight.
  [[nodiscard]] const Tensor& gradient() const noexcept { return gradient_; }
  [[nodiscard]] BandEnergy energy(const detail::Readout& readout) const;

 private:
  Tensor gradient_;
  std::size_t number_ = 0;  // of the energies in the readout
};

}  // namespace spiraltorch::train
