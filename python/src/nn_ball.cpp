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
      "A Poincaré ball whose curvature is trained.\n\n"
      "It has the operations of `PoincareBall`, with gradients with respect to the\n"
      "curvature too. Called as a layer, it is `expmap0`. `from_unit(layer(to_unit(x)))`\n"
      "runs a layer of curvature -1 in this ball.\n\n"
      "Parameters\n----------\n"
      "curvature : float, default -1.0\n"
      "    The initial curvature, which is negative.\n"
      "name : str\n"
      "    The prefix of the parameters' names in `state_dict`.\n"
      "rim : float, default 0.99999\n"
      "    The largest √κ‖x‖ of a point, as in `PoincareBall`.\n\n"
      "Examples\n--------\n"
      ">>> ball = LearnableBall()\n"
      ">>> ball.dist(ball(Tensor([[1.0, 2.0]])), ball(Tensor([[2.0, 1.0]]))).backward()\n"
      ">>> ball.log_curvature.grad.shape()\n"
      "(1, 1)");
  c.def(nb::init<double, std::string, double>(), "curvature"_a = -1.0, "name"_a = "ball",
        nb::kw_only(), "rim"_a = st::kBallMax, Unlocked());
  def_learnable_curvature(c);
  def_ball_operations(c);
}

}  // namespace

constexpr const char* kPoincareBatchNormDoc =
    "Batch normalisation in the ball (Lou et al. 2020).\n\n"
    "It moves the batch's Fréchet mean to the bias, and scales its variance to the\n"
    "weight's square. Evaluation, and a batch of one row, use running statistics.\n"
    "The t-th batch has the share max(momentum, 1/t) in them.\n\n"
    "Parameters\n----------\n"
    "dim : int\n"
    "    The columns of the points.\n"
    "curvature : float, default -1.0\n"
    "    The negative curvature.\n"
    "name : str\n"
    "    The prefix of the parameters' names in `state_dict`.\n"
    "eps : float, default 1e-5\n"
    "    Added to the variance.\n"
    "momentum : float, default 0.1\n"
    "    The weight of a new batch in the running statistics.\n"
    "rim : float, default 0.99999\n"
    "    The largest √κ‖x‖ of a point, as in `PoincareBall`.";

void bind_nn_ball(nb::module_& m) {
  bind_learnable_ball(m);
  nb::class_<PoincareFC, Module>(
      m, "PoincareFC", nb::is_final(),
      "The fully connected layer of Hyperbolic Neural Networks++ (Shimizu et al. 2021).\n\n"
      "It maps (r, input_dim) points to (r, output_dim) points, whose distances from the\n"
      "coordinate hyperplanes are the logits of `PoincareMLR`.\n\n"
      "Parameters\n----------\n"
      "input_dim, output_dim : int\n"
      "    The columns of the input and of the result.\n"
      "curvature : float, default -1.0\n"
      "    The negative curvature.\n"
      "name : str\n"
      "    The prefix of the parameters' names in `state_dict`.\n"
      "gain : float, default 1.0\n"
      "    Scales the initial weights.\n"
      "rim : float, default 0.99999\n"
      "    The largest √κ‖x‖ of a point, as in `PoincareBall`.")
      .def(
          "__init__",
          [](PoincareFC* self, std::int64_t in, std::int64_t out, double curvature,
             std::string name, double gain, double rim) {
            construct_layer(self, in, out, curvature, std::move(name),
                            st::nn::PoincareFCOptions{gain, rim});
          },
          "input_dim"_a, "output_dim"_a, "curvature"_a = -1.0, "name"_a = "poincare_fc",
          nb::kw_only(), "gain"_a = 1.0, "rim"_a = st::kBallMax)
      .def("curvature", &PoincareFC::curvature, "The curvature of the ball.")
      .def_prop_ro("weight", &PoincareFC::weight)
      .def_prop_ro("offset", &PoincareFC::offset);
  nb::class_<PoincareBatchNorm, Module>(m, "PoincareBatchNorm", nb::is_final(),
                                        kPoincareBatchNormDoc)
      .def(
          "__init__",
          [](PoincareBatchNorm* self, std::int64_t dim, double curvature, std::string name,
             double eps, double momentum, double rim) {
            construct_layer(self, dim, curvature, std::move(name),
                            st::nn::PoincareBatchNormOptions{eps, momentum, rim});
          },
          "dim"_a, "curvature"_a = -1.0, "name"_a = "poincare_batch_norm", nb::kw_only(),
          "eps"_a = 1e-5, "momentum"_a = 0.1, "rim"_a = st::kBallMax)
      .def("curvature", &PoincareBatchNorm::curvature, "The curvature of the ball.")
      .def_prop_ro("weight", &PoincareBatchNorm::weight)
      .def_prop_ro("bias", &PoincareBatchNorm::bias)
      .def_prop_ro("running_mean", &PoincareBatchNorm::running_mean)
      .def_prop_ro("running_variance", &PoincareBatchNorm::running_variance);
}
