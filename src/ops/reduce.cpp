#include "spiraltorch/ops/reduce.hpp"

#include "ops/launch.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/region.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::ops {
namespace {

Shape reduced_shape(Shape shape, Axis axis) {
  if (axis == Axis::all) return {1, 1};
  return axis == Axis::rows ? Shape{1, shape.cols} : Shape{shape.rows, 1};
}

Tensor run_reduce(OpId op, const Tensor& x, Axis axis, std::initializer_list<double> scalars = {}) {
  if (axis != Axis::all) detail::check_matrices(op_info(op).name, x);
  return run_new(op, reduced_shape(x.shape(), axis), x.device(), {operand_of(x)}, scalars,
                 {static_cast<std::int64_t>(axis)});
}

// A reduced gradient repeated to the shape before the reduction.
Tensor spread(const Tensor& gradient, Shape shape) {
  return detail::copy_of_region(gradient,
                                detail::Region::of(gradient.sizes()).expanded(Sizes(shape)));
}

Tensor extremum(OpId op, const Tensor& x, Axis axis) {
  Tensor out = run_reduce(op, x, axis);
  if (!is_recorded({&x})) return out;
  return record(out, op_info(op).name, {x}, {x, out}, [axis](const BackwardContext& c) {
    return Gradients{
        run_new(OpId::extremum_grad, c.saved[0].shape(), c.gradient.device(),
                {operand_of(c.saved[0]), operand_of(c.saved[1]), operand_of(c.gradient)}, {},
                {static_cast<std::int64_t>(axis)})};
  });
}

Tensor shared_extremum(const char* name, OpId op, const Tensor& x, Axis axis) {
  Tensor out = run_reduce(op, x, axis);
  if (!is_recorded({&x})) return out;
  return record(out, name, {x}, {x, out}, [op, axis](const BackwardContext& c) {
    // The slope of maximum(a, b) by a is ½ where they are equal, and 0 where a is smaller.
    const Shape shape = c.saved[0].shape();
    const std::size_t smaller = op == OpId::max ? 0 : 1;
    const Tensor ties =
        run_new(OpId::maximum_slope, shape, c.gradient.device(),
                {operand_of(c.saved[smaller], shape), operand_of(c.saved[1 - smaller], shape)});
    return Gradients{ties / run_reduce(OpId::sum, ties, axis) * c.gradient.detach()};
  });
}

Tensor row_softmax(OpId op, OpId gradient_op, const Tensor& x) {
  Tensor out = run_like(op, x);
  out.impl()->resize(x.sizes());
  if (!is_recorded({&x})) return out;
  return record(out, op_info(op).name, {x}, {out}, [gradient_op](const BackwardContext& c) {
    return Gradients{run_like(gradient_op, c.saved[0], c.gradient)};
  });
}

// One number from a one-element result operand of any type.
template <class T>
T read_scalar(OpId op, std::initializer_list<KernelOperand> in, ElementType type, DeviceId device,
              std::initializer_list<double> scalars = {},
              std::initializer_list<std::int64_t> ints = {}) {
  const auto buffer = Buffer::allocate(device, sizeof(T));
  run(op, in, operand(*buffer, {1, 1}, type), scalars, ints);
  T value{};
  download(*buffer, 0, &value, sizeof value);
  return value;
}

}  // namespace

Tensor sum(const Tensor& x, Axis axis) {
  const Shape shape = x.shape();
  return record(run_reduce(OpId::sum, x, axis), "sum", {x}, {},
                [shape](const BackwardContext& c) { return Gradients{spread(c.gradient, shape)}; });
}

Tensor mean(const Tensor& x, Axis axis) {
  const Shape shape = x.shape();
  const auto count = static_cast<double>(axis == Axis::all    ? shape.size()
                                         : axis == Axis::rows ? shape.rows
                                                              : shape.cols);
  const bool at_once = x.device().is_cpu() && count > 0;  // the sum may be beyond float32
  Tensor out =
      at_once ? run_reduce(OpId::sum, x, axis, {count}) : run_reduce(OpId::sum, x, axis) / count;
  return record(std::move(out), "mean", {x}, {}, [shape, count](const BackwardContext& c) {
    return Gradients{spread(c.gradient.detach() / count, shape)};
  });
}

Tensor max(const Tensor& x, Axis axis) { return extremum(OpId::max, x, axis); }
Tensor min(const Tensor& x, Axis axis) { return extremum(OpId::min, x, axis); }
Tensor amax(const Tensor& x, Axis axis) { return shared_extremum("amax", OpId::max, x, axis); }
Tensor amin(const Tensor& x, Axis axis) { return shared_extremum("amin", OpId::min, x, axis); }

Tensor norm(const Tensor& x, Axis axis) {
  Tensor out = run_reduce(OpId::norm, x, axis);
  if (!is_recorded({&x})) return out;
  return record(out, "norm", {x}, {x, out}, [](const BackwardContext& c) {
    const Tensor& input = c.saved[0];
    return Gradients{run_new(OpId::norm_grad, input.shape(), input.device(),
                             {operand_of(input), operand_of(c.saved[1], input.shape()),
                              operand_of(c.gradient, input.shape())})};
  });
}

Tensor softmax(const Tensor& x) {
  return detail::marked(row_softmax(OpId::softmax, OpId::softmax_grad, x),
                        {detail::Content::softmax});
}
Tensor log_softmax(const Tensor& x) {
  return row_softmax(OpId::log_softmax, OpId::log_softmax_grad, x);
}

Tensor weighted_sum(const Tensor& x, List<double> weights) {
  detail::check_matrices("weighted_sum", x);
  if (!std::cmp_equal(weights.size(), x.rows())) {
    fail(Errc::length_mismatch, "weighted_sum",
         text("weights: got ", weights.size(), ", expected ", x.rows()));
  }
  require(!is_recorded({&x}), Errc::unsupported, "weighted_sum",
          "operand: got a tracked tensor, expected a constant: not differentiable");
  Tensor out = Tensor::empty(1, x.cols(), x.device());
  const KernelOperand in = operand_of(x);
  const KernelOperand result = operand_of(out);
  launch(OpId::weighted_sum, {.in = {&in, 1}, .out = {&result, 1}, .scalars = weights, .ints = {}});
  return out;
}

double squared_norm(const Tensor& x) {
  return read_scalar<double>(OpId::squared_norm, {operand_of(x)}, ElementType::f64, x.device());
}

bool allclose(const Tensor& a, const Tensor& b, double rtol, double atol, bool equal_nan) {
  if (const auto gpu = detail::gpu_to_follow("allclose", {&a, &b})) {
    return allclose(a.to(*gpu), b.to(*gpu), rtol, atol, equal_nan);
  }
  detail::check_same_sizes("allclose", "other", b.sizes(), a.sizes());
  return read_scalar<std::int32_t>(OpId::all_close, {operand_of(a), operand_of(b)},
                                   ElementType::i32, a.device(), {rtol, atol},
                                   {equal_nan ? 1 : 0}) != 0;
}

std::int64_t first_non_finite(const Tensor& x, bool nan_only) {
  return read_scalar<std::int64_t>(OpId::first_non_finite, {operand_of(x)}, ElementType::i64,
                                   x.device(), {}, {nan_only ? 1 : 0});
}

}  // namespace spiraltorch::ops
