// Recognises trainings that a GPU can run with its fused multi-step kernel.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "runtime/dense_training.hpp"
#include "spiraltorch/data/sample.hpp"
#include "spiraltorch/nn/linear.hpp"
#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/optim/optimizer.hpp"

namespace spiraltorch::train {

/// A training of linear layers with plain activations, a plain loss, and an optimiser of exactly
/// their parameters. Callbacks may change any of these, so it is checked before each launch.
class DenseSteps {
 public:
  [[nodiscard]] static std::optional<DenseSteps> find(const nn::Module& module,
                                                      const nn::Loss& loss,
                                                      optim::Optimizer* optimizer, DeviceId device);
  /// Whether the GPU supports this network with a batch of this size.
  [[nodiscard]] bool serves(const Batch& batch) const { return outline_for(batch).has_value(); }
  /// Takes one step for each of the first batches, possibly none. It stops at an invalid batch
  /// without throwing, so that the ordinary step reports the error.
  [[nodiscard]] std::vector<dense::Figures> take(std::span<const Batch> batches,
                                                 std::optional<double> clip_norm) const;

 private:
  struct Layer {
    const nn::Linear* linear;
    dense::Activation activation;
  };
  DenseSteps() = default;
  [[nodiscard]] bool append(const nn::Module& module);
  [[nodiscard]] bool has_plain_parameters() const;
  [[nodiscard]] std::optional<dense::Loss> loss_for(const Batch& batch) const;
  /// The loss and the sizes, without the update rule and buffers; nothing if the GPU does not
  /// support them.
  [[nodiscard]] std::optional<dense::Training> outline_for(const Batch& batch) const;

  std::vector<Layer> layers_;
  bool is_entropy_ = false;
  optim::Optimizer* optimizer_ = nullptr;
  DeviceId device_{};
};

}  // namespace spiraltorch::train
