#pragma once

#include <cstdint>
#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// max(x, 0); NaN stays NaN.
class SPIRALTORCH_API Relu final : public Module {
 public:
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] std::string repr() const override { return "Relu()"; }
};
/// PyTorch's spelling.
using ReLU = Relu;

/// How Gelu is evaluated: exactly, or ½x(1 + tanh(√(2/π)(x + 0.044715x³))).
enum class GeluKind : std::uint8_t { exact, tanh };

/// xΦ(x) (Hendrycks & Gimpel 2016); |error| ≤ 2·10⁻⁷·max(1, |x|).
class SPIRALTORCH_API Gelu final : public Module {
 public:
  explicit Gelu(GeluKind kind = GeluKind::exact) : kind_(kind) {}
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] std::string repr() const override;

 private:
  friend struct detail::BuiltInLayers;
  GeluKind kind_;
};
/// PyTorch's spelling.
using GELU = Gelu;

/// x·sigmoid(x) (Elfwing et al. 2018), also known as swish.
class SPIRALTORCH_API SiLU final : public Module {
 public:
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] std::string repr() const override { return "SiLU()"; }
};

/// Returns its input, as a placeholder for a layer.
class SPIRALTORCH_API Identity final : public Module {
 public:
  Tensor forward(const Tensor& input) override { return input; }
  [[nodiscard]] std::string repr() const override { return "Identity()"; }
};

class SPIRALTORCH_API Tanh final : public Module {
 public:
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] std::string repr() const override { return "Tanh()"; }
};

/// 1/(1 + e⁻ˣ), without overflow.
class SPIRALTORCH_API Sigmoid final : public Module {
 public:
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] std::string repr() const override { return "Sigmoid()"; }
};

/// The softmax along the axis `dim`. A negative one counts from the end.
class SPIRALTORCH_API Softmax final : public Module {
 public:
  explicit Softmax(std::int64_t dim = -1) : dim_(dim) {}
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] std::int64_t dim() const noexcept { return dim_; }
  [[nodiscard]] std::string repr() const override;

 private:
  std::int64_t dim_;
};

/// The logarithm of the softmax along the axis `dim`.
class SPIRALTORCH_API LogSoftmax final : public Module {
 public:
  explicit LogSoftmax(std::int64_t dim = -1) : dim_(dim) {}
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] std::int64_t dim() const noexcept { return dim_; }
  [[nodiscard]] std::string repr() const override;

 private:
  std::int64_t dim_;
};

}  // namespace spiraltorch::nn
