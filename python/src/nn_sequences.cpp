#include <spiraltorch/nn/transformer.hpp>
#include <spiraltorch/ops/kv_cache.hpp>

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
      "Runs a module on the tokens of a batch, with one row for each token.\n\n"
      "The sequence layers in the module get the sequences' lengths.\n\n"
      "Parameters\n----------\n"
      "module : Module\n"
      "    The layers to run.\n"
      "token_dim : int, default 1\n"
      "    The columns of a token. Each input row is a sequence of such tokens.\n"
      "seq_len : int, optional\n"
      "    If given, each input row is a token, and this many rows are a sequence.\n"
      "padding : float, optional\n"
      "    Tokens equal to this value are left out.")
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

Tensor cross_attention(const st::nn::MultiheadAttention& layer, const Tensor& query,
                       const Tensor& key, const Tensor& value, GivenLengths lengths,
                       GivenLengths key_lengths) {
  const st::SequenceScope scope(sequences_of(lengths, query.rows()));
  const auto keys = sequences_of(key_lengths, key.rows());
  const Unlock unlock;
  return layer.cross_attention(query, key, value, keys);
}

constexpr const char* kCacheDoc =
    R"(The keys and values of the tokens that a model has seen, so that it needs only the new ones.

Pass it to any module as `model(tokens, cache=cache)`. Every causal self-attention in the
model then appends to it and attends to all of it, and position layers continue behind it.
No gradients are recorded. After an exception the cache is as it was before the call.

A cache serves one module and one number of sequences, until `reset`. The `forward` of your
own class gets the cache only if it has such a parameter, and need not pass it on. Call the
module itself: a direct call of its `forward` does not use the cache.

Parameters
----------
capacity : int, default 0
    Reserves room for this many tokens of each sequence. A full cache moves once, to twice
    the room that it needs.

Examples
--------
>>> block, cache = TransformerBlock(16, 4, causal=True), KVCache()
>>> _ = block(Tensor.randn(8, 16), lengths=[5, 3], cache=cache)
>>> _ = block(Tensor.randn(2, 16), lengths=1, cache=cache)
>>> cache.lengths
[6, 4])";

void bind_cache(nb::module_& m) {
  nb::class_<st::KVCache>(m, "KVCache", nb::is_final(), kCacheDoc)
      .def(nb::init<std::int64_t>(), "capacity"_a = 0)
      .def_prop_ro("lengths", &st::KVCache::lengths,
                   "The number of tokens of each sequence, without those of a call under way.")
      .def("reset", &st::KVCache::reset, "Forgets all tokens, and the module.")
      .def("__repr__", &st::KVCache::repr);
}

}  // namespace

constexpr const char* kTransformerBlockDoc =
    "Self-attention and a feed-forward network, as in PyTorch's\n"
    "TransformerEncoderLayer.\n\n"
    "Each has a residual connection and a LayerNorm. The input has one row for each\n"
    "token.\n\n"
    "Parameters\n----------\n"
    "dim : int\n"
    "    The columns of a token.\n"
    "heads : int\n"
    "    The number of heads, which must divide `dim`.\n"
    "dim_feedforward : int, optional\n"
    "    The hidden units; 4·dim by default.\n"
    "dropout : float, default 0.0\n"
    "    Applies to both branches and the hidden layer, but not to attention weights.\n"
    "activation : {'relu', 'gelu', 'gelu_tanh'}, default 'relu'\n"
    "    The activation of the hidden layer. The last is GELU's tanh form, as in GPT-2.\n"
    "layer_norm_eps : float, default 1e-5\n"
    "    Added to the variance in each LayerNorm.\n"
    "norm_first : bool, default False\n"
    "    Whether to compute x + f(norm(x)) instead of norm(x + f(x)).\n"
    "causal : bool, default False\n"
    "    Whether a token attends only to itself and to earlier ones.\n\n"
    "Examples\n--------\n"
    ">>> TransformerBlock(16, 4)(Tensor.randn(8, 16), lengths=[5, 3]).shape()\n"
    "(8, 16)";

constexpr const char* kAttentionDoc =
    "Scaled dot-product attention, softmax(q·kᵀ/√d)·v, within each sequence and head.\n\n"
    "Parameters\n----------\n"
    "q, k, v : Tensor of shape (tokens, D)\n"
    "    The queries, keys and values of all sequences, below each other. There may be\n"
    "    more or fewer queries than keys.\n"
    "heads : int, default 1\n"
    "    The number of heads, each with d = D/heads columns.\n"
    "lengths : int or list of int, optional\n"
    "    The rows of each sequence. By default they are those of a surrounding\n"
    "    `nn.Packed`, or else all rows are one sequence.\n"
    "causal : bool, default False\n"
    "    Whether a token attends only to itself and to earlier ones. The last query sees\n"
    "    the last key, as with PyTorch's `causal_lower_right`.\n"
    "key_lengths : int or list of int, optional\n"
    "    The rows of k and v of each sequence, if these are other tokens than the queries.\n\n"
    "Returns\n-------\n"
    "Tensor of shape (queries, D)\n"
    "    The weighted values.";

constexpr const char* kMultiheadDoc =
    "Attention between an input and an output projection, on (tokens, dim) tensors.\n\n"
    "`layer(x)` is self-attention, and `layer(query, key, value)` attends to other sequences.\n\n"
    "Parameters\n----------\n"
    "dim : int\n"
    "    The columns of a token.\n"
    "heads : int\n"
    "    The number of heads, which must divide `dim`.\n"
    "causal : bool, default False\n"
    "    Whether a token attends only to itself and to earlier ones.";

namespace {

void bind_positions(nb::module_& m) {
  sequence_layer<st::nn::LearnedPositions>(
      m, "LearnedPositions",
      "Adds a trained vector for each position in a sequence.\n\n"
      "Parameters\n----------\n"
      "max_len : int\n"
      "    The most tokens of a sequence.\n"
      "dim : int\n"
      "    The columns of a token.\n"
      "name : str\n"
      "    The prefix of the parameters' names in `state_dict`.")
      .def(nb::init<std::int64_t, std::int64_t, std::string>(), "max_len"_a, "dim"_a,
           "name"_a = "positions")
      .def_prop_ro("weight", &st::nn::LearnedPositions::weight);
  sequence_layer<st::nn::SinusoidalPositions>(
      m, "SinusoidalPositions",
      "Adds sines and cosines of each position in a sequence.\n\n"
      "Parameters\n----------\n"
      "max_len : int\n"
      "    The most tokens of a sequence.\n"
      "dim : int\n"
      "    The columns of a token.")
      .def(nb::init<std::int64_t, std::int64_t>(), "max_len"_a, "dim"_a);
}

}  // namespace

void bind_nn_sequences(nb::module_& m) {
  m.def(
      "attention",
      [](const Tensor& q, const Tensor& k, const Tensor& v, std::int64_t heads,
         GivenLengths lengths, bool causal, GivenLengths key_lengths) {
        const st::ops::AttentionOptions options{heads, sequences_of(lengths, q.rows()), causal,
                                                sequences_of(key_lengths, k.rows())};
        const Unlock unlock;
        return st::ops::attention(q, k, v, options);
      },
      "q"_a, "k"_a, "v"_a, nb::kw_only(), "heads"_a = 1, "lengths"_a.none() = nb::none(),
      "causal"_a = false, "key_lengths"_a.none() = nb::none(), kAttentionDoc);
  bind_cache(m);
  using st::nn::TransformerBlock;
  sequence_layer<st::nn::MultiheadAttention>(m, "MultiheadAttention", kMultiheadDoc)
      .def(nb::init<std::int64_t, std::int64_t, bool>(), "dim"_a, "heads"_a, nb::kw_only(),
           "causal"_a = false)
      .def("forward", cross_attention, "query"_a, "key"_a, "value"_a, nb::kw_only(),
           "lengths"_a.none() = nb::none(), "key_lengths"_a.none() = nb::none(),
           "Attends from `query` to `key` and `value`, such as an encoder's output. For several "
           "sequences, `lengths` divides the rows of the first, and `key_lengths` those of the "
           "others.");
  sequence_layer<TransformerBlock>(m, "TransformerBlock", kTransformerBlockDoc)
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
  sequence_layer<st::nn::Residual>(m, "Residual",
                                   "Computes x + module(x), for a `module` that keeps the shape.")
      .def(
          "__init__",
          [](st::nn::Residual* self, GivenModuleOrFunction module) {
            const ModulePtr layer = layer_of(module);
            if (layer == nullptr) {
              throw nb::type_error("[Residual] module: expected a Module or a function");
            }
            new (self) st::nn::Residual(layer);
          },
          "module"_a)
      .def_prop_ro("module", &st::nn::Residual::module);
  bind_packed(m);
  bind_positions(m);
  sequence_layer<st::nn::MeanPooling>(m, "MeanPooling", "The mean of each sequence's tokens.")
      .def(nb::init<>());
  sequence_layer<st::nn::FirstTokenPooling>(m, "FirstTokenPooling", "Each sequence's first token.")
      .def(nb::init<>());
  sequence_layer<st::nn::LastTokenPooling>(m, "LastTokenPooling", "Each sequence's last token.")
      .def(nb::init<>());
}
