// The operations that Lorentz and LearnableLorentz share.
#pragma once

#include "manifold.hpp"

inline constexpr const char* kLorentzMeanDoc =
    "The point that minimises the weighted sum of squared distances.\n\n"
    "Parameters\n----------\n"
    "x : Tensor\n"
    "    Points, one in each of r rows.\n"
    "weights : r numbers, optional\n"
    "    The non-negative weight of each row; equal by default.\n"
    "tol : float, default 1e-9\n"
    "    The iteration ends when the scaled gradient is smaller.\n"
    "max_iter : int, default 1000\n"
    "    An error is raised after this many iterations.\n\n"
    "Returns\n-------\n"
    "Tensor\n"
    "    One row.";

inline constexpr const char* kLorentzScalarDoc =
    "Multiplies the distance of each point from the origin: t ⊗ x.\n\n"
    "Parameters\n----------\n"
    "t : float or Tensor of shape (r,)\n"
    "    The factor, for all rows or for each.\n"
    "x : Tensor\n"
    "    Points, one in each of r rows.\n\n"
    "Returns\n-------\n"
    "Tensor\n"
    "    Points, of the shape of `x`.";

inline constexpr const char* kLorentzMidpointDoc =
    "A weighted midpoint in closed form, which lies near the Fréchet mean.\n\n"
    "Parameters\n----------\n"
    "x : Tensor\n"
    "    Points, one in each of r rows.\n"
    "weights : r numbers, optional\n"
    "    The non-negative weight of each row; equal by default.\n\n"
    "Returns\n-------\n"
    "Tensor\n"
    "    One row: the normalised centroid on the hyperboloid.";

template <class Space, class... Bases>
void def_lorentz_operations(nb::class_<Space, Bases...>& c) {
  def_geodesics(c,
                "The exponential map at the origin.\n\n"
                "Parameters\n----------\n"
                "v : Tensor of shape (r, c + 1)\n"
                "    Tangent vectors at the origin. `lift` creates them from ordinary features.\n\n"
                "Returns\n-------\n"
                "Tensor of shape (r, c + 1)\n"
                "    Points at the distance ‖v‖ from the origin.");
  def_model(c, {kLorentzScalarDoc, kLorentzMidpointDoc, kLorentzMeanDoc});
  c.def("project", of_points(&Space::project), "x"_a,
        "Returns `x` with its time coordinate recomputed. Points beyond the radius 40/√κ\n"
        "are scaled back.");
  c.def("lift", of_points(&Space::lift), "t"_a,
        "Returns `t` with a column of zeros in front: tangent vectors at the origin.");
  c.def("drop", of_points(&Space::drop), "t"_a,
        "Returns `t` without its time coordinate, which is column 0.");
  c.def("from_poincare", of_points(&Space::from_poincare), "p"_a,
        "Converts the (r, c) points `p` of the ball to (r, c + 1) points of the\n"
        "hyperboloid.");
  c.def("to_poincare", of_points(&Space::to_poincare), "x"_a,
        "Converts the (r, c + 1) points `x` of the hyperboloid to (r, c) points of the\n"
        "ball.");
  c.def("from_poincare_tangent", of_points(&Space::from_poincare_tangent), "p"_a, "w"_a,
        "Tangent vectors w at points p of the ball, carried to the hyperboloid.");
  c.def("to_poincare_tangent", of_points(&Space::to_poincare_tangent), "x"_a, "v"_a,
        "Tangent vectors v at x, carried to the ball.");
  c.def("mobius_add", of_points(&Space::mobius_add), "x"_a, "y"_a,
        "Möbius addition x ⊕ y, which moves y as the origin moves to x.\n\n"
        "Parameters\n----------\n"
        "x, y : Tensor\n"
        "    Points, one in each row. A single row is repeated.\n\n"
        "Returns\n-------\n"
        "Tensor\n"
        "    Points.");
  c.def("mobius_matvec", &Space::mobius_matvec, "m"_a, "x"_a, Unlocked(),
        "A linear map in the tangent space at the origin.\n\n"
        "Parameters\n----------\n"
        "m : Tensor of shape (c, q)\n"
        "    The matrix.\n"
        "x : Tensor of shape (r, c + 1)\n"
        "    Points.\n\n"
        "Returns\n-------\n"
        "Tensor of shape (r, q + 1)\n"
        "    Points.");
  c.def("gyration", of_points(&Space::gyration), "a"_a, "b"_a, "v"_a,
        "The rotation gyr[a, b]v of the ball's points.");
  c.def("conformal_factor", conformal_factors<Space>, "x"_a, nb::kw_only(), "keepdim"_a = false,
        Unlocked(),
        "Returns 1 + √κx₀ for the r points of `x`: the conformal factors in the ball, as a\n"
        "vector, or with `keepdim` as a column.");
}
