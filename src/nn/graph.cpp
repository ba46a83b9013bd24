// The code that all graph layers share, and the Euclidean graph layers.
#include "spiraltorch/nn/graph.hpp"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include "nn/init.hpp"
#include "ops/sparse_composed.hpp"
#include "ops/temporary.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/regularise.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::nn {
namespace {

Tensor glorot_weight(std::string_view op, Shape shape) {
  check_size(op, "input_dim", shape.rows);
  check_size(op, "output_dim", shape.cols);
  const double fans = static_cast<double>(shape.rows) + static_cast<double>(shape.cols);
  return symmetric(shape.rows, shape.cols, std::sqrt(6.0 / fans));
}

}  // namespace

GraphLayer::GraphLayer(const char* type, Shape weight, std::string name, bool bias)
    : type_(type), name_(std::move(name)), weight_(glorot_weight(type, weight)) {
  register_parameter(name_ + "::weight", weight_);
  set_filter_taps(weight_);
  if (bias) {
    bias_ = register_parameter(name_ + "::bias", Parameter(constant_weight(1, weight.cols, 0.0)));
  }
}

Tensor GraphLayer::forward(const Tensor& input, const SparseMatrix& adjacency) {
  detail::check_matrices(type_, input);
  check_columns(type_, input, weight_.rows());
  detail::check_devices(type_, {&input, &weight_});
  check_graph(input.shape(), input.device(), adjacency);
  const auto gpu =
      detail::gpu_to_follow(type_, {input.device(), adjacency.device(), weight_.device()});
  return gpu ? propagate(input.to(*gpu), adjacency.to(*gpu)) : propagate(input, adjacency);
}

Tensor GraphLayer::forward_sparse(const SparseMatrix& input, const SparseMatrix& adjacency) {
  check_same_shape(type_, "sparse input", input.shape(), {input.rows(), weight_.rows()});
  check_graph(input.shape(), input.device(), adjacency);
  const auto gpu =
      detail::gpu_to_follow(type_, {input.device(), adjacency.device(), weight_.device()});
  return gpu ? propagate_sparse(input.to(*gpu), adjacency.to(*gpu))
             : propagate_sparse(input, adjacency);
}

Tensor GraphLayer::propagate_sparse(const SparseMatrix& /*input*/,
                                    const SparseMatrix& /*adjacency*/) {
  fail(Errc::unsupported, type_, "the layer takes no sparse features: pass to_dense()");
}

void GraphLayer::check_graph(Shape input, DeviceId device, const SparseMatrix& adjacency) const {
  check_not_moved_from();
  // Attention needs the features of each row's own node.
  if (adjacency.cols() != input.rows || (own_scores_ && adjacency.rows() > input.rows)) {
    check_same_shape(type_,
                     own_scores_
                         ? "adjacency matrix, with a column per input row and at most as many rows"
                         : "adjacency matrix, with a column per input row",
                     adjacency.shape(), {std::min(adjacency.rows(), input.rows), input.rows});
  }
  (void)detail::gpu_to_follow(type_, {device, adjacency.device()});
}

Tensor GraphLayer::forward(const Tensor& /*input*/) {
  fail(Errc::unsupported, type_,
       "the layer needs an adjacency matrix: call layer(x, adjacency) in a module of your own");
}

void GraphLayer::add_attention(std::int64_t heads) {
  const Shape shape{weight_.cols() / heads, heads};
  own_scores_ =
      register_parameter(name_ + "::attention_self", Parameter(glorot_weight(type_, shape)));
  neighbour_scores_ =
      register_parameter(name_ + "::attention_neighbour", Parameter(glorot_weight(type_, shape)));
}

SparseMatrix GraphLayer::attention(const Tensor& h, const SparseMatrix& adjacency,
                                   std::int64_t head, double negative_slope) const {
  const auto of_nodes = [&](const Parameter& vectors) {
    return h.matmul(vectors.slice({}, {head, head + 1}));
  };
  const Tensor scores = detail::at_rows(adjacency, of_nodes(*own_scores_)) +
                        detail::at_columns(adjacency, of_nodes(*neighbour_scores_));
  return adjacency.with_values(scores.leaky_relu(negative_slope)).softmax();
}

Tensor GraphLayer::attention_by_heads(const Tensor& all, const SparseMatrix& adjacency,
                                      double negative_slope) const {
  const auto of_nodes = [&](const Parameter& vectors) {
    const Tensor terms = all * vectors.transpose().reshape(1, all.cols());
    return terms.reshape(-1, vectors.rows()).sum(Axis::cols).reshape(all.rows(), vectors.cols());
  };
  const Tensor scores = detail::at_rows(adjacency, of_nodes(*own_scores_)) +
                        detail::at_columns(adjacency, of_nodes(*neighbour_scores_));
  return detail::softmax_by_heads(adjacency, scores.leaky_relu(negative_slope));
}

std::string GraphLayer::constructor_text(const std::string& more) const {
  return text(type_, "(", weight_.rows(), ", ", weight_.cols(), ", name='", name_, "'",
              bias_ ? "" : ", bias=False", more, ")");
}

std::vector<Parameter*> GraphLayer::kept_parameters() {
  std::vector<Parameter*> all{&weight_};
  for (std::optional<Parameter>* parameter : {&bias_, &own_scores_, &neighbour_scores_}) {
    if (*parameter) all.push_back(&**parameter);
  }
  return all;
}

GraphConv::GraphConv(std::int64_t input_dim, std::int64_t output_dim, std::string name,
                     GraphConvOptions options)
    : GraphLayer("GraphConv", {input_dim, output_dim}, std::move(name), options.bias) {}

Tensor GraphConv::propagate(const Tensor& input, const SparseMatrix& adjacency) {
  // Order the products so that the sparse one gets the operand with fewer columns.
  const Tensor sums = weight().rows() < weight().cols() ? adjacency.matmul(input).matmul(weight())
                                                        : adjacency.matmul(input.matmul(weight()));
  return bias() ? sums + *bias() : sums;
}

Tensor GraphConv::propagate_sparse(const SparseMatrix& input, const SparseMatrix& adjacency) {
  const Tensor sums = adjacency.matmul(input.matmul(weight()));
  return bias() ? sums + *bias() : sums;
}

std::string GraphConv::repr() const { return constructor_text({}); }

GraphAttention::GraphAttention(std::int64_t input_dim, std::int64_t output_dim, std::string name,
                               GraphAttentionOptions options)
    : GraphLayer("GraphAttention", {input_dim, output_dim}, std::move(name), options.bias),
      options_(options) {
  if (options.heads < 1 || output_dim % options.heads != 0) {
    fail(Errc::invalid_value, "GraphAttention",
         text("cannot divide ", output_dim, " output columns among ", options.heads, " heads"));
  }
  check_finite("GraphAttention", "negative_slope", options.negative_slope);
  check_dropout("GraphAttention", "dropout", options.dropout);
  add_attention(options.heads);
}

Tensor GraphAttention::propagate(const Tensor& input, const SparseMatrix& adjacency) {
  return attend(input.matmul(weight()), adjacency);
}

Tensor GraphAttention::propagate_sparse(const SparseMatrix& input, const SparseMatrix& adjacency) {
  return attend(input.matmul(weight()), adjacency);
}

Tensor GraphAttention::attend(const Tensor& all, const SparseMatrix& adjacency) const {
  const std::int64_t width = all.cols() / options_.heads;
  Dropout dropout(training() ? options_.dropout : 0.0);

  // A GPU computes all heads at once if the scores fit in memory. Dropout masks match the CPU's.
  const std::int64_t scores = adjacency.nnz() * options_.heads;
  if (!all.device().is_cpu() && scores > 0 && scores <= ops::most_temporary_numbers(all.device())) {
    Tensor weights = attention_by_heads(all, adjacency, options_.negative_slope);
    if (training() && options_.dropout > 0.0) {
      const Tensor ones = Tensor::ones(adjacency.nnz(), 1, {.device = all.device()});
      std::vector<Tensor> masks(static_cast<std::size_t>(options_.heads));
      std::ranges::generate(masks, [&] { return dropout(ones); });
      weights = weights * Tensor::cat_cols(masks);
    }
    const Tensor sums = detail::product_by_heads(adjacency, weights, all);
    return bias() ? sums + *bias() : sums;
  }

  std::vector<Tensor> parts;
  for (std::int64_t head = 0; head < options_.heads; ++head) {
    const Tensor h = all.slice({}, {head * width, (head + 1) * width});
    const SparseMatrix weights = attention(h, adjacency, head, options_.negative_slope);
    parts.push_back(weights.with_values(dropout(weights.values())).matmul(h));
  }

  const Tensor sums = Tensor::cat_cols(parts);
  return bias() ? sums + *bias() : sums;
}

std::string GraphAttention::repr() const {
  const GraphAttentionOptions usual;
  return constructor_text(
      text(options_.heads == usual.heads ? "" : text(", heads=", options_.heads),
           options_.negative_slope == usual.negative_slope
               ? ""
               : text(", negative_slope=", options_.negative_slope),
           options_.dropout == usual.dropout ? "" : text(", dropout=", options_.dropout)));
}

}  // namespace spiraltorch::nn
