#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <span>
#include <string>

#include "base/number_text.hpp"
#include "base/svg.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/sot/plan.hpp"
#include "spiraltorch/tensor/mark.hpp"
#include "zspace/scatter.hpp"

// What a plan gives to the rest of the library: tensors of its steps, and a biome.
namespace spiraltorch {
namespace {

// One row a step.
template <std::size_t kColumns, class F>
Tensor rows_of(const SoT3DPlan& plan, F&& row) {
  std::vector<double> values;
  values.reserve(static_cast<std::size_t>(plan.total_steps()) * kColumns);
  plan.for_each([&](const SoT3DStep& s) {
    const std::array<double, kColumns> one = row(s);
    values.insert(values.end(), one.begin(), one.end());
  });
  return {plan.total_steps(), static_cast<std::int64_t>(kColumns), std::span<const double>(values)};
}

}  // namespace

void SoT3DPlan::check_not_empty(std::string_view op) const {
  require(steps_ > 0, Errc::empty_input, op, "the plan has no steps");
}

Tensor SoT3DPlan::as_tensor() const {
  check_not_empty("as_tensor");
  return rows_of<3>(*this, [](const SoT3DStep& s) { return std::array{s.x, s.y, s.height}; });
}

std::string SoT3DPlan::svg() const {
  if (steps_ == 0) return zspace::scatter_svg({});
  const Tensor steps = as_tensor();
  return zspace::scatter_svg({{.title = text(steps_, " steps"), .points = steps, .spiral = true},
                              {.title = "Height by step", .points = steps.slice({}, {2, 3})}});
}

void SoT3DPlan::view(const std::string& path) const { write_svg(path, svg()); }

Tensor SoT3DPlan::as_points(double curvature, std::optional<double> radius) const {
  check_not_empty("as_points");
  check_curvature("as_points", curvature);
  const double root = std::sqrt(-curvature);
  const double furthest = 2.0 * std::atanh(kBallMax) / root;
  if (radius && !(*radius > 0.0 && *radius <= furthest)) {
    fail(std::isfinite(*radius) ? Errc::invalid_value : Errc::non_finite, "as_points",
         text("radius: got ", *radius, ", expected a distance above 0 and at most ", furthest,
              ", the ball's boundary"));
  }
  double outermost = 0.0;
  for_each([&](const SoT3DStep& s) { outermost = std::max(outermost, s.radius); });
  // Distances from the origin, for curvature −1, when the outermost of the steps lies at `edge`.
  const double edge = radius.value_or(0.0) * root;
  const bool even = options_.spacing == SpiralSpacing::hyperbolic;
  const double factor =
      even ? std::sinh(0.5 * edge) / std::sinh(0.5 * outermost) : edge / outermost;
  const auto respaced = [&](double r) {
    // Areas grow with sinh²(r/2): scaled together, equal ones stay equal.
    return even ? 2.0 * std::asinh(factor * std::sinh(0.5 * r)) : factor * r;
  };
  const Tensor points = rows_of<2>(*this, [&](const SoT3DStep& s) {
    const double distance = radius ? respaced(s.radius) : s.radius;
    const double norm = std::min(std::tanh(0.5 * distance), kBallMax) / root;
    return std::array{norm * std::cos(s.angle), norm * std::sin(s.angle)};
  });
  return detail::computed_in(points, {false, curvature});
}

Tensor SoT3DPlan::feature_tensor() const {
  check_not_empty("feature_tensor");
  return rows_of<9>(*this, [this](const SoT3DStep& s) {
    return std::array{s.radius,           s.angle,      s.height,      s.curvature,
                      s.macro.phase,      s.meso.phase, s.micro.phase, options_.meso_gain,
                      options_.micro_gain};
  });
}

Tensor SoT3DPlan::reflection_tensor() const {
  check_not_empty("reflection_tensor");
  return rows_of<3>(*this, [](const SoT3DStep& s) {
    const auto number = [](bool flag) { return flag ? 1.0 : 0.0; };
    return std::array{number(s.macro.reflection), number(s.meso.reflection),
                      number(s.micro.reflection)};
  });
}

Tensor SoT3DPlan::role_tensor() const {
  check_not_empty("role_tensor");
  return rows_of<2>(*this, [](const SoT3DStep& s) {
    return std::array{static_cast<double>(s.meso.index % 3),
                      static_cast<double>(s.micro.index % 4)};
  });
}

Tensor SoT3DPlan::macro_summary_tensor() const {
  check_not_empty("macro_summary_tensor");
  std::vector<double> values;
  const auto macros = macro_summaries();
  for (const MacroSummary& m : macros) {
    values.insert(values.end(), {static_cast<double>(m.index), static_cast<double>(m.length),
                                 static_cast<double>(m.ideal_length), m.height_gain,
                                 m.mean_curvature, static_cast<double>(m.reflection_step)});
  }
  return {std::ssize(macros), 6, std::span<const double>(values)};
}

TensorBiome SoT3DPlan::grow_biome(const OpenTopos& topos, std::string_view label_prefix,
                                  bool include_reflections, std::optional<bool> only_points) const {
  const bool points = only_points.value_or(options_.spacing == SpiralSpacing::hyperbolic);
  TensorBiome biome(topos, points);
  if (steps_ == 0) return biome;
  const auto label = [&](std::string_view name) { return text(label_prefix, "_", name); };
  if (points) {
    const std::array parts{as_points(topos.curvature()), Tensor::zeros(steps_, 1)};
    biome.absorb(label("positions"), Tensor::cat_cols(parts));
    return biome;
  }
  const double share = (1.0 + options_.meso_gain + options_.micro_gain) / 3.0;
  biome.absorb(label("positions"), as_tensor());
  biome.absorb_weighted(
      label("cylinder"),
      rows_of<3>(*this, [](const SoT3DStep& s) { return std::array{s.radius, s.angle, s.height}; }),
      share);
  biome.absorb_weighted(label("phase"),
                        rows_of<3>(*this,
                                   [](const SoT3DStep& s) {
                                     return std::array{s.curvature, s.macro.phase, s.meso.phase};
                                   }),
                        share);
  biome.absorb_weighted(label("gain"),
                        rows_of<3>(*this,
                                   [this](const SoT3DStep& s) {
                                     return std::array{s.micro.phase, options_.meso_gain,
                                                       options_.micro_gain};
                                   }),
                        share);
  if (include_reflections) biome.absorb(label("reflections"), reflection_tensor());
  return biome;
}

std::string SoT3DPlan::repr() const {
  const auto short_text = [](double value) { return fixed(value, 3); };
  const std::string grows = options_.spacing == SpiralSpacing::hyperbolic
                                ? text("spacing='", to_text(options_.spacing), "'")
                                : text("growth=", short_text(options_.radial_growth));
  return text("SoT3DPlan(steps=", steps_, ", base_radius=", short_text(options_.base_radius), ", ",
              grows, ")");
}

}  // namespace spiraltorch
