#include "spiraltorch/nn/zspace_projector.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <vector>

#include "base/svg.hpp"
#include "base/type.hpp"
#include "nn/curvatures.hpp"
#include "nn/init.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "zspace/scatter.hpp"

namespace spiraltorch {
namespace {

void check_curvature_of(std::string_view op, std::string_view what, double got, double expected) {
  if (curvatures_match(got, expected)) return;
  fail(Errc::curvature_mismatch, op,
       text(what, ": got curvature ", got, ", expected the topos', ", expected));
}

Tensor guarded(const OpenTopos& topos, Tensor x) {
  topos.guard_tensor("ZSpaceProjector", x);
  return x;
}

// Scales each row down until no entry exceeds the saturation. Clipping entries would turn the row.
Tensor shortened(const OpenTopos& topos, const Tensor& x) {
  const double bound = std::min<double>(topos.saturation(), std::numeric_limits<float>::max());
  const Tensor largest = x.abs().max(Axis::cols).clamp(bound, {});
  return x * (largest.detach().clamp({}, bound) / largest);
}

}  // namespace

Canvas::Canvas(const Tensor& points, const Tensor& spiral, double curvature)
    : Tensor(points), spiral_(spiral), curvature_(curvature) {
  check_curvature("Canvas", curvature);
  check_same_shape("Canvas", "spiral", spiral.shape(), points.shape());
}

std::string Canvas::svg() const {
  const double radius = 1.0 / std::sqrt(-curvature_);
  const std::vector<float> norms = detach().norm(Axis::cols).data();
  const auto lost = std::count_if(norms.begin(), norms.end(),
                                  [radius](float norm) { return norm > 0.99998 * radius; });
  return zspace::scatter_svg(
      {{.title = text("In the ball: ", lost, " of ", rows(), " points on the boundary"),
        .points = *this,
        .spiral = true,
        .boundary = radius},
       {.title = "Before the projection", .points = spiral_, .spiral = true}});
}

void Canvas::view(const std::string& path) const { write_svg(path, svg()); }

ZSpaceProjector::ZSpaceProjector(const OpenTopos& topos, const TextEncoder& encoder,
                                 ProjectorOptions options)
    : topos_(topos), encoder_(encoder.clone()), options_(options) {
  check_positive("ZSpaceProjector", "scale", options.scale.value_or(1.0));
  check_curvature_of("ZSpaceProjector", "encoder", encoder.curvature(), topos.curvature());
}

const LanguageWaveEncoder& ZSpaceProjector::encoder() const {
  const auto* wave = find_type<const LanguageWaveEncoder>(encoder_.get());
  if (wave == nullptr) {
    fail(Errc::unsupported, "encoder",
         text("encoder: got ", encoder_->repr(),
              ", expected a LanguageWaveEncoder: text_encoder() gives any"));
  }
  return *wave;
}

Tensor ZSpaceProjector::forward(const Tensor& input) {
  check_not_moved_from();
  if (input.ndim() != 2) return detail::unfolded(forward(detail::folded(input)), input.sizes());
  const bool row_fits = input.cols() <= topos_.max_volume();
  const OpenTopos guard(curvature(), topos_.tolerance(), topos_.saturation(), topos_.max_depth(),
                        std::max(topos_.max_volume(), row_fits ? input.size() : 0));
  guard.guard_tensor("ZSpaceProjector", input);
  if (!options_.inverse) return project(input, scale_of(input));
  nn::check_space(*this, input);
  warn_of_clipped_rows(input);
  return PoincareBall(curvature()).logmap0(input) / scale_of(input);
}

void ZSpaceProjector::warn_of_clipped_rows(const Tensor& points) const {
  if (points.size() == 0) return;

  // A clipped row is at the rim, up to the rounding of its coordinates.
  const double radius = PoincareBall(curvature()).radius();
  const double least = radius * kBallMax / kBallSlack;
  const std::vector<float> norms = points.detach().norm(Axis::cols).data();
  if (std::ranges::max(norms) < least) return;

  const double longest = radius * std::atanh(kBallMax) / scale_of(points);
  warn_model(
      text("[ZSpaceProjector] some rows are on the boundary of the ball, where their lengths are "
           "lost: with scale=",
           static_cast<float>(scale_of(points)), ", the inverse returns no row longer than ",
           static_cast<float>(longest),
           ". Normalise the rows before they enter the ball, as RMSNorm does, or lower the scale "
           "of both projectors"));
}

double ZSpaceProjector::scale_of(const Tensor& x) const {
  return options_.scale.value_or(1.0 / std::sqrt(static_cast<double>(x.cols())));
}

Tensor ZSpaceProjector::project(const Tensor& x, double scale) const {
  const Tensor rows = shortened(topos_, x);
  return PoincareBall(curvature()).expmap0(scale == 1.0 ? rows : rows * scale);
}

// Maps the rows of one figure. They may share a scale that depends on them, unlike a batch's rows.
Tensor ZSpaceProjector::project_whole(const Tensor& x) const {
  if (options_.scale) return project(guarded(topos_, x), *options_.scale);

  // A tangent vector of length 2 ends at the distance 4, where float32 still resolves a point well.
  const double longest_allowed = 2.0 * PoincareBall(curvature()).radius();
  const Tensor rows = shortened(topos_, guarded(topos_, x));
  const double longest = rows.detach().norm(Axis::cols).max().item();
  return project(rows, std::min(scale_of(x), longest_allowed / longest));
}

Tensor ZSpaceProjector::encode_text(std::string_view text, std::optional<std::int64_t> dim) const {
  Tensor point = encoder_->encode_z_space(text, dim);
  topos_.guard_tensor("encode_text", point);

  // A longer text is still encoded whole, so the depth gives a warning and not an error.
  const auto is_first_byte = [](char c) {
    return (static_cast<unsigned char>(c) & 0xC0U) != 0x80U;
  };
  if (std::ranges::count_if(text, is_first_byte) >= topos_.max_depth()) {
    warn_usage(
        spiraltorch::text("[encode_text] text: expected fewer characters than the topos' "
                          "max_depth, ",
                          topos_.max_depth(), ". All of them are encoded"));
  }
  if (point.abs().max().item() <= topos_.saturation()) return point;
  return detail::computed_in(shortened(topos_, point), {false, curvature()});
}

Tensor ZSpaceProjector::project_spiral(const SoT3DPlan& plan, std::optional<double> radius) const {
  if (!radius && plan.options().spacing != SpiralSpacing::hyperbolic) {
    return project_whole(plan.as_tensor());
  }
  const std::array parts{plan.as_points(curvature(), radius), Tensor::zeros(plan.total_steps(), 1)};
  return detail::computed_in(shortened(topos_, guarded(topos_, Tensor::cat_cols(parts))),
                             {false, curvature()});
}

Canvas ZSpaceProjector::canvas(const SoT3DPlan& plan, std::optional<double> radius) const {
  return {project_spiral(plan, radius), plan.as_tensor(), curvature()};
}

Tensor ZSpaceProjector::reimport_biome(const TensorBiome& biome) const {
  require(!biome.is_empty(), Errc::empty_input, "reimport_biome", "the biome is empty");
  check_curvature_of("reimport_biome", "biome", biome.topos().curvature(), curvature());
  const auto are_points = [](const Tensor& shoot) { return detail::space_of(shoot).has_value(); };
  if (!biome.points() && !std::ranges::all_of(biome.shoots(), are_points)) {
    return project_whole(biome.canopy());
  }
  return detail::computed_in(shortened(topos_, guarded(topos_, biome.canopy(CanopyMode::gyro))),
                             {false, curvature()});
}

nn::LayerSpaces ZSpaceProjector::layer_spaces() const {
  const nn::LayerSpace space{.curvature = curvature(), .argument = "topos"};
  return options_.inverse ? nn::LayerSpaces{.input = space} : nn::LayerSpaces{.output = space};
}

std::string ZSpaceProjector::repr() const {
  return text("ZSpaceProjector(curvature=", curvature(), ", saturation=", topos_.saturation(),
              options_.scale ? text(", scale=", *options_.scale) : "",
              options_.inverse ? ", inverse=True)" : ")");
}

}  // namespace spiraltorch
