#include "spiraltorch/nn/conv1d.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "nn/init.hpp"
#include "ops/attention_parts.hpp"
#include "ops/cached_uploads.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/images.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/kv_cache.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::nn {

Conv1d::Conv1d(std::int64_t in_channels, std::int64_t out_channels, std::int64_t kernel_size,
               Conv1dOptions options)
    : in_channels_(in_channels),
      out_channels_(out_channels),
      kernel_size_(kernel_size),
      options_(options) {
  check_size("Conv1d", "kernel_size", kernel_size);
  register_module("filters", Conv2d(in_channels, out_channels, {1, kernel_size},
                                    {.stride = {1, options.stride},
                                     .padding = {0, options.padding},
                                     .same_padding = options.same_padding,
                                     .dilation = {1, options.dilation},
                                     .groups = options.groups,
                                     .bias = options.bias}));
  need_modules();
}

Tensor Conv1d::forward(const Tensor& input) {
  check_not_moved_from();
  require(KVCache::active() == nullptr, Errc::invalid_value, "Conv1d",
          "it needs the neighbouring tokens, which a KVCache does not hold");
  if (input.ndim() > 3 || input.cols() != in_channels_) {
    fail(Errc::shape_mismatch, "Conv1d",
         text("input: got ", to_text(input.sizes()), ", expected (B, T, ", in_channels_,
              "). The channels come last: convert PyTorch's input with x.transpose(1, 2)"));
  }
  if (input.ndim() < 3) return of_packed_rows(input);
  if (detail::surrounding_sequences() != nullptr) (void)Sequences::of("Conv1d", input);  // a check
  return of_batch(input);
}

Tensor Conv1d::of_batch(const Tensor& batch) const {
  const std::int64_t length = batch.sizes()[1];
  const std::int64_t least = options_.same_padding ? 1 : reach() + 1 - 2 * options_.padding;
  if (length < least || length == 0) {
    fail(Errc::shape_mismatch, "Conv1d",
         text("input: got ", to_text(batch.sizes()), ", expected sequences of at least ",
              std::max<std::int64_t>(least, 1), " tokens. The order is (batch, time, channels)"));
  }
  const Tensor images = detail::viewed(batch, batch.sizes().replaced(1, 1, {1}));
  Tensor out = (*get_submodule("filters"))(images);
  require(out.ndim() == 4 && out.sizes()[1] == 1, Errc::shape_mismatch, "Conv1d",
          "its part was replaced by another kind of layer");
  const Sizes sizes = out.sizes().replaced(1, 2, {});
  return detail::relabelled(std::move(out), sizes);
}

Tensor Conv1d::of_packed_rows(const Tensor& input) const {
  const Sequences sequences = Sequences::of("Conv1d", input);
  require(options_.same_padding || (options_.stride == 1 && 2 * options_.padding == reach()),
          Errc::invalid_value, "Conv1d",
          "packed rows must keep their lengths: pass padding='same', or give it (B, T, C)");

  // Join the sequences into one, with enough zeros between them that no window has two.
  std::vector<std::int64_t> places;
  std::int64_t next = 0;
  for (const std::int64_t length : sequences.lengths()) {
    for (std::int64_t i = 0; i < length; ++i) places.push_back(next++);
    next += (reach() + 1) / 2;
  }
  const IndexTensor rows = detail::constant_indices(places, input.device());
  const Tensor zeros(next, in_channels_, {.requires_grad = false, .device = input.device()});
  const Tensor joined = ops::index_add(zeros, rows, detail::folded(input));

  const Tensor out = of_batch(detail::viewed(joined, Sizes{1, next, in_channels_}));
  return detail::unfolded(ops::index_select(detail::folded(out), rows), input.sizes());
}

std::string Conv1d::repr() const {
  const Conv1dOptions& o = options_;
  return text("Conv1d(", in_channels_, ", ", out_channels_, ", ", kernel_size_,
              o.stride == 1 ? "" : text(", stride=", o.stride),
              o.padding == 0 ? "" : text(", padding=", o.padding),
              o.same_padding ? ", padding='same'" : "",
              o.dilation == 1 ? "" : text(", dilation=", o.dilation),
              o.groups == 1 ? "" : text(", groups=", o.groups), o.bias ? "" : ", bias=False", ")");
}

}  // namespace spiraltorch::nn
