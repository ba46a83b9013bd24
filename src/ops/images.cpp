#include "ops/images.hpp"

#include <vector>

#include "ops/launch.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::ops {
namespace {

Tensor empty_images(const Tensor& x, const WindowCall& windows, std::int64_t channels) {
  return Tensor::empty(x.rows(), windows.out_height * windows.out_width * channels, x.device());
}

Gradients convolution_gradients(const BackwardContext& c, WindowCall windows) {
  const Tensor &x = c.saved[0], &w = c.saved[1];
  const Tensor g = windows.relu ? run_like(OpId::relu_grad, c.saved[2], c.gradient) : c.gradient;
  Gradients out(c.needed.size());
  std::vector<KernelOperand> results;
  for (std::size_t i = 0; i < 2; ++i) {
    if (!c.needed[i]) continue;
    out[i] = Tensor::empty(c.saved[i].rows(), c.saved[i].cols(), x.device());
    results.push_back(operand_of(*out[i]));
    windows.wanted |= std::int64_t{1} << i;
  }
  if (!results.empty()) {
    launch(OpId::conv2d_grad, std::array{operand_of(x), operand_of(w), operand_of(g)}, results,
           windows);
  }
  if (c.needed.size() > 2 && c.needed[2]) {
    const KernelOperand pixels = operand(*g.buffer(), {g.size() / w.cols(), w.cols()});
    out[2] = run_new(OpId::sum, {1, w.cols()}, g.device(), {pixels}, {}, {0});
  }
  return out;
}

}  // namespace

Tensor plain_conv2d(const Tensor& x, const Tensor& w, const Tensor* b, const WindowCall& windows) {
  const std::vector<Tensor> inputs = detail::on_one_device("conv2d", {&x, &w, b});
  Tensor out = empty_images(inputs[0], windows, w.cols());
  if (x.rows() == 0) return out;
  std::vector<KernelOperand> in;
  in.reserve(inputs.size());
  for (const Tensor& input : inputs) in.push_back(operand_of(input));
  launch(OpId::conv2d, in, std::array{operand_of(out)}, windows);

  std::vector<Tensor> saved{inputs[0], inputs[1]};
  if (windows.relu) saved.push_back(out);
  return record(std::move(out), "conv2d", inputs, saved,
                [windows](const BackwardContext& c) { return convolution_gradients(c, windows); });
}

// The convolution's gradient for its input is the result, and the convolution is the gradient.
Tensor plain_conv_transpose2d(const Tensor& x, const Tensor& w, const WindowCall& windows) {
  const std::vector<Tensor> inputs = detail::on_one_device("conv_transpose2d", {&x, &w});
  const auto by_kernel = [windows](const KernelOperand& image, const Tensor& weight,
                                   const Tensor& small, const Tensor& out, std::int64_t wanted) {
    WindowCall call = windows;
    call.wanted = wanted;
    run(OpId::conv2d_grad, {image, operand_of(weight), operand_of(small)}, operand_of(out), call);
    return out;
  };
  Tensor out = Tensor::empty(x.rows(), windows.height * windows.width * windows.channels,
                             inputs[0].device());
  if (x.rows() == 0) return out;

  by_kernel(operand_of(out), inputs[1], inputs[0], out, 1);
  return record(out, "conv_transpose2d", inputs, inputs, [=](const BackwardContext& c) {
    const Tensor &small = c.saved[0], &weight = c.saved[1];
    Gradients found(2);
    if (c.needed[0]) found[0] = plain_conv2d(c.gradient, weight, nullptr, windows);
    if (c.needed[1]) {
      found[1] = by_kernel(operand_of(c.gradient), weight, small,
                           Tensor::empty(weight.rows(), weight.cols(), weight.device()), 2);
    }
    return found;
  });
}

Tensor max_pool2d(const Tensor& x, const WindowCall& windows) {
  Tensor out = empty_images(x, windows, windows.channels);
  if (x.rows() == 0) return out;
  run(OpId::max_pool2d, {operand_of(x)}, operand_of(out), windows);
  return record(out, "max_pool2d", {x}, {x, out}, [windows](const BackwardContext& c) {
    const Tensor& input = c.saved[0];
    return Gradients{run_new(OpId::max_pool2d_grad, input.shape(), input.device(),
                             {operand_of(c.gradient), operand_of(input), operand_of(c.saved[1])},
                             windows)};
  });
}

Tensor avg_pool2d(const Tensor& x, const WindowCall& windows) {
  Tensor out = empty_images(x, windows, windows.channels);
  if (x.rows() == 0) return out;
  run(OpId::avg_pool2d, {operand_of(x)}, operand_of(out), windows);
  return record(out, "avg_pool2d", {x}, {}, [windows, shape = x.shape()](const BackwardContext& c) {
    return Gradients{run_new(OpId::avg_pool2d_grad, shape, c.gradient.device(),
                             {operand_of(c.gradient)}, windows)};
  });
}

}  // namespace spiraltorch::ops
