// The graph layers in the Poincaré ball. They compute in the ball of curvature −1, so a trainable
// curvature only costs rescaling the input and the output.
#include <utility>

#include "geometry/layers.hpp"
#include "nn/curvatures.hpp"
#include "nn/init.hpp"
#include "ops/launch.hpp"
#include "ops/sparse_composed.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/graph.hpp"
#include "spiraltorch/nn/regularise.hpp"

namespace spiraltorch::nn {
namespace {

// The slope of the scores' leaky ReLU in Veličković et al. (2018).
constexpr double kScoreSlope = 0.2;

// A fixed or learnable ball, represented as a rescaled ball of curvature −1.
class BallUnits {
 public:
  explicit BallUnits(const AnyBall& ball) : fixed_(std::get_if<PoincareBall>(&ball)) {
    if (fixed_ == nullptr) learned_ = std::get<std::shared_ptr<LearnableBall>>(ball).get();
  }

  [[nodiscard]] PoincareBall unit() const {
    return PoincareBall(-1.0, fixed_ != nullptr ? fixed_->rim() : learned_->rim());
  }
  [[nodiscard]] Tensor to_unit(const Tensor& x) const {
    if (fixed_ == nullptr) return learned_->to_unit(x);
    return fixed_->radius() == 1.0 ? x : x / fixed_->radius();
  }
  [[nodiscard]] Tensor from_unit(const Tensor& x) const {
    if (fixed_ == nullptr) return learned_->from_unit(x);
    return fixed_->radius() == 1.0 ? x : x * fixed_->radius();
  }
  // Maps tangent vectors, in the units of curvature −1, to points of this ball.
  [[nodiscard]] Tensor points_at(const Tensor& tangent) const {
    const Tensor points = from_unit(unit().expmap0(tangent));
    return fixed_ != nullptr ? detail::computed_in(points, *detail::record_of(*fixed_)) : points;
  }
  [[nodiscard]] LayerSpace space(std::string_view argument) const {
    if (fixed_ == nullptr) return {.rim = learned_->rim(), .argument = ""};
    return {.curvature = fixed_->curvature(), .rim = fixed_->rim(), .argument = argument};
  }
  [[nodiscard]] std::string repr() const {
    return fixed_ != nullptr ? fixed_->repr() : learned_->repr();
  }

 private:
  const PoincareBall* fixed_;
  const LearnableBall* learned_ = nullptr;
};

}  // namespace

HyperbolicGraphLayer::HyperbolicGraphLayer(const char* type, Shape weight, AnyBall ball,
                                           std::string name, HyperbolicGraphOptions options)
    : GraphLayer(type, weight, std::move(name), options.bias),
      ball_(std::move(ball)),
      options_(std::move(options)) {
  check_dropout(type, "dropout", options_.dropout);
  if (!options_.euclidean_input && !ops::is_placeholder(this->weight())) {
    Tensor values = this->weight().detach();
    values.copy_(near_identity(values.clone(), 1.0));
  }
  if (options_.output_ball == ball_) options_.output_ball.reset();

  const auto register_ball = [this](std::string_view place, const AnyBall& any) {
    const auto* learned = std::get_if<std::shared_ptr<LearnableBall>>(&any);
    if (learned != nullptr) register_module(place, ModulePtr(*learned));
  };
  register_ball("ball", ball_);
  if (options_.output_ball) register_ball("output_ball", *options_.output_ball);
  fix_modules();
}

Tensor HyperbolicGraphLayer::dropped_weight() const {
  return Dropout(training() ? options_.dropout : 0.0)(weight());
}

Tensor HyperbolicGraphLayer::propagate(const Tensor& input, const SparseMatrix& adjacency) {
  const Tensor matrix = dropped_weight();
  return options_.euclidean_input ? transform(input.matmul(matrix), nullptr, adjacency)
                                  : transform(input, &matrix, adjacency);
}

Tensor HyperbolicGraphLayer::propagate_sparse(const SparseMatrix& input,
                                              const SparseMatrix& adjacency) {
  require(
      options_.euclidean_input, Errc::invalid_value, "forward",
      "a sparse input holds features and not points: build the layer with euclidean_input=True");
  return transform(input.matmul(dropped_weight()), nullptr, adjacency);
}

Tensor HyperbolicGraphLayer::transform(const Tensor& input, const Tensor* matrix,
                                       const SparseMatrix& adjacency) const {
  const BallUnits from(ball_);
  const PoincareBall unit = from.unit();

  // Transform the points. Euclidean features are tangent vectors, so they are multiplied directly.
  const Tensor shift = bias() ? unit.expmap0(from.to_unit(*bias())) : Tensor();
  Tensor h;
  if (matrix == nullptr) {
    h = unit.expmap0(from.to_unit(input));
    if (bias()) h = unit.mobius_add(h, shift);
  } else {
    h = geometry::mobius_affine(unit, from.to_unit(input), *matrix, bias() ? &shift : nullptr);
  }

  // Aggregate and activate in the tangent space at the origin, which all balls share.
  Tensor tangent = aggregate(unit, h, adjacency);
  if (options_.relu) tangent = tangent.relu();
  if (!options_.output_ball) return hyperbolic_output(*this, input, from.points_at(tangent));
  const BallUnits to(*options_.output_ball);
  return hyperbolic_output(*this, input, to.points_at(to.to_unit(from.from_unit(tangent))));
}

LayerSpaces HyperbolicGraphLayer::layer_spaces() const {
  return {BallUnits(ball_).space("ball"),
          BallUnits(options_.output_ball ? *options_.output_ball : ball_)
              .space(options_.output_ball ? "output_ball" : "ball"),
          options_.euclidean_input};
}

std::string HyperbolicGraphLayer::repr() const {
  check_not_moved_from();
  return constructor_text(text(
      ", ball=", BallUnits(ball_).repr(),
      options_.output_ball ? text(", output_ball=", BallUnits(*options_.output_ball).repr()) : "",
      options_.relu ? "" : ", relu=False", options_.euclidean_input ? ", euclidean_input=True" : "",
      options_.dropout == 0.0 ? "" : text(", dropout=", options_.dropout)));
}

HyperbolicGraphConv::HyperbolicGraphConv(std::int64_t input_dim, std::int64_t output_dim,
                                         AnyBall ball, std::string name,
                                         HyperbolicGraphOptions options)
    : HyperbolicGraphLayer("HyperbolicGraphConv", {input_dim, output_dim}, std::move(ball),
                           std::move(name), std::move(options)) {}

Tensor HyperbolicGraphConv::aggregate(const PoincareBall& ball, const Tensor& h,
                                      const SparseMatrix& adjacency) const {
  return adjacency.matmul(ball.logmap0(h));
}

HyperbolicGraphAttention::HyperbolicGraphAttention(std::int64_t input_dim, std::int64_t output_dim,
                                                   AnyBall ball, std::string name,
                                                   HyperbolicGraphOptions options)
    : HyperbolicGraphLayer("HyperbolicGraphAttention", {input_dim, output_dim}, std::move(ball),
                           std::move(name), std::move(options)) {
  add_attention(1);
}

Tensor HyperbolicGraphAttention::aggregate(const PoincareBall& ball, const Tensor& h,
                                           const SparseMatrix& adjacency) const {
  const Tensor targets = adjacency.rows() == h.rows() ? h : h.slice({0, adjacency.rows()}, {});
  if (adjacency.nnz() == 0) return ball.logmap0(targets);
  const Tensor weights = attention(ball.logmap0(h), adjacency, 0, kScoreSlope).values();

  const Tensor towards =
      ball.logmap(detail::at_rows(adjacency, h), detail::at_columns(adjacency, h));
  return ball.logmap0(ball.expmap(targets, detail::row_sums(adjacency, towards * weights)));
}

}  // namespace spiraltorch::nn
