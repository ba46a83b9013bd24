#pragma once

#include <cstdint>
#include <string>

#include "dist/group.hpp"
#include "spiraltorch/train/epoch_source.hpp"
#include "spiraltorch/train/outputs.hpp"

// Which batches a rank works on. Batch i goes to rank i mod ranks, so the batches of one step
// together are one of a loader whose batches are so many times as large.
namespace spiraltorch::train {

class Share {
 public:
  /// `shard` is that of `DistributeOptions`.
  Share(distributed::Group& group, const EpochSource& source, bool shard);

  /// This rank's batches of the next epoch, behind the first `done` of all ranks.
  [[nodiscard]] NextBatch next_epoch(std::int64_t done) const;
  /// Evaluates this rank's batches, and visits the outputs of all ranks in order.
  void each_output(DeviceId device, nn::Module& module, bool with_inputs,
                   const VisitOutput& visit) const;
  /// Of so many batches of the source.
  [[nodiscard]] std::int64_t steps_of(std::int64_t batches) const;
  /// Advice, or nothing: ranks that seem to have data of their own would leave most of it out.
  [[nodiscard]] std::string advice() const;

 private:
  [[nodiscard]] NextBatch pass(std::int64_t epoch, std::int64_t done) const;

  distributed::Group& group_;
  const EpochSource& source_;
  bool is_dealt_;
};

/// Visits each rank's output and batch, where it has one; false if none has. Inputs that do not
/// travel keep their rows alone.
bool visit_ranks(distributed::Group& group, const Tensor& output, const Batch& batch,
                 bool with_inputs, const VisitOutput& visit);

}  // namespace spiraltorch::train
