#include <nanobind/stl/unique_ptr.h>

#include <algorithm>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/nn/transformer.hpp>
#include <spiraltorch/ops/kv_cache.hpp>

#include "dimensions.hpp"
#include "integer_arrays.hpp"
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

// Makes the parts of a transformer layer attributes. Only a block lacks some, by its options.
template <class Class>
Class def_parts(Class c, std::initializer_list<const char*> names) {
  using Layer = typename Class::Type;
  for (const char* name : names) {
    const auto get = [name](const Layer& layer) {
      try {
        return layer.get_submodule(name);
      } catch (const st::OutOfRange&) {
        throw nb::attribute_error(st::text("a block with these options has no ", name).c_str());
      }
    };
    const auto set = [name, get](Layer& layer, const ModulePtr& part) {
      (void)get(layer);
      layer.replace_module(name, part);
    };
    c.def_prop_rw(name, get, set, "A part of the layer. Any module of its sizes may replace it.");
  }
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
      "    Tokens equal to this value are left out. With a `KVCache`, a sequence of only\n"
      "    padding gets no new token, and rows of zeros.")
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

// The second result stands for the weights that PyTorch returns, which are never computed here.
Result<"tuple[Tensor, None]"> cross_attention(const st::nn::MultiheadAttention& layer,
                                              const Tensor& query, const Tensor& key,
                                              const Tensor& value, GivenLengths lengths,
                                              GivenLengths key_lengths) {
  const st::SequenceScope scope(sequences_of(lengths, query));
  const auto keys = sequences_of(key_lengths, key);
  Tensor out = unlocked([&] { return layer.cross_attention(query, key, value, keys); });
  return nb::object(nb::make_tuple(std::move(out), nb::none()));
}

constexpr const char* kCacheDoc =
    R"(The keys and values of the tokens that a model has seen, so that it needs only the new ones.

Pass it to any module as `model(tokens, cache=cache)`. Every causal self-attention in the
model then appends to it and attends to all of it, and position layers continue after its tokens.
No gradients are recorded. After an exception the cache is as it was before the call.

A cache serves one module and one number of sequences, until `reset` or `select`. In a module
of your own, `positions` gives each token's position. A `forward` with a parameter `cache=None`
gets the cache at any depth, and need not pass it on. Call the module itself: a direct call of
its `forward` does not use the cache.

Parameters
----------
capacity : int, default 0
    Reserves room for this many tokens of each sequence. A full cache is reallocated once,
    with twice the room that it needs.

Examples
--------
>>> block, cache = TransformerBlock(16, 4, causal=True), KVCache()
>>> _ = block(Tensor.randn(8, 16), lengths=[5, 3], cache=cache)
>>> _ = block(Tensor.randn(2, 16), lengths=1, cache=cache)
>>> cache.lengths
[6, 4])";

// Truncates each sequence to its given length. A single number is a limit for all sequences.
void truncate_cache(st::KVCache& cache, GivenLengths given) {
  std::vector<std::int64_t> lengths;
  if (nb::isinstance<nb::iterable>(given)) {
    for (const nb::handle length : given) lengths.push_back(integer("truncate", "lengths", length));
  } else {
    const std::int64_t most = integer("truncate", "lengths", given);
    lengths = cache.lengths();
    for (std::int64_t& length : lengths) length = std::min(length, most);
  }
  cache.truncate(lengths);
}

// Returns the sequences that a Boolean row or column selects, or nullopt for other values.
std::optional<std::vector<std::int64_t>> chosen_by_mask(nb::handle given, std::size_t count) {
  const auto plain = [](nb::handle x) -> nb::object {
    return nb::hasattr(x, "tolist") ? x.attr("tolist")() : nb::borrow(x);
  };
  const auto is_row = [](nb::handle x) {
    return nb::isinstance<nb::list>(x) || nb::isinstance<nb::tuple>(x);
  };
  const nb::object values = plain(given);
  if (!is_row(values)) {
    return std::nullopt;
  }
  nb::list flags;
  for (const nb::handle given_item : values) {
    const nb::object item = plain(given_item);
    is_row(item) ? flags.extend(item) : flags.append(item);
  }

  std::vector<std::int64_t> chosen;
  for (std::size_t i = 0; i < flags.size(); ++i) {
    if (!nb::isinstance<nb::bool_>(flags[i])) return std::nullopt;
    if (nb::cast<bool>(flags[i])) chosen.push_back(static_cast<std::int64_t>(i));
  }
  if (flags.size() != count && flags.size() != 0) {
    st::fail(st::Errc::length_mismatch, "select",
             st::text("indices: got a mask of ", flags.size(),
                      ", expected one Boolean for each of ", count, " sequences"));
  }
  return chosen;
}

void select_sequences(st::KVCache& cache, Given<"spiraltorch.typing.RowNumbers | Mask"> given) {
  const auto chosen = chosen_by_mask(given, cache.lengths().size());
  const auto indices = chosen ? *chosen : index_tensor_of("select", "indices", given).data();
  const Unlock unlock;
  cache.select(indices);
}

std::unique_ptr<st::KVCache> copy_cache(const st::KVCache& cache) {
  const Unlock unlock;
  return std::make_unique<st::KVCache>(cache);
}

void bind_cache(nb::module_& m) {
  nb::class_<st::KVCache>(m, "KVCache", nb::is_final(), kCacheDoc)
      .def(nb::init<std::int64_t>(), "capacity"_a = 0)
      .def_prop_ro("lengths", &st::KVCache::lengths,
                   "The number of tokens of each sequence, excluding those of a call in progress.")
      .def("reset", &st::KVCache::reset,
           "Clears all tokens, and detaches the cache from its module.")
      .def("copy", copy_cache, "Returns a cache with the same tokens, for the same module.")
      .def("__copy__", copy_cache)
      .def(
          "__deepcopy__", [](const st::KVCache& cache, GivenMemo) { return copy_cache(cache); },
          "memo"_a)
      .def("truncate", truncate_cache, "lengths"_a,
           "Keeps only the first tokens of each sequence. `lengths` is a number for each sequence, "
           "or one limit for all.")
      .def("select", select_sequences, "indices"_a,
           "Keeps the sequences that `indices` lists, in that order. A repeated index forks its "
           "sequence, and a sequence that is left out is dropped. Booleans are read as a mask.")
      .def("__repr__", &st::KVCache::repr);
}

}  // namespace

constexpr const char* kTransformerBlockDoc =
    "Self-attention and a feed-forward network, as in PyTorch's\n"
    "TransformerEncoderLayer.\n\n"
    "Each has a residual connection and a LayerNorm. The input has the shape\n"
    "(B, T, dim), or one row for each token with `lengths`.\n\n"
    "Parameters\n----------\n"
    "dim : int\n"
    "    The columns of a token.\n"
    "heads : int\n"
    "    The number of heads, which must divide `dim`.\n"
    "dim_feedforward : int, optional\n"
    "    The hidden units; 4·dim by default.\n"
    "dropout : float, default 0.0\n"
    "    Applies to both branches and the hidden layer, but not to attention weights.\n"
    "activation : {'relu', 'gelu', 'gelu_tanh', 'silu'}, default 'relu'\n"
    "    The activation of the hidden layer. 'gelu_tanh' is GELU's form in GPT-2.\n"
    "layer_norm_eps : float, default 1e-5\n"
    "    Added to the variance or the mean square in each norm.\n"
    "norm_first : bool, default False\n"
    "    Whether to compute x + f(norm(x)) instead of norm(x + f(x)).\n"
    "causal : bool, default False\n"
    "    Whether a token attends only to itself and to earlier ones.\n"
    "bias : bool, default True\n"
    "    Whether the linear layers and a LayerNorm have biases.\n"
    "norm : {'layer', 'rms'}, default 'layer'\n"
    "    Whether the norms are `LayerNorm` or `RMSNorm`.\n"
    "gated : bool, default False\n"
    "    Whether the feed-forward network is a `GatedFeedForward`.\n"
    "kv_heads, rotary_base : optional\n"
    "    As in `MultiheadAttention`.\n\n"
    "Examples\n--------\n"
    ">>> TransformerBlock(16, 4)(Tensor.randn(8, 16), lengths=[5, 3]).shape()\n"
    "(8, 16)";

constexpr const char* kAttentionDoc =
    "Scaled dot-product attention, softmax(q·kᵀ/√d)·v, within each sequence and head.\n\n"
    "Parameters\n----------\n"
    "q, k, v : Tensor of shape (B, T, D) or (tokens, D)\n"
    "    The queries, keys and values of a batch, or of sequences that are packed as\n"
    "    rows. There may be more or fewer queries than keys.\n"
    "heads : int, default 1\n"
    "    The number of heads, each with d = D/heads columns.\n"
    "lengths : int or list of int, optional\n"
    "    The rows of each packed sequence. By default they are those of the surrounding\n"
    "    call or `nn.Packed`.\n"
    "causal : bool, default False\n"
    "    Whether a token attends only to itself and to earlier ones. The last query sees\n"
    "    the last key, as with PyTorch's `causal_lower_right`.\n"
    "key_lengths : int or list of int, optional\n"
    "    The rows of k and v of each sequence, if these are other tokens than the queries.\n"
    "kv_heads : int, optional\n"
    "    The heads of k and v, which then have kv_heads·d columns. Each serves consecutive\n"
    "    heads of q, as with PyTorch's `enable_gqa`.\n\n"
    "Returns\n-------\n"
    "Tensor\n"
    "    The weighted values, of the shape of `q`.";

constexpr const char* kMultiheadDoc =
    "Attention between an input and an output projection.\n\n"
    "`layer(x)` is self-attention, and `out, _ = layer(query, key, value)` attends to other\n"
    "sequences.\n\n"
    "Parameters\n----------\n"
    "dim : int\n"
    "    The columns of a token.\n"
    "heads : int\n"
    "    The number of heads, which must divide `dim`.\n"
    "causal : bool, default False\n"
    "    Whether a token attends only to itself and to earlier ones.\n"
    "bias : bool, default True\n"
    "    Whether both projections have biases.\n"
    "kv_heads : int, optional\n"
    "    The heads of keys and values, which must divide `heads`; by default `heads`.\n"
    "rotary_base : float, optional\n"
    "    If given, queries and keys get `RotaryPositions` of this base, such as 10000.\n"
    "batch_first : bool, default False\n"
    "    Whether the layer takes (B, T, dim). Otherwise it takes only packed rows, because\n"
    "    PyTorch's layer would read three axes as (T, B, dim).";

constexpr const char* kGatedDoc =
    R"(A gated feed-forward network: down(activation(gate(x)) * up(x)), by default SwiGLU.

Parameters
----------
dim : int
    The columns of the input and the output.
dim_feedforward : int
    The hidden units.
activation : {'silu', 'relu', 'gelu', 'gelu_tanh'}, default 'silu'
    The activation of the gate.
dropout : float, default 0.0
    Applies to the hidden layer.
bias : bool, default True
    Whether the three linear layers have biases.)";

constexpr const char* kPositionsDoc = R"(Returns the position of each token in its sequence.

With a `KVCache`, positions continue after its tokens. So a module that takes its positions
from here gives the same results with a cache and without, at any depth of a model.

Parameters
----------
tokens : Tensor
    A batch of the shape (B, T, D), or one row for each token.
lengths : int or list of int, optional
    The rows of each packed sequence. By default they are those of the surrounding call or `Packed`.

Returns
-------
Tensor of shape (B, T, 1) or (tokens, 1)
    The positions from 0, on the device of `tokens`.

Examples
--------
>>> positions(Tensor(5, 1), lengths=[3, 2]).data()
[0.0, 1.0, 2.0, 0.0, 1.0])";

constexpr const char* kRotaryDoc =
    R"(Rotary position embeddings, for queries or keys whose heads lie side by side.

In each head, the columns i and i + head_dim/2 are rotated by the angle t/base^(2i/head_dim) at
position t. That is the layout of Llama's weights in transformers.

Parameters
----------
head_dim : int
    The columns of a head, an even number.
base : float, default 10000
    The base of the wavelengths, which transformers calls `rope_theta`.)";

namespace {

void bind_positions(nb::module_& m) {
  sequence_layer<st::nn::LearnedPositions>(
      m, "LearnedPositions",
      "Adds a trained vector for each position in a sequence.\n\n"
      "Parameters\n----------\n"
      "max_len : int\n"
      "    The maximum number of tokens in a sequence.\n"
      "dim : int\n"
      "    The columns of a token.\n"
      "name : str\n"
      "    The prefix of the parameters' names in `state_dict`.\n"
      "std : float, default 1.0\n"
      "    The standard deviation of the initial values. Match it to the tokens' `Embedding`.")
      .def(nb::init<std::int64_t, std::int64_t, std::string, double>(), "max_len"_a, "dim"_a,
           "name"_a = "positions", nb::kw_only(), "std"_a = 1.0)
      .def_prop_ro("weight", &st::nn::LearnedPositions::weight);
  sequence_layer<st::nn::SinusoidalPositions>(
      m, "SinusoidalPositions",
      "Adds sines and cosines of each position in a sequence.\n\n"
      "Parameters\n----------\n"
      "max_len : int\n"
      "    The maximum number of tokens in a sequence.\n"
      "dim : int\n"
      "    The columns of a token.")
      .def(nb::init<std::int64_t, std::int64_t>(), "max_len"_a, "dim"_a);
  sequence_layer<st::nn::RotaryPositions>(m, "RotaryPositions", kRotaryDoc)
      .def(nb::init<std::int64_t, double>(), "head_dim"_a, "base"_a = 10000.0);
  m.def(
      "positions",
      [](const Tensor& tokens, GivenLengths lengths) {
        const st::SequenceScope scope(sequences_of(lengths, tokens));
        return st::nn::positions(tokens);
      },
      "tokens"_a, "lengths"_a.none() = nb::none(), kPositionsDoc);
}

using OptionalCount = std::optional<std::int64_t>;

void bind_attention(nb::module_& m) {
  m.def(
      "attention",
      [](const Tensor& q, const Tensor& k, const Tensor& v, std::int64_t heads,
         GivenLengths lengths, bool causal, GivenLengths key_lengths, OptionalCount kv_heads) {
        const st::ops::AttentionOptions options{heads, sequences_of(lengths, q), causal,
                                                sequences_of(key_lengths, k), kv_heads};
        const Unlock unlock;
        return st::ops::attention(q, k, v, options);
      },
      "q"_a, "k"_a, "v"_a, nb::kw_only(), "heads"_a = 1, "lengths"_a.none() = nb::none(),
      "causal"_a = false, "key_lengths"_a.none() = nb::none(), "kv_heads"_a = nb::none(),
      kAttentionDoc);

  using st::nn::MultiheadAttention;
  def_parts(sequence_layer<MultiheadAttention>(m, "MultiheadAttention", kMultiheadDoc),
            {"in_proj", "out_proj"})
      .def(
          "__init__",
          [](MultiheadAttention* self, std::int64_t dim, std::int64_t heads, bool causal, bool bias,
             OptionalCount kv_heads, std::optional<double> rotary_base, bool batch_first) {
            construct_layer(self, dim, heads, causal,
                            st::nn::MultiheadOptions{kv_heads, rotary_base, bias, batch_first});
          },
          "dim"_a, "heads"_a, nb::kw_only(), "causal"_a = false, "bias"_a = true,
          "kv_heads"_a = nb::none(), "rotary_base"_a = nb::none(), "batch_first"_a = false)
      .def(
          "forward",
          [](const st::nn::MultiheadAttention& layer, const Tensor& query, const Tensor& key,
             const Tensor& value, GivenLengths lengths, GivenLengths key_lengths,
             bool need_weights) {
            st::require(
                !need_weights, st::Errc::unsupported, "MultiheadAttention",
                "need_weights: got True, expected False, because the weights are never stored");
            return cross_attention(layer, query, key, value, lengths, key_lengths);
          },
          "query"_a, "key"_a, "value"_a, nb::kw_only(), "lengths"_a.none() = nb::none(),
          "key_lengths"_a.none() = nb::none(), "need_weights"_a = false,
          "Attends from `query` to `key` and `value`, such as an encoder's output. For several "
          "sequences, `lengths` splits the rows of `query`, and `key_lengths` those of `key` and "
          "`value`. It returns the output and None, as PyTorch does with `need_weights=False`.");
}

void bind_blocks(nb::module_& m) {
  using st::nn::GatedFeedForward;
  def_parts(nb::class_<GatedFeedForward, Module>(m, "GatedFeedForward", nb::is_final(), kGatedDoc),
            {"gate_proj", "up_proj", "down_proj", "dropout"})
      .def(
          "__init__",
          [](GatedFeedForward* self, std::int64_t dim, std::int64_t hidden,
             const std::string& activation, double dropout, bool bias) {
            construct_layer(self, dim, hidden,
                            st::nn::GatedFeedForwardOptions{activation, dropout, bias});
          },
          "dim"_a, "dim_feedforward"_a, nb::kw_only(), "activation"_a = "silu", "dropout"_a = 0.0,
          "bias"_a = true);

  using st::nn::TransformerBlock;
  def_parts(sequence_layer<TransformerBlock>(m, "TransformerBlock", kTransformerBlockDoc),
            {"self_attn", "linear1", "linear2", "feed_forward", "norm1", "norm2", "dropout"})
      .def(
          "__init__",
          [](TransformerBlock* self, std::int64_t dim, std::int64_t heads, OptionalCount hidden,
             double dropout, const std::string& activation, double eps, bool norm_first,
             bool causal, bool bias, const std::string& norm, bool gated, OptionalCount kv_heads,
             std::optional<double> rotary_base) {
            construct_layer(
                self, dim, heads,
                st::nn::TransformerOptions{hidden, dropout, activation, eps, norm_first, causal,
                                           bias, norm, gated, kv_heads, rotary_base});
          },
          "dim"_a, "heads"_a, "dim_feedforward"_a = nb::none(), nb::kw_only(), "dropout"_a = 0.0,
          "activation"_a = "relu", "layer_norm_eps"_a = 1e-5, "norm_first"_a = false,
          "causal"_a = false, "bias"_a = true, "norm"_a = "layer", "gated"_a = false,
          "kv_heads"_a = nb::none(), "rotary_base"_a = nb::none());
}

}  // namespace

void bind_nn_sequences(nb::module_& m) {
  bind_cache(m);
  bind_attention(m);
  bind_blocks(m);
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
