#include "spiraltorch/ops/loss.hpp"

#include <array>

#include "ops/launch.hpp"
#include "runtime/calls/loss.hpp"
#include "spiraltorch/base/shape.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::ops {
namespace {

template <class... Call>
LossParts evaluate(OpId op, const Tensor& p, const Tensor& t, bool gradient, const Call&... call) {
  check_same_device(op_info(op).name, {&p, &t});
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

}  // namespace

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
