#include "ops/linear.hpp"

#include <array>

#include "base/checks.hpp"
#include "ops/launch.hpp"
#include "ops/linear_columns.hpp"
#include "runtime/calls/matmul.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/gradient_parts.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::ops {
namespace {

void check(const Tensor& x, const Tensor& w, const Tensor* b) {
  check_row_count("linear", "weight", w.shape(), x.cols());
  if (b == nullptr) return;
  check_same_shape("linear", "bias", b->shape(), {1, w.cols()});
}

// One launch for what is wanted of x, w and b.
Gradients gradients(const BackwardContext& c, bool cut) {
  const Tensor& x = c.saved[0];
  const Tensor& w = c.saved[1];
  const std::array shapes{x.shape(), w.shape(), Shape{1, w.cols()}};
  Gradients out(c.needed.size());
  std::array<KernelOperand, 3> results;
  std::size_t count = 0;
  std::int64_t wanted = 0;
  for (std::size_t i = 0; i < c.needed.size(); ++i) {
    if (!c.needed[i]) continue;
    out[i] = Tensor::empty(shapes[i].rows, shapes[i].cols, x.device());
    results[count++] = operand_of(*out[i]);
    wanted |= std::int64_t{1} << i;
  }
  const std::array in{operand_of(x), operand_of(w), operand_of(c.gradient),
                      operand_of(c.saved.back())};
  launch(OpId::linear_grad, {.in = {in.data(), cut ? in.size() : in.size() - 1},
                             .out = {results.data(), count},
                             .scalars = {},
                             .ints = {&wanted, 1}});
  return out;
}

// Launches the kernel for `count` columns.
Tensor product_of(const Tensor& x, const Tensor& w, const Tensor* b, std::int64_t count,
                  LinearCall call) {
  check(x, w, b);
  Tensor out = Tensor::empty(x.rows(), count, x.device());
  const std::array in{operand_of(x), operand_of(w), operand_of(b == nullptr ? w : *b)};
  launch(OpId::linear, std::span(in).first(b == nullptr ? 2 : 3), std::array{operand_of(out)},
         call);
  return out;
}

std::vector<Tensor> inputs_of(const Tensor& x, const Tensor& w, const Tensor* b) {
  return b == nullptr ? std::vector{x, w} : std::vector{x, w, *b};
}

}  // namespace

Tensor linear(const Tensor& x, const Tensor& w, const Tensor* b, bool relu) {
  if (detail::gpu_to_follow("linear", {&x, &w, b})) {
    const std::vector<Tensor> moved = detail::on_one_device("linear", {&x, &w, b});
    return linear(moved[0], moved[1], b == nullptr ? nullptr : &moved[2], relu);
  }
  Tensor out = product_of(x, w, b, w.cols(), {.relu = relu});
  std::vector<Tensor> saved{x, w};
  if (relu) saved.push_back(out);
  return record(std::move(out), "linear", inputs_of(x, w, b), saved,
                [relu](const BackwardContext& c) { return gradients(c, relu); });
}

}  // namespace spiraltorch::ops

spiraltorch::Tensor spiraltorch::detail::linear_columns(const Tensor& x, const Tensor& w,
                                                        const Tensor* b, std::int64_t first,
                                                        std::int64_t count) {
  if (gpu_to_follow("linear", {&x, &w, b})) {
    const std::vector<Tensor> moved = on_one_device("linear", {&x, &w, b});
    return linear_columns(moved[0], moved[1], b == nullptr ? nullptr : &moved[2], first, count);
  }
  const auto backward = [columns = Slice{first, first + count}](const BackwardContext& c) {
    const std::vector saved{c.saved[0], c.saved[1].slice({}, columns)};
    return ops::gradients({c.gradient, saved, c.needed}, false);
  };
  const auto columns_of = [=](const Tensor& all) {
    return Region::of(Sizes(all.shape())).narrowed(1, first, count);
  };
  std::vector<std::optional<GradientPlace>> places{std::nullopt, columns_of(w)};
  if (b != nullptr) places.emplace_back(columns_of(*b));
  return record_parts(ops::product_of(x, w, b, count, {.first_col = first}), "linear",
                      ops::inputs_of(x, w, b), std::move(places), {x, w}, backward);
}
