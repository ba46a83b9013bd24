// Recurrent layers, with the results and the initial values of PyTorch's.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/sequence.hpp"

namespace spiraltorch::nn {

/// Settings of `GRU` and `LSTM`, named as in PyTorch.
struct RecurrentOptions {
  std::int64_t num_layers = 1;
  bool bias = true;
  /// Whether the layer takes (B, T, D). Otherwise it refuses three axes, which PyTorch's layer
  /// would read as (T, B, D).
  bool batch_first = false;
  double dropout = 0.0;  ///< of the outputs of all layers but the last
  bool bidirectional = false;
};

/// The states of B sequences. Each has the shape (num_layers·directions, B, hidden_size).
struct RecurrentState {
  std::optional<Tensor> hidden{};
  std::optional<Tensor> cell{};  ///< only an LSTM has one
};

/// What a recurrent layer computes.
struct RecurrentResult {
  Tensor output;         ///< the last layer's hidden states of each token, the forward ones first
  RecurrentState state;  ///< after the last token of each sequence
};

/// The base of `GRU` and `LSTM`. Their parts are `Linear` layers: "ih_l0" and "hh_l0" map the input
/// and the hidden state to the gates of the first layer, and "ih_l0_reverse" belongs to its second
/// direction. The input is (B, T, D), or packed rows with lengths, which may be unequal.
class SPIRALTORCH_API RecurrentLayer : public SequenceModule {
 public:
  /// Returns the output alone, so that the layer fits into a `Sequential`.
  Tensor forward(const Tensor& input) override { return run(input).output; }
  /// Continues from a state, whose missing parts are zeros. Throws `InvalidArgument` if a shape
  /// does not fit, and during a step of a `KVCache`.
  [[nodiscard]] RecurrentResult run(const Tensor& input, const RecurrentState& initial = {}) const;

  [[nodiscard]] std::int64_t input_size() const noexcept { return input_size_; }
  [[nodiscard]] std::int64_t hidden_size() const noexcept { return hidden_size_; }
  [[nodiscard]] const RecurrentOptions& options() const noexcept SPIRALTORCH_BOUND {
    return options_;
  }
  [[nodiscard]] std::string repr() const override;

 protected:
  RecurrentLayer(bool is_lstm, std::int64_t input_size, std::int64_t hidden_size,
                 RecurrentOptions options);

 private:
  [[nodiscard]] std::string_view kind() const noexcept { return is_lstm_ ? "LSTM" : "GRU"; }
  [[nodiscard]] std::int64_t directions() const noexcept { return options_.bidirectional ? 2 : 1; }
  [[nodiscard]] std::int64_t gates() const noexcept { return (is_lstm_ ? 4 : 3) * hidden_size_; }
  [[nodiscard]] Sequences sequences_of(const Tensor& input) const;
  [[nodiscard]] Tensor joined_states(const RecurrentState& given, const Tensor& input,
                                     std::int64_t count) const;

  bool is_lstm_;
  std::int64_t input_size_, hidden_size_;
  RecurrentOptions options_;
};

/// Gated recurrent units (Cho et al. 2014).
class SPIRALTORCH_API GRU final : public RecurrentLayer {
 public:
  GRU(std::int64_t input_size, std::int64_t hidden_size, RecurrentOptions options = {})
      : RecurrentLayer(false, input_size, hidden_size, options) {}
};

/// Long short-term memory (Hochreiter & Schmidhuber 1997).
///
/// @code
///   const LSTM lstm(8, 16, {.batch_first = true});
///   const auto [output, state] = lstm.run(Tensor::randn(20, 8).reshape({4, 5, 8}));
/// @endcode
class SPIRALTORCH_API LSTM final : public RecurrentLayer {
 public:
  LSTM(std::int64_t input_size, std::int64_t hidden_size, RecurrentOptions options = {})
      : RecurrentLayer(true, input_size, hidden_size, options) {}
};

}  // namespace spiraltorch::nn
