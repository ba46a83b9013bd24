// The default step of a linear layer in standard coordinates. With the inputs' centres μ and scales
// σ, and the targets' m and s, these are W′ = σW/s and b′ = (b + μᵀW − m)/s.
#pragma once

#include <array>
#include <cstddef>
#include <optional>

#include "spiraltorch/tensor/tensor.hpp"
#include "spiraltorch/zspace/hypergrad.hpp"
#include "tensor/readout.hpp"
#include "train/default_step/column_moments.hpp"
#include "train/default_step/rates.hpp"

namespace spiraltorch::train {

/// A layer's values, or their gradients. The bias is undefined unless it is trained.
struct LinearValues {
  Tensor weight{};
  Tensor bias{};
};

/// Returns the values whose standard coordinates in `to` equal those of `values` in `from`.
[[nodiscard]] LinearValues rebased(const LinearValues& values, const Frames& from,
                                   const Frames& to);

/// Like a `TapeStep`, it is planned first and taken later.
class StandardStep {
 public:
  /// The step begins at `start`. `slopes` are those of `LayerStatistics`.
  StandardStep(const LinearValues& start, const LinearValues& gradient, const Frames& frames,
               const Tensor& slopes);

  /// On a GPU, these two let the step's sums share the wait of a readout.
  void request(detail::Readout& readout);
  void receive(const detail::Readout& readout);
  /// Finds the step's length. Throws `non_finite` if it overflows. `bias` may be null.
  void plan(const Hypergrad& weight, const Hypergrad* bias, bool has_least_size, const Pace& pace);
  /// Writes the new values into the parameters, empties their tapes, and counts the step.
  void take(LinearValues parameters, Hypergrad& weight, Hypergrad* bias);

 private:
  /// In standard coordinates, for the weight and then for the bias.
  using Sums = std::array<detail::RowSums, 2>;

  const Sums& sums();
  [[nodiscard]] Sums sums_on_cpu() const;
  [[nodiscard]] bool has_finite_sums();
  void scale_gradient(double factor);
  void take_on_cpu(const LinearValues& parameters) const;

  LinearValues start_;
  LinearValues gradient_;
  Frames frames_;
  Tensor slopes_;
  std::optional<Sums> sums_;
  std::array<BoundedRate, 2> rates_{};
  std::optional<std::size_t> number_;  // of a GPU's sums in a readout
};

}  // namespace spiraltorch::train
