#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/kept.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/sot/plan.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "spiraltorch/zspace/language_wave_encoder.hpp"
#include "spiraltorch/zspace/open_topos.hpp"
#include "spiraltorch/zspace/tensor_biome.hpp"
#include "spiraltorch/zspace/text_encoder.hpp"

namespace spiraltorch {

/// The points of a projected spiral: a tensor that can be drawn.
class SPIRALTORCH_API Canvas : public Tensor {
 public:
  /// `spiral` has the same steps before the projection, and so the radii that the boundary loses.
  /// `shape_mismatch`, `curvature`.
  Canvas(const Tensor& points, const Tensor& spiral, double curvature);
  [[nodiscard]] const Tensor& spiral() const noexcept SPIRALTORCH_BOUND { return spiral_; }
  [[nodiscard]] double curvature() const noexcept { return curvature_; }
  /// An SVG image of the points in the ball, beside the spiral before the projection.
  [[nodiscard]] std::string svg() const;
  /// Writes that image to a file; `io`.
  void view(const std::string& path) const;

 private:
  Tensor spiral_;
  double curvature_;
};

/// Settings of `ZSpaceProjector`.
struct ProjectorOptions {
  /// Rows are multiplied by it before the map. The default is 1/√columns, which keeps normalised
  /// rows away from the boundary; a spiral or a biome then shrinks further, as a whole, until no
  /// point is further than 4 from the origin (at curvature −1).
  std::optional<double> scale{};
  /// Whether `forward` maps points of the ball back instead: logmap0(x)/scale. The layer warns once
  /// if it gets rows on the boundary, whose lengths were lost on the way into the ball.
  bool inverse = false;
};

/// Rows of numbers, texts, spirals and biomes as points of the ball: guarded, scaled down until no
/// entry exceeds the topos' saturation, and mapped by the exponential map at the origin. In
/// `forward` the topos' `max_volume` limits a row, not the batch.
///
/// Errors: `curvature_mismatch` for a topos, encoder or biome of another curvature; what the topos'
/// guard throws; `empty_input` for an empty biome or plan.
class SPIRALTORCH_API ZSpaceProjector final : public nn::Module {
 public:
  ZSpaceProjector(const OpenTopos& topos, const TextEncoder& encoder,
                  ProjectorOptions options = {});

  [[nodiscard]] const ProjectorOptions& options() const noexcept SPIRALTORCH_BOUND {
    return options_;
  }
  [[nodiscard]] double curvature() const noexcept { return topos_.curvature(); }
  [[nodiscard]] const OpenTopos& topos() const noexcept SPIRALTORCH_BOUND { return topos_; }
  /// The encoder, if it is a LanguageWaveEncoder; `unsupported` otherwise.
  [[nodiscard]] const LanguageWaveEncoder& encoder() const SPIRALTORCH_BOUND;
  /// The encoder, of whatever class.
  [[nodiscard]] const TextEncoder& text_encoder() const noexcept SPIRALTORCH_BOUND {
    return *encoder_;
  }
  Tensor forward(const Tensor& input) override;
  /// The encoder's point of Z-space, guarded, and shortened until no entry exceeds the saturation.
  /// Warns of a text that reaches the guard's depth.
  [[nodiscard]] Tensor encode_text(std::string_view text,
                                   std::optional<std::int64_t> dim = {}) const;
  /// (n,3): the map of plan.as_tensor(). For a hyperbolic plan, and with `radius` for every plan,
  /// plan.as_points(curvature(), radius) with a third column of 0.
  [[nodiscard]] Tensor project_spiral(const SoT3DPlan& plan,
                                      std::optional<double> radius = {}) const;
  /// The same points, for drawing.
  [[nodiscard]] Canvas canvas(const SoT3DPlan& plan, std::optional<double> radius = {}) const;
  /// The map of biome.canopy(), in the shape of one shoot; if all shoots are points, their
  /// hyperbolic means, biome.canopy(CanopyMode::gyro).
  [[nodiscard]] Tensor reimport_biome(const TensorBiome& biome) const;
  [[nodiscard]] std::string repr() const override;
  [[nodiscard]] nn::LayerSpaces layer_spaces() const override;

 private:
  [[nodiscard]] double scale_of(const Tensor& x) const;
  [[nodiscard]] Tensor project(const Tensor& x, double scale) const;
  [[nodiscard]] Tensor project_whole(const Tensor& x) const;
  void warn_of_clipped_rows(const Tensor& points) const;
  OpenTopos topos_;
  detail::Kept<const TextEncoder> encoder_;
  ProjectorOptions options_;
};

}  // namespace spiraltorch
