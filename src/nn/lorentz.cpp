#include "spiraltorch/nn/lorentz.hpp"

#include <utility>

#include "nn/curvatures.hpp"
#include "nn/hyperplanes.hpp"
#include "nn/init.hpp"
#include "nn/layer_rows.hpp"
#include "ops/launch.hpp"
#include "ops/linear.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::nn {
namespace {

void check_points(std::string_view op, const Tensor& input, const Tensor& weight,
                  std::int64_t dim) {
  detail::check_devices(op, {&input, &weight});
  if (input.cols() == dim + 1) return;
  fail(Errc::shape_mismatch, op,
       text("input: got ", to_text(input.sizes()), ", expected points with time and ", dim,
            " spatial columns; expmap0(lift(x)) makes points of features"));
}

// Returns the initial weight, with zeros in the row for the time coordinate. That coordinate is as
// large as all others together, so random weights for it would make all outputs alike.
Tensor lorentz_weight(std::int64_t in, std::int64_t out, double gain) {
  check_size("LorentzLinear", "input size", in);
  check_shape("LorentzLinear", in, 1);
  Tensor random = uniform_weight("LorentzLinear", in + 1, out, gain);
  if (ops::is_placeholder(random)) return random;
  return Tensor::cat_rows({Tensor(1, out), near_identity(random.slice({.start = 1}, {}), gain)});
}

}  // namespace

LorentzLinear::LorentzLinear(std::int64_t input_dim, std::int64_t output_dim, double curvature,
                             std::string name, LorentzLinearOptions options)
    : hyperboloid_(curvature),
      name_(std::move(name)),
      gain_(options.gain),
      weight_(lorentz_weight(input_dim, output_dim, options.gain)) {
  register_parameter(name_ + "::weight", weight_);
  set_filter_taps(weight_);
  if (options.bias) {
    bias_ = register_parameter(name_ + "::bias", Parameter(constant_weight(1, output_dim, 0.0)));
  }
}

Tensor LorentzLinear::forward(const Tensor& input) {
  check_points("LorentzLinear", input, weight_, weight_.rows() - 1);
  if (input.ndim() != 2) return forward_by_rows(*this, {"LorentzLinear", input, input.cols()});
  const Tensor space =
      ops::linear(hyperboloid_.project(input), weight_, bias_ ? &*bias_ : nullptr, false);
  return hyperbolic_output(*this, input, hyperboloid_.project(hyperboloid_.lift(space)));
}

std::vector<Parameter*> LorentzLinear::kept_parameters() {
  if (!bias_) return {&weight_};
  return {&weight_, &*bias_};
}

LayerSpaces LorentzLinear::layer_spaces() const {
  const LayerSpace space{.curvature = curvature(), .is_lorentz = true};
  return {space, space};
}

std::string LorentzLinear::repr() const {
  return text("LorentzLinear(", weight_.rows() - 1, ", ", weight_.cols(), ", ", curvature(),
              ", name='", name_, "'", bias_ ? "" : ", bias=False",
              gain_ == 1.0 ? "" : text(", gain=", gain_), ")");
}

LorentzMLR::LorentzMLR(std::int64_t dim, std::int64_t classes, double curvature, std::string name,
                       LorentzMLROptions options)
    : hyperboloid_(curvature),
      name_(std::move(name)),
      options_(options),
      weight_(head_weight("LorentzMLR", {dim, classes}, options.gain, options.logit_scale)),
      offset_(constant_weight(1, classes, 0.0)) {
  register_parameter(name_ + "::weight", weight_);
  set_filter_taps(weight_);
  register_parameter(name_ + "::offset", offset_);
}

Tensor LorentzMLR::forward(const Tensor& input) {
  check_points("LorentzMLR", input, weight_, weight_.rows());
  if (input.ndim() != 2) return forward_by_rows(*this, {"LorentzMLR", input, input.cols()});
  const double radius = hyperboloid_.radius();
  return hyperbolic_output(
      *this, input,
      hyperplane_distances(hyperboloid_.project(input) / radius, weight_, offset_ / radius) *
          (radius * options_.logit_scale));
}

LayerSpaces LorentzMLR::layer_spaces() const {
  return {.input = LayerSpace{.curvature = curvature(), .is_lorentz = true}};
}

std::string LorentzMLR::repr() const {
  return text("LorentzMLR(", weight_.rows(), ", ", weight_.cols(), ", ", curvature(), ", name='",
              name_, "'", options_.gain == 1.0 ? "" : text(", gain=", options_.gain),
              options_.logit_scale == 1.0 ? "" : text(", logit_scale=", options_.logit_scale), ")");
}

}  // namespace spiraltorch::nn
