// Running statistics of the columns of batches, and the standard coordinates that they define.
#pragma once

#include <cstdint>
#include <span>

#include "nn/layer_statistics.hpp"
#include "runtime/packet.hpp"
#include "spiraltorch/nn/parameter.hpp"

namespace spiraltorch::train {

using detail::LayerStatistics;
using detail::RunningMoments;

/// Statistics of this many rows are settled: a layer's youth ends with the epoch, and a further fit
/// gathers new ones. It was chosen on thirty public tables.
inline constexpr std::int64_t kSettledRows = 1024;

/// Returns what a step continues of the statistics that a parameter has stored, which may be null.
[[nodiscard]] LayerStatistics statistics_for_step(const nn::Parameter& parameter,
                                                  const LayerStatistics* stored);

/// Returns the rows of x whose weight is positive, or all if there is not one weight for each row.
/// The result is undefined if no row is left.
[[nodiscard]] Tensor counted_rows(const Tensor& x, std::span<const float> weights);
/// Returns the weighted moments of `counted_rows`, without waiting for a GPU.
[[nodiscard]] RunningMoments moments_of(const Tensor& x, std::span<const float> weights);
/// Returns the moments of both sets of rows. A column skips `added` if that is not finite there.
[[nodiscard]] RunningMoments merged(const RunningMoments& known, const RunningMoments& added);

void put_moments(Packet& own, const RunningMoments& moments);
[[nodiscard]] RunningMoments take_moments(Packet& from);

/// A frame has three rows: the columns' centres, their scales, and the inverse scales, which are 0
/// for constant columns. It lies where the statistics do. Without any it is undefined, which stands
/// for centres of 0 and scales of 1. Without a bias to make up for it, nothing can be centred.
[[nodiscard]] Tensor input_frame(const LayerStatistics& statistics, bool is_centred);
[[nodiscard]] Tensor target_frame(const LayerStatistics& statistics, bool is_centred);

struct Frames {
  Tensor inputs{};
  Tensor targets{};
};

/// Returns both frames on a device.
[[nodiscard]] Frames frames_of(const LayerStatistics& statistics, bool is_centred, DeviceId device);

}  // namespace spiraltorch::train
