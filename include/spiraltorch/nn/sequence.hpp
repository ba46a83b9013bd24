// Layers for token sequences: positional encodings, pooling and packing.
#pragma once

#include <concepts>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/ops/attention.hpp"

namespace spiraltorch::nn {

/// A layer of sequences. Its input has the shape (B, T, D), or one row per token. The lengths of
/// such packed rows come from the call, a trainer's batch, a surrounding `Packed` or a
/// `SequenceScope`. `Sequences::of` has the rules.
class SPIRALTORCH_API SequenceModule : public Module {
 public:
  using Module::operator();
  /// Runs the layer on sequences of these lengths.
  Tensor operator()(const Tensor& input, const Sequences& lengths);
};

/// Returns the position of each token in its sequence, on the same device and with a last axis
/// of length 1. A matrix of several columns needs lengths, because its rows might be whole
/// sequences of ids.
/// During a step of a `KVCache`, positions continue after the cached tokens. So a module of your
/// own that takes its positions from here gives the same results with and without a cache.
[[nodiscard]] SPIRALTORCH_API Tensor positions(const Tensor& tokens);

/// Adds a trained vector for each position in a sequence. The vectors are initialised from N(0,
/// deviation²). `forward` throws `OutOfRange` if a sequence is longer than `max_len`, counting its
/// tokens in a `KVCache`.
class SPIRALTORCH_API LearnedPositions final : public SequenceModule {
 public:
  LearnedPositions(std::int64_t max_len, std::int64_t dim, std::string name = "positions",
                   double deviation = 1.0);
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] const Parameter& weight() const noexcept SPIRALTORCH_BOUND { return weight_; }
  [[nodiscard]] std::string repr() const override;

 private:
  friend struct detail::BuiltInLayers;
  [[nodiscard]] std::vector<Parameter*> kept_parameters() override { return {&weight_}; }
  std::string name_;
  double deviation_;
  Parameter weight_;
};

/// Adds sin and cos of t/10000^(2i/dim) to the columns 2i and 2i + 1 of position t (Vaswani et al.
/// 2017). The table is the buffer "table".
class SPIRALTORCH_API SinusoidalPositions final : public SequenceModule {
 public:
  SinusoidalPositions(std::int64_t max_len, std::int64_t dim);
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] std::string repr() const override;
};

/// Rotary position embeddings (Su et al. 2021), for queries and keys whose heads are concatenated
/// by columns. In each head, the columns i and i + head_dim/2 are rotated by the angle
/// t/base^(2i/head_dim) at position t. This is the layout of Llama's weights in Hugging Face's
/// transformers.
class SPIRALTORCH_API RotaryPositions final : public SequenceModule {
 public:
  /// Throws `InvalidArgument` unless `head_dim` is even and both arguments are positive.
  explicit RotaryPositions(std::int64_t head_dim, double base = 10000.0);
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] std::string repr() const override;

 private:
  friend struct detail::BuiltInLayers;
  std::int64_t head_dim_;
  double base_;
};

/// Returns one row per sequence: the mean of its tokens.
class SPIRALTORCH_API MeanPooling final : public SequenceModule {
 public:
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] std::string repr() const override { return "MeanPooling()"; }
};

/// Returns one row per sequence: its first token.
class SPIRALTORCH_API FirstTokenPooling final : public SequenceModule {
 public:
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] std::string repr() const override { return "FirstTokenPooling()"; }
};

/// Returns one row per sequence: its last token. Placed before a language model's output layer, it
/// avoids computing the logits of all other tokens of a prompt.
class SPIRALTORCH_API LastTokenPooling final : public SequenceModule {
 public:
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] std::string repr() const override { return "LastTokenPooling()"; }
};

/// How the batches of a `Packed` hold their sequences.
struct PackedOptions {
  std::int64_t token_dim = 1;  ///< each row is a sequence, and a token has this many columns
  std::optional<std::int64_t>
      seq_len{};                    ///< if set, each row is a token, and sequences have this length
  std::optional<double> padding{};  ///< a token with this value in all columns is left out
};

/// Runs a module on the tokens of a batch of B sequences of T tokens, one row per token, and passes
/// the lengths to the sequence layers in it. The result has B rows after pooling, otherwise B·T,
/// with zeros for padding. A (B, T, D) input needs `token_dim` D. `forward` throws
/// `InvalidArgument` (`shape_mismatch`) if the input does not fit the options, and
/// `InvalidArgument` if a sequence is all padding. With a `KVCache`, a sequence of only padding is
/// allowed as long as another one continues: it gets no new token, and its output rows are zeros.
///
/// @code
///   Packed model(sequential({Embedding(100, 32), TransformerBlock(32, 4), MeanPooling()}),
///                {.padding = 0});
/// @endcode
class SPIRALTORCH_API Packed final : public Module {
 public:
  explicit Packed(const ModulePtr& module, PackedOptions options = {});
  template <class T>
    requires(!std::same_as<T, Packed> && ModuleValue<T>)
  explicit Packed(T module, PackedOptions options = {})
      : Packed(std::make_shared<T>(std::move(module)), options) {}
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] ModulePtr module() const { return children().at(0); }
  [[nodiscard]] const PackedOptions& options() const noexcept SPIRALTORCH_BOUND { return options_; }
  [[nodiscard]] std::string repr() const override;

 private:
  [[nodiscard]] Tensor without_padding(const Tensor& tokens, std::int64_t length, float padding);
  PackedOptions options_;
};

}  // namespace spiraltorch::nn
