#include "spiraltorch/nn/hyperbolic.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "geometry/layers.hpp"
#include "nn/curvatures.hpp"
#include "nn/hyperplanes.hpp"
#include "nn/init.hpp"
#include "nn/layer_rows.hpp"
#include "nn/modes.hpp"
#include "nn/running_statistics.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/nn/poincare_batch_norm.hpp"
#include "spiraltorch/nn/poincare_fc.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/zspace/differential_trace.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::nn {
namespace {

// `PoincareFC` multiplies in float32 while its planes are this near the origin. Farther out, the
// terms of a distance cancel, and the kernel of `PoincareMLR` computes them in double.
constexpr double kNearPlanes = 4.0;

// The point whose distances from the hyperplanes through 0 across the axes are `lengths`·radius.
// On the hyperboloid, its spatial coordinates are their hyperbolic sines.
Tensor point_at(const Tensor& lengths, const PoincareBall& ball) {
  const Lorentz unit;
  const Tensor space = lengths.clamp(-kLorentzMax, kLorentzMax).sinh();
  const Tensor point = unit.lift(space);
  if (ball.rim() <= kBallMax) return ball.project(unit.to_poincare(point) * ball.radius());

  // `to_poincare` clips at the default rim. A wider one is reached from the point half way there.
  const Tensor twice_cosh = ((point.slice({}, {.stop = 1}) + 1.0) * 2.0).sqrt();
  return ball.mobius_scalar(2.0, unit.to_poincare(unit.lift(space / twice_cosh)) * ball.radius());
}

constexpr std::string_view kBatchNorm = "PoincareBatchNorm";

std::int64_t checked_dim(std::int64_t dim, const PoincareBatchNormOptions& options) {
  check_size(kBatchNorm, "dim", dim);
  check_positive(kBatchNorm, "eps", options.eps);
  check_momentum(kBatchNorm, options.momentum);
  return dim;
}

}  // namespace

PoincareLinear::PoincareLinear(std::int64_t input_dim, std::int64_t output_dim, double curvature,
                               std::string name, PoincareLinearOptions options)
    : ball_(curvature, options.rim),
      name_(std::move(name)),
      options_(options),
      weight_(near_identity(uniform_weight("PoincareLinear", input_dim, output_dim, options.gain),
                            options.gain)) {
  register_parameter(name_ + "::weight", weight_);
  set_filter_taps(weight_);
  if (!options.bias) return;
  bias_.emplace(constant_weight(1, output_dim, 0.0), ball_);
  register_parameter(name_ + "::bias", *bias_);
}

Tensor PoincareLinear::forward(const Tensor& input) {
  if (input.ndim() != 2) return forward_by_rows(*this, {"PoincareLinear", input, weight_.rows()});
  check_columns("PoincareLinear", input, weight_.rows());
  detail::check_devices("PoincareLinear", {&input, &weight_});
  return hyperbolic_output(
      *this, input, geometry::mobius_affine(ball_, input, weight_, bias_ ? &*bias_ : nullptr));
}

std::vector<Parameter*> PoincareLinear::kept_parameters() {
  if (!bias_) return {&weight_};
  return {&weight_, &*bias_};
}

LayerSpaces PoincareLinear::layer_spaces() const {
  return {space_of_ball(ball_), space_of_ball(ball_)};
}

std::string PoincareLinear::repr() const {
  return text("PoincareLinear(", weight_.rows(), ", ", weight_.cols(), ", ", curvature(),
              ", name='", name_, "'", bias_ ? "" : ", bias=False",
              options_.gain == 1.0 ? "" : text(", gain=", options_.gain), shown_rim(ball_), ")");
}

PoincareMLR::PoincareMLR(std::int64_t dim, std::int64_t classes, double curvature, std::string name,
                         PoincareMLROptions options)
    : ball_(curvature, options.rim),
      name_(std::move(name)),
      options_(options),
      weight_(head_weight("PoincareMLR", {dim, classes}, options.gain, options.logit_scale)),
      offset_(constant_weight(1, classes, 0.0)) {
  register_parameter(name_ + "::weight", weight_);
  set_filter_taps(weight_);
  register_parameter(name_ + "::offset", offset_);
}

Tensor PoincareMLR::forward(const Tensor& input) {
  if (input.ndim() != 2) return forward_by_rows(*this, {"PoincareMLR", input, weight_.rows()});
  check_columns("PoincareMLR", input, weight_.rows());
  detail::check_devices("PoincareMLR", {&input, &weight_});
  const Tensor logits = geometry::hyperplane_logits(ball_, input, weight_, offset_);
  return hyperbolic_output(*this, input,
                           options_.logit_scale == 1.0 ? logits : logits * options_.logit_scale);
}

LayerSpaces PoincareMLR::layer_spaces() const { return {.input = space_of_ball(ball_)}; }

std::string PoincareMLR::repr() const {
  return text("PoincareMLR(", weight_.rows(), ", ", weight_.cols(), ", ", curvature(), ", name='",
              name_, "'", options_.gain == 1.0 ? "" : text(", gain=", options_.gain),
              shown_rim(ball_),
              options_.logit_scale == 1.0 ? "" : text(", logit_scale=", options_.logit_scale), ")");
}

PoincareFC::PoincareFC(std::int64_t input_dim, std::int64_t output_dim, double curvature,
                       std::string name, PoincareFCOptions options)
    : ball_(curvature, options.rim),
      name_(std::move(name)),
      options_(options),
      weight_(near_identity(uniform_weight("PoincareFC", input_dim, output_dim, options.gain, 0.5),
                            options.gain / 2)),
      offset_(constant_weight(1, output_dim, 0.0)) {
  register_parameter(name_ + "::weight", weight_);
  set_filter_taps(weight_);
  register_parameter(name_ + "::offset", offset_);
}

Tensor PoincareFC::forward(const Tensor& input) {
  if (input.ndim() != 2) return forward_by_rows(*this, {"PoincareFC", input, weight_.rows()});
  check_columns("PoincareFC", input, weight_.rows());
  detail::check_devices("PoincareFC", {&input, &weight_});
  const double radius = ball_.radius();
  const Tensor planes = offset_ * (2.0 / radius);
  // A GPU would have to wait for this test, and its kernel is quick.
  const bool is_on_gpu = !input.device().is_cpu() || !weight_.device().is_cpu();
  if (is_on_gpu || !(planes.detach().abs().max().item() <= kNearPlanes)) {
    return hyperbolic_output(
        *this, input,
        point_at(geometry::hyperplane_logits(ball_, input, weight_, offset_) / radius, ball_));
  }
  const Tensor points = ball_.to_lorentz(input) / radius;
  return hyperbolic_output(*this, input,
                           point_at(hyperplane_distances(points, weight_, planes) * 2.0, ball_));
}

LayerSpaces PoincareFC::layer_spaces() const {
  return {space_of_ball(ball_), space_of_ball(ball_)};
}

std::string PoincareFC::repr() const {
  return text("PoincareFC(", weight_.rows(), ", ", weight_.cols(), ", ", curvature(), ", name='",
              name_, "'", options_.gain == 1.0 ? "" : text(", gain=", options_.gain),
              shown_rim(ball_), ")");
}

PoincareBatchNorm::PoincareBatchNorm(std::int64_t dim, double curvature, std::string name,
                                     PoincareBatchNormOptions options)
    : ball_(curvature, options.rim),
      name_(std::move(name)),
      options_(options),
      weight_(constant_weight(1, 1, 1.0)),
      bias_(constant_weight(1, checked_dim(dim, options), 0.0), ball_) {
  register_parameter(name_ + "::weight", weight_);
  register_parameter(name_ + "::bias", bias_);
  register_buffer("running_mean", initial_buffer({1, dim}, [](auto, auto) { return 0.0; }));
  register_buffer("running_variance", Tensor::ones(1, 1));
  register_buffer(kBatchCount, Tensor(1, 1));
}

// The one registered now: a copied or unpickled layer has others than it was made with.
Tensor PoincareBatchNorm::buffer(std::string_view name) const {
  const StateDict buffers = named_buffers();
  const auto found = std::ranges::find(buffers, name, &StateDict::value_type::first);
  require(found != buffers.end(), Errc::out_of_range, kBatchNorm,
          "the buffers of the running statistics were removed: restore them with register_buffer");
  return found->second;
}

void PoincareBatchNorm::follow(const Tensor& mean, const Tensor& variance) const {
  const NoGrad guard;
  const StatisticsUpdate update(*this, mean, variance, options_.momentum);
  update.assign(running_mean(), ball_.geodesic(running_mean(), mean, update.share()));
  update.move(running_variance(), variance);
}

// Statistics are fixed unless they are the initial ones, or the layer estimated them while frozen.
bool PoincareBatchNorm::has_fixed_statistics() const {
  if (*is_fixed_ && !bias_.device().is_cpu()) return true;
  const double variance = running_variance().item();
  const auto followed = metadata().find(kFollowedVariance);
  const bool is_followed = followed != metadata().end() && followed->second == to_text(variance);
  return *is_fixed_ = variance != 1.0 && !is_followed;
}

Tensor PoincareBatchNorm::forward(const Tensor& input) {
  if (input.ndim() != 2) return forward_by_rows(*this, {kBatchNorm, input, bias_.cols()});
  check_columns(kBatchNorm, input, bias_.cols());
  detail::check_devices(kBatchNorm, {&input, &bias_});
  const bool is_frozen = !weight_.requires_grad() && !bias_.requires_grad();
  const bool uses_batch = training() && input.rows() > 1 && !(is_frozen && has_fixed_statistics());

  // A graph saves a copy of the running mean, so that training continues while a result exists.
  const auto stored_mean = [&] {
    return grad_enabled() && !is_tracing() ? running_mean().clone() : running_mean();
  };
  const Tensor mean = uses_batch ? ball_.frechet_mean(input) : stored_mean();
  const Tensor variance =
      uses_batch ? ops::mean(ball_.dist(mean, input, true)) : running_variance();
  const Tensor eps = Tensor::full(1, 1, options_.eps, {.device = input.device()});
  const Tensor factor = ops::div(weight_, ops::sqrt(ops::add(variance, eps)));
  const Tensor vectors = ball_.parallel_transport(mean, bias_, ball_.logmap(mean, input));
  Tensor output = hyperbolic_output(*this, input, ball_.expmap(bias_, ops::mul(vectors, factor)));
  if (uses_batch && !is_tracing()) {
    const detail::ModelLock lock(*this, detail::ModelLock::Purpose::write);
    follow(mean, variance);
    if (is_frozen) set_metadata(kFollowedVariance, to_text(running_variance().item()));
  }
  return output;
}

LayerSpaces PoincareBatchNorm::layer_spaces() const {
  return {space_of_ball(ball_), space_of_ball(ball_)};
}

std::string PoincareBatchNorm::repr() const {
  const PoincareBatchNormOptions usual;
  return text("PoincareBatchNorm(", bias_.cols(), ", ", curvature(), ", name='", name_, "'",
              options_.eps == usual.eps ? "" : text(", eps=", options_.eps),
              options_.momentum == usual.momentum ? "" : text(", momentum=", options_.momentum),
              shown_rim(ball_), ")");
}

}  // namespace spiraltorch::nn
