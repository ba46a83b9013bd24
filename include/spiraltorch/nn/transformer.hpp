// Transformer layers: residual connections, self-attention and encoder blocks.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/linear.hpp"
#include "spiraltorch/nn/regularise.hpp"
#include "spiraltorch/nn/sequence.hpp"

namespace spiraltorch::nn {

/// Computes x + module(x). `forward` throws `InvalidArgument` (`shape_mismatch`) if the module
/// changes the shape.
class SPIRALTORCH_API Residual final : public Module {
 public:
  explicit Residual(const ModulePtr& module);
  template <class T>
  requires(!std::same_as<T, Residual> && ModuleValue<T>) explicit Residual(T module)
      : Residual(std::make_shared<T>(std::move(module))) {}
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] ModulePtr module() const { return children().at(0); }
  [[nodiscard]] std::string repr() const override;
};

/// Attention between two `Linear` layers: "in_proj", whose 3·dim outputs are q, k and v, and
/// "out_proj". The constructor throws `InvalidArgument` if `heads` does not divide `dim`.
class SPIRALTORCH_API MultiheadAttention final : public SequenceModule {
 public:
  MultiheadAttention(std::int64_t dim, std::int64_t heads, bool causal = false);
  Tensor forward(const Tensor& input) override;
  /// Attends from the tokens of `query` to those of other sequences, such as an encoder's output.
  /// `key_lengths` divides the rows of `key` and `value`; one sequence needs none. A `KVCache` does
  /// not store them. With the same tensor three times and no `key_lengths`, this is `forward`.
  [[nodiscard]] Tensor cross_attention(const Tensor& query, const Tensor& key, const Tensor& value,
                                       const std::optional<Sequences>& key_lengths = {}) const;
  [[nodiscard]] std::string repr() const override;

 private:
  [[nodiscard]] Tensor self_attention(const Tensor& input) const;

  std::int64_t heads_;
  bool causal_;
  std::shared_ptr<Linear> in_, out_;
};

/// Settings of `TransformerBlock`, named as in PyTorch.
struct TransformerOptions {
  std::optional<std::int64_t> dim_feedforward{};  ///< 4·dim by default
  double dropout = 0.0;  ///< of both branches and the hidden layer, not of attention weights
  std::string activation = "relu";  ///< or the exact "gelu", or "gelu_tanh" as in GPT-2
  double layer_norm_eps = 1e-5;
  bool norm_first = false;  ///< x + f(norm(x)) instead of norm(x + f(x))
  bool causal = false;
};

/// Self-attention, then a feed-forward network, each with a residual connection and a `LayerNorm`.
/// The parts have the names of PyTorch's TransformerEncoderLayer: "self_attn", "linear1",
/// "linear2", "norm1", "norm2".
///
/// @code
///   TransformerBlock block(64, 4, {.activation = "gelu", .norm_first = true, .causal = true});
///   Tensor y = block(Tensor::randn(8, 64), {5, 3});
/// @endcode
class SPIRALTORCH_API TransformerBlock final : public SequenceModule {
 public:
  TransformerBlock(std::int64_t dim, std::int64_t heads, TransformerOptions options = {});
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] std::string repr() const override;

 private:
  [[nodiscard]] Tensor feed_forward(const Tensor& x) const;
  std::int64_t heads_;
  TransformerOptions options_;
  std::shared_ptr<MultiheadAttention> attention_;
  std::shared_ptr<Linear> linear1_, linear2_;
  std::shared_ptr<LayerNorm> norm1_, norm2_;
  std::shared_ptr<Dropout> dropout_;
};

}  // namespace spiraltorch::nn
