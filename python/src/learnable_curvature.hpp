// The methods that LearnableBall and LearnableLorentz have for their curvature.
#pragma once

#include <spiraltorch/nn/module.hpp>

#include "bind.hpp"
#include "dimensions.hpp"

template <class Space>
void def_learnable_curvature(nb::class_<Space, st::nn::Module>& c) {
  c.def_prop_ro("log_curvature", &Space::log_curvature,
                "The parameter p of the curvature -exp(p).");
  c.def(
      "curvature", [](const Space& space) { return with_ndim(space.curvature(), 0); }, Unlocked(),
      "The current curvature, as a tensor without dimensions that has a gradient.");
  c.def(
      "radius", [](const Space& space) { return with_ndim(space.radius(), 0); }, Unlocked(),
      "1/√κ, as a tensor without dimensions that has a gradient.");
  c.def("frozen", &Space::frozen, Unlocked(),
        "The manifold of the current curvature, as a constant.");
  c.def(
      "to_unit", [](const Space& space, const st::Tensor& x) { return like(space.to_unit(x), x); },
      "x"_a, Unlocked(),
      "Returns √κ·x: the points, tangent vectors or distances `x` for curvature -1.");
  c.def(
      "from_unit",
      [](const Space& space, const st::Tensor& x) { return like(space.from_unit(x), x); }, "x"_a,
      Unlocked(), "Returns x/√κ: the points, tangent vectors or distances `x` for this curvature.");
}
