// Transformer layers: residual connections, self-attention and encoder blocks. `get_submodule`
// returns their parts by name, and `replace_module` replaces one by any module of the same sizes.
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

struct Epilogue;

/// Computes x + module(x). `forward` throws `InvalidArgument` (`shape_mismatch`) if the module
/// changes the shape.
class SPIRALTORCH_API Residual final : public Module {
 public:
  explicit Residual(const ModulePtr& module);
  template <class T>
    requires(!std::same_as<T, Residual> && ModuleValue<T>)
  explicit Residual(T module) : Residual(std::make_shared<T>(std::move(module))) {}
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] ModulePtr module() const { return children().at(0); }
  [[nodiscard]] std::string repr() const override;
};

/// Settings of `MultiheadAttention`.
struct MultiheadOptions {
  /// The number of key and value heads, which must divide `heads`. It equals `heads` by default.
  std::optional<std::int64_t> kv_heads{};
  /// If given, queries and keys get `RotaryPositions` of this base, such as 10,000.
  std::optional<double> rotary_base{};
  bool bias = true;  ///< whether the two projections have a bias
  /// Whether the layer takes (B, T, D). Otherwise it refuses three axes, which PyTorch's layer
  /// would read as (T, B, D).
  bool batch_first = false;
};

/// Multi-head attention between two `Linear` layers: "in_proj", whose output is q, k and v
/// concatenated by columns, and "out_proj". The constructor throws `InvalidArgument` if `heads`
/// does not divide `dim`.
class SPIRALTORCH_API MultiheadAttention final : public SequenceModule {
 public:
  MultiheadAttention(std::int64_t dim, std::int64_t heads, bool causal = false,
                     MultiheadOptions options = {});
  Tensor forward(const Tensor& input) override;
  /// Attends from the tokens of `query` to those of other sequences, such as an encoder's output.
  /// `key_lengths` divides the rows of `key` and `value` into sequences, and is not needed for a
  /// single sequence or for (B, S, D). A `KVCache` stores their projections. With the same tensor
  /// three times and no `key_lengths`, this equals `forward`. Otherwise it throws `InvalidArgument`
  /// if the layer has rotary positions.
  [[nodiscard]] Tensor cross_attention(const Tensor& query, const Tensor& key, const Tensor& value,
                                       const std::optional<Sequences>& key_lengths = {}) const;
  [[nodiscard]] std::string repr() const override;

 private:
  friend struct detail::BuiltInLayers;
  friend class TransformerBlock;
  [[nodiscard]] Tensor self_attention(const Tensor& input, const Epilogue& steps) const;

  void check_input(const Tensor& tokens) const;
  [[nodiscard]] std::int64_t projected_dim() const;
  [[nodiscard]] Tensor project(const Tensor& x, std::int64_t first, std::int64_t count) const;

  std::int64_t dim_, heads_;
  bool causal_;
  MultiheadOptions options_;
};

/// Settings of `GatedFeedForward`.
struct GatedFeedForwardOptions {
  std::string activation = "silu";  ///< or "relu", "gelu" or "gelu_tanh"
  double dropout = 0.0;             ///< the dropout probability of the hidden layer
  bool bias = true;                 ///< whether the three linear layers have a bias
};

/// Computes down(activation(gate(x)) ⊙ up(x)) (Shazeer 2020), by default SwiGLU. The three `Linear`
/// layers are named as in Llama: "gate_proj", "up_proj" and "down_proj".
class SPIRALTORCH_API GatedFeedForward final : public Module {
 public:
  GatedFeedForward(std::int64_t dim, std::int64_t dim_feedforward,
                   GatedFeedForwardOptions options = {});
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] std::string repr() const override;

 private:
  friend struct detail::BuiltInLayers;
  std::int64_t dim_, hidden_;
  GatedFeedForwardOptions options_;
};

/// Settings of `TransformerBlock`, named as in PyTorch.
struct TransformerOptions {
  std::optional<std::int64_t> dim_feedforward{};  ///< 4·dim by default
  /// The dropout probability of both residual branches and of the hidden layer. Attention weights
  /// are not dropped.
  double dropout = 0.0;
  /// The activation: "relu", the exact "gelu", "gelu_tanh" as in GPT-2, or "silu".
  std::string activation = "relu";
  double layer_norm_eps = 1e-5;
  bool norm_first = false;  ///< x + f(norm(x)) instead of norm(x + f(x))
  bool causal = false;
  bool bias = true;            ///< whether the linear layers and a `LayerNorm` have a bias
  std::string norm = "layer";  ///< or "rms", for `RMSNorm`
  bool gated = false;          ///< whether the feed-forward network is a `GatedFeedForward`
  std::optional<std::int64_t> kv_heads{};  ///< as in `MultiheadOptions`
  std::optional<double> rotary_base{};     ///< as in `MultiheadOptions`
};

/// Self-attention, then a feed-forward network, each with a residual connection and a `LayerNorm`.
/// The parts have the names of PyTorch's TransformerEncoderLayer: "self_attn", "linear1",
/// "linear2", "norm1", "norm2". With `gated`, "feed_forward" replaces the two linear layers.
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
  friend struct detail::BuiltInLayers;
  [[nodiscard]] Tensor of_rows(const Tensor& input) const;
  [[nodiscard]] Tensor feed_forward(const Tensor& x, const Epilogue& steps) const;
  std::int64_t dim_, heads_;
  TransformerOptions options_;
};

}  // namespace spiraltorch::nn
