#include "spiraltorch/nn/zspace_projector.hpp"

#include <doctest/doctest.h>

#include <cmath>

#include "check_error.hpp"
#include "learning.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/session/spiral_session.hpp"
#include "spiraltorch/zspace/ngram_encoder.hpp"

using namespace spiraltorch;
using learning::Json;

TEST_CASE("golden projection of a spiral and a biome") {
  const Json& want = learning::file().at("readme_block_5");
  const SpiralSession session({.device = "cpu"});
  const auto trace =
      session.trace(Tensor::full(1, 8, 0.2), TracePlanOptions{.steps = 64, .radial_growth = 0.08});
  REQUIRE(trace.sot_plan() != nullptr);
  const SoT3DPlan& plan = *trace.sot_plan();
  const ZSpaceProjector projector(session.topos(), session.encoder(), {.scale = 1.0});
  learning::check_rows(plan.as_tensor(), want.at("spiral_rows"));
  const Tensor canvas = projector.project_spiral(plan);
  learning::check_rows(canvas, want.at("canvas_rows"));
  TensorBiome biome = plan.grow_biome(session.topos());
  CHECK(biome.total_weight() == doctest::Approx(want.at("biome_weight_before").get<double>()));
  learning::check_rows(biome.canopy(), want.at("canopy_before_rows"));
  biome.absorb_weighted("canvas", canvas, 2.0);
  CHECK(biome.total_weight() == doctest::Approx(want.at("biome_weight_after").get<double>()));
  learning::check_rows(biome.canopy(), want.at("canopy_rows"));
  CHECK(biome.stack().rows() == 384);
  learning::check_rows(projector.reimport_biome(biome), want.at("meaning_rows"));
}

TEST_CASE("by default a spiral shrinks as a whole, with its height, to the distance 4") {
  const SoT3DPlan plan(64, {.radial_growth = 0.08});
  const Tensor spiral = plan.as_tensor();
  for (const double curvature : {-1.0, -4.0}) {
    const PoincareBall ball(curvature);
    const ZSpaceProjector projector{OpenTopos(curvature), LanguageWaveEncoder(curvature, 0.5)};
    const double factor = 2.0 * ball.radius() / spiral.norm(Axis::cols).max().item();
    CHECK(ball.logmap0(projector.project_spiral(plan)).allclose(spiral * factor, 1e-4, 1e-6));

    const Tensor mean = projector.reimport_biome(plan.grow_biome(projector.topos()));
    CHECK(ball.dist(Tensor(1, 3), mean).max().item() ==
          doctest::Approx(4.0 * ball.radius()).epsilon(1e-4));
  }
}

TEST_CASE("a hyperbolic spiral keeps its places through projector and biome") {
  const OpenTopos topos(-0.5);
  const ZSpaceProjector projector(topos, LanguageWaveEncoder(-0.5, 0.5));
  const PoincareBall ball(-0.5);
  const SoT3DPlan plan(40, {.base_radius = 5.0, .spacing = SpiralSpacing::hyperbolic});
  const Tensor canvas = projector.project_spiral(plan);
  const Tensor distances = ball.dist(Tensor(1, 3), canvas);
  for (const SoT3DStep& s : plan.steps()) {
    CHECK(distances.at(s.index, 0) == doctest::Approx(s.radius * ball.radius()).epsilon(1e-4));
  }
  TensorBiome biome = plan.grow_biome(topos);
  biome.absorb_weighted("canvas", canvas, 2.0);
  const Tensor apart = ball.dist(projector.reimport_biome(biome), canvas);
  for (const float d : apart.data()) CHECK(d < 1e-4F);
}

TEST_CASE("a spiral's radius is that of its outermost step") {
  const ZSpaceProjector projector(OpenTopos(-1.0), LanguageWaveEncoder(-1.0, 0.5));
  const SoT3DPlan vogel(20, {.spacing = SpiralSpacing::vogel});
  const Tensor points = projector.project_spiral(vogel, 3.0);
  CHECK(points.shape() == Shape{20, 3});
  const Tensor distances = PoincareBall().dist(Tensor(1, 3), points);
  for (std::int64_t i = 0; i < 20; ++i) {
    CHECK(points.at(i, 2) == 0.0F);
    const double expected = 3.0 * std::sqrt((static_cast<double>(i) + 1.0) / 20.0);
    CHECK(distances.at(i, 0) == doctest::Approx(expected).epsilon(1e-4));
  }
  check_error(Errc::invalid_value, [&] { (void)projector.project_spiral(vogel, 20.0); });
  check_error(Errc::volume_exceeded, [&] {
    const OpenTopos small(-1.0, 1e-6, 1e6, 4096, 59);
    (void)ZSpaceProjector(small, LanguageWaveEncoder(-1.0, 0.5)).project_spiral(vogel, 3.0);
  });
}

TEST_CASE("a projector refuses what is of another curvature, empty or not finite") {
  const OpenTopos topos(-1.0);
  check_error(Errc::curvature_mismatch,
              [&] { (void)ZSpaceProjector(topos, LanguageWaveEncoder(-2.0, 0.5)); });
  ZSpaceProjector projector(topos, LanguageWaveEncoder(-1.0, 0.5));
  check_error(Errc::empty_input, [&] { (void)projector.reimport_biome(TensorBiome(topos)); });
  check_error(Errc::curvature_mismatch,
              [&] { (void)projector.reimport_biome(SoT3DPlan(3).grow_biome(OpenTopos(-2.0))); });
  check_error(Errc::empty_input, [&] { (void)projector.project_spiral(SoT3DPlan(0)); });
  check_error(Errc::non_finite, [&] { (void)projector.forward(Tensor(1, 1, {HUGE_VALF})); });
  check_error(Errc::volume_exceeded, [] {
    const OpenTopos small(-1.0, 1e-6, 1e6, 4096, 2);
    (void)ZSpaceProjector(small, LanguageWaveEncoder(-1.0, 0.5)).forward(Tensor(1, 3));
  });
  CHECK(projector.encode_text("spiral", 4).shape() == Shape{1, 4});
  CHECK(projector.encoder().temperature() == 0.5);
}

TEST_CASE("a projector keeps an encoder of any class") {
  const ZSpaceProjector projector(OpenTopos(-1.0), NgramEncoder(8));
  CHECK(projector.encode_text("spiral").data() == NgramEncoder(8).encode_z_space("spiral").data());
  CHECK(projector.text_encoder().dim() == 8);
  check_error(Errc::unsupported, [&] { (void)projector.encoder(); });
}
