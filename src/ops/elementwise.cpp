#include "spiraltorch/ops/elementwise.hpp"

#include <cmath>
#include <limits>

#include "base/checks.hpp"
#include "ops/broadcast.hpp"
#include "ops/launch.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::ops {
namespace {

// The operands are defined, on one device, and have at most two axes.
Tensor run_binary(OpId op, const Tensor& a, const Tensor& b) {
  const Shape shape = broadcast_shape(op_info(op).name, a.shape(), b.shape());
  Tensor out = run_new(op, shape, a.device(), {operand_of(a, shape), operand_of(b, shape)});
  out.impl()->sizes = sizes_beside(shape, a, b);
  return out;
}

Tensor run_unary(OpId op, const Tensor& x, std::initializer_list<double> scalars = {}) {
  Tensor out = run_like(op, x, scalars);
  out.impl()->sizes = x.sizes();
  return out;
}

// y = op(x) with gradient f(context), where the context holds the saved x or y.
enum class Keep : std::uint8_t { input, result };
Tensor unary(OpId op, const Tensor& x, Keep keep, Tensor (*gradient)(const BackwardContext&)) {
  Tensor out = run_unary(op, x);
  if (!is_recorded({&x})) return out;
  const Tensor saved = keep == Keep::input ? x : out;
  return record(std::move(out), op_info(op).name, {x}, {saved},
                [gradient](const BackwardContext& c) { return Gradients{gradient(c)}; });
}

// The gradient that a kernel computes from the saved tensor and the incoming gradient.
template <OpId op>
Tensor by_kernel(const BackwardContext& c) {
  return run_like(op, c.saved[0], c.gradient);
}

// The maximum or the minimum. An operand that was not chosen gets 0, even of an infinite gradient.
Tensor extremum(OpId op, const Tensor& a, const Tensor& b) {
  if (const auto gpu = detail::gpu_to_follow(op_info(op).name, {&a, &b})) {
    return extremum(op, a.to(*gpu), b.to(*gpu));
  }
  return record(run_binary(op, a, b), op_info(op).name, {a, b}, {a, b},
                [op](const BackwardContext& c) {
                  Gradients out(2);
                  for (std::size_t i = 0; i < 2; ++i) {
                    if (!c.needed[i]) continue;
                    const std::size_t larger = op == OpId::maximum ? i : 1 - i;
                    const Tensor share =
                        run_binary(OpId::maximum_slope, c.saved[larger], c.saved[1 - larger]);
                    const Tensor passed = run_like(OpId::relu_grad, share, mul(c.gradient, share));
                    out[i] = sum_to_shape(passed, c.saved[i].shape());
                  }
                  return out;
                });
}

Tensor step_function(OpId op, const Tensor& x) {
  return record(run_unary(op, x), op_info(op).name, {x}, {}, [](const BackwardContext& c) {
    return Gradients{zeros(c.gradient.shape(), c.gradient.device())};
  });
}

}  // namespace

Tensor zeros(Shape shape, DeviceId device) { return run_new(OpId::fill, shape, device, {}, {0.0}); }

Tensor sum_to_shape(const Tensor& gradient, Shape shape) {
  Tensor out = gradient;
  if (shape.rows == 1 && out.rows() != 1) out = sum(out, Axis::rows);
  if (shape.cols == 1 && out.cols() != 1) out = sum(out, Axis::cols);
  return out;
}

Tensor add(const Tensor& a, const Tensor& b) {
  if (has_axes(a, b)) return broadcast("add", add, a, b);
  if (const auto gpu = detail::gpu_to_follow("add", {&a, &b})) {
    return add(a.to(*gpu), b.to(*gpu));
  }
  const Shape sa = a.shape();
  const Shape sb = b.shape();
  return record(run_binary(OpId::add, a, b), "add", {a, b}, {}, [sa, sb](const BackwardContext& c) {
    Gradients out(2);
    if (c.needed[0]) out[0] = sum_to_shape(c.gradient, sa);
    if (c.needed[1]) out[1] = sum_to_shape(c.gradient, sb);
    return out;
  });
}

Tensor sub(const Tensor& a, const Tensor& b) {
  if (has_axes(a, b)) return broadcast("sub", sub, a, b);
  if (const auto gpu = detail::gpu_to_follow("sub", {&a, &b})) {
    return sub(a.to(*gpu), b.to(*gpu));
  }
  const Shape sa = a.shape();
  const Shape sb = b.shape();
  return record(run_binary(OpId::sub, a, b), "sub", {a, b}, {}, [sa, sb](const BackwardContext& c) {
    Gradients out(2);
    if (c.needed[0]) out[0] = sum_to_shape(c.gradient, sa);
    if (c.needed[1]) out[1] = sum_to_shape(neg(c.gradient), sb);
    return out;
  });
}

// Each factor is needed for the other's gradient alone.
Tensor mul(const Tensor& a, const Tensor& b) {
  if (has_axes(a, b)) return broadcast("mul", mul, a, b);
  if (const auto gpu = detail::gpu_to_follow("mul", {&a, &b})) {
    return mul(a.to(*gpu), b.to(*gpu));
  }
  Tensor result = run_binary(OpId::mul, a, b);
  if (!is_recorded({&a, &b})) return result;
  std::vector<Tensor> saved;
  if (is_recorded({&a})) saved.push_back(b);
  if (is_recorded({&b})) saved.push_back(a);
  return record(std::move(result), "mul", {a, b}, saved,
                [sa = a.shape(), sb = b.shape()](const BackwardContext& c) {
                  Gradients out(2);
                  if (c.needed[0]) out[0] = sum_to_shape(mul(c.gradient, c.saved.front()), sa);
                  if (c.needed[1]) out[1] = sum_to_shape(mul(c.gradient, c.saved.back()), sb);
                  return out;
                });
}

Tensor div(const Tensor& a, const Tensor& b) {
  if (has_axes(a, b)) return broadcast("div", div, a, b);
  if (const auto gpu = detail::gpu_to_follow("div", {&a, &b})) {
    return div(a.to(*gpu), b.to(*gpu));
  }
  return record(run_binary(OpId::div, a, b), "div", {a, b}, {a, b}, [](const BackwardContext& c) {
    const Tensor& x = c.saved[0];
    const Tensor& y = c.saved[1];
    Gradients out(2);
    const Tensor by_x = div(c.gradient, y);
    if (c.needed[0]) out[0] = sum_to_shape(by_x, x.shape());
    if (c.needed[1]) out[1] = sum_to_shape(neg(mul(by_x, div(x, y))), y.shape());
    return out;
  });
}

Tensor scale(const Tensor& x, double value) {
  detail::check_devices("mul", {&x});
  const Tensor factor = Tensor::full(1, 1, value, {.requires_grad = false, .device = x.device()});
  Tensor out =
      run_new(OpId::mul, x.shape(), x.device(), {operand_of(x), operand_of(factor, x.shape())});
  out.impl()->sizes = x.sizes();
  return record(std::move(out), "scale", {x}, {},
                [value](const BackwardContext& c) { return Gradients{scale(c.gradient, value)}; });
}

Tensor neg(const Tensor& x) {
  return record(run_unary(OpId::neg, x), "neg", {x}, {},
                [](const BackwardContext& c) { return Gradients{neg(c.gradient)}; });
}

Tensor pow(const Tensor& x, double exponent) {
  return record(
      run_unary(OpId::pow_scalar, x, {exponent}), "pow", {x}, {x},
      [exponent](const BackwardContext& c) {
        return Gradients{run_like(OpId::pow_scalar_grad, c.saved[0], c.gradient, {exponent})};
      });
}

Tensor pow(const Tensor& x, const Tensor& exponent) {
  const Tensor value = pow(x, exponent.item());
  if (!is_recorded({&exponent})) return value;
  const Tensor base = x.detach();
  const Tensor zero = detail::beside(x, 0.0);
  const Tensor slope = where(equal(base, zero), zero, mul(value.detach(), log(base)));
  return record(value.detach().clone(), "pow", {value, exponent}, {slope},
                [](const BackwardContext& c) {
                  Gradients out(2);
                  if (c.needed[0]) out[0] = c.gradient;
                  if (c.needed[1]) out[1] = mul(c.gradient, c.saved[0]).sum();
                  return out;
                });
}

Tensor exp(const Tensor& x) {
  return unary(OpId::exp, x, Keep::result,
               [](const BackwardContext& c) { return mul(c.gradient, c.saved[0]); });
}

Tensor log(const Tensor& x) {
  return unary(OpId::log, x, Keep::input,
               [](const BackwardContext& c) { return div(c.gradient, c.saved[0]); });
}

Tensor sin(const Tensor& x) {
  return unary(OpId::sin, x, Keep::input,
               [](const BackwardContext& c) { return mul(c.gradient, cos(c.saved[0])); });
}

Tensor cos(const Tensor& x) {
  return unary(OpId::cos, x, Keep::input,
               [](const BackwardContext& c) { return neg(mul(c.gradient, sin(c.saved[0]))); });
}

Tensor tanh(const Tensor& x) {
  return unary(OpId::tanh, x, Keep::result, by_kernel<OpId::tanh_grad>);
}

Tensor sigmoid(const Tensor& x) {
  return unary(OpId::sigmoid, x, Keep::result, by_kernel<OpId::sigmoid_grad>);
}

Tensor relu(const Tensor& x) {
  return unary(OpId::relu, x, Keep::input, by_kernel<OpId::relu_grad>);
}

Tensor gelu(const Tensor& x) {
  return unary(OpId::gelu, x, Keep::input, by_kernel<OpId::gelu_grad>);
}

Tensor gelu_tanh(const Tensor& x) {
  return unary(OpId::gelu_tanh, x, Keep::input, by_kernel<OpId::gelu_tanh_grad>);
}

Tensor silu(const Tensor& x) {
  return unary(OpId::silu, x, Keep::input, by_kernel<OpId::silu_grad>);
}

Tensor sqrt(const Tensor& x) {
  return unary(OpId::sqrt, x, Keep::result,
               [](const BackwardContext& c) { return div(scale(c.gradient, 0.5), c.saved[0]); });
}

Tensor abs(const Tensor& x) { return unary(OpId::abs, x, Keep::input, by_kernel<OpId::abs_grad>); }

Tensor clamp(const Tensor& x, std::optional<double> min, std::optional<double> max) {
  require(min || max, Errc::invalid_value, "clamp", "min or max is required");
  // Bounds act on float32 numbers: rounded once, so that forward and gradient agree.
  const double lo = min ? static_cast<float>(*min) : -std::numeric_limits<double>::infinity();
  const double hi = max ? static_cast<float>(*max) : std::numeric_limits<double>::infinity();
  if (!(lo <= hi)) {
    fail(Errc::invalid_value, "clamp",
         text("bounds: got min ", lo, " and max ", hi, ", expected min <= max"));
  }
  return record(run_unary(OpId::clamp, x, {lo, hi}), "clamp", {x}, {x},
                [lo, hi](const BackwardContext& c) {
                  return Gradients{run_like(OpId::clamp_grad, c.saved[0], c.gradient, {lo, hi})};
                });
}

Tensor hypot(const Tensor& a, const Tensor& b) {
  if (has_axes(a, b)) return broadcast("hypot", hypot, a, b);
  require(!is_recorded({&a, &b}), Errc::unsupported, "hypot",
          "operands: got a tracked tensor, expected constants: not differentiable");
  if (const auto gpu = detail::gpu_to_follow("hypot", {&a, &b})) {
    return hypot(a.to(*gpu), b.to(*gpu));
  }
  return run_binary(OpId::hypot, a, b);
}

Tensor atan2(const Tensor& a, const Tensor& b) {
  if (has_axes(a, b)) return broadcast("atan2", atan2, a, b);
  if (const auto gpu = detail::gpu_to_follow("atan2", {&a, &b})) {
    return atan2(a.to(*gpu), b.to(*gpu));
  }
  return record(run_binary(OpId::atan2, a, b), "atan2", {a, b}, {a, b},
                [](const BackwardContext& c) {
                  const auto by = [&c](const Tensor& own, const Tensor& other) {
                    return sum_to_shape(mul(c.gradient, run_binary(OpId::atan2_slope, own, other)),
                                        own.shape());
                  };
                  Gradients out(2);
                  if (c.needed[0]) out[0] = by(c.saved[0], c.saved[1]);
                  if (c.needed[1]) out[1] = neg(by(c.saved[1], c.saved[0]));
                  return out;
                });
}

Tensor sinh(const Tensor& x) {
  return unary(OpId::sinh, x, Keep::input,
               [](const BackwardContext& c) { return mul(c.gradient, cosh(c.saved[0])); });
}

Tensor cosh(const Tensor& x) {
  return unary(OpId::cosh, x, Keep::input,
               [](const BackwardContext& c) { return mul(c.gradient, sinh(c.saved[0])); });
}

Tensor asinh(const Tensor& x) {
  return unary(OpId::asinh, x, Keep::input, by_kernel<OpId::asinh_grad>);
}

Tensor acosh(const Tensor& x) {
  return unary(OpId::acosh, x, Keep::input, by_kernel<OpId::acosh_grad>);
}

Tensor atanh(const Tensor& x) {
  return unary(OpId::atanh, x, Keep::input, by_kernel<OpId::atanh_grad>);
}

Tensor asin(const Tensor& x) {
  return unary(OpId::asin, x, Keep::input, by_kernel<OpId::asin_grad>);
}

Tensor acos(const Tensor& x) {
  return unary(OpId::acos, x, Keep::input,
               [](const BackwardContext& c) { return neg(by_kernel<OpId::asin_grad>(c)); });
}

Tensor log1p(const Tensor& x) {
  return unary(OpId::log1p, x, Keep::input,
               [](const BackwardContext& c) { return div(c.gradient, c.saved[0] + 1.0); });
}

Tensor expm1(const Tensor& x) {
  return unary(OpId::expm1, x, Keep::input,
               [](const BackwardContext& c) { return mul(c.gradient, exp(c.saved[0])); });
}

Tensor softplus(const Tensor& x) {
  return unary(OpId::softplus, x, Keep::input,
               [](const BackwardContext& c) { return mul(c.gradient, sigmoid(c.saved[0])); });
}

Tensor leaky_relu(const Tensor& x, double negative_slope) {
  check_finite("leaky_relu", "negative_slope", negative_slope);
  return record(
      run_unary(OpId::leaky_relu, x, {negative_slope}), "leaky_relu", {x}, {x},
      [negative_slope](const BackwardContext& c) {
        return Gradients{run_like(OpId::leaky_relu_grad, c.saved[0], c.gradient, {negative_slope})};
      });
}

Tensor maximum(const Tensor& a, const Tensor& b) {
  return has_axes(a, b) ? broadcast("maximum", maximum, a, b) : extremum(OpId::maximum, a, b);
}

Tensor minimum(const Tensor& a, const Tensor& b) {
  return has_axes(a, b) ? broadcast("minimum", minimum, a, b) : extremum(OpId::minimum, a, b);
}

Tensor floor(const Tensor& x) { return step_function(OpId::floor, x); }
Tensor ceil(const Tensor& x) { return step_function(OpId::ceil, x); }
Tensor round(const Tensor& x) { return step_function(OpId::round, x); }
Tensor trunc(const Tensor& x) { return step_function(OpId::trunc, x); }

}  // namespace spiraltorch::ops
