// Data-parallel training steps.
#pragma once

#include <cstdint>
#include <functional>
#include <future>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "train/default_step/default_step.hpp"
#include "train/ranks/distribution.hpp"
#include "train/ranks/shares.hpp"
#include "train/ranks/tables.hpp"
#include "train/trainer_state.hpp"

namespace spiraltorch::train {

// Bucketed all-reduce of gradients, overlapped with the backward pass (Li et al. 2020).

/// Sums the gradients of all ranks. Every rank sends the buckets in the same order, each as soon as
/// the backward pass has filled it.
class Buckets {
 public:
  /// `parameters` are in the order in which their gradients are expected. Those in `tables` are
  /// sent as sparse rows.
  Buckets(distributed::Group& group, Distribution& kept, const nn::NamedParameters& parameters,
          const Tables::Identities& tables);

  /// Runs this rank's backward pass, if it has an `output`, and stores in each parameter the sum
  /// over the ranks of `share` times their gradient. An Error on any rank is thrown on all ranks.
  /// With `pools_sums`, batch norms exchange their sums during that pass, so buckets follow it.
  void sum(const Tensor& output, const Tensor& gradient, double share, bool compresses,
           bool pools_sums);
  /// Confirms that the step was taken, and carries the compression residuals over to the next step.
  void commit();

 private:
  struct Entry {
    std::string name;
    nn::Parameter parameter;
    std::size_t bucket, offset;  // in bytes
    Tensor gradient{};           // kept until it is packed
    bool is_present = false;
  };
  struct Bucket {
    std::size_t first = 0, end = 0;  // its range of entries
    std::int64_t size = 0;
    std::size_t missing = 0;
    Tensor values{};  // a column: the sum, or the entries that all ranks selected
    IndexTensor places{};
    Tensor rest{};
  };

  void take(const Tensor& leaf, const Tensor& gradient);
  [[nodiscard]] Tensor pack(const Bucket& bucket);
  [[nodiscard]] std::function<void()> transfer_of(Bucket& bucket);
  void deliver(Bucket& bucket);
  [[nodiscard]] std::span<Entry> entries_of(const Bucket& bucket) {
    return std::span(entries_).subspan(bucket.first, bucket.end - bucket.first);
  }

  distributed::Group& group_;
  Distribution& kept_;
  Tables tables_;
  std::vector<Entry> entries_;
  std::unordered_map<std::uintptr_t, std::size_t> by_leaf_;
  std::vector<Bucket> buckets_;
  // The state of the current step:
  double share_ = 0;
  bool compresses_ = false;
  bool pools_sums_ = false;
  std::size_t sent_ = 0;
  std::future<void> on_the_way_;
};

/// A batch after its forward pass.
struct Forward {
  Batch batch{};
  Tensor output{};
  Tensor gradient{};  ///< the loss's gradient with respect to the output
  StepResult result{};
  /// The batch's contribution to the denominator of the step's mean gradient. If it is 0, loss and
  /// gradient are means over `result.mass`.
  double divisor = 0;
};

/// Returns a version of the batch whose loss is a mean over rows, or nothing if no class weights
/// apply. This is needed with label smoothing, where rows whose classes have weight 0 still add to
/// the total loss.
[[nodiscard]] std::optional<Batch> as_mean_over_rows(const nn::Loss& loss, const Batch& batch);

/// One rank's copy of a module, for an epoch. It lives within `Group::together`.
class Replica {
 public:
  Replica(distributed::Group& group, ModuleTrainer::State& state, const nn::Module& module);

  /// Checks that module and trainer match those of the other ranks, and copies rank 0's parameters,
  /// buffers, counts of steps and statistics. `loss` is null in a custom training loop.
  void synchronise(const nn::Loss* loss) const;
  /// Returns one batch per global step. If this rank has no batch for a step, its tensors are
  /// undefined.
  [[nodiscard]] NextBatch next_epoch(const EpochSource& source, std::int64_t done);
  /// Compares the ranks' settings before a step. Returns whether any rank has work for the step.
  bool begin_step(bool has_work);
  using Observe = std::function<void(const Passes&)>;
  /// Takes one step on all ranks: `forward` on this rank's batch, the all-reduce of the gradients,
  /// and `update` with the combined result. `observe` runs the forward passes. It is null in a
  /// loop of the user's own.
  [[nodiscard]] StepResult step(const std::function<Forward(bool is_repeated)>& forward,
                                const Observe& observe, Gathered* metrics,
                                const std::function<void(StepResult&)>& update);
  /// Checks that the ranks' parameters are equal, and copies rank 0's buffers.
  void end_epoch() const;
  /// Returns a description of the buffers, on which the ranks must agree before `share_buffers`.
  [[nodiscard]] std::string describe_buffers() const;
  /// Copies rank 0's buffers. Nothing is sent for a module without buffers.
  void share_buffers() const;

 private:
  void take_first(const nn::StateDict& tensors) const;
  void take_first_histories() const;
  /// Returns what the ranks report of their forward passes, of which this rank's goes to `own`.
  [[nodiscard]] Packets forward_on_all(const std::function<Forward(bool is_repeated)>& forward,
                                       const Observe& observe, Forward& own);
  /// Updates the buckets after callbacks freeze or unfreeze parameters. Returns a line that
  /// describes which are trained.
  [[nodiscard]] std::string follow_freezing();

  distributed::Group& group_;
  ModuleTrainer::State& state_;
  const nn::Module& module_;
  nn::NamedParameters parameters_;
  std::string trained_;  // a character for each parameter
  std::optional<Buckets> buckets_;
  bool is_sharded_ = false;
  bool pools_sums_ = false;  // whether the ranks share the passes of batch norms
};

/// The settings that ranks compare at the start of a fit, and of an epoch.
[[nodiscard]] std::string settings_of(std::int64_t epochs, bool validates,
                                      const FitOptions& options);
[[nodiscard]] std::string settings_of(const RoundtableSchedule* schedule);

}  // namespace spiraltorch::train
