#pragma once

#include <functional>
#include <optional>
#include <string>

#include "train/ranks/buckets.hpp"
#include "train/ranks/shares.hpp"
#include "train/trainer_state.hpp"

namespace spiraltorch::train {

/// A batch after its forward pass.
struct Forward {
  Batch batch{};
  Tensor output{};
  Tensor gradient{};  ///< of the loss, by the output
  StepResult result{};
  /// The batch's part of what the step's gradient is the mean over. Where it is 0, loss and
  /// gradient are means over `result.mass`.
  double divisor = 0;
};

/// Rows whose classes weigh 0 have a loss from smoothing, which counts beside other ranks' rows.
/// Gives a batch whose loss is their mean, or nothing for other losses.
[[nodiscard]] std::optional<Batch> as_mean_over_rows(const nn::Loss& loss, const Batch& batch);

/// One rank's copy of a module, for an epoch. It lives within `Group::together`.
class Replica {
 public:
  /// Compares module and trainer with the other ranks', and takes rank 0's parameters and buffers.
  Replica(distributed::Group& group, ModuleTrainer::State& state, const nn::Module& module,
          const nn::Loss& loss);

  /// A batch for each step of all ranks. Where this rank has none, its tensors are undefined.
  [[nodiscard]] NextBatch next_epoch(const EpochSource& source, std::int64_t done);
  /// One step of all ranks: `forward` of this rank's batch, the sum of the gradients, and `update`,
  /// which gets the figures of all batches together.
  [[nodiscard]] StepResult step(const std::function<Forward()>& forward, Gathered* metrics,
                                const std::function<void(StepResult&)>& update);
  /// Compares the parameters. Buffers follow each rank's own batches, and rank 0's count.
  void end_epoch() const;

 private:
  void take_first(const nn::StateDict& tensors) const;
  /// Callbacks may freeze parameters and thaw them. Returns a line that says which are trained.
  [[nodiscard]] std::string follow_freezing();

  distributed::Group& group_;
  ModuleTrainer::State& state_;
  const nn::Module& module_;
  nn::NamedParameters parameters_;
  std::string trained_;  // a digit for each parameter
  std::optional<Buckets> buckets_;
  bool is_sharded_ = false;
};

/// What ranks compare at the start of a fit, and of an epoch.
[[nodiscard]] std::string settings_of(std::int64_t epochs, bool validates,
                                      const FitOptions& options);
[[nodiscard]] std::string settings_of(const RoundtableSchedule* schedule);

}  // namespace spiraltorch::train
