// Graph convolution and graph attention, in Euclidean space and in the Poincaré ball.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/learnable_ball.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/ops/sparse.hpp"

namespace spiraltorch::nn {

/// A layer that takes one row per node and an adjacency matrix, whose row i lists the nodes that
/// node i aggregates. A rectangular matrix has a column for each input row and a row for each
/// output row; attention layers assume that the output nodes are the first rows of the input. The
/// layer uses the matrix as given, so add self-loops and normalise it when you build it. The weight
/// is (input_dim, output_dim), initialised as by Glorot & Bengio (2010). A square weight between
/// points of the ball starts near the identity instead.
class SPIRALTORCH_API GraphLayer : public Module {
 public:
  /// Returns one row per node. Throws `InvalidArgument` (`shape_mismatch`) if the input does not
  /// fit the layer or the matrix, and `DeviceError` if the input, the matrix and the layer are on
  /// different GPUs.
  Tensor forward(const Tensor& input, const SparseMatrix& adjacency);
  Tensor operator()(const Tensor& input, const SparseMatrix& adjacency) {
    return forward(input, adjacency);
  }
  /// Runs the layer on sparse features, such as bags of words. A hyperbolic layer throws
  /// `InvalidArgument` unless it has `euclidean_input`.
  Tensor forward_sparse(const SparseMatrix& input, const SparseMatrix& adjacency);
  /// Throws `Unsupported`: call the layer from a module that holds the graph.
  Tensor forward(const Tensor& input) final;

  [[nodiscard]] const Parameter& weight() const noexcept SPIRALTORCH_BOUND { return weight_; }
  [[nodiscard]] const std::optional<Parameter>& bias() const noexcept SPIRALTORCH_BOUND {
    return bias_;
  }

 protected:
  GraphLayer(const char* type, Shape weight, std::string name, bool bias);
  /// Registers the vectors that score the two ends of an edge, one column per head.
  void add_attention(std::int64_t heads);
  /// Returns the attention weights of one head: the softmax of leaky_relu(⟨a, h_i⟩ + ⟨b, h_j⟩) over
  /// each row i, where a and b are the head's scoring vectors.
  [[nodiscard]] SparseMatrix attention(const Tensor& h, const SparseMatrix& adjacency,
                                       std::int64_t head, double negative_slope) const;
  /// Returns the attention weights of all heads at once, with a row for each entry of the matrix.
  /// The heads' features are concatenated by columns.
  [[nodiscard]] Tensor attention_by_heads(const Tensor& all, const SparseMatrix& adjacency,
                                          double negative_slope) const;
  /// Returns the text of the constructor call, with `more` as its last arguments.
  [[nodiscard]] std::string constructor_text(const std::string& more) const;

 private:
  friend struct detail::BuiltInLayers;
  virtual Tensor propagate(const Tensor& input, const SparseMatrix& adjacency) = 0;
  /// Throws `Unsupported`, unless it is overridden.
  virtual Tensor propagate_sparse(const SparseMatrix& input, const SparseMatrix& adjacency);
  void check_graph(Shape input, DeviceId device, const SparseMatrix& adjacency) const;
  [[nodiscard]] std::vector<Parameter*> kept_parameters() override;

  const char* type_;
  std::string name_;
  Parameter weight_;
  std::optional<Parameter> bias_;
  std::optional<Parameter> own_scores_;
  std::optional<Parameter> neighbour_scores_;
};

/// Settings of `GraphConv`.
struct GraphConvOptions {
  bool bias = true;  ///< whether to add the bias b
};

/// The graph convolution A·X·W + b (Kipf & Welling 2017), for the adjacency matrix A, the input X,
/// the weight W and the bias b.
class SPIRALTORCH_API GraphConv final : public GraphLayer {
 public:
  /// Throws `InvalidArgument` if a size is not positive.
  GraphConv(std::int64_t input_dim, std::int64_t output_dim, std::string name = "graph_conv",
            GraphConvOptions options = {});
  /// Creates the layer with the default name.
  template <int = 0>
  GraphConv(std::int64_t input_dim, std::int64_t output_dim, GraphConvOptions options)
      : GraphConv(input_dim, output_dim, "graph_conv", options) {}
  [[nodiscard]] std::string repr() const override;

 private:
  Tensor propagate(const Tensor& input, const SparseMatrix& adjacency) override;
  Tensor propagate_sparse(const SparseMatrix& input, const SparseMatrix& adjacency) override;
};

/// Settings of `GraphAttention`.
struct GraphAttentionOptions {
  bool bias = true;             ///< whether to add the bias b
  std::int64_t heads = 1;       ///< each head computes output_dim/heads of the columns
  double negative_slope = 0.2;  ///< the slope of the leaky ReLU on the scores
  double dropout = 0.0;         ///< the probability of dropping an attention weight in training
};

/// Graph attention (Veličković et al. 2018). Node i gets Σ_j α_ij·h_j + b, where h is the input
/// times the weight and b is the bias. α is the softmax of leaky_relu(⟨a, h_i⟩ + ⟨a', h_j⟩) over
/// the node's neighbours, for trained vectors a and a'. The adjacency matrix's values are ignored.
class SPIRALTORCH_API GraphAttention final : public GraphLayer {
 public:
  /// Throws `InvalidArgument` if a size is not positive, `heads` does not divide `output_dim`, or
  /// `dropout` is outside [0, 1).
  GraphAttention(std::int64_t input_dim, std::int64_t output_dim,
                 std::string name = "graph_attention", GraphAttentionOptions options = {});
  /// Creates the layer with the default name.
  template <int = 0>
  GraphAttention(std::int64_t input_dim, std::int64_t output_dim, GraphAttentionOptions options)
      : GraphAttention(input_dim, output_dim, "graph_attention", options) {}
  [[nodiscard]] std::string repr() const override;

 private:
  friend struct detail::BuiltInLayers;
  Tensor propagate(const Tensor& input, const SparseMatrix& adjacency) override;
  Tensor propagate_sparse(const SparseMatrix& input, const SparseMatrix& adjacency) override;
  /// Aggregates the neighbours by attention. `all` is the input times the weight.
  [[nodiscard]] Tensor attend(const Tensor& all, const SparseMatrix& adjacency) const;
  GraphAttentionOptions options_;
};

/// A ball of fixed curvature, or a shared one whose curvature is trained.
using AnyBall = std::variant<PoincareBall, std::shared_ptr<LearnableBall>>;

/// Settings of the hyperbolic graph layers.
struct HyperbolicGraphOptions {
  std::optional<AnyBall> output_ball{};  ///< the ball of the result; by default that of the input
  bool bias = true;                      ///< whether to add the bias b
  bool relu = true;  ///< whether the activation is the ReLU, and not the identity
  /// Whether the input holds Euclidean features v, which represent the points exp₀(v).
  bool euclidean_input = false;
  double dropout = 0.0;  ///< the probability of dropping a weight in training (DropConnect)
};

/// A hyperbolic graph layer (Chami et al. 2019), which maps points to points. It transforms each
/// point x to h = (W ⊗ x) ⊕ exp₀(b), with the weight W and the bias b. It then aggregates each
/// node's neighbours to a point y, and returns exp₀(σ(log₀(y))) in the output ball, for the
/// activation σ. A `LearnableBall` becomes a child of the layer, so its curvature is trained and
/// saved.
class SPIRALTORCH_API HyperbolicGraphLayer : public GraphLayer {
 public:
  [[nodiscard]] AnyBall ball() const { return ball_; }
  [[nodiscard]] AnyBall output_ball() const { return options_.output_ball.value_or(ball_); }
  [[nodiscard]] const HyperbolicGraphOptions& options() const noexcept SPIRALTORCH_BOUND {
    return options_;
  }
  [[nodiscard]] std::string repr() const override;
  [[nodiscard]] LayerSpaces layer_spaces() const override;

 protected:
  HyperbolicGraphLayer(const char* type, Shape weight, AnyBall ball, std::string name,
                       HyperbolicGraphOptions options);

 private:
  Tensor propagate(const Tensor& input, const SparseMatrix& adjacency) final;
  Tensor propagate_sparse(const SparseMatrix& input, const SparseMatrix& adjacency) final;
  /// Computes the layer's output. `input` holds points, which are multiplied by `matrix`. If
  /// `matrix` is null, `input` holds features that are already multiplied by the weight.
  [[nodiscard]] Tensor transform(const Tensor& input, const Tensor* matrix,
                                 const SparseMatrix& adjacency) const;
  [[nodiscard]] Tensor dropped_weight() const;
  /// Aggregates each node's neighbours among the points h of `ball`, and returns the results as
  /// tangent vectors at the origin.
  [[nodiscard]] virtual Tensor aggregate(const PoincareBall& ball, const Tensor& h,
                                         const SparseMatrix& adjacency) const = 0;
  AnyBall ball_;
  HyperbolicGraphOptions options_;
};

/// The hyperbolic graph convolution (HGCN), which aggregates in the tangent space at the origin.
/// For the transformed points h and the adjacency matrix A, the aggregate y satisfies log₀(y) =
/// A·log₀(h).
class SPIRALTORCH_API HyperbolicGraphConv final : public HyperbolicGraphLayer {
 public:
  /// Throws `InvalidArgument` if a size is not positive, a ball is null, or `dropout` is outside
  /// [0, 1).
  HyperbolicGraphConv(std::int64_t input_dim, std::int64_t output_dim,
                      AnyBall ball = PoincareBall(), std::string name = "hyperbolic_graph_conv",
                      HyperbolicGraphOptions options = {});
  /// Creates the layer with the default name.
  template <int = 0>
  HyperbolicGraphConv(std::int64_t input_dim, std::int64_t output_dim, const AnyBall& ball,
                      const HyperbolicGraphOptions& options)
      : HyperbolicGraphConv(input_dim, output_dim, ball, "hyperbolic_graph_conv", options) {}

 private:
  [[nodiscard]] Tensor aggregate(const PoincareBall& ball, const Tensor& h,
                                 const SparseMatrix& adjacency) const override;
};

/// Hyperbolic graph attention, which aggregates the transformed points h in each node's own tangent
/// space: y_i = exp_{h_i}(Σ_j α_ij·log_{h_i}(h_j)). The weights α are computed as in
/// `GraphAttention` with one head, from log₀(h) in units of the ball's radius. The adjacency
/// matrix's values are ignored.
class SPIRALTORCH_API HyperbolicGraphAttention final : public HyperbolicGraphLayer {
 public:
  /// Throws as `HyperbolicGraphConv` does.
  HyperbolicGraphAttention(std::int64_t input_dim, std::int64_t output_dim,
                           AnyBall ball = PoincareBall(),
                           std::string name = "hyperbolic_graph_attention",
                           HyperbolicGraphOptions options = {});
  /// Creates the layer with the default name.
  template <int = 0>
  HyperbolicGraphAttention(std::int64_t input_dim, std::int64_t output_dim, const AnyBall& ball,
                           const HyperbolicGraphOptions& options)
      : HyperbolicGraphAttention(input_dim, output_dim, ball, "hyperbolic_graph_attention",
                                 options) {}

 private:
  [[nodiscard]] Tensor aggregate(const PoincareBall& ball, const Tensor& h,
                                 const SparseMatrix& adjacency) const override;
};

}  // namespace spiraltorch::nn
