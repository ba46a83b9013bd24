#include <spiraltorch/nn/learnable_ball.hpp>
#include <spiraltorch/nn/poincare_batch_norm.hpp>
#include <spiraltorch/nn/poincare_fc.hpp>

#include "ball_operations.hpp"
#include "learnable_curvature.hpp"
#include "nn.hpp"

using st::nn::LearnableBall;
using st::nn::Module;
using st::nn::PoincareBatchNorm;
using st::nn::PoincareFC;

namespace {

void bind_learnable_ball(nb::module_& m) {
  nb::class_<LearnableBall, Module> c(
      m, "LearnableBall", nb::is_final(),
      "A Poincaré ball whose curvature is trained. Its operations are PoincareBall's, with "
      "gradients "
      "by the curvature too; called as a layer it is expmap0.\n\n"
      "from_unit(layer(to_unit(x))) runs a layer of curvature -1 in this ball.");
  c.def(nb::init<double, std::string, double>(), "curvature"_a = -1.0, "name"_a = "ball",
        nb::kw_only(), "rim"_a = st::kBallMax, Unlocked());
  def_learnable_curvature(c);
  def_ball_operations(c);
}

}  // namespace

void bind_nn_ball(nb::module_& m) {
  bind_learnable_ball(m);
  nb::class_<PoincareFC, Module>(
      m, "PoincareFC", nb::is_final(),
      "The fully connected layer of Hyperbolic Neural Networks++: a point by its distances from "
      "hyperplanes, which are PoincareMLR's logits.")
      .def(
          "__init__",
          [](PoincareFC* self, std::int64_t in, std::int64_t out, double curvature,
             std::string name, double gain, double rim) {
            construct_layer(self, in, out, curvature, std::move(name),
                            st::nn::PoincareFCOptions{gain, rim});
          },
          "input_dim"_a, "output_dim"_a, "curvature"_a = -1.0, "name"_a = "poincare_fc",
          nb::kw_only(), "gain"_a = 1.0, "rim"_a = st::kBallMax)
      .def("curvature", &PoincareFC::curvature, "That of the ball.")
      .def_prop_ro("weight", &PoincareFC::weight)
      .def_prop_ro("offset", &PoincareFC::offset);
  nb::class_<PoincareBatchNorm, Module>(
      m, "PoincareBatchNorm", nb::is_final(),
      "Batch normalisation in the ball: the batch's Fréchet mean goes to the bias, its variance to "
      "the weight's square. In evaluation the running statistics are used.")
      .def(
          "__init__",
          [](PoincareBatchNorm* self, std::int64_t dim, double curvature, std::string name,
             double eps, double momentum, double rim) {
            construct_layer(self, dim, curvature, std::move(name),
                            st::nn::PoincareBatchNormOptions{eps, momentum, rim});
          },
          "dim"_a, "curvature"_a = -1.0, "name"_a = "poincare_batch_norm", nb::kw_only(),
          "eps"_a = 1e-5, "momentum"_a = 0.1, "rim"_a = st::kBallMax)
      .def("curvature", &PoincareBatchNorm::curvature, "That of the ball.")
      .def_prop_ro("weight", &PoincareBatchNorm::weight)
      .def_prop_ro("bias", &PoincareBatchNorm::bias)
      .def_prop_ro("running_mean", &PoincareBatchNorm::running_mean)
      .def_prop_ro("running_variance", &PoincareBatchNorm::running_variance);
}
