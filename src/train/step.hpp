#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/optim/optimizer.hpp"
#include "spiraltorch/train/roundtable.hpp"
#include "spiraltorch/train/trainer.hpp"
#include "tensor/deferred_checks.hpp"
#include "train/batch.hpp"
#include "train/dense_steps.hpp"
#include "train/rollback.hpp"
#include "train/update.hpp"

namespace spiraltorch::train {

class Gathered;
class Replica;

/// The work of one batch, for a module whose parts stay what they are meanwhile.
class Step {
 public:
  Step(nn::Module& module, const nn::Loss& loss, const RoundtableSchedule* schedule,
       const TrainerOptions& options, std::shared_ptr<const double> fallback_rate,
       const SampleWeights& weights, DeviceId device);
  /// Whether it trains parameters of the module and no others.
  [[nodiscard]] bool trains_module() const noexcept { return update_.trains_module(); }
  /// From now on a step is one of all ranks; null: of this process.
  void take_with(Replica* replica) noexcept { replica_ = replica; }
  /// Gradients to zero.
  void clear() { update_.clear(); }
  void end_epoch() { update_.default_step().end_epoch(); }
  /// Whether a card may take this batch's step and further ones in one launch.
  [[nodiscard]] bool takes_several(const Batch& first, const Gathered* metrics) const;
  /// The steps of the first batches, at least of one. `index` names the first in errors. When it
  /// throws, only gradients, `metrics` and the random generator may have changed.
  [[nodiscard]] std::span<StepResult> run(std::span<const Batch> batches, std::int64_t index,
                                          Gathered* metrics, UnfinishedWork& work);
  /// The parameters that the last `run` reached, and that neither module nor optimiser lists.
  [[nodiscard]] std::vector<Tensor> take_unlisted() { return std::exchange(unlisted_, {}); }

 private:
  [[nodiscard]] std::optional<DenseSteps> dense(const Gathered* metrics) const;
  /// Adds the results of the steps that the fused kernel takes, which may be none.
  void by_fused_kernel(const DenseSteps& steps, std::span<const Batch> batches);
  [[nodiscard]] StepResult by_operations(const Batch& batch, std::int64_t index, Gathered* metrics);
  /// One attempt at the step of a single process. It ends `checks`, if they are deferred.
  [[nodiscard]] StepResult attempt(const Batch& batch, std::int64_t index, Gathered* metrics,
                                   std::optional<detail::DeferredChecks>& checks);
  /// Undoes a forward pass, and perhaps a backward pass, except for its random numbers.
  void undo_passes();
  [[nodiscard]] StepResult with_ranks(const Batch& batch, std::int64_t index, Gathered* metrics);
  /// A batch on its way through the step, on the output's device.
  struct Work {
    const Batch& batch;
    std::int64_t index;
    Tensor output;
    nn::LossResult at;
    bool has_gradients = false;  ///< whether its backward pass has run, which frees the graph
  };
  /// Calls the module on `input`, which is the batch's on the module's device.
  [[nodiscard]] Tensor output_for(const Batch& batch, const Tensor& input);
  [[nodiscard]] nn::LossResult loss_at(const Tensor& output, const Batch& batch) const;
  /// Throws if the loss or its gradient is not finite. Returns the loss.
  double checked_loss(const Work& work) const;
  /// Checks the loss, and returns its gradient as the schedule weights it.
  [[nodiscard]] Tensor checked_gradient(const Work& work, StepResult& result) const;
  /// Loss, gradients and their norm, each checked before the next is made.
  void checked_first(const Work& work, StepResult& result);
  /// Computes the same on a GPU, and checks it last, so that the host waits once.
  void checked_last(Work& work, detail::DeferredChecks& checks, Gathered* metrics,
                    StepResult& result);
  void backward(const Work& work, const Tensor& gradient);
  void check_norm(const Work& work, double norm) const;

  [[noreturn]] void refuse(std::string_view what, double value, const Work& work,
                           const std::string& bad) const;
  /// The first parameter, or gradient by one, that is not finite.
  [[nodiscard]] std::string first_bad(const Work& work) const;

  nn::Module& module_;
  const nn::Loss& loss_;
  const RoundtableSchedule* schedule_;
  const TrainerOptions& options_;
  const SampleWeights& weights_;
  DeviceId device_;
  Replica* replica_ = nullptr;
  Update update_;
  SavedStatistics statistics_;
  std::vector<StepResult> results_;  ///< of the last `run`
  std::vector<Tensor> unlisted_;
  bool was_declined_ = false;  ///< whether the last `run` went by single operations
};

}  // namespace spiraltorch::train
