// The norm of gradients, measured together with other checks, and clipping by a known norm.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "spiraltorch/nn/parameter.hpp"
#include "tensor/readout.hpp"
#include "zspace/gradient_sums.hpp"

namespace spiraltorch::optim {

/// Returns whether there are parameters, and all are on GPUs.
[[nodiscard]] bool are_on_gpu(std::span<const nn::Parameter> parameters);

/// A request for the sums of the gradients of parameters on a GPU.
class GradientNorms {
 public:
  /// With `for_tapes`, the sums are complete, as the step of a tape needs them.
  GradientNorms(detail::Readout& readout, std::span<const nn::Parameter> parameters,
                bool for_tapes);

  /// Returns `gradient_norm`, or nothing if that is beyond the range of the sums.
  [[nodiscard]] std::optional<double> norm(const detail::Readout& readout) const;
  /// Returns the sums of each parameter that has a gradient.
  [[nodiscard]] std::vector<std::optional<detail::RowSums>> sums(
      const detail::Readout& readout) const;

 private:
  std::vector<std::optional<detail::RequestedSums>> requests_;
};

/// Returns `gradient_norm` by sums in double, which take several launches for each parameter.
[[nodiscard]] double exact_gradient_norm(std::span<const nn::Parameter> parameters);

/// Multiplies the gradients by a factor. If that fails for a lack of memory, none has changed.
void scale_gradients(std::span<nn::Parameter> parameters, double factor);

}  // namespace spiraltorch::optim
