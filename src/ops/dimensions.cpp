#include "spiraltorch/tensor/dimensions.hpp"

#include <utility>

#include "spiraltorch/ops/axes.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/device_mask.hpp"
#include "tensor/same_count.hpp"

namespace spiraltorch::detail {
namespace {

// Whether nobody else has seen the tensor, so that it may change in place.
bool is_unseen(const Tensor& x) {
  return x.impl().use_count() == 1 && x.impl()->sink == nullptr && !x.impl()->grad;
}

}  // namespace

Tensor relabelled(Tensor x, const Sizes& sizes) {
  if (!x.defined() || (sizes == x.sizes() && !is_flat_column(x))) return x;
  check_same_count(x.size(), sizes);
  const bool has_shape = sizes.matrix() == x.shape();
  if (is_unseen(x) && has_shape) {
    x.impl()->resize(sizes);
    return x;
  }

  const Mark mark = mark_with_sizes(x, sizes);
  if (!is_unseen(x) || (!x.is_leaf() && !relabel_result(x))) {
    if (is_recorded({&x})) return ops::reshape(x, sizes);
    x = x.detach();
  }
  x.impl()->resize(sizes);
  return marked(std::move(x), mark);
}

Tensor flat_column(Tensor x) {
  if (!x.defined() || is_flat_column(x)) return x;
  const Mark mark = mark_of(x);
  if (x.sizes() == Sizes{x.size(), 1} && !is_unseen(x)) x = with_ndim(std::move(x), 1);
  const Sizes column{x.size(), 1};
  x = relabelled(std::move(x), column);
  x.impl()->is_flat_column = true;
  return marked(std::move(x), mark);
}

Tensor flags_of(const Mask& mask) {
  const std::optional<Tensor> flags = gpu_flags(mask);
  return flags ? flags->detach() : mask.to_tensor();
}

}  // namespace spiraltorch::detail
