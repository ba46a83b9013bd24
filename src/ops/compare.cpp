#include "spiraltorch/ops/compare.hpp"

#include <utility>
#include <vector>

#include "ops/broadcast.hpp"
#include "ops/host_pairs.hpp"
#include "ops/launch.hpp"
#include "ops/selection.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/creation.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/ops/rank.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "tensor/device_mask.hpp"
#include "tensor/index_ranges.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::ops {
namespace {

// A loss may hold an error that only a read of its value on the host raises.
bool may_explain_nan(const Tensor& x) { return x.impl()->storage->explain != nullptr; }

Mask compared(std::string_view op, const Tensor& a, const Tensor& b, Relation relation) {
  if (const auto gpu = detail::gpu_to_follow(op, {&a, &b})) {
    return compared(op, a.to(*gpu), b.to(*gpu), relation);
  }
  if (has_axes(a, b)) {
    const Broadcast plan(op, {a.sizes(), b.sizes()});
    const Mask found = compared(op, plan.matrix(a), plan.matrix(b), relation);
    return detail::relabelled(found, plan.sizes());
  }
  const Shape shape = broadcast_shape(op, a.shape(), b.shape());
  const Sizes sizes = sizes_beside(shape, a, b);
  const bool is_on_gpu =
      !a.device().is_cpu() && shape.size() > 0 && !may_explain_nan(a) && !may_explain_nan(b);
  return detail::relabelled(
      (is_on_gpu ? detail::compare_on_gpu : compare_on_host)(a, b, shape, relation), sizes);
}

// Returns x where `chosen` is 1, and 0 elsewhere, even where x is not finite. The kernel of ReLU's
// gradient computes exactly this.
Tensor kept(const Tensor& chosen, const Tensor& x, Shape shape) {
  return run_new(OpId::relu_grad, shape, x.device(),
                 {operand_of(chosen, shape), operand_of(x, shape)});
}

Tensor selected_columns(const Tensor& x, const IndexTensor& cols) {
  return transpose(index_select(transpose(x), cols));
}

// Places the n values at the mask's n true positions, and 0 elsewhere.
Tensor scattered(const Mask& mask, const Tensor& values) {
  const IndexTensor positions = true_positions(mask, values.device());
  const Tensor none = zeros({mask.size(), 1}, values.device());
  const Tensor column = reshape(values, values.size(), 1);
  return reshape(index_add(none, positions, column), mask.sizes());
}

}  // namespace

IndexTensor true_positions(const Mask& mask, DeviceId device) {
  const std::optional<Tensor> flags = detail::gpu_flags(mask);
  if (!flags || flags->device() != device) return mask.positions(device);
  const Tensor row = detail::viewed(*flags, Shape{1, mask.size()});
  IndexTensor found = compact_range(row, 1.0, 1.0).indices;
  detail::set_known_range(found, detail::IndexRange{0, mask.size() - 1});
  return found;
}

Mask less(const Tensor& a, const Tensor& b) { return compared("less", a, b, Relation::less); }
Mask less_equal(const Tensor& a, const Tensor& b) {
  return compared("less_equal", a, b, Relation::less_equal);
}
Mask greater(const Tensor& a, const Tensor& b) {
  return compared("greater", a, b, Relation::greater);
}
Mask greater_equal(const Tensor& a, const Tensor& b) {
  return compared("greater_equal", a, b, Relation::greater_equal);
}
Mask equal(const Tensor& a, const Tensor& b) { return compared("equal", a, b, Relation::equal); }
Mask not_equal(const Tensor& a, const Tensor& b) {
  return compared("not_equal", a, b, Relation::not_equal);
}

Mask any_along(const Mask& mask, Axis axis) { return sum(detail::flags_of(mask), axis) > 0; }

Mask all_along(const Mask& mask, Axis axis) { return ~any_along(~mask, axis); }

Tensor where(const Mask& mask, const Tensor& a, const Tensor& b) {
  if (has_axes(mask, a, b)) return broadcast("where", where, mask, a, b);
  if (const auto gpu = detail::gpu_to_follow("where", {&a, &b})) {
    return where(mask, a.to(*gpu), b.to(*gpu));
  }
  const Shape shape =
      broadcast_shape("where", mask.shape(), broadcast_shape("where", a.shape(), b.shape()));
  const Tensor yes = detail::flags_on(mask, a.device());
  Tensor out = detail::empty_tensor(sizes_beside(shape, mask, a, b), a.device());
  if (out.size() > 0) {
    run(OpId::where, {operand_of(yes, shape), operand_of(a, shape), operand_of(b, shape)},
        operand_of(out));
  }
  if (!is_recorded({&a, &b})) return out;

  const Tensor no = is_recorded({&b}) ? detail::flags_on(~mask, a.device()) : yes;
  return record(std::move(out), "where", {a, b}, {yes, no},
                [sa = a.shape(), sb = b.shape(), shape](const BackwardContext& c) {
                  Gradients parts(2);
                  const auto part = [&](std::size_t i, Shape to) {
                    if (!c.needed[i]) return;
                    parts[i] = sum_to_shape(kept(c.saved[i], c.gradient, shape), to);
                  };
                  part(0, sa);
                  part(1, sb);
                  return parts;
                });
}

Tensor masked_fill(const Tensor& x, const Mask& mask, const Tensor& value) {
  if (broadcast_sizes("masked_fill", x.sizes(), mask.sizes()) != x.sizes() || value.size() != 1) {
    fail(Errc::shape_mismatch, "masked_fill",
         text("got a mask of ", to_text(mask.sizes()), " and a value of ", to_text(value.sizes()),
              ", expected a mask that broadcasts to ", to_text(x.sizes()), " and one number"));
  }
  return where(mask, detail::viewed(value, Sizes()), x);
}

Tensor masked_fill(const Tensor& x, const Mask& mask, double value) {
  return masked_fill(x, mask, detail::beside(x, value));
}

Tensor take(const Tensor& x, const IndexTensor& positions) {
  return reshape(index_select(reshape(x, x.size(), 1), positions), 1, positions.size());
}

Tensor masked_select(const Tensor& x, const Mask& mask) {
  const IndexTensor found = true_positions(mask, x.device());
  if (x.ndim() <= 2 && mask.shape() == Shape{x.rows(), 1}) return index_select(x, found);
  if (x.ndim() <= 2 && mask.shape() == Shape{1, x.cols()}) return selected_columns(x, found);
  detail::check_same_sizes("masked_select", "mask", mask.sizes(), x.sizes());
  return take(x, found);
}

void masked_assign(Tensor& x, const Mask& mask, const Tensor& value) {
  if (detail::gpu_to_follow("masked_assign", {&x, &value})) {
    return masked_assign(x, mask, value.to(x.device()));
  }
  detail::check_same_sizes("masked_assign", "mask", mask.sizes(), x.sizes());
  const std::int64_t count = mask.count();
  if (value.size() != 1 && (value.size() != count || (value.rows() != 1 && value.cols() != 1))) {
    fail(Errc::shape_mismatch, "masked_assign",
         text("value: got ", to_text(value.sizes()), ", expected one number or (1, ", count, ")"));
  }
  if (count == 0) return;
  const Mask own = detail::relabelled(mask, x.sizes());
  x.copy_(value.size() == 1 ? masked_fill(x, own, value) : where(own, scattered(own, value), x));
}

}  // namespace spiraltorch::ops

namespace spiraltorch {

Tensor detail::beside(const Tensor& x, double value) {
  return ops::full(Sizes(), value, {.device = x.device()});
}

Mask detail::combine_broadcasting(std::string_view op, const Mask& a, const Mask& b,
                                  Mask (Mask::*combine)(const Mask&) const) {
  const Sizes sizes = broadcast_sizes(op, a.sizes(), b.sizes());
  const auto whole = [&sizes](const Mask& x) {
    return x.sizes() == sizes ? x : ops::expand(x, sizes);
  };
  return (whole(a).*combine)(whole(b));
}

}  // namespace spiraltorch
