#include <cstdint>

#include "base/element_index.hpp"
#include "ops/broadcast.hpp"
#include "ops/launch.hpp"
#include "ops/range.hpp"
#include "ops/selection.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/runtime/placeholder.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/leaf_gradients.hpp"
#include "tensor/operand_devices.hpp"

// The members of Tensor that change it. Each checks the rules of the gradient graph first, is
// not interrupted from then on, and is recorded as an operation whose first input is the tensor as
// it was.
namespace spiraltorch {
namespace {

using detail::operand_of;
using Gradients = std::vector<std::optional<Tensor>>;

// Whether two tensors have memory in common, which may be that of one foreign array.
bool overlaps(const Tensor& a, const Tensor& b) {
  if (a.buffer() == b.buffer()) return true;
  if (ops::is_placeholder(a)) return false;
  const void* of_a = host_view(*a.buffer());
  const void* of_b = host_view(*b.buffer());
  if (of_a == nullptr || of_b == nullptr) return false;
  const auto begin_a = reinterpret_cast<std::uintptr_t>(of_a);
  const auto begin_b = reinterpret_cast<std::uintptr_t>(of_b);
  const auto bytes = [](const Tensor& x) {
    return static_cast<std::uintptr_t>(x.size()) * sizeof(float);
  };
  return begin_a < begin_b + bytes(b) && begin_b < begin_a + bytes(a);
}

// The values of x, safe to read while `target` is written.
Tensor apart_from(const Tensor& target, const Tensor& x) {
  return overlaps(target, x) ? x.detach().clone() : x;
}

// A chain of assignments passes one buffer on, and each clears its elements.
Tensor own_gradient(const BackwardContext& c) {
  return detail::is_exclusive(c.gradient) ? c.gradient : c.gradient.clone();
}

// Precedes a write of all elements, whose source must have values.
void give_memory(const Tensor& target) {
  if (ops::is_placeholder(target)) {
    target.impl()->storage->buffer = Buffer::allocate(target.device(), target.buffer()->bytes());
  }
}

// Writes op(target, other) into the target without a temporary, unless a graph, another device or
// an error is involved. Returns whether it did.
bool changes_directly(OpId op, const Tensor& target, const Tensor& other) {
  const std::string_view name = op_info(op).name;
  const bool is_by_rows = other.rows() == 1 || other.sizes() == target.sizes();
  if (target.size() == 0 || other.size() == 0 || target.device() != other.device() ||
      is_recorded({&target}) || has_history(target, &other) ||
      (ops::has_axes(target, other) && !is_by_rows) ||
      broadcast_shape(name, target.shape(), other.shape()) != target.shape()) {
    return false;
  }
  check_change(name, target, Extent::whole);
  const Tensor source = apart_from(target, other);
  const KernelOperand self = operand_of(target);
  const NoInterrupt whole;
  ops::run(op, {self, operand_of(source, target.shape())}, self);
  return true;
}

}  // namespace

Tensor ops::placeholder(Shape shape, DeviceId device) {
  const auto impl = std::make_shared<detail::TensorImpl>();
  impl->resize(Sizes(shape));
  impl->storage = std::make_shared<detail::Storage>();
  impl->storage->buffer =
      detail::placeholder_buffer(device, static_cast<std::size_t>(shape.size()) * sizeof(float));
  impl->storage->pinned = true;  // or a reshaped tensor would share it without reading it
  return Tensor(impl);
}

bool ops::is_placeholder(const Tensor& x) noexcept { return detail::is_placeholder(*x.buffer()); }

void ops::check_loaded(std::string_view op, std::string_view name, const Tensor& x) {
  if (is_placeholder(x)) {
    detail::refuse_placeholder(op, text("the parameter '", name, "'"));
  }
}

void Tensor::add_scaled_inplace(const Tensor& o, double scale) {
  if (detail::gpu_to_follow("add_scaled_inplace", {this, &o})) {
    return add_scaled_inplace(o.to(device()), scale);
  }
  check_change("add_scaled_inplace", *this, Extent::part);
  detail::check_same_sizes("add_scaled_inplace", "other", o.sizes(), sizes());
  const bool same = buffer()->native() == o.buffer()->native();  // element by element, then
  const Tensor source = same ? o : apart_from(*this, o);
  const KernelOperand self = operand_of(*this);
  const bool recorded = has_history(*this, &o);
  const NoInterrupt whole;
  ops::run(OpId::add_scaled, {self, operand_of(source)}, self, {scale});
  if (!recorded) return;
  record_change(*this, "add_scaled_inplace", {*this, o}, [scale](const BackwardContext& c) {
    Gradients out{c.gradient, std::nullopt};
    if (c.needed[1]) out[1] = ops::scale(c.gradient, scale);
    return out;
  });
}

void Tensor::add_row_inplace(const Tensor& bias) {
  if (detail::gpu_to_follow("add_row_inplace", {this, &bias})) {
    return add_row_inplace(bias.to(device()));
  }
  check_change("add_row_inplace", *this, Extent::part);
  check_same_shape("add_row_inplace", "bias", bias.shape(), {1, cols()});
  const Tensor row = apart_from(*this, bias);
  const KernelOperand self = operand_of(*this);
  const bool recorded = has_history(*this, &bias);
  const NoInterrupt whole;
  ops::run(OpId::add, {self, operand_of(row, shape())}, self);
  if (!recorded) return;
  record_change(*this, "add_row_inplace", {*this, bias}, [](const BackwardContext& c) {
    Gradients out{c.gradient, std::nullopt};
    if (c.needed[1]) out[1] = ops::sum_to_shape(c.gradient, {1, c.gradient.cols()});
    return out;
  });
}

void Tensor::add_row_inplace(std::span<const double> bias) {
  if (!std::cmp_equal(bias.size(), cols())) {
    fail(Errc::length_mismatch, "add_row_inplace",
         text("bias: got ", bias.size(), " numbers, expected ", cols()));
  }
  add_row_inplace(Tensor(1, cols(), bias, {.requires_grad = false, .device = device()}));
}

Tensor& Tensor::copy_(const Tensor& o) {
  if (detail::gpu_to_follow("copy_", {this, &o})) {
    return copy_(o.to(device()));
  }
  check_change("copy_", *this, Extent::whole);
  detail::check_same_sizes("copy_", "other", o.sizes(), sizes());
  detail::check_has_values("copy_", *o.buffer());
  const Tensor source = apart_from(*this, o);
  const bool recorded = has_history(*this, &o);
  const NoInterrupt whole;
  give_memory(*this);
  copy_bytes(*source.buffer(), 0, *buffer(), 0, static_cast<std::size_t>(size()) * sizeof(float));
  if (recorded) {
    record_change(*this, "copy_", {o},
                  [](const BackwardContext& c) { return Gradients{c.gradient}; });
  }
  return *this;
}

Tensor& Tensor::fill_(double value) {
  check_change("fill_", *this, Extent::whole);
  const NoInterrupt whole;
  give_memory(*this);
  ops::run(OpId::fill, {}, operand_of(*this), {value});
  if (has_history(*this, nullptr)) record_change(*this, "fill_", {}, {});
  return *this;
}

void Tensor::set_element(std::int64_t i, std::int64_t j, double value) {
  detail::check_matrices("set", *this);
  const auto [r, c] = element_index("set", shape(), i, j);
  if (!device().is_cpu() || requires_grad() || has_history(*this, nullptr)) {
    set(Slice{r, r + 1}, Slice{c, c + 1}, value);
    return;
  }
  check_change("set", *this, Extent::part);
  static_cast<float*>(host_view(*buffer()))[r * cols() + c] = static_cast<float>(value);
}

void Tensor::set(Slice rows, Slice cols, double value) {
  assign(rows, cols, full(1, 1, value, {.requires_grad = false, .device = device()}));
}

void Tensor::set(Slice rows, Slice cols, std::initializer_list<detail::Number> row) {
  assign(rows, cols, Tensor(1, std::ssize(row), row, {.requires_grad = false, .device = device()}));
}

void Tensor::assign(Slice rows, Slice cols, const Tensor& value) {
  ops::assign_region(*this, ops::block_of("assign", sizes(), rows, cols), value);
}

void ops::assign_region(Tensor& x, const detail::Region& region, const Tensor& value) {
  if (detail::gpu_to_follow("assign", {&x, &value})) {
    return assign_region(x, region, value.to(x.device()));
  }
  const bool whole = region.sizes.numel() == x.size();
  check_change("assign", x, whole ? Extent::whole : Extent::part);
  const detail::Region repeated = repeated_value(value.sizes(), region.sizes);
  if (region.sizes.numel() == 0) return;
  detail::check_has_values("assign", *value.buffer());
  const bool recorded = has_history(x, &value);
  const NoInterrupt all;
  if (whole) give_memory(x);
  detail::copy_region(apart_from(x, value), repeated, x, region);
  if (!recorded) return;

  const auto by_value = [region, sizes = value.sizes()](const Tensor& gradient) {
    return sum_to_sizes(detail::copy_of_region(gradient, region), sizes);
  };
  if (whole) {
    record_change(x, "assign", {value},
                  [by_value](const BackwardContext& c) { return Gradients{by_value(c.gradient)}; });
    return;
  }
  record_change(x, "assign", {x, value}, [region, by_value](const BackwardContext& c) {
    Gradients out(2);
    if (c.needed[1]) out[1] = by_value(c.gradient);
    if (c.needed[0]) {
      out[0] = own_gradient(c);
      const Tensor zero = detail::beside(c.gradient, 0.0);
      detail::copy_region(zero, detail::Region().expanded(region.sizes), *out[0], region);
    }
    return out;
  });
}

void ops::assign_rows(Tensor& x, const IndexTensor& rows, const Tensor& value) {
  check_change("assign", x, Extent::part);
  if (value.size() == 0) return;
  const Shape table{x.size() / value.cols(), value.cols()};
  const auto put = [rows, table](const Tensor& source, const Tensor& to) {
    run(OpId::put_rows, {operand_of(source), rows.operand()}, operand(*to.buffer(), table));
  };
  const bool recorded = has_history(x, &value);
  const NoInterrupt all;
  put(value, x);
  if (!recorded) return;

  record_change(x, "assign", {x, value}, [=, part = value.shape()](const BackwardContext& c) {
    Gradients out(2);
    if (c.needed[1]) {
      out[1] = run_new(OpId::gather_rows, part, c.gradient.device(),
                       {operand(*c.gradient.buffer(), table), rows.operand()});
    }
    if (c.needed[0]) {
      out[0] = own_gradient(c);
      put(zeros(part, c.gradient.device()), *out[0]);
    }
    return out;
  });
}

// Gradients of products read their operands, which are then the tensor as it was.
Tensor& Tensor::operator+=(const Tensor& o) {
  if (!defined()) return *this = o.clone();
  return changes_directly(OpId::add, *this, o) ? *this : copy_(add(o));
}

Tensor& Tensor::operator-=(const Tensor& o) {
  return changes_directly(OpId::sub, *this, o) ? *this : copy_(sub(o));
}

Tensor& Tensor::operator*=(const Tensor& o) {
  if (changes_directly(OpId::mul, *this, o)) return *this;
  return copy_((is_recorded({this, &o}) ? clone() : *this).hadamard(o));
}

Tensor& Tensor::operator/=(const Tensor& o) {
  if (changes_directly(OpId::div, *this, o)) return *this;
  return copy_((is_recorded({this, &o}) ? clone() : *this).div(o));
}

Tensor& Tensor::operator+=(double value) { return *this += detail::beside(*this, value); }

Tensor& Tensor::operator-=(double value) { return *this += -value; }

Tensor& Tensor::operator*=(double value) { return copy_(scale(value)); }

Tensor& Tensor::operator/=(double value) { return *this /= detail::beside(*this, value); }

}  // namespace spiraltorch
