// How batch norms move their running statistics, and count their batches.
#pragma once

#include <string_view>

#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/tensor/mask.hpp"

namespace spiraltorch::nn {

/// The name of the buffer that counts the batches in a layer's statistics.
inline constexpr std::string_view kBatchCount = "num_batches_tracked";

/// The update of a layer's statistics by one batch. The t-th batch has the share max(momentum,
/// 1/t), so nothing remains of the initial values, unless a momentum of 0 freezes them. A batch
/// whose moments are not finite changes nothing. No step reads from a GPU.
class StatisticsUpdate {
 public:
  /// Counts the batch in the layer's buffer.
  StatisticsUpdate(const Module& layer, const Tensor& mean, const Tensor& variance,
                   double momentum);

  /// The batch's share, (1,1).
  [[nodiscard]] const Tensor& share() const noexcept { return share_; }
  /// Gives a running statistic its next value.
  void assign(Tensor running, const Tensor& next) const;
  /// Moves a running statistic towards the batch's, on a straight line.
  void move(const Tensor& running, const Tensor& of_batch) const;

 private:
  Mask is_finite_;
  Tensor share_;
};

/// Returns whether a name of `named_buffers` is that of a count of batches.
[[nodiscard]] bool is_batch_count(std::string_view name);

/// Returns the count for statistics that were stored without one. They move at the momentum alone.
[[nodiscard]] Tensor count_of_old_statistics();

}  // namespace spiraltorch::nn
