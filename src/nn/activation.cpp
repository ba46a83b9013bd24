#include "spiraltorch/nn/activation.hpp"

#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/reduce.hpp"

namespace spiraltorch::nn {

Tensor Relu::forward(const Tensor& input) { return ops::relu(input); }
Tensor SiLU::forward(const Tensor& input) { return ops::silu(input); }
Tensor Tanh::forward(const Tensor& input) { return ops::tanh(input); }
Tensor Sigmoid::forward(const Tensor& input) { return ops::sigmoid(input); }
Tensor Softmax::forward(const Tensor& input) { return ops::softmax(input, dim_); }
Tensor LogSoftmax::forward(const Tensor& input) { return ops::log_softmax(input, dim_); }

Tensor Gelu::forward(const Tensor& input) {
  return kind_ == GeluKind::exact ? ops::gelu(input) : ops::gelu_tanh(input);
}

std::string Softmax::repr() const {
  return dim_ == -1 ? "Softmax()" : text("Softmax(dim=", dim_, ")");
}

std::string LogSoftmax::repr() const {
  return dim_ == -1 ? "LogSoftmax()" : text("LogSoftmax(dim=", dim_, ")");
}

std::string Gelu::repr() const {
  return kind_ == GeluKind::exact ? "Gelu()" : "Gelu(approximate='tanh')";
}

}  // namespace spiraltorch::nn
