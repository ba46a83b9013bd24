// Convolution and pooling of images, which are rows with their channels last.
#pragma once

#include "runtime/calls/images.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::ops {

// The caller has checked all shapes.

/// Returns the cross-correlation of x with w, plus b unless that is null. The rows of w are the
/// floats of a window in one group: by lines, then by pixels, then by channels.
[[nodiscard]] Tensor conv2d(const Tensor& x, const Tensor& w, const Tensor* b,
                            const WindowCall& windows, std::int64_t groups);
/// Returns the transpose of that map of x, plus b. The windows slide over the result.
[[nodiscard]] Tensor conv_transpose2d(const Tensor& x, const Tensor& w, const Tensor* b,
                                      const WindowCall& windows, std::int64_t groups);
/// These are for one group, or for what the kernels take as depthwise.
[[nodiscard]] Tensor plain_conv2d(const Tensor& x, const Tensor& w, const Tensor* b,
                                  const WindowCall& windows);
[[nodiscard]] Tensor plain_conv_transpose2d(const Tensor& x, const Tensor& w,
                                            const WindowCall& windows);

[[nodiscard]] Tensor max_pool2d(const Tensor& x, const WindowCall& windows);
[[nodiscard]] Tensor avg_pool2d(const Tensor& x, const WindowCall& windows);

}  // namespace spiraltorch::ops
