#include "spiraltorch/nn/transformer.hpp"

#include <cmath>
#include <utility>

#include "nn/init.hpp"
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

// Returns activation(layer(x)). ReLU is fused into the layer's kernel.
Tensor activated(const Linear& layer, const std::string& activation, const Tensor& x) {
  if (activation == "relu") {
    return layer.forward(x, true);
  }
  const Tensor sums = layer.forward(x, false);
  return activation == "silu"   ? ops::silu(sums)
         : activation == "gelu" ? ops::gelu(sums)
                                : ops::gelu_tanh(sums);
}

std::string shown_options(const MultiheadOptions& o) {
  return text(o.bias ? "" : ", bias=False", o.kv_heads ? text(", kv_heads=", *o.kv_heads) : "",
              o.rotary_base ? text(", rotary_base=", *o.rotary_base) : "");
}

MultiheadOptions attention_options(const TransformerOptions& o) {
  return {.kv_heads = o.kv_heads, .rotary_base = o.rotary_base, .bias = o.bias};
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
  check_same_shape("Residual", "the module's output", change.shape(), input.shape());
  return input + change;
}

std::string Residual::repr() const { return text("Residual(", module()->repr(), ")"); }

MultiheadAttention::MultiheadAttention(std::int64_t dim, std::int64_t heads, bool causal,
                                       MultiheadOptions options)
    : heads_(heads), causal_(causal), options_(options) {
  constexpr std::string_view kOp = "MultiheadAttention";
  check_size(kOp, "dim", dim);
  check_shape(kOp, dim, dim);
  const std::int64_t kv_heads = detail::checked_kv_heads(kOp, dim, heads, options.kv_heads);
  if (options.rotary_base) {
    detail::check_rotation(kOp, {dim / heads, *options.rotary_base});
  }

  const std::int64_t outputs = dim + 2 * kv_heads * (dim / heads);
  in_ = register_module(
      "in_proj", Linear(dim, outputs, "linear", {.bias = options.bias, .init = Init::xavier}));
  // Initialise as PyTorch does: weights within 1/√dim, and no bias.
  const LinearOptions small{
      .bias = options.bias, .init = Init::xavier, .gain = 1.0 / std::sqrt(3.0)};
  out_ = register_module("out_proj", Linear(dim, dim, "linear", small));
  fix_modules();
}

Tensor MultiheadAttention::forward(const Tensor& input) { return self_attention(input); }

Tensor MultiheadAttention::self_attention(const Tensor& input) const {
  check_not_moved_from();
  const std::int64_t dim = in_->weight().rows();
  check_tokens("MultiheadAttention", input, dim);
  Tensor qkv = in_->forward(input);
  if (options_.rotary_base) {
    const std::int64_t of_q_and_k = (dim + qkv.cols()) / 2;
    qkv = detail::rotated("MultiheadAttention", qkv, of_q_and_k,
                          {dim / heads_, *options_.rotary_base});
  }
  if (detail::KVCacheState* cache = detail::KVCacheState::current()) {
    cache->next_owner = instance_number();
  }
  return out_->forward(
      ops::attention(qkv, {.heads = heads_, .causal = causal_, .kv_heads = options_.kv_heads}));
}

Tensor MultiheadAttention::cross_attention(const Tensor& query, const Tensor& key,
                                           const Tensor& value,
                                           const std::optional<Sequences>& key_lengths) const {
  check_not_moved_from();
  constexpr std::string_view kOp = "MultiheadAttention";
  const std::int64_t dim = in_->weight().rows(), key_dim = (in_->weight().cols() - dim) / 2;
  if (key.identity() == query.identity() && value.identity() == query.identity() && !key_lengths) {
    return self_attention(query);
  }
  require(
      !options_.rotary_base, Errc::invalid_value, kOp,
      "rotary positions compare the tokens of one sequence: to attend to other sequences, use a "
      "layer without rotary_base");
  for (const Tensor* x : {&query, &key, &value}) {
    check_tokens(kOp, *x, dim);
  }
  check_same_shape("attention", "v", value.shape(), key.shape());

  // Without key lengths, equal numbers of keys and queries would be mistaken for self-attention.
  const bool is_one = Sequences::current(kOp, query.rows()).count() == 1;
  require(is_one || key_lengths, Errc::shape_mismatch, kOp,
          "the queries are several sequences: give key_lengths, the rows of key for each of them");
  const Sequences keys = key_lengths ? *key_lengths : Sequences::uniform(key.rows(), key.rows());

  // A cache reuses the projected keys and values while their source tensors stay the same.
  const auto project = [&](const Tensor& x, std::int64_t first, std::int64_t count) {
    return detail::linear_columns(x, in_->weight(), in_->bias() ? &*in_->bias() : nullptr, first,
                                  count);
  };
  const auto keys_and_values = [&] {
    if (key.identity() == value.identity()) {
      return project(key, dim, 2 * key_dim);
    }
    return Tensor::cat_cols({project(key, dim, key_dim), project(value, dim + key_dim, key_dim)});
  };
  detail::KVCacheState* cache = detail::KVCacheState::current();
  detail::Projection by{instance_number(), in_->weight().impl()->storage->changes};
  by.changes += in_->bias() ? in_->bias()->impl()->storage->changes.load() : 0;
  const Tensor kv =
      cache != nullptr ? cache->projected(by, key, value, keys_and_values) : keys_and_values();

  const ops::AttentionOptions options{
      .heads = heads_, .causal = causal_, .key_lengths = keys, .kv_heads = options_.kv_heads};
  return out_->forward(detail::attention_to(project(query, 0, dim), kv, options));
}

std::string MultiheadAttention::repr() const {
  check_not_moved_from();
  return text("MultiheadAttention(", in_->weight().rows(), ", ", heads_,
              causal_ ? ", causal=True" : "", shown_options(options_), ")");
}

GatedFeedForward::GatedFeedForward(std::int64_t dim, std::int64_t dim_feedforward,
                                   GatedFeedForwardOptions options)
    : options_(std::move(options)) {
  check_size("GatedFeedForward", "dim", dim);
  check_size("GatedFeedForward", "dim_feedforward", dim_feedforward);
  check_activation("GatedFeedForward", options_.activation);
  check_dropout("GatedFeedForward", "dropout", options_.dropout);
  const LinearOptions linear{.bias = options_.bias};
  gate_ = register_module("gate_proj", Linear(dim, dim_feedforward, "linear", linear));
  up_ = register_module("up_proj", Linear(dim, dim_feedforward, "linear", linear));
  down_ = register_module("down_proj", Linear(dim_feedforward, dim, "linear", linear));
  dropout_ = register_module("dropout", Dropout(options_.dropout));
  fix_modules();
}

Tensor GatedFeedForward::forward(const Tensor& input) {
  check_not_moved_from();
  check_columns("GatedFeedForward", input, gate_->weight().rows());
  const Tensor hidden = activated(*gate_, options_.activation, input) * up_->forward(input);
  return down_->forward(dropout_->forward(hidden));
}

std::string GatedFeedForward::repr() const {
  check_not_moved_from();
  return text("GatedFeedForward(", gate_->weight().rows(), ", ", gate_->weight().cols(),
              ", activation='", options_.activation, "'",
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

  attention_ =
      register_module("self_attn", MultiheadAttention(dim, heads, o.causal, attention_options(o)));
  const std::int64_t hidden = o.dim_feedforward.value_or(4 * dim);
  if (o.gated) {
    gated_ = register_module("feed_forward",
                             GatedFeedForward(dim, hidden, {o.activation, o.dropout, o.bias}));
  } else {
    linear1_ = register_module("linear1", Linear(dim, hidden, "linear", {.bias = o.bias}));
    linear2_ = register_module("linear2", Linear(hidden, dim, "linear", {.bias = o.bias}));
  }
  norm1_ = make_norm(dim, o);
  norm2_ = make_norm(dim, o);
  register_module("norm1", norm1_);
  register_module("norm2", norm2_);
  dropout_ = register_module("dropout", Dropout(o.dropout));
  fix_modules();
}

Tensor TransformerBlock::feed_forward(const Tensor& x) const {
  if (gated_ != nullptr) {
    return gated_->forward(x);
  }
  return linear2_->forward(dropout_->forward(activated(*linear1_, options_.activation, x)));
}

Tensor TransformerBlock::forward(const Tensor& input) {
  check_not_moved_from();
  check_tokens("TransformerBlock", input, dim_);
  const auto residual = [this](const Tensor& x, Module& norm, const auto& branch) {
    const Tensor sum = x + dropout_->forward(branch(options_.norm_first ? norm(x) : x));
    return options_.norm_first ? sum : norm(sum);
  };
  const Tensor x = residual(input, *norm1_, [this](const Tensor& y) { return (*attention_)(y); });
  return residual(x, *norm2_, [this](const Tensor& y) { return feed_forward(y); });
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
