// The inner loops of pooling, batch normalisation and depthwise convolutions, in one version per
// instruction set. They vectorise along the channels, so all versions give identical results.
#pragma once

#include <cstdint>
#include <span>

namespace spiraltorch::cpu {

/// The taps of a window that lie inside the image, along one axis.
struct InsideTaps {
  std::int64_t first;  ///< in floats from the image's start
  std::int64_t count;
  float share;  ///< its factor of an average
};

/// One line of windows. Gradients are added to `out`, which then has the layout of the image.
struct PooledLine {
  const float* image;
  InsideTaps down;
  std::span<const InsideTaps> across;
  std::int64_t step_down, step_across;  ///< floats between two taps
  std::int64_t channels;
  const float* maxima;    ///< of the line
  const float* gradient;  ///< of the line
  float* out;
};

/// Rows that have a column for each channel, and vectors with a number for each.
struct ChannelRows {
  std::int64_t rows, channels;
  const float* x;
  const float* centre;
  const float* g = nullptr;
  const float* scale = nullptr;
  const float* shift = nullptr;
  const float* g_scale = nullptr;
  bool relu = false;
};

/// A tap's place in a window of a padded image, and that of its weights.
struct DepthwiseTap {
  std::int64_t pixel, weights;
};

/// One line of windows of a depthwise convolution.
struct DepthwiseLine {
  const float* first_window;
  std::span<const DepthwiseTap> taps;
  std::int64_t windows, window_stride, channels;
};

struct DepthwiseResult {
  const float* weights;
  const float* bias;  ///< may be null
  bool relu;
  float* out;
  std::int64_t out_stride;
};

struct ChannelsTable {
  using Pool = void (*)(const PooledLine& line);
  Pool max_pool, max_pool_grad, avg_pool, avg_pool_grad;
  /// The kernels `channel_sums`, in float32, and `channel_affine`.
  void (*sums)(const ChannelRows& job, float* of_terms, float* of_products);
  void (*affine)(const ChannelRows& job, float* out);
  void (*depthwise)(const DepthwiseLine& line, const DepthwiseResult& result);
  /// Adds the line's part of the weights' gradient to `sums`.
  void (*depthwise_grad)(const DepthwiseLine& line, const float* gradient, float* sums);
};

[[nodiscard]] const ChannelsTable& channels_table();

}  // namespace spiraltorch::cpu
