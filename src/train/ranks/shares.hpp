#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "dist/group.hpp"
#include "spiraltorch/train/epoch_source.hpp"
#include "train/outputs.hpp"

// Assigns batch i to rank i mod ranks. One step of all ranks therefore equals one step with a batch
// that is that many times as large.
namespace spiraltorch::train {

/// A module's output and loss for a batch. A rank without a batch has no output.
struct Outcome {
  Tensor output{};
  Batch batch{};
  double loss = 0;
};
using VisitOutcome = std::function<void(const Outcome&)>;

class Share {
 public:
  /// `shard` is the option from `DistributeOptions`, and `name` identifies the source in warnings.
  Share(distributed::Group& group, const EpochSource& source, bool shard,
        std::string_view name = "batches");

  /// Returns this rank's batches of the next epoch, after skipping the first `done` batches,
  /// counted over all ranks. Warns if their data differ, and throws if two have the same shard.
  [[nodiscard]] NextBatch next_epoch(std::int64_t done) const;
  /// Evaluates this rank's batches, and visits the outcomes of all ranks in order. `measure` runs
  /// on the rank that computed the output, since a loss may read the module's cached input.
  void evaluate(DeviceId device, nn::Module& module,
                const std::function<Outcome(const Tensor&, const Batch&)>& measure,
                bool with_inputs, const VisitOutcome& visit) const;
  /// Returns the number of steps needed for `batches` batches of the source.
  [[nodiscard]] std::int64_t steps_of(std::int64_t batches) const {
    return is_sharded_ ? (batches + group_.ranks() - 1) / group_.ranks() : batches;
  }
  /// Whether the ranks share one source in round-robin order. Otherwise each has its own batches.
  [[nodiscard]] bool is_sharded() const noexcept { return is_sharded_; }

 private:
  [[nodiscard]] NextBatch pass(std::int64_t epoch, std::int64_t done) const;
  void compare_data(const std::optional<Sample>& first) const;

  distributed::Group& group_;
  const EpochSource& source_;
  std::string_view name_;
  bool is_sharded_;
};

/// Visits each rank's outcome, if it has one, and returns false if no rank has. Without
/// `with_inputs`, only the inputs' row counts are sent.
bool visit_ranks(distributed::Group& group, const std::function<Outcome()>& own, bool with_inputs,
                 const VisitOutcome& visit);

}  // namespace spiraltorch::train
