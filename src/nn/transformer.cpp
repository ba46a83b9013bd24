#include "spiraltorch/nn/transformer.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/type.hpp"
#include "nn/epilogue.hpp"
#include "nn/init.hpp"
#include "nn/layer_rows.hpp"
#include "ops/attention_parts.hpp"
#include "ops/kv_cache_state.hpp"
#include "ops/linear_columns.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch::nn {
namespace {

void check_activation(std::string_view op, const std::string& name) {
  if (name != "relu" && name != "gelu" && name != "gelu_tanh" && name != "silu") {
    fail(Errc::invalid_value, op,
         text("activation must be 'relu', 'gelu', 'gelu_tanh' or 'silu', not '", name, "'"));
  }
}

std::string shown_options(const MultiheadOptions& o) {
  return text(o.bias ? "" : ", bias=False", o.kv_heads ? text(", kv_heads=", *o.kv_heads) : "",
              o.rotary_base ? text(", rotary_base=", *o.rotary_base) : "");
}

MultiheadOptions attention_options(const TransformerOptions& o) {
  return {
      .kv_heads = o.kv_heads, .rotary_base = o.rotary_base, .bias = o.bias, .batch_first = true};
}

// Throws if a part that was replaced gives another shape, which could broadcast silently.
Tensor of_shape(std::string_view op, std::string_view part, Tensor result, Shape shape) {
  check_same_shape(op, part, result.shape(), shape);
  return result;
}

// Returns a number that changes whenever a parameter of the module does.
std::uint64_t changes_of(const Module& module) {
  std::uint64_t sum = module.instance_number() << 32U;
  for (const Parameter& parameter : module.parameters()) sum += parameter.impl()->storage->changes;
  return sum;
}

ModulePtr make_norm(std::int64_t dim, const TransformerOptions& o) {
  if (o.norm == "rms") {
    return std::make_shared<RMSNorm>(dim, o.layer_norm_eps);
  }
  return std::make_shared<LayerNorm>(dim, o.layer_norm_eps, "layer_norm",
                                     LayerNormOptions{.bias = o.bias});
}

}  // namespace

Residual::Residual(const ModulePtr& module) { register_module("module", module); }

Tensor Residual::forward(const Tensor& input) {
  const detail::ModuleInput checked(*this, input);
  const Tensor change = module()->forward(input);
  const Sizes& sizes = change.sizes();
  if (sizes == input.sizes()) return input + change;

  // One side may have each sample as a row, as an image layer with an `input_shape` takes them.
  const bool has_rows = std::min(input.ndim(), change.ndim()) == 2 &&
                        detail::sample_rows(change).sizes() == detail::sample_rows(input).sizes();
  if (!has_rows && detail::sizes_of(change) != detail::sizes_of(input)) {
    fail(Errc::shape_mismatch, "Residual",
         text("the module's output: got ", to_text(sizes), ", expected ", to_text(input.sizes())));
  }
  return detail::viewed(input, sizes) + change;
}

std::string Residual::repr() const { return text("Residual(", module()->repr(), ")"); }

MultiheadAttention::MultiheadAttention(std::int64_t dim, std::int64_t heads, bool causal,
                                       MultiheadOptions options)
    : dim_(dim), heads_(heads), causal_(causal), options_(options) {
  constexpr std::string_view kOp = "MultiheadAttention";
  check_size(kOp, "dim", dim);
  check_shape(kOp, dim, dim);
  (void)detail::checked_kv_heads(kOp, dim, heads, options.kv_heads);
  if (options.rotary_base) {
    detail::check_rotation(kOp, {dim / heads, *options.rotary_base});
  }

  register_module("in_proj", Linear(dim, projected_dim(), "linear",
                                    {.bias = options.bias, .init = Init::xavier}));
  // Initialise as PyTorch does: weights within 1/√dim, and no bias.
  const LinearOptions small{
      .bias = options.bias, .init = Init::xavier, .gain = 1.0 / std::sqrt(3.0)};
  register_module("out_proj", Linear(dim, dim, "linear", small));
  need_modules();
}

std::int64_t MultiheadAttention::projected_dim() const {
  return dim_ + 2 * options_.kv_heads.value_or(heads_) * (dim_ / heads_);
}

// Returns some columns of the input projection. A `Linear` layer computes only these.
Tensor MultiheadAttention::project(const Tensor& x, std::int64_t first, std::int64_t count) const {
  const ModulePtr part = get_submodule("in_proj");
  const auto* linear = exact_type<Linear>(*part);
  const bool is_whole = count == projected_dim();
  if (!is_whole && linear != nullptr && linear->weight().cols() == projected_dim()) {
    const auto& bias = linear->bias();
    return detail::linear_columns(x, linear->weight(), bias ? &*bias : nullptr, first, count);
  }
  const Tensor all = of_shape("MultiheadAttention", "the output of in_proj", part->forward(x),
                              {x.rows(), projected_dim()});
  return is_whole ? all : all.slice({}, {first, first + count});
}

void MultiheadAttention::check_input(const Tensor& tokens) const {
  check_not_moved_from();
  check_tokens("MultiheadAttention", tokens, dim_);
  require(tokens.ndim() != 3 || options_.batch_first, Errc::shape_mismatch, "MultiheadAttention",
          "input: got three axes, which PyTorch reads as (T, B, D) by default. Create the layer "
          "with batch_first=True, and give it (B, T, D)");
}

Tensor MultiheadAttention::forward(const Tensor& input) {
  check_input(input);
  return detail::by_tokens("MultiheadAttention", input,
                           [this](const Tensor& x) { return self_attention(x, {}); });
}

Tensor MultiheadAttention::self_attention(const Tensor& input, const Epilogue& steps) const {
  check_input(input);
  Tensor qkv = project(input, 0, projected_dim());
  if (options_.rotary_base) {
    const std::int64_t of_q_and_k = (dim_ + qkv.cols()) / 2;
    qkv = detail::rotated("MultiheadAttention", qkv, of_q_and_k,
                          {dim_ / heads_, *options_.rotary_base});
  }
  if (detail::KVCacheState* cache = detail::KVCacheState::current()) {
    cache->next_owner = instance_number();
  }
  const ops::AttentionOptions options{
      .heads = heads_, .causal = causal_, .kv_heads = options_.kv_heads};
  return finished(*get_submodule("out_proj"), ops::attention(qkv, options), steps);
}

Tensor MultiheadAttention::cross_attention(const Tensor& query, const Tensor& key,
                                           const Tensor& value,
                                           const std::optional<Sequences>& key_lengths) const {
  constexpr std::string_view kOp = "MultiheadAttention";
  for (const Tensor* x : {&query, &key, &value}) check_input(*x);
  const std::int64_t dim = dim_, key_dim = (projected_dim() - dim) / 2;
  if (key.identity() == query.identity() && value.identity() == query.identity() && !key_lengths) {
    return detail::by_tokens(kOp, query, [this](const Tensor& x) { return self_attention(x, {}); });
  }
  require(
      !options_.rotary_base, Errc::invalid_value, kOp,
      "rotary positions compare the tokens of one sequence: to attend to other sequences, use a "
      "layer without rotary_base");
  detail::check_same_sizes("attention", "v", value.sizes(), key.sizes());

  // Without key lengths, equal numbers of keys and queries would be mistaken for self-attention.
  const auto [queries, known] = detail::attended_sequences(kOp, query, key, key_lengths, true);
  require(queries.count() == 1 || known, Errc::shape_mismatch, kOp,
          "the queries are several sequences: give key_lengths, the rows of key for each of them");
  const Sequences keys = known ? *known : Sequences::uniform(key.rows(), key.rows());
  const SequenceScope scope(queries);

  // A cache reuses the projected keys and values while their source tensors stay the same.
  const auto keys_and_values = [&] {
    if (key.identity() == value.identity()) {
      return project(detail::folded(key), dim, 2 * key_dim);
    }
    return Tensor::cat_cols({project(detail::folded(key), dim, key_dim),
                             project(detail::folded(value), dim + key_dim, key_dim)});
  };
  detail::KVCacheState* cache = detail::KVCacheState::current();
  const auto projection = [this] {
    return detail::Projection{instance_number(), changes_of(*get_submodule("in_proj"))};
  };
  const Tensor kv = cache != nullptr ? cache->projected(projection(), key, value, keys_and_values)
                                     : keys_and_values();

  const ops::AttentionOptions options{
      .heads = heads_, .causal = causal_, .key_lengths = keys, .kv_heads = options_.kv_heads};
  const Tensor mixed = detail::attention_to(project(detail::folded(query), 0, dim), kv, options);
  return detail::unfolded(get_submodule("out_proj")->forward(mixed), query.sizes());
}

std::string MultiheadAttention::repr() const {
  check_not_moved_from();
  return text("MultiheadAttention(", dim_, ", ", heads_, causal_ ? ", causal=True" : "",
              shown_options(options_), options_.batch_first ? ", batch_first=True)" : ")");
}

GatedFeedForward::GatedFeedForward(std::int64_t dim, std::int64_t dim_feedforward,
                                   GatedFeedForwardOptions options)
    : dim_(dim), hidden_(dim_feedforward), options_(std::move(options)) {
  check_size("GatedFeedForward", "dim", dim);
  check_size("GatedFeedForward", "dim_feedforward", dim_feedforward);
  check_activation("GatedFeedForward", options_.activation);
  check_dropout("GatedFeedForward", "dropout", options_.dropout);
  const LinearOptions linear{.bias = options_.bias};
  register_module("gate_proj", Linear(dim, dim_feedforward, "linear", linear));
  register_module("up_proj", Linear(dim, dim_feedforward, "linear", linear));
  register_module("down_proj", Linear(dim_feedforward, dim, "linear", linear));
  register_module("dropout", Dropout(options_.dropout));
  need_modules();
}

Tensor GatedFeedForward::forward(const Tensor& input) {
  check_not_moved_from();
  constexpr std::string_view kOp = "GatedFeedForward";
  if (input.ndim() != 2) return forward_by_rows(*this, {kOp, input, dim_});
  check_columns(kOp, input, dim_);
  const Tensor gate = finished(*get_submodule("gate_proj"), input, {options_.activation});
  const Tensor up = get_submodule("up_proj")->forward(input);
  const Tensor hidden = gate * of_shape(kOp, "the output of up_proj", up, gate.shape());
  return get_submodule("down_proj")->forward(get_submodule("dropout")->forward(hidden));
}

std::string GatedFeedForward::repr() const {
  check_not_moved_from();
  return text("GatedFeedForward(", dim_, ", ", hidden_, ", activation='", options_.activation, "'",
              options_.dropout == 0 ? "" : text(", dropout=", options_.dropout),
              options_.bias ? ")" : ", bias=False)");
}

TransformerBlock::TransformerBlock(std::int64_t dim, std::int64_t heads, TransformerOptions options)
    : dim_(dim), heads_(heads), options_(std::move(options)) {
  const TransformerOptions& o = options_;
  check_activation("TransformerBlock", o.activation);
  if (o.norm != "layer" && o.norm != "rms") {
    fail(Errc::invalid_value, "TransformerBlock",
         text("norm must be 'layer' or 'rms', not '", o.norm, "'"));
  }
  check_size("TransformerBlock", "dim_feedforward", o.dim_feedforward.value_or(1));

  register_module("self_attn", MultiheadAttention(dim, heads, o.causal, attention_options(o)));
  const std::int64_t hidden = o.dim_feedforward.value_or(4 * dim);
  if (o.gated) {
    register_module("feed_forward",
                    GatedFeedForward(dim, hidden, {o.activation, o.dropout, o.bias}));
  } else {
    register_module("linear1", Linear(dim, hidden, "linear", {.bias = o.bias}));
    register_module("linear2", Linear(hidden, dim, "linear", {.bias = o.bias}));
  }
  register_module("norm1", make_norm(dim, o));
  register_module("norm2", make_norm(dim, o));
  register_module("dropout", Dropout(o.dropout));
  need_modules();
}

Tensor TransformerBlock::feed_forward(const Tensor& x, const Epilogue& steps) const {
  if (options_.gated) {
    return finished(*get_submodule("feed_forward"), x, steps);
  }
  const Tensor hidden =
      finished(*get_submodule("linear1"), x, {options_.activation, steps.dropout});
  return finished(*get_submodule("linear2"), hidden, steps);
}

Tensor TransformerBlock::forward(const Tensor& input) {
  check_not_moved_from();
  check_tokens("TransformerBlock", input, dim_);
  return detail::by_tokens("TransformerBlock", input,
                           [this](const Tensor& x) { return of_rows(x); });
}

Tensor TransformerBlock::of_rows(const Tensor& input) const {
  const ModulePtr attention = get_submodule("self_attn"), dropout = get_submodule("dropout");
  const auto residual = [&](const Tensor& x, const ModulePtr& norm, const auto& branch) {
    const Epilogue steps{.dropout = dropout.get(), .residual = &x};
    const Tensor sum = branch(options_.norm_first ? norm->forward(x) : x, steps);
    return options_.norm_first ? sum : norm->forward(sum);
  };
  const auto attend = [&](const Tensor& y, const Epilogue& steps) {
    const auto* own = exact_type<MultiheadAttention>(*attention);
    return own != nullptr ? own->self_attention(y, steps) : finished(*attention, y, steps);
  };
  const Tensor x = residual(input, get_submodule("norm1"), attend);
  return residual(x, get_submodule("norm2"), [this](const Tensor& y, const Epilogue& steps) {
    return feed_forward(y, steps);
  });
}

std::string TransformerBlock::repr() const {
  const TransformerOptions& o = options_;
  return text("TransformerBlock(", dim_, ", ", heads_,
              ", dim_feedforward=", o.dim_feedforward.value_or(4 * dim_),
              o.dropout == 0 ? "" : text(", dropout=", o.dropout), ", activation='", o.activation,
              o.layer_norm_eps == 1e-5 ? "'" : text("', layer_norm_eps=", o.layer_norm_eps),
              o.norm_first ? ", norm_first=True" : "", o.causal ? ", causal=True" : "",
              o.norm == "rms" ? ", norm='rms'" : "", o.gated ? ", gated=True" : "",
              shown_options(attention_options(o)), ")");
}

}  // namespace spiraltorch::nn
