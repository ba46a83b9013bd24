// Convolves groups of channels apart, so that no group's values reach another, not even as NaN.
#include <algorithm>
#include <utility>
#include <vector>

#include "ops/images.hpp"
#include "spiraltorch/ops/axes.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::ops {
namespace {

bool is_depthwise_on_cpu(const Tensor& x, const Tensor& w, const WindowCall& windows,
                         std::int64_t groups) {
  return groups > 1 && groups == windows.channels && groups == w.cols() && x.device().is_cpu() &&
         w.device().is_cpu();
}

// Views images that are rows with a row for each pixel.
Tensor pixel_rows(const Tensor& x, std::int64_t channels) {
  return detail::viewed(x, Shape{x.size() / channels, channels});
}

Tensor joined_pixels(Tensor pixels, std::int64_t images) {
  const Sizes sizes{images, pixels.size() / images};
  return detail::relabelled(std::move(pixels), sizes);
}

// Calls convolve(images, weight, group) for the channels of each group, and joins the results.
template <class Convolve>
Tensor by_groups(const Tensor& x, std::int64_t channels, const Tensor& w, std::int64_t groups,
                 std::int64_t result_channels, const Convolve& convolve) {
  const std::vector<Tensor> inputs = chunk(pixel_rows(x, channels), groups, 1);
  const std::vector<Tensor> weights = chunk(w, groups, 1);
  std::vector<Tensor> results;
  for (std::size_t i = 0; i < inputs.size(); ++i) {
    const Tensor images = detail::viewed(inputs[i], Shape{x.rows(), x.cols() / groups});
    results.push_back(pixel_rows(convolve(images, weights[i], i), result_channels / groups));
  }
  return joined_pixels(cat(results, 1), x.rows());
}

// A GPU needs fewer launches for one batched product of all groups' windows.
Tensor by_batched_product(const Tensor& x, const Tensor& w, const Tensor* b, const WindowCall& c,
                          std::int64_t groups) {
  const auto padding_after = [](const WindowAxis& a) {
    return (a.windows - 1) * a.stride + (a.taps - 1) * a.dilation + 1 - a.size - a.padding;
  };
  const Tensor padded =
      pad(detail::viewed(x, Sizes{x.rows(), c.height, c.width, c.channels}),
          {0, 0, c.padding_x, std::max<std::int64_t>(padding_after(c.across()), 0), c.padding_y,
           std::max<std::int64_t>(padding_after(c.down()), 0)});

  const Sizes apart = detail::Region::of(padded.sizes()).strides;
  const std::int64_t channels = c.channels / groups;
  std::vector<Tensor> taps;
  for (std::int64_t tap = 0; tap < c.taps_y * c.taps_x; ++tap) {
    const detail::Region region{
        {groups, x.rows(), c.out_height, c.out_width, channels},
        {channels, apart[0], c.stride_y * apart[1], c.stride_x * apart[2], 1},
        tap / c.taps_x * c.dilation_y * apart[1] + tap % c.taps_x * c.dilation_x * apart[2]};
    taps.push_back(detail::selected(padded, region));
  }

  const Tensor windows =
      detail::relabelled(cat(taps, -1), {groups, x.rows() * c.out_height * c.out_width, w.rows()});
  const Tensor filters =
      transpose(detail::viewed(w, Sizes{w.rows(), groups, w.cols() / groups}), 0, 1);
  Tensor out =
      detail::relabelled(transpose(matmul(windows, filters), 0, 1), {windows.sizes()[1], w.cols()});
  if (b != nullptr) out = out + *b;
  return joined_pixels(c.relu ? relu(out) : std::move(out), x.rows());
}

}  // namespace

Tensor conv2d(const Tensor& x, const Tensor& w, const Tensor* b, const WindowCall& windows,
              std::int64_t groups) {
  WindowCall call = windows;
  call.is_depthwise = is_depthwise_on_cpu(x, w, windows, groups);
  if (groups == 1 || call.is_depthwise || x.rows() == 0) return plain_conv2d(x, w, b, call);
  if (!w.device().is_cpu()) return by_batched_product(x, w, b, windows, groups);

  call.channels /= groups;
  const std::vector<Tensor> biases = b != nullptr ? chunk(*b, groups, 1) : std::vector<Tensor>();
  return by_groups(x, windows.channels, w, groups, w.cols(),
                   [&](const Tensor& images, const Tensor& weight, std::size_t group) {
                     return plain_conv2d(images, weight, b != nullptr ? &biases[group] : b, call);
                   });
}

Tensor conv_transpose2d(const Tensor& x, const Tensor& w, const Tensor* b,
                        const WindowCall& windows, std::int64_t groups) {
  WindowCall call = windows;
  call.is_depthwise = is_depthwise_on_cpu(x, w, windows, groups);
  const bool is_plain = groups == 1 || call.is_depthwise || x.rows() == 0;
  if (!is_plain) call.channels /= groups;
  const auto convolve = [&](const Tensor& images, const Tensor& weight, std::size_t /*group*/) {
    return plain_conv_transpose2d(images, weight, call);
  };
  Tensor out =
      is_plain ? convolve(x, w, 0) : by_groups(x, w.cols(), w, groups, windows.channels, convolve);
  if (b == nullptr || x.rows() == 0) return out;
  return joined_pixels(pixel_rows(out, windows.channels) + *b, x.rows());
}

}  // namespace spiraltorch::ops
