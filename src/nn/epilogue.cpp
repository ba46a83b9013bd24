#include "nn/epilogue.hpp"

#include <optional>

#include "nn/fused_relu.hpp"
#include "nn/init.hpp"
#include "nn/linear_watcher.hpp"
#include "ops/epilogue.hpp"
#include "ops/linear.hpp"
#include "ops/random.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/zspace/differential_trace.hpp"

namespace spiraltorch::nn {
namespace {

struct NamedActivation {
  OpId op;
  Tensor (*apply)(const Tensor&);
};

std::optional<NamedActivation> activation_named(std::string_view name) {
  if (name.empty()) {
    return std::nullopt;
  }
  return name == "relu"   ? NamedActivation{OpId::relu, ops::relu}
         : name == "silu" ? NamedActivation{OpId::silu, ops::silu}
         : name == "gelu" ? NamedActivation{OpId::gelu, ops::gelu}
                          : NamedActivation{OpId::gelu_tanh, ops::gelu_tanh};
}

// Returns the steps without a `Dropout` that is off.
Epilogue effective(Epilogue steps) {
  const auto* dropout = dynamic_cast<const Dropout*>(steps.dropout);
  if (dropout != nullptr && !is_dropping(*dropout)) {
    steps.dropout = nullptr;
  }
  return steps;
}

// Applies effective steps to y + bias.
Tensor with_steps(Tensor y, const Tensor* bias, const Epilogue& steps) {
  const std::optional<NamedActivation> activation = activation_named(steps.activation);
  const auto* dropout = dynamic_cast<const Dropout*>(steps.dropout);
  const int count = (bias != nullptr ? 1 : 0) + (activation ? 1 : 0) +
                    (dropout != nullptr ? 1 : 0) + (steps.residual != nullptr ? 1 : 0);
  if (count > 1 && dropout == steps.dropout && ops::has_epilogue(y, bias, steps.residual)) {
    EpilogueCall call;
    if (activation) {
      call.activation = activation->op;
    }
    if (dropout != nullptr) {
      const auto words = static_cast<std::uint64_t>(y.size());
      call.dropout = detail::dropout_call(dropout->p(), reserve_random_words(words));
    }
    return ops::epilogue(y, bias, steps.residual, call);
  }

  y = bias != nullptr ? y + *bias : y;
  y = activation ? activation->apply(y) : y;
  y = steps.dropout != nullptr ? steps.dropout->forward(y) : y;
  if (steps.residual == nullptr) {
    return y;
  }

  // A part that was replaced may give another shape, which could broadcast silently.
  check_same_shape("TransformerBlock", "a branch's output", y.shape(), steps.residual->shape());
  return *steps.residual + y;
}

}  // namespace

bool is_dropping(const Dropout& layer) {
  return layer.p() != 0 && layer.training() && !is_tracing();
}

Tensor finished(Module& layer, const Tensor& x, const Epilogue& steps) {
  const Epilogue all = effective(steps);
  const bool has_relu = all.activation == "relu";
  const Epilogue rest{has_relu ? "" : all.activation, all.dropout, all.residual};
  const bool has_rest =
      !rest.activation.empty() || rest.dropout != nullptr || rest.residual != nullptr;

  // A layer's own kernel adds the bias and applies ReLU. That is best on the CPU, and wherever
  // nothing else follows.
  const auto* linear = exact_type<Linear>(layer);
  if (linear == nullptr || !has_rest || linear->weight().device().is_cpu() ||
      linear->weight().cols() % 4 != 0) {
    const Tensor cut = has_relu ? with_fused_relu(layer, x) : Tensor();
    return cut.defined() ? with_steps(cut, nullptr, rest)
                         : with_steps(layer.forward(x), nullptr, all);
  }

  const auto& bias = linear->bias();
  check_columns("Linear", x, linear->weight().rows());
  const Tensor watched = LinearWatcher::watched({linear->weight(), bias, x, has_relu});
  if (watched.defined()) {
    return with_steps(watched, nullptr, rest);
  }
  return with_steps(ops::linear(x, linear->weight(), nullptr), bias ? &*bias : nullptr, all);
}

}  // namespace spiraltorch::nn
