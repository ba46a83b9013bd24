#include "spiraltorch/tensor/dimensions.hpp"

#include <utility>

#include "ops/launch.hpp"
#include "ops/range.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/device_mask.hpp"

namespace spiraltorch::detail {
namespace {

Mark mark_in_shape(const Tensor& x, Shape shape, int ndim) {
  return shape == x.shape() || ndim == kFlatColumn || is_flat_column(x) ? mark_of(x) : Mark{};
}

}  // namespace

Tensor relabelled(Tensor x, Shape shape, int ndim) {
  const bool has_shape = shape == x.shape();
  if (!x.defined() || (has_shape && ndim == stored_ndim(x))) return x;

  // A result that nobody else has seen changes in place.
  const TensorImpl& given = *x.impl();
  const bool is_new = x.impl().use_count() == 1 && given.sink == nullptr && !given.grad;
  if (is_new && has_shape) {
    x.impl()->ndim = static_cast<std::uint8_t>(ndim);
    return x;
  }
  const Mark mark = mark_in_shape(x, shape, ndim);
  if (!is_new || (given.node != nullptr && !relabel_result(x, shape))) {
    if (is_recorded({&x})) return reshaped_copy(x, shape, ndim);
    x = x.detach();
  }
  x.impl()->shape = shape;
  x.impl()->ndim = static_cast<std::uint8_t>(ndim);
  return marked(std::move(x), mark);
}

Tensor reshaped_copy(const Tensor& x, Shape sides, int ndim) {
  Tensor out = ops::reshape(x, sides.rows, sides.cols);
  out.impl()->ndim = static_cast<std::uint8_t>(ndim);
  const Mark mark = mark_in_shape(x, out.shape(), ndim);
  return marked(std::move(out), mark);
}

IndexTensor reshaped_copy(const IndexTensor& x, Shape sides, int ndim) {
  return relabelled(x, ops::inferred_shape(x.size(), sides), ndim);
}

Mask reshaped_copy(const Mask& x, Shape sides, int ndim) {
  return relabelled(x, ops::inferred_shape(x.size(), sides), ndim);
}

Tensor flags_of(const Mask& mask) {
  const std::optional<Tensor> flags = gpu_flags(mask);
  return flags ? flags->detach() : mask.to_tensor();
}

Mask broadcast_beside(const Mask& mask, const Mask& other) {
  const Shape shape = broadcast_shape("Mask", mask.shape(), other.shape());
  if (shape == mask.shape()) return mask;
  const Tensor flags = flags_of(mask);
  return ops::greater(flags, ops::zeros(shape, flags.device()));
}

}  // namespace spiraltorch::detail
