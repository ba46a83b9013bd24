#include <spiraltorch/nn/transformer.hpp>

#include "nn.hpp"
#include "rank.hpp"

using st::Tensor;
using st::nn::Module;
using st::nn::ModulePtr;

namespace {

template <class Layer>
nb::class_<Layer, Module> sequence_layer(nb::module_& m, const char* name, const char* doc) {
  nb::class_<Layer, Module> c(m, name, nb::is_final(), doc);
  def_forward_with_lengths(c);
  return c;
}

void bind_packed(nb::module_& m) {
  using st::nn::Packed;
  nb::class_<Packed, Module>(
      m, "Packed", nb::is_final(),
      "Runs a module on the tokens of a batch, one row per token, and gives the lengths to the "
      "sequence layers in it. Each input row is a sequence of tokens of token_dim columns, or with "
      "seq_len a token. Tokens equal to padding are left out.")
      .def(
          "__init__",
          [](Packed* self, const ModulePtr& module, std::int64_t token_dim,
             std::optional<std::int64_t> seq_len, std::optional<double> padding) {
            new (self) Packed(module, {token_dim, seq_len, padding});
          },
          "module"_a, nb::kw_only(), "token_dim"_a = 1, "seq_len"_a = nb::none(),
          "padding"_a = nb::none())
      .def_prop_ro("module", &Packed::module)
      .def_prop_ro("token_dim", [](const Packed& p) { return p.options().token_dim; })
      .def_prop_ro("seq_len", [](const Packed& p) { return p.options().seq_len; })
      .def_prop_ro("padding", [](const Packed& p) { return p.options().padding; });
}

}  // namespace

void bind_nn_sequences(nb::module_& m) {
  m.def(
      "attention",
      [](const Tensor& q, const Tensor& k, const Tensor& v, std::int64_t heads,
         GivenLengths lengths, bool causal) {
        const st::ops::AttentionOptions options{heads, sequences_of(lengths, q.rows()), causal};
        const Unlock unlock;
        return st::ops::attention(q, k, v, options);
      },
      "q"_a, "k"_a, "v"_a, nb::kw_only(), "heads"_a = 1, "lengths"_a.none() = nb::none(),
      "causal"_a = false,
      "softmax(q·kᵀ/√d)·v within each sequence and head, of (tokens, D) tensors. lengths lists the "
      "sequences' numbers of rows, or is one number for all. By default they are those of a "
      "surrounding nn.Packed, or else all rows are one sequence.");
  using st::nn::TransformerBlock;
  sequence_layer<st::nn::MultiheadAttention>(
      m, "MultiheadAttention", "Self-attention between an input and an output projection.")
      .def(nb::init<std::int64_t, std::int64_t, bool>(), "dim"_a, "heads"_a, nb::kw_only(),
           "causal"_a = false);
  sequence_layer<TransformerBlock>(
      m, "TransformerBlock",
      "Self-attention and a feed-forward network of 4·dim units by default, each with a residual "
      "connection and a LayerNorm, as in PyTorch's TransformerEncoderLayer.")
      .def(
          "__init__",
          [](TransformerBlock* self, std::int64_t dim, std::int64_t heads,
             std::optional<std::int64_t> hidden, double dropout, const std::string& activation,
             double eps, bool norm_first, bool causal) {
            construct_layer(
                self, dim, heads,
                st::nn::TransformerOptions{hidden, dropout, activation, eps, norm_first, causal});
          },
          "dim"_a, "heads"_a, "dim_feedforward"_a = nb::none(), nb::kw_only(), "dropout"_a = 0.0,
          "activation"_a = "relu", "layer_norm_eps"_a = 1e-5, "norm_first"_a = false,
          "causal"_a = false);
  sequence_layer<st::nn::Residual>(m, "Residual", "x + module(x).")
      .def(nb::init<const ModulePtr&>(), "module"_a)
      .def_prop_ro("module", &st::nn::Residual::module);
  bind_packed(m);
  sequence_layer<st::nn::LearnedPositions>(m, "LearnedPositions",
                                           "Adds a trained vector for each position in a sequence.")
      .def(nb::init<std::int64_t, std::int64_t, std::string>(), "max_len"_a, "dim"_a,
           "name"_a = "positions")
      .def_prop_ro("weight", &st::nn::LearnedPositions::weight);
  sequence_layer<st::nn::SinusoidalPositions>(
      m, "SinusoidalPositions", "Adds sines and cosines of each position in a sequence.")
      .def(nb::init<std::int64_t, std::int64_t>(), "max_len"_a, "dim"_a);
  sequence_layer<st::nn::MeanPooling>(m, "MeanPooling", "The mean of each sequence's tokens.")
      .def(nb::init<>());
  sequence_layer<st::nn::FirstTokenPooling>(m, "FirstTokenPooling", "Each sequence's first token.")
      .def(nb::init<>());
}
