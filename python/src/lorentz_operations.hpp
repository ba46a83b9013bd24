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
    "t : float or Tensor of shape (r, 1)\n"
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
  c.def("project", &Space::project, "x"_a, Unlocked(),
        "Returns `x` with its time coordinate recomputed. Points beyond the radius 40/√κ\n"
        "are scaled back.");
  c.def("lift", &Space::lift, "t"_a, Unlocked(),
        "Returns `t` with a column of zeros in front: tangent vectors at the origin.");
  c.def("drop", &Space::drop, "t"_a, Unlocked(),
        "Returns `t` without its time coordinate, which is column 0.");
  c.def("from_poincare", &Space::from_poincare, "p"_a, Unlocked(),
        "Converts the (r, c) points `p` of the ball to (r, c + 1) points of the\n"
        "hyperboloid.");
  c.def("to_poincare", &Space::to_poincare, "x"_a, Unlocked(),
        "Converts the (r, c + 1) points `x` of the hyperboloid to (r, c) points of the\n"
        "ball.");
  c.def("from_poincare_tangent", &Space::from_poincare_tangent, "p"_a, "w"_a, Unlocked(),
        "Tangent vectors w at points p of the ball, carried to the hyperboloid.");
  c.def("to_poincare_tangent", &Space::to_poincare_tangent, "x"_a, "v"_a, Unlocked(),
        "Tangent vectors v at x, carried to the ball.");
  c.def("mobius_add", &Space::mobius_add, "x"_a, "y"_a, Unlocked(),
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
  c.def("gyration", &Space::gyration, "a"_a, "b"_a, "v"_a, Unlocked(),
        "The rotation gyr[a, b]v of the ball's points.");
  c.def("conformal_factor", &Space::conformal_factor, "x"_a, Unlocked(),
        "Returns 1 + √κx₀ for the r points of `x`: the (r, 1) conformal factors in the\n"
        "ball.");
}
