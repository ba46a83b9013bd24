#include "ops/epilogue.hpp"

#include <deque>
#include <utility>
#include <vector>

#include "ops/launch.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::ops {
namespace {

// Keeps the operands that a call of the kernels points to.
class OptionalOperands {
 public:
  const KernelOperand* operator()(const Tensor* x) {
    return x == nullptr ? nullptr : &kept_.emplace_back(operand_of(*x));
  }

 private:
  std::deque<KernelOperand> kept_;
};

// Returns the gradients of x and, if it is wanted, of the bias. With an activation, x and any bias
// were saved.
Gradients epilogue_gradients(const BackwardContext& c, const EpilogueCall& call, bool wants_bias) {
  const Tensor& g = c.gradient;
  const Shape row{1, g.cols()};
  Gradients out(2);
  if (!call.activation && !call.dropout) {
    out[0] = g;
    if (wants_bias) {
      out[1] = sum_to_shape(g, row);
    }
    return out;
  }

  const Tensor by_x = Tensor::empty(g.rows(), g.cols(), g.device());
  const Tensor by_bias = wants_bias ? Tensor::empty(row.rows, row.cols, g.device()) : Tensor();
  const auto saved = [&](std::size_t i) { return i < c.saved.size() ? &c.saved[i] : nullptr; };
  OptionalOperands of;
  offer_of<EpilogueKernels>(g.device().type)
      .backward(
          {of(saved(0)), of(saved(1)), of(&g), of(&by_x), of(wants_bias ? &by_bias : nullptr)},
          call);
  out[0] = by_x;
  if (wants_bias) {
    out[1] = by_bias;
  }
  return out;
}

}  // namespace

bool has_epilogue(const Tensor& x, const Tensor* bias, const Tensor* residual) {
  const auto fits = [&x](const Tensor* other, Shape shape) {
    return other == nullptr || (other->device() == x.device() && other->shape() == shape);
  };
  const auto takes = offer_of<EpilogueKernels>(x.device().type).takes;
  return takes != nullptr && fits(bias, {1, x.cols()}) && fits(residual, x.shape()) &&
         takes(operand_of(x));
}

Tensor epilogue(const Tensor& x, const Tensor* bias, const Tensor* residual,
                const EpilogueCall& call) {
  Tensor out = Tensor::empty(x.rows(), x.cols(), x.device());
  OptionalOperands of;
  offer_of<EpilogueKernels>(x.device().type)
      .forward({of(&x), of(bias), of(residual), of(&out), nullptr}, call);

  std::vector inputs{x};
  if (bias != nullptr) {
    inputs.push_back(*bias);
  }
  const std::vector saved = call.activation ? inputs : std::vector<Tensor>{};
  if (residual != nullptr) {
    inputs.push_back(*residual);
  }
  const auto backward = [call, has_bias = bias != nullptr](const BackwardContext& c) {
    const bool wants_bias = has_bias && c.needed[1];
    Gradients found =
        c.needed[0] || wants_bias ? epilogue_gradients(c, call, wants_bias) : Gradients(2);
    found.resize(has_bias ? 2 : 1);
    found.resize(c.needed.size(), c.gradient);  // the residual's
    return found;
  };
  return record(std::move(out), "linear", inputs, saved, backward);
}

}  // namespace spiraltorch::ops
