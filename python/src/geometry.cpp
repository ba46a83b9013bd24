#include <cmath>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/geometry/group_means.hpp>
#include <spiraltorch/geometry/poincare_ball.hpp>
#include <spiraltorch/geometry/wrapped_normal.hpp>
#include <string>
#include <utility>
#include <vector>

#include "arrays.hpp"
#include "manifold.hpp"
#include "scalars.hpp"

using st::PoincareBall;
using st::Tensor;
using st::WrappedNormal;

namespace {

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

// An IndexTensor as it is; whole numbers of a list, an array or a tensor, such as a batch's
// classes.
st::IndexTensor groups_of(nb::handle object, std::int64_t rows) {
  if (nb::isinstance<st::IndexTensor>(object)) return nb::cast<const st::IndexTensor&>(object);
  const std::vector<double> given = numbers("group_means", object, rows);
  std::vector<std::int64_t> groups;
  for (const double value : given) {
    if (value != std::floor(value) || std::abs(value) > 0x1p53) {
      st::fail(st::Errc::invalid_value, "group_means",
               st::text("group of row ", groups.size(), ": got ", value, ", expected an integer"));
    }
    groups.push_back(static_cast<std::int64_t>(value));
  }
  return st::IndexTensor::from_values(1, std::ssize(groups), groups, st::ElementType::i64,
                                      st::DeviceId{});
}

void bind_wrapped_normal(nb::module_& m) {
  nb::class_<WrappedNormal>(
      m, "WrappedNormal", nb::is_final(),
      "The wrapped normal distribution of the ball (Nagano et al. 2019): a normal vector at the "
      "origin, carried to the mean and followed along its geodesic.\n\n"
      "mean is one point or one a row; scale, the deviations along the axes in lengths of the "
      "ball, a number or a tensor. Samples and densities have gradients by both.\n\n"
      ">>> WrappedNormal(Tensor(1, 2, [0.3, -0.1]), 0.5).sample(100).shape()\n(100, 2)")
      .def(
          "__init__",
          [](WrappedNormal* self, const Tensor& mean, GivenOperand scale,
             const std::optional<PoincareBall>& ball) {
            new (self) WrappedNormal(mean, scalars_as_given("WrappedNormal", scale),
                                     ball.value_or(PoincareBall()));
          },
          "mean"_a, "scale"_a, "ball"_a = nb::none())
      .def("sample", &WrappedNormal::sample, "rows"_a = nb::none(), "seed"_a = nb::none(),
           Unlocked(),
           "Points, by default one for each mean; without a seed from the process-wide generator.")
      .def("log_prob", &WrappedNormal::log_prob, "x"_a, Unlocked(),
           "(r, 1): the logarithm of the density at each row, by the ball's own volume.")
      .def_prop_ro("mean", &WrappedNormal::mean, "The mean point, or points.")
      .def_prop_ro("scale", &WrappedNormal::scale, "The deviations, as a tensor.")
      .def_prop_ro("ball", &WrappedNormal::ball, "The manifold of its points.")
      .def("__repr__", &WrappedNormal::repr)
      .def("__reduce__", [](const WrappedNormal& n) -> AnyTuple {
        return nb::make_tuple(nb::type<WrappedNormal>(),
                              nb::make_tuple(n.mean(), n.scale(), n.ball()));
      });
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
  c.def("project", &PoincareBall::project, "x"_a, Unlocked(),
        "x, or its radial projection to the boundary.");
  c.def("mobius_add", &PoincareBall::mobius_add, "x"_a, "y"_a, Unlocked(), "x ⊕ y.");
  c.def("mobius_matvec", &PoincareBall::mobius_matvec, "m"_a, "x"_a, Unlocked(),
        "exp_0(log_0(x)·m), m of shape (c, q).");
  c.def("gyration", &PoincareBall::gyration, "a"_a, "b"_a, "v"_a, Unlocked(),
        "The rotation gyr[a, b]v.");
  c.def("product_dist", &PoincareBall::product_dist, "x"_a, "y"_a, Unlocked(),
        "Distance in the product of balls, one a row, as a number in double.");
  c.def("conformal_factor", &PoincareBall::conformal_factor, "x"_a, Unlocked(),
        "(r, 1): 2/(1 - κ‖x‖²).");
  c.def("to_lorentz", &PoincareBall::to_lorentz, "x"_a, Unlocked(),
        "(r, c + 1) points of the hyperboloid, time first.");
  c.def(
      "group_means",
      [](const PoincareBall& ball, const Tensor& x,
         Given<"IndexTensor | spiraltorch.typing.Numbers"> groups, GivenNumbers weights, double tol,
         std::int64_t max_iter) {
        const st::IndexTensor of_rows = groups_of(groups, x.rows());
        const st::geometry::GroupMeansOptions options{weights_of(weights), tol, max_iter};
        const Unlock unlock;
        return st::geometry::group_means(x, of_rows, ball, options);
      },
      "x"_a, "groups"_a, "weights"_a = nb::none(), "tol"_a = 1e-9, "max_iter"_a = 1000,
      "(g, c): row k is the Fréchet mean of the rows whose group is k. groups has one number a "
      "row, from 0 to g - 1 with none left out.");
  c.def("view", view, "points"_a, "path"_a, "names"_a = nb::none(), "values"_a = nb::none(),
        "line"_a = false, "size"_a = 640.0,
        "Draws the first two coordinates of points in the unit disc, as an SVG file. Names and "
        "values (colours) are one a row; line joins the rows by geodesics. A name that would cover "
        "another one or a point is left out; resting the pointer on a point shows every name.");
  bind_wrapped_normal(m);
}
