#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "runtime/calls/call.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::ops {

using detail::operand_of;
using Gradients = std::vector<std::optional<Tensor>>;

/// Launches with tensor operands and small parameter lists.
inline void run(OpId op, std::initializer_list<KernelOperand> in, const KernelOperand& out,
                std::initializer_list<double> scalars = {},
                std::initializer_list<std::int64_t> ints = {}) {
  launch(op, {.in = {in.begin(), in.size()},
              .out = {&out, 1},
              .scalars = {scalars.begin(), scalars.size()},
              .ints = {ints.begin(), ints.size()}});
}

/// The same with a call's numbers by name.
template <class Call>
void run(OpId op, std::initializer_list<KernelOperand> in, const KernelOperand& out,
         const Call& call) {
  launch(op, {in.begin(), in.size()}, {&out, 1}, call);
}

/// Launches into a new tensor.
[[nodiscard]] inline Tensor run_new(OpId op, Shape shape, DeviceId device,
                                    std::initializer_list<KernelOperand> in,
                                    std::initializer_list<double> scalars = {},
                                    std::initializer_list<std::int64_t> ints = {}) {
  Tensor out = Tensor::empty(shape.rows, shape.cols, device);
  run(op, in, operand_of(out), scalars, ints);
  return out;
}

/// The same with a call's numbers by name.
template <class Call>
[[nodiscard]] Tensor run_new(OpId op, Shape shape, DeviceId device,
                             std::initializer_list<KernelOperand> in, const Call& call) {
  Tensor out = Tensor::empty(shape.rows, shape.cols, device);
  run(op, in, operand_of(out), call);
  return out;
}

/// A result in the operand's shape: y = op(x).
[[nodiscard]] inline Tensor run_like(OpId op, const Tensor& x,
                                     std::initializer_list<double> scalars = {}) {
  return run_new(op, x.shape(), x.device(), {operand_of(x)}, scalars);
}

/// The same from two operands of x's shape (gradient kernels).
[[nodiscard]] inline Tensor run_like(OpId op, const Tensor& x, const Tensor& y,
                                     std::initializer_list<double> scalars = {}) {
  return run_new(op, x.shape(), x.device(), {operand_of(x), operand_of(y)}, scalars);
}

/// Zeros in the shape of some tensor, which may have an axis of 0.
[[nodiscard]] Tensor zeros(Shape shape, DeviceId device);

/// A tensor without memory and values. A write of all its elements gives it both, and every other
/// use of them throws.
[[nodiscard]] Tensor placeholder(Shape shape, DeviceId device);
[[nodiscard]] bool is_placeholder(const Tensor& x) noexcept;
/// Throws `invalid_value` for such a tensor, which the message calls a parameter of this name.
void check_loaded(std::string_view op, std::string_view name, const Tensor& x);

/// Sums a gradient of a broadcast result back to an operand's shape.
[[nodiscard]] Tensor sum_to_shape(const Tensor& gradient, Shape shape);

}  // namespace spiraltorch::ops
