#include "spiraltorch/nn/hyperbolic_head.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "nn/coordinates.hpp"
#include "nn/description.hpp"
#include "nn/head_scaling.hpp"
#include "nn/hyperplanes.hpp"
#include "nn/init.hpp"
#include "nn/layer_rows.hpp"
#include "nn/linear_watcher.hpp"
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

Tensor logits_of(const HyperbolicHead& head, const Tensor& input) {
  const Parameter& weight = head.weight();

  // The offset is scaled, or its update would move a logit as far as all weights' together.
  const double root = std::sqrt(-head.curvature());
  const double per_feature = 1 / std::sqrt(static_cast<double>(weight.rows()));
  const double unit = root * per_feature;
  const Tensor planes =
      head.offset() ? *head.offset() * unit : Tensor(1, weight.cols(), {.device = weight.device()});
  const Tensor products = input.matmul(weight), lengths = input.norm(Axis::cols);
  if (!head.options().max_norm) {
    const Tensor times = ((lengths * unit).pow(2) + 1.0).sqrt();
    return hyperplane_distances(products * unit, times, weight, planes) / unit;
  }

  // Clipping removes the features' size. Their root mean square restores it, in units of the
  // distance of a clipped point from a random hyperplane.
  const double farthest = std::min(*head.options().max_norm * root, kFarthestFeature);
  const Tensor positive = lengths.clamp(kShortestFeature, std::nullopt);
  const Tensor radii = (positive * root).clamp(std::nullopt, farthest);
  const Tensor distances =
      hyperplane_distances(products * (radii.sinh() / positive), radii.cosh(), weight, planes);
  const double typical = std::asinh(std::sinh(farthest) * per_feature);
  return distances * ((lengths * per_feature).clamp(1.0, std::nullopt) / typical);
}

double neutral_value(std::string_view name) { return name.ends_with("_scale") ? 1.0 : 0.0; }

}  // namespace

bool is_head_scaling(std::string_view name) {
  return std::ranges::any_of(kScalingNames, [name](auto end) { return name.ends_with(end); });
}

Tensor neutral_scaling(std::string_view name, const Tensor& buffer) {
  return Tensor::full(1, buffer.cols(), neutral_value(name), {.device = buffer.device()});
}

// These are the ones registered now: a copied or unpickled layer has others than it was made with.
HeadScaling scaling_of(const HyperbolicHead& head) {
  const StateDict& buffers = detail::ModuleParts::buffers(head);
  HeadScaling out;
  for (std::size_t i = 0; i < out.size(); ++i) {
    const auto is_named = [i](const auto& one) { return one.first.ends_with(kScalingNames[i]); };
    const auto found = std::ranges::find_if(buffers, is_named);
    require(found != buffers.end(), Errc::out_of_range, kHead,
            "the buffers of its scaling were removed: restore them with register_buffer");
    const std::int64_t width = i < 2 ? head.weight().rows() : head.weight().cols();
    check_same_shape(kHead, found->first, found->second.shape(), {1, width});
    out[i] = found->second;
  }
  return out;
}

Tensor scaled_output(const HyperbolicHead& head, const Tensor& input, const HeadScaling& scaling) {
  const auto& [input_mean, input_scale, output_mean, output_scale] = scaling;
  return logits_of(head, (input - input_mean) / input_scale) * output_scale + output_mean;
}

HyperbolicHead::HyperbolicHead(std::int64_t input_dim, std::int64_t classes,
                               HyperbolicHeadOptions options)
    : options_(std::move(options)), weight_(initial_normals(input_dim, classes, options_)) {
  register_parameter(options_.name + (options_.max_norm ? "::weight" : "::unclipped_weight"),
                     weight_);
  set_filter_taps(weight_);
  mark_as_initial(weight_);
  if (options_.bias) {
    offset_ =
        register_parameter(options_.name + "::offset", Parameter(constant_weight(1, classes, 0.0)));
  }
  for (const std::string_view name : kScalingNames) {
    const Shape shape{1, name.starts_with("::input") ? input_dim : classes};
    const auto neutral = [value = neutral_value(name)](auto, auto) { return value; };
    register_buffer(text(options_.name, name), initial_buffer(shape, neutral));
  }
}

Tensor HyperbolicHead::forward(const Tensor& input) {
  if (input.ndim() != 2) {
    return forward_by_rows(*this, LayerRows::of_head(kHead, input, weight_.rows()));
  }
  check_columns(kHead, input, weight_.rows());
  detail::check_devices(kHead, {&input, &weight_});

  Tensor out = LinearWatcher::watched({weight_, offset_, input, false});
  return out.defined() ? out : scaled_output(*this, input, scaling_of(*this));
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
