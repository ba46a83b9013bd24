// The operations that Lorentz and LearnableLorentz share.
#pragma once

#include "manifold.hpp"

template <class Space, class... Bases>
void def_lorentz_operations(nb::class_<Space, Bases...>& c) {
  def_geodesics(c, "Exponential map at the origin.");
  def_model(c, {"t ⊗ x of the ball's points; t a number or an (r, 1) tensor.",
                "(1, c + 1) normalised centroid.",
                "(1, c + 1) minimiser of the weighted squared distances."});
  c.def("project", &Space::project, "x"_a, Unlocked(),
        "X with its time recomputed; beyond radius 40/√κ scaled back.");
  c.def("lift", &Space::lift, "t"_a, Unlocked(), "A column of zeros before t.");
  c.def("drop", &Space::drop, "t"_a, Unlocked(), "t without its time column.");
  c.def("from_poincare", &Space::from_poincare, "p"_a, Unlocked(),
        "Points of the ball, as points of the hyperboloid.");
  c.def("to_poincare", &Space::to_poincare, "x"_a, Unlocked(), "Its inverse.");
  c.def("from_poincare_tangent", &Space::from_poincare_tangent, "p"_a, "w"_a, Unlocked(),
        "Tangent vectors w at points p of the ball, carried to the hyperboloid.");
  c.def("to_poincare_tangent", &Space::to_poincare_tangent, "x"_a, "v"_a, Unlocked(),
        "Tangent vectors v at x, carried to the ball.");
  c.def("mobius_add", &Space::mobius_add, "x"_a, "y"_a, Unlocked(), "x ⊕ y of the ball's points.");
  c.def("mobius_matvec", &Space::mobius_matvec, "m"_a, "x"_a, Unlocked(),
        "exp_0(log_0(x)·m) of the ball's points, m of shape (c, q).");
  c.def("gyration", &Space::gyration, "a"_a, "b"_a, "v"_a, Unlocked(),
        "The rotation gyr[a, b]v of the ball's points.");
  c.def("conformal_factor", &Space::conformal_factor, "x"_a, Unlocked(),
        "(r, 1): 1 + √κx₀, that of the ball's point.");
}
