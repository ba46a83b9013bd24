#include "spiraltorch/nn/transformer.hpp"

#include <cmath>
#include <utility>

#include "nn/init.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/linear.hpp"

namespace spiraltorch::nn {

Residual::Residual(const ModulePtr& module) { register_module("module", module); }

Tensor Residual::forward(const Tensor& input) {
  const Tensor change = module()->forward(input);
  check_same_shape("Residual", "the module's output", change.shape(), input.shape());
  return input + change;
}

std::string Residual::repr() const { return text("Residual(", module()->repr(), ")"); }

MultiheadAttention::MultiheadAttention(std::int64_t dim, std::int64_t heads, bool causal)
    : heads_(heads), causal_(causal) {
  check_size("MultiheadAttention", "dim", dim);
  check_shape("MultiheadAttention", dim, dim);
  if (heads < 1 || dim % heads != 0) {
    fail(Errc::invalid_value, "MultiheadAttention",
         text("cannot divide ", dim, " columns among ", heads, " heads"));
  }
  in_ = register_module("in_proj", Linear(dim, 3 * dim, "linear", {.init = Init::xavier}));
  // PyTorch's first values: weights within 1/√dim, and no bias.
  const LinearOptions small{.init = Init::xavier, .gain = 1.0 / std::sqrt(3.0)};
  out_ = register_module("out_proj", Linear(dim, dim, "linear", small));
}

Tensor MultiheadAttention::forward(const Tensor& input) { return self_attention(input); }

Tensor MultiheadAttention::self_attention(const Tensor& input) const {
  check_tokens("MultiheadAttention", input, in_->weight().rows());
  return out_->forward(ops::attention(in_->forward(input), {.heads = heads_, .causal = causal_}));
}

Tensor MultiheadAttention::cross_attention(const Tensor& query, const Tensor& key,
                                           const Tensor& value,
                                           const std::optional<Sequences>& key_lengths) const {
  const std::int64_t dim = in_->weight().rows();
  if (key.identity() == query.identity() && value.identity() == query.identity() && !key_lengths) {
    return self_attention(query);
  }

  const auto project = [&](const Tensor& x, std::int64_t part) {
    check_tokens("MultiheadAttention", x, dim);
    const Slice columns{part * dim, (part + 1) * dim};
    const Tensor bias = in_->bias()->slice({}, columns);
    return ops::linear(x, in_->weight().slice({}, columns), &bias);
  };
  const Tensor q = project(query, 0), k = project(key, 1), v = project(value, 2);

  // Without their lengths, as many keys as queries would pass for self-attention.
  const bool is_one = Sequences::current("MultiheadAttention", q.rows()).count() == 1;
  require(is_one || key_lengths, Errc::shape_mismatch, "MultiheadAttention",
          "the queries are several sequences: give key_lengths, the rows of key for each of them");
  const Sequences keys = key_lengths ? *key_lengths : Sequences::uniform(k.rows(), k.rows());
  return out_->forward(
      ops::attention(q, k, v, {.heads = heads_, .causal = causal_, .key_lengths = keys}));
}

std::string MultiheadAttention::repr() const {
  return text("MultiheadAttention(", in_->weight().rows(), ", ", heads_,
              causal_ ? ", causal=True)" : ")");
}

TransformerBlock::TransformerBlock(std::int64_t dim, std::int64_t heads, TransformerOptions options)
    : heads_(heads), options_(std::move(options)) {
  if (options_.activation != "relu" && options_.activation != "gelu" &&
      options_.activation != "gelu_tanh") {
    fail(Errc::invalid_value, "TransformerBlock",
         text("activation must be 'relu', 'gelu' or 'gelu_tanh', not '", options_.activation, "'"));
  }
  check_size("TransformerBlock", "dim_feedforward", options_.dim_feedforward.value_or(1));
  attention_ = register_module("self_attn", MultiheadAttention(dim, heads, options_.causal));
  const std::int64_t hidden = options_.dim_feedforward.value_or(4 * dim);
  linear1_ = register_module("linear1", Linear(dim, hidden));
  linear2_ = register_module("linear2", Linear(hidden, dim));
  norm1_ = register_module("norm1", LayerNorm(dim, options_.layer_norm_eps));
  norm2_ = register_module("norm2", LayerNorm(dim, options_.layer_norm_eps));
  dropout_ = register_module("dropout", Dropout(options_.dropout));
}

Tensor TransformerBlock::feed_forward(const Tensor& x) const {
  Tensor hidden = linear1_->forward(x, options_.activation == "relu");
  if (options_.activation != "relu") {
    hidden = options_.activation == "gelu" ? ops::gelu(hidden) : ops::gelu_tanh(hidden);
  }
  return linear2_->forward(dropout_->forward(hidden));
}

Tensor TransformerBlock::forward(const Tensor& input) {
  check_tokens("TransformerBlock", input, linear1_->weight().rows());
  const auto residual = [this](const Tensor& x, LayerNorm& norm, const auto& branch) {
    const Tensor sum = x + dropout_->forward(branch(options_.norm_first ? norm(x) : x));
    return options_.norm_first ? sum : norm(sum);
  };
  const Tensor x = residual(input, *norm1_, [this](const Tensor& y) { return (*attention_)(y); });
  return residual(x, *norm2_, [this](const Tensor& y) { return feed_forward(y); });
}

std::string TransformerBlock::repr() const {
  const TransformerOptions& o = options_;
  return text("TransformerBlock(", linear1_->weight().rows(), ", ", heads_,
              ", dim_feedforward=", linear1_->weight().cols(),
              o.dropout == 0 ? "" : text(", dropout=", o.dropout), ", activation='", o.activation,
              o.layer_norm_eps == 1e-5 ? "'" : text("', layer_norm_eps=", o.layer_norm_eps),
              o.norm_first ? ", norm_first=True" : "", o.causal ? ", causal=True)" : ")");
}

}  // namespace spiraltorch::nn
