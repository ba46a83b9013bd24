#include "spiraltorch/ops/loss.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <vector>

#include "ops/cached_uploads.hpp"
#include "ops/launch.hpp"
#include "ops/weighted_loss.hpp"
#include "runtime/calls/loss.hpp"
#include "spiraltorch/base/shape.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::ops {
namespace {

template <class... Call>
LossParts evaluate(OpId op, const Tensor& p, const Tensor& t, bool gradient, const Call&... call) {
  if (const auto gpu = detail::gpu_to_follow(op_info(op).name, {&p, &t})) {
    return evaluate(op, p.to(*gpu), t.to(*gpu), gradient, call...);
  }
  if (op != OpId::cross_entropy || t.shape() != Shape{p.rows(), 1}) {
    check_same_shape(op_info(op).name, "target", t.shape(), p.shape());
  }

  LossParts parts{Tensor::empty(1, 1, p.device()), {}};
  if (gradient) parts.gradient = Tensor::empty(p.rows(), p.cols(), p.device());
  const std::array in{detail::operand_of(p), detail::operand_of(t)};
  const std::array out{detail::operand_of(parts.value),
                       detail::operand_of(gradient ? *parts.gradient : parts.value)};
  launch(op, in, {out.data(), gradient ? out.size() : 1}, call...);
  return parts;
}

// Launches a loss with the optional operands, and returns its value and gradient.
template <class Call>
LossParts with_weights(OpId op, const Tensor& p, const Tensor& t,
                       const std::optional<Tensor>& row_weights,
                       const std::optional<KernelOperand>& class_weights, const Call& call) {
  std::array<KernelOperand, 4> in{operand_of(p), operand_of(t)};
  std::size_t count = 2;
  if (row_weights) in[count++] = operand_of(*row_weights);
  if (class_weights) in[count++] = *class_weights;
  Tensor value = Tensor::empty(1, 1, p.device());
  Tensor gradient = Tensor::empty(p.rows(), p.cols(), p.device());
  launch(op, std::span(in).first(count), std::array{operand_of(value), operand_of(gradient)}, call);
  return {std::move(value), std::move(gradient)};
}

// The CPU takes doubles, and a GPU takes float32. A mean over classes does not depend on the
// weights' scale, so there they are divided by the largest one, which keeps them in range.
std::shared_ptr<Buffer> class_weight_buffer(std::vector<double> weights, const Tensor& t) {
  if (t.device().is_cpu()) {
    auto buffer = Buffer::allocate(t.device(), weights.size() * sizeof(double));
    upload(*buffer, 0, weights.data(), weights.size() * sizeof(double));
    return buffer;
  }
  const double unit = t.cols() == 1 ? std::ranges::max(weights) : 1.0;
  for (double& weight : weights) weight /= unit;
  return detail::constant_tensor({1, std::ssize(weights)}, weights, t.device()).buffer();
}

}  // namespace

LossParts entry_loss(const Tensor& p, const Tensor& t, const std::optional<Tensor>& row_weights,
                     const EntryLossCall& loss) {
  return with_weights(OpId::entry_loss, p, t, row_weights, {}, loss);
}

LossParts weighted_entropy(const Tensor& p, const Tensor& t,
                           const std::optional<Tensor>& row_weights,
                           const std::vector<double>& class_weights, double smoothing,
                           float ignored) {
  const CrossEntropyCall call{.smoothing = smoothing,
                              .ignored = ignored,
                              .weighs_rows = row_weights.has_value(),
                              .weighs_classes = !class_weights.empty()};
  if (class_weights.empty()) return with_weights(OpId::cross_entropy, p, t, row_weights, {}, call);
  const std::shared_ptr<Buffer> buffer = class_weight_buffer(class_weights, t);
  const ElementType type = t.device().is_cpu() ? ElementType::f64 : ElementType::f32;
  return with_weights(OpId::cross_entropy, p, t, row_weights, operand(*buffer, {1, p.cols()}, type),
                      call);
}

Tensor row_shares(const Tensor& row_weights) { return run_like(OpId::row_shares, row_weights); }

LossParts squared_error(const Tensor& p, const Tensor& t, bool gradient) {
  return evaluate(OpId::squared_error, p, t, gradient);
}

LossParts cross_entropy(const Tensor& p, const Tensor& t, bool gradient) {
  return evaluate(OpId::cross_entropy, p, t, gradient);
}

LossParts logistic_loss(const Tensor& p, const Tensor& t, const LogisticOptions& options,
                        bool gradient) {
  return evaluate(OpId::logistic_loss, p, t, gradient,
                  LogisticLossCall{.slope = options.slope,
                                   .shift = options.shift,
                                   .low = options.low,
                                   .high = options.high,
                                   .checked = options.checked});
}

}  // namespace spiraltorch::ops
