#include <spiraltorch/geometry/wrapped_normal.hpp>

#include "geometry_parts.hpp"
#include "scalars.hpp"

using st::PoincareBall;
using st::Tensor;
using st::WrappedNormal;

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
