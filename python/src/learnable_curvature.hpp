// The methods that LearnableBall and LearnableLorentz have for their curvature.
#pragma once

#include <spiraltorch/nn/module.hpp>

#include "bind.hpp"

template <class Space>
void def_learnable_curvature(nb::class_<Space, st::nn::Module>& c) {
  c.def_prop_ro("log_curvature", &Space::log_curvature,
                "The parameter p of the curvature -exp(p).");
  c.def("curvature", &Space::curvature, Unlocked(),
        "The current curvature, as a (1, 1) tensor with a gradient.");
  c.def("radius", &Space::radius, Unlocked(), "1/√κ, as a (1, 1) tensor with a gradient.");
  c.def("frozen", &Space::frozen, Unlocked(),
        "The manifold of the current curvature, as a constant.");
  c.def("to_unit", &Space::to_unit, "x"_a, Unlocked(),
        "Returns √κ·x: the points, tangent vectors or distances `x` for curvature -1.");
  c.def("from_unit", &Space::from_unit, "x"_a, Unlocked(),
        "Returns x/√κ: the points, tangent vectors or distances `x` for this curvature.");
}
