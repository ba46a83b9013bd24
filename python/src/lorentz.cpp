#include <functional>
#include <spiraltorch/geometry/lorentz.hpp>

#include "manifold.hpp"

using st::Lorentz;
using st::Tensor;

void bind_lorentz(nb::module_& m) {
  auto c = nb::class_<Lorentz>(
      m, "Lorentz",
      "The hyperboloid of a negative curvature, time first; operations work row by row.\n\n"
      "Most are exact to float32 up to radius 40/√κ. In several columns of space float32 itself\n"
      "moves points at radius 12/√κ by 0.005/√κ, at 17/√κ by 0.7/√κ. The Möbius operations,\n"
      "`gyration` and the means go through the ball, and clip points at radius 12.2/√κ.\n\n"
      ">>> Lorentz(-1.0).expmap0(Tensor(1, 2)).tolist()\n[[1.0, 0.0]]");
  c.def(nb::init<double>(), "curvature"_a = -1.0);
  c.def("__reduce__", [](const Lorentz& h) -> AnyTuple {
    return nb::make_tuple(nb::type<Lorentz>(), nb::make_tuple(h.curvature()));
  });
  def_geodesics(c, "Exponential map at the origin.");
  def_model(c, {"t ⊗ x of the ball's points; t a number or an (r, 1) tensor.",
                "(1, c + 1) normalised centroid.",
                "(1, c + 1) minimiser of the weighted squared distances."});
  c.def("project", &Lorentz::project, "x"_a, Unlocked(),
        "X with its time recomputed; beyond radius 40/√κ scaled back.");
  c.def("lift", &Lorentz::lift, "t"_a, Unlocked(), "A column of zeros before t.");
  c.def("drop", &Lorentz::drop, "t"_a, Unlocked(), "t without its time column.");
  c.def("from_poincare", &Lorentz::from_poincare, "p"_a, Unlocked(),
        "Points of the ball, as points of the hyperboloid.");
  c.def("to_poincare", &Lorentz::to_poincare, "x"_a, Unlocked(), "Its inverse.");
  c.def("from_poincare_tangent", &Lorentz::from_poincare_tangent, "p"_a, "w"_a, Unlocked(),
        "Tangent vectors w at points p of the ball, carried to the hyperboloid.");
  c.def("to_poincare_tangent", &Lorentz::to_poincare_tangent, "x"_a, "v"_a, Unlocked(),
        "Tangent vectors v at x, carried to the ball.");
  c.def("mobius_add", &Lorentz::mobius_add, "x"_a, "y"_a, Unlocked(),
        "x ⊕ y of the ball's points.");
  c.def("mobius_matvec", &Lorentz::mobius_matvec, "m"_a, "x"_a, Unlocked(),
        "exp_0(log_0(x)·m) of the ball's points, m of shape (c, q).");
  c.def("gyration", &Lorentz::gyration, "a"_a, "b"_a, "v"_a, Unlocked(),
        "The rotation gyr[a, b]v of the ball's points.");

  c.def("conformal_factor", &Lorentz::conformal_factor, "x"_a, Unlocked(),
        "(r, 1): 1 + √κx₀, that of the ball's point.");
}
