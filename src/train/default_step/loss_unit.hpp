// Finds out whether the loss is a regression's, and measures its unit on the targets.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "dist/group.hpp"
#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/nn/parameter.hpp"
#include "train/batch.hpp"
#include "train/default_step/column_moments.hpp"

namespace spiraltorch::train {

/// The batch of a step. Its tensors are undefined on a rank without one.
struct Scene {
  Scene(const Batch& of_step, const nn::Loss& of_batch, distributed::Group* ranks)
      : batch(of_step),
        loss(of_batch),
        group(ranks),
        weights(batch.weight ? batch.weight->data() : std::vector<float>()) {}

  [[nodiscard]] RunningMoments target_moments() const {
    return moments_of(batch.target.detach(), weights);
  }

  const Batch& batch;
  const nn::Loss& loss;
  distributed::Group* group;   ///< null for a single process
  std::vector<float> weights;  ///< of the rows, if they have any
};

/// Statistics that have targets, and belong to a parameter on this device.
struct Targets {
  LayerStatistics* statistics = nullptr;  ///< null if there are none
  bool is_centred = true;
  DeviceId device{};
  bool is_shared = false;  ///< whether all outputs have the statistics of all targets
};

/// Returns false for the losses of classifiers.
[[nodiscard]] bool may_be_regression(const nn::Loss& loss);

/// The unit of one step's loss. It comes from the exit, and without one from statistics of its own.
class LossUnit {
 public:
  /// `keeper` is the parameter with which these are stored.
  explicit LossUnit(const nn::Parameter& keeper);

  void forget_pass() { seen_ = {}; }
  /// Returns whether the loss draws an output of the targets' shape to them from both sides.
  /// `of_layer` are the statistics of the `Linear` or `Conv2d` that has returned it, or null.
  [[nodiscard]] bool is_regression(const Scene& scene, const Tensor& output,
                                   const LayerStatistics* of_layer);
  /// Each rank puts what `is_regression` has found, and then all pool it.
  void put(Packet& own) const;
  void pool(Packets& all);
  /// Adds the batch, and measures the loss's slopes if that is due.
  void add(const Scene& scene, Targets exit);

  /// Selects the statistics that `value` uses.
  void choose(Targets exit);
  /// On a GPU, these two let it share the wait of a readout.
  void request(detail::Readout& readout);
  void receive(const detail::Readout& readout);
  /// Whether the chosen statistics are a regression's.
  [[nodiscard]] bool has_targets() const noexcept { return frame_.defined(); }
  /// Returns the mean product of the targets' scales and slopes, or 1 without a regression.
  [[nodiscard]] double value() const;

  void store() const;

 private:
  nn::Parameter keeper_;
  std::shared_ptr<const LayerStatistics> stored_;
  LayerStatistics known_;
  RunningMoments seen_{};
  bool is_added_ = false;

  Tensor frame_, slopes_;  // of the chosen statistics
  std::optional<std::size_t> number_;
};

}  // namespace spiraltorch::train
