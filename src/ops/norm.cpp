#include "ops/norm.hpp"

#include <array>

#include "ops/launch.hpp"
#include "runtime/calls/reduce.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::ops {
namespace {

// One launch for what is wanted of x, w and b.
Gradients gradients(const BackwardContext& c, double eps) {
  const Tensor& x = c.saved[0];
  const bool affine = c.saved.size() > 1;
  Gradients out(c.needed.size());
  std::array<KernelOperand, 3> results;
  std::size_t count = 0;
  std::int64_t wanted = 0;
  for (std::size_t i = 0; i < c.needed.size(); ++i) {
    if (!c.needed[i]) continue;
    out[i] = Tensor::empty(i == 0 ? x.rows() : 1, x.cols(), x.device());
    results[count++] = operand_of(*out[i]);
    wanted |= std::int64_t{1} << i;
  }
  const std::array in{operand_of(x), operand_of(c.gradient), operand_of(c.saved.back())};
  launch(OpId::layer_norm_grad, {in.data(), affine ? in.size() : in.size() - 1},
         {results.data(), count}, LayerNormGradCall{.eps = eps, .wanted = wanted});
  return out;
}

}  // namespace

Tensor layer_norm(const Tensor& x, const Tensor* w, const Tensor* b, double eps) {
  if (w != nullptr && detail::gpu_to_follow("layer_norm", {&x, w, b})) {
    const std::vector<Tensor> moved = detail::on_one_device("layer_norm", {&x, w, b});
    return layer_norm(moved[0], &moved[1], b == nullptr ? nullptr : &moved[2], eps);
  }

  std::vector<Tensor> inputs{x};
  std::vector<Tensor> saved{x};
  std::vector<KernelOperand> in{operand_of(x)};
  if (w != nullptr) {
    for (const Tensor* row : {w, b}) {
      if (row == nullptr) continue;
      check_same_shape("layer_norm", row == w ? "weight" : "bias", row->shape(), {1, x.cols()});
      inputs.push_back(*row);
      in.push_back(operand_of(*row));
    }
    saved.push_back(*w);
  }
  Tensor out = Tensor::empty(x.rows(), x.cols(), x.device());
  const KernelOperand result = operand_of(out);
  launch(OpId::layer_norm, {.in = in, .out = {&result, 1}, .scalars = {&eps, 1}, .ints = {}});
  return record(std::move(out), "layer_norm", inputs, saved,
                [eps](const BackwardContext& c) { return gradients(c, eps); });
}

}  // namespace spiraltorch::ops
