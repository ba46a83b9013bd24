#include "spiraltorch/nn/hyperbolic.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "nn/init.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/geometry/layers.hpp"
#include "spiraltorch/nn/poincare_batch_norm.hpp"
#include "spiraltorch/nn/poincare_fc.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/zspace/differential_trace.hpp"

namespace spiraltorch::nn {
namespace {

Tensor initial(std::string_view op, std::int64_t in, std::int64_t out, double gain,
               double factor = 1.0) {
  check_size(op, "input size", in);
  check_size(op, "output size", out);
  check_positive(op, "gain", gain);
  return symmetric(in, out, factor * gain / std::sqrt(static_cast<double>(in)));
}

// The point that lies as far from the hyperplanes through 0 across the axes as v says. The point
// half way there, and that one doubled in double: near the rim float32 has no room for the formula.
Tensor point_at(const Tensor& v, const PoincareBall& ball) {
  const Tensor one = Tensor::ones(1, 1, {.requires_grad = false, .device = v.device()});
  const Tensor length = ops::clamp(ops::scale(v, 1.0 / ball.radius()), -kLorentzMax, kLorentzMax);
  const Tensor cosh = ops::scale(ops::add(ops::exp(length), ops::exp(ops::neg(length))), 0.5);
  const Tensor sinh = ops::mul(ops::tanh(length), cosh);
  const Tensor time = ops::sqrt(ops::add(ops::sum(ops::mul(sinh, sinh), Axis::cols), one));
  const Tensor half_time = ops::sqrt(ops::scale(ops::add(time, one), 0.5));
  const Tensor divisor = ops::mul(half_time, ops::add(half_time, one));
  const Tensor half = ops::scale(ops::div(sinh, divisor), 0.5 * ball.radius());
  return ball.mobius_scalar(2.0, half);
}

constexpr std::string_view kBatchNorm = "PoincareBatchNorm";

std::int64_t checked_dim(std::int64_t dim, const PoincareBatchNormOptions& options) {
  check_size(kBatchNorm, "dim", dim);
  check_positive(kBatchNorm, "eps", options.eps);
  if (!(options.momentum >= 0 && options.momentum <= 1)) {
    fail(Errc::invalid_value, kBatchNorm,
         text("momentum: got ", options.momentum, ", expected a number in [0, 1]"));
  }
  return dim;
}

}  // namespace

PoincareLinear::PoincareLinear(std::int64_t input_dim, std::int64_t output_dim, double curvature,
                               std::string name, PoincareLinearOptions options)
    : ball_(curvature, options.rim),
      name_(std::move(name)),
      options_(options),
      weight_(initial("PoincareLinear", input_dim, output_dim, options.gain)) {
  register_parameter(name_ + "::weight", weight_);
  if (!options.bias) return;
  bias_.emplace(Tensor(1, output_dim), ball_);
  register_parameter(name_ + "::bias", *bias_);
}

Tensor PoincareLinear::forward(const Tensor& input) {
  check_columns("PoincareLinear", input, weight_.rows());
  check_same_device("PoincareLinear", {&input, &weight_});
  return geometry::mobius_affine(ball_, input, weight_, bias_ ? &*bias_ : nullptr);
}

std::vector<Parameter*> PoincareLinear::kept_parameters() {
  if (!bias_) return {&weight_};
  return {&weight_, &*bias_};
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
      weight_(initial("PoincareMLR", dim, classes, options.gain)),
      offset_(Tensor(1, classes)) {
  register_parameter(name_ + "::weight", weight_);
  register_parameter(name_ + "::offset", offset_);
}

Tensor PoincareMLR::forward(const Tensor& input) {
  check_columns("PoincareMLR", input, weight_.rows());
  check_same_device("PoincareMLR", {&input, &weight_});
  return geometry::hyperplane_logits(ball_, input, weight_, offset_);
}

std::string PoincareMLR::repr() const {
  return text("PoincareMLR(", weight_.rows(), ", ", weight_.cols(), ", ", curvature(), ", name='",
              name_, "'", options_.gain == 1.0 ? "" : text(", gain=", options_.gain),
              shown_rim(ball_), ")");
}

PoincareFC::PoincareFC(std::int64_t input_dim, std::int64_t output_dim, double curvature,
                       std::string name, PoincareFCOptions options)
    : ball_(curvature, options.rim),
      name_(std::move(name)),
      options_(options),
      weight_(initial("PoincareFC", input_dim, output_dim, options.gain, 0.5)),
      offset_(Tensor(1, output_dim)) {
  register_parameter(name_ + "::weight", weight_);
  register_parameter(name_ + "::offset", offset_);
}

Tensor PoincareFC::forward(const Tensor& input) {
  check_columns("PoincareFC", input, weight_.rows());
  check_same_device("PoincareFC", {&input, &weight_});
  return point_at(geometry::hyperplane_logits(ball_, input, weight_, offset_), ball_);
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
      weight_(Tensor::ones(1, 1)),
      bias_(Tensor(1, checked_dim(dim, options)), ball_) {
  register_parameter(name_ + "::weight", weight_);
  register_parameter(name_ + "::bias", bias_);
  register_buffer("running_mean", Tensor(1, dim));
  register_buffer("running_variance", Tensor::ones(1, 1));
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
  Tensor at = running_mean();
  at.copy_(ball_.geodesic(at, mean, options_.momentum));
  Tensor spread = running_variance();
  spread.copy_(ops::add(ops::scale(spread, 1.0 - options_.momentum),
                        ops::scale(variance, options_.momentum)));
}

Tensor PoincareBatchNorm::forward(const Tensor& input) {
  check_columns(kBatchNorm, input, bias_.cols());
  check_same_device(kBatchNorm, {&input, &bias_});
  if (training() && input.rows() < 2) {
    fail(Errc::invalid_value, kBatchNorm,
         text("input: got a batch of ", input.rows(),
              ", expected at least 2 rows in training: leave out a smaller last batch (drop_last), "
              "or call eval()"));
  }
  const Tensor mean = training() ? ball_.frechet_mean(input) : running_mean();
  const Tensor variance =
      training() ? ops::mean(ball_.dist(mean, input, true)) : running_variance();
  if (training() && !is_tracing()) follow(mean, variance);
  const Tensor eps = Tensor::full(1, 1, options_.eps, {.device = input.device()});
  const Tensor factor = ops::div(weight_, ops::sqrt(ops::add(variance, eps)));
  const Tensor vectors = ball_.parallel_transport(mean, bias_, ball_.logmap(mean, input));
  return ball_.expmap(bias_, ops::mul(vectors, factor));
}

std::string PoincareBatchNorm::repr() const {
  const PoincareBatchNormOptions usual;
  return text("PoincareBatchNorm(", bias_.cols(), ", ", curvature(), ", name='", name_, "'",
              options_.eps == usual.eps ? "" : text(", eps=", options_.eps),
              options_.momentum == usual.momentum ? "" : text(", momentum=", options_.momentum),
              shown_rim(ball_), ")");
}

}  // namespace spiraltorch::nn
