// Recognises trainings that a GPU can run with its fused multi-step kernel, and reads several
// batches ahead for it.
#pragma once

#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "runtime/dense_training.hpp"
#include "spiraltorch/data/sample.hpp"
#include "spiraltorch/nn/linear.hpp"
#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/optim/optimizer.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/train/epoch_source.hpp"

namespace spiraltorch::train {

/// A training run that the fused kernel supports: linear layers with plain activations, a plain
/// loss, and an optimiser that has exactly these layers' parameters. Callbacks may change any of
/// these, so they are checked before each launch.
class DenseSteps {
 public:
  [[nodiscard]] static std::optional<DenseSteps> find(const nn::Module& module,
                                                      const nn::Loss& loss,
                                                      optim::Optimizer* optimizer, DeviceId device);
  /// Whether the GPU supports this network with a batch of this size.
  [[nodiscard]] bool serves(const Batch& batch) const { return outline_for(batch).has_value(); }
  /// Takes one step for each of the leading batches, possibly none. It stops at an invalid batch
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

/// Batches that were read ahead. A source may reuse one tensor for every batch, so a waiting batch
/// is copied if it is on the host, and protected against in-place changes if it is on a GPU.
class DrawnBatches {
 public:
  /// Returns the maximum number of batches to read ahead, given the first.
  using Most = std::function<std::int64_t(const Batch& first)>;

  DrawnBatches(NextBatch next, Most most);

  /// The next batches, valid until the next call; empty at the end. If the source throws, the
  /// batches before the error are returned first.
  [[nodiscard]] std::span<const Batch> draw();

 private:
  void draw_more();
  /// Copies or guards a tensor, and returns its number of elements.
  std::int64_t protect(Tensor& x);

  NextBatch next_;
  Most most_;
  std::vector<Batch> batches_;
  std::vector<std::shared_ptr<detail::Storage>> guarded_;
  std::exception_ptr failure_;
  bool is_over_ = false;
};

}  // namespace spiraltorch::train
