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
#include "ball_operations.hpp"
#include "scalars.hpp"

using st::PoincareBall;
using st::Tensor;
using st::WrappedNormal;

namespace {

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
      .def(
          "log_prob",
          [](const WrappedNormal& n, const Tensor& x) { return one_for_each(n.log_prob(x)); },
          "x"_a, Unlocked(),
          "A vector: the logarithm of the density at each row, by the ball's own volume.")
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
  c.def("__reduce__", [](const PoincareBall& b) -> AnyTuple {
    return nb::make_tuple(nb::type<PoincareBall>(), nb::make_tuple(b.curvature(), b.rim()));
  });
  def_value(c);
  def_ball_operations(c);
  bind_wrapped_normal(m);
}
