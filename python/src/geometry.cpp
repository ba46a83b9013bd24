#include <functional>
#include <spiraltorch/geometry/poincare_ball.hpp>
#include <string>
#include <utility>
#include <vector>

#include "arrays.hpp"
#include "geometry_parts.hpp"
#include "manifold.hpp"

using st::PoincareBall;
using st::Tensor;

namespace {

void bind_maps(nb::class_<PoincareBall>& c) {
  c.def("project", &PoincareBall::project, "x"_a, Unlocked(),
        "x, or its radial projection to the boundary.");
  c.def("mobius_add", &PoincareBall::mobius_add, "x"_a, "y"_a, Unlocked(), "x ⊕ y.");
  c.def("mobius_matvec", &PoincareBall::mobius_matvec, "m"_a, "x"_a, Unlocked(),
        "exp_0(log_0(x)·m), m of shape (c, q).");
  c.def("gyration", &PoincareBall::gyration, "a"_a, "b"_a, "v"_a, Unlocked(),
        "The rotation gyr[a, b]v.");
}

void bind_measures(nb::class_<PoincareBall>& c) {
  c.def("product_dist", &PoincareBall::product_dist, "x"_a, "y"_a, Unlocked(),
        "Distance in the product of balls, one a row, as a number in double.");
  c.def("conformal_factor", &PoincareBall::conformal_factor, "x"_a, Unlocked(),
        "(r, 1): 2/(1 - κ‖x‖²).");
  c.def("to_lorentz", &PoincareBall::to_lorentz, "x"_a, Unlocked(),
        "(r, c + 1) points of the hyperboloid, time first.");
}

void view(const PoincareBall& ball, const Tensor& points, GivenPath path,
          std::optional<std::vector<std::string>> names, GivenNumbers values, bool line,
          double size) {
  const std::string file = path_of(path);
  const st::BallViewOptions options{
      std::move(names).value_or(std::vector<std::string>{}),
      optional_numbers("view", values).value_or(std::vector<double>{}), line, size};
  const Unlock unlock;
  ball.view(points, file, options);
}

}  // namespace

void bind_geometry(nb::module_& m) {
  auto c = nb::class_<PoincareBall>(
      m, "PoincareBall",
      "The Poincaré ball of a negative curvature; operations work row by row.\n\n"
      "Points are clipped near the boundary: a point beyond √κ‖x‖ = 0.99999, 12.2/√κ from the "
      "origin, is projected to that norm, in distances and gradients too. rim=0.999999 is where "
      "float32 ends, at 14.5/√κ.\n\n"
      ">>> PoincareBall(-1.0).radius()\n"
      "1.0");
  c.def(nb::init<double, double>(), "curvature"_a = -1.0, "rim"_a = st::kBallMax);
  c.def("rim", &PoincareBall::rim, "The largest √κ‖x‖ of a point.");
  c.def("__reduce__", [](const PoincareBall& b) -> AnyTuple {
    return nb::make_tuple(nb::type<PoincareBall>(), nb::make_tuple(b.curvature(), b.rim()));
  });
  def_geodesics(c, "Exponential map at the origin: tanh(√κ‖v‖)/(√κ‖v‖)·v.");
  def_model(c, {"t ⊗ x; t a number or an (r, 1) tensor.", "(1, c) normalised Lorentz centroid.",
                "(1, c) minimiser of the weighted squared distances."});
  bind_maps(c);
  bind_measures(c);
  bind_group_means(c);
  c.def("view", view, "points"_a, "path"_a, "names"_a = nb::none(), "values"_a = nb::none(),
        "line"_a = false, "size"_a = 640.0,
        "Draws the first two coordinates of points in the unit disc, as an SVG file. Names and "
        "values (colours) are one a row; line joins the rows by geodesics. A name that would cover "
        "another one or a point is left out; resting the pointer on a point shows every name.");
  bind_wrapped_normal(m);
}
