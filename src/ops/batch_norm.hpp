// Batch normalisation (Ioffe and Szegedy 2015) of rows whose columns cycle through the channels.
#pragma once

#include <cstdint>

#include "base/non_copyable.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::ops {

/// Two rows of sums over `count` values of each channel.
struct ChannelSums {
  Tensor terms{}, products{};
  double count = 0;
};

/// While it lives, the batch norms of this thread add their sums to those of other processes, which
/// have the other parts of the batch.
class SumsOverRanks : NonCopyable {
 public:
  enum class Pass : std::uint8_t { forward, backward };

  explicit SumsOverRanks(Pass pass) noexcept;
  virtual ~SumsOverRanks();
  /// Returns the sums of all processes if this pass is being shared, and otherwise `own`.
  [[nodiscard]] static ChannelSums of_all(Pass pass, const ChannelSums& own);

 private:
  [[nodiscard]] virtual ChannelSums add(const ChannelSums& own) = 0;

  Pass pass_;
  SumsOverRanks* outer_;
};

/// The mean and the population variance of each channel, as rows.
struct ChannelMoments {
  Tensor mean, variance;
  double count = 0;  ///< of a batch's values; 0 for statistics that do not depend on the batch
};

/// Returns the moments of a batch that has rows. They are not recorded.
[[nodiscard]] ChannelMoments channel_moments(const Tensor& x, std::int64_t channels);

/// Returns (x − mean)/√(variance + eps)·w + b, and with `relu` at least 0. The gradient follows the
/// moments of a batch too. All tensors are on one device.
[[nodiscard]] Tensor batch_norm(const Tensor& x, const ChannelMoments& moments, const Tensor& w,
                                const Tensor& b, double eps, bool relu);

}  // namespace spiraltorch::ops
