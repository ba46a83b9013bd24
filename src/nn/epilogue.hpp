// A layer together with the elementwise work that follows it in a block.
#pragma once

#include <string_view>

#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/nn/regularise.hpp"

namespace spiraltorch::nn {

/// The steps of residual + dropout(activation(y)). Each may be absent.
struct Epilogue {
  std::string_view activation{};  ///< "relu", "gelu", "gelu_tanh" or "silu"
  Module* dropout = nullptr;
  const Tensor* residual = nullptr;
};

/// Applies the steps to layer(x). A GPU needs one pass over memory for them, which also adds the
/// bias of a `Linear` layer.
[[nodiscard]] Tensor finished(Module& layer, const Tensor& x, const Epilogue& steps);

/// Whether a call of the layer would drop elements now.
[[nodiscard]] bool is_dropping(const Dropout& layer);

}  // namespace spiraltorch::nn
