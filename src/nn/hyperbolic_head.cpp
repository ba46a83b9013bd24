#include "spiraltorch/nn/hyperbolic_head.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "nn/hyperplanes.hpp"
#include "nn/init.hpp"
#include "nn/layer_rows.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::nn {
namespace {

constexpr std::string_view kHead = "HyperbolicHead";
constexpr double kFarthestFeature = 35.0;   // a distance whose sinh² is still finite in float32
constexpr double kShortestFeature = 1e-12;  // a row of zeros is divided by it

Tensor initial_normals(std::int64_t dim, std::int64_t classes, const HyperbolicHeadOptions& o) {
  check_curvature(kHead, o.curvature);
  check_positive(kHead, "max_norm", o.max_norm.value_or(1.0));
  check_size(kHead, "classes", classes);
  return uniform_weight(kHead, dim, classes, 1.0, o.max_norm ? 0.5 : 1.0);
}

}  // namespace

HyperbolicHead::HyperbolicHead(std::int64_t input_dim, std::int64_t classes,
                               HyperbolicHeadOptions options)
    : options_(std::move(options)), weight_(initial_normals(input_dim, classes, options_)) {
  register_parameter(options_.name + (options_.max_norm ? "::weight" : "::unclipped_weight"),
                     weight_);
  set_filter_taps(weight_);
  if (options_.bias) {
    offset_ =
        register_parameter(options_.name + "::offset", Parameter(constant_weight(1, classes, 0.0)));
  }
}

Tensor HyperbolicHead::forward(const Tensor& input) {
  if (input.ndim() != 2) {
    return forward_by_rows(*this, LayerRows::of_head(kHead, input, weight_.rows()));
  }
  check_columns(kHead, input, weight_.rows());
  detail::check_devices(kHead, {&input, &weight_});

  // The offset is scaled, or its update would move a logit as far as all weights' together.
  const double root = std::sqrt(-curvature());
  const double per_feature = 1 / std::sqrt(static_cast<double>(weight_.rows()));
  const double unit = root * per_feature;
  const Tensor planes =
      offset_ ? *offset_ * unit : Tensor(1, weight_.cols(), {.device = weight_.device()});
  const Tensor products = input.matmul(weight_), lengths = input.norm(Axis::cols);
  if (!options_.max_norm) {
    const Tensor times = ((lengths * unit).pow(2) + 1.0).sqrt();
    return hyperplane_distances(products * unit, times, weight_, planes) / unit;
  }

  // Clipping removes the features' size. Their root mean square restores it, in units of the
  // distance of a clipped point from a random hyperplane.
  const double farthest = std::min(*options_.max_norm * root, kFarthestFeature);
  const Tensor positive = lengths.clamp(kShortestFeature, std::nullopt);
  const Tensor radii = (positive * root).clamp(std::nullopt, farthest);
  const Tensor distances =
      hyperplane_distances(products * (radii.sinh() / positive), radii.cosh(), weight_, planes);
  const double typical = std::asinh(std::sinh(farthest) * per_feature);
  return distances * ((lengths * per_feature).clamp(1.0, std::nullopt) / typical);
}

std::vector<Parameter*> HyperbolicHead::kept_parameters() {
  if (!offset_) return {&weight_};
  return {&weight_, &*offset_};
}

std::string HyperbolicHead::repr() const {
  const HyperbolicHeadOptions& o = options_;
  return text(kHead, "(", weight_.rows(), ", ", weight_.cols(), ", name='", o.name, "'",
              o.bias ? "" : ", bias=False", o.max_norm ? text(", max_norm=", *o.max_norm) : "",
              o.curvature == -1.0 ? "" : text(", curvature=", o.curvature), ")");
}

}  // namespace spiraltorch::nn
