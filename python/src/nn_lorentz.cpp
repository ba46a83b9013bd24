// Binds the layers of the hyperboloid.
#include <spiraltorch/nn/learnable_lorentz.hpp>
#include <spiraltorch/nn/lorentz.hpp>

#include "learnable_curvature.hpp"
#include "lorentz_operations.hpp"
#include "nn.hpp"

using st::nn::LearnableLorentz;
using st::nn::LorentzLinear;
using st::nn::LorentzMLR;
using st::nn::Module;

constexpr const char* kLorentzLinearDoc =
    "A linear layer on the hyperboloid (Chen et al. 2022).\n\n"
    "The result is the point whose spatial coordinates are xW + b.\n\n"
    "Parameters\n----------\n"
    "input_dim, output_dim : int\n"
    "    The numbers of spatial coordinates. A point has one more column.\n"
    "curvature : float, default -1.0\n"
    "    The negative curvature.\n"
    "name : str\n"
    "    The prefix of the parameters' names in `state_dict`.\n"
    "bias : bool, default True\n"
    "    Whether the bias b is added.\n"
    "gain : float, default 1.0\n"
    "    Scales the initial weights.\n\n"
    "Examples\n--------\n"
    ">>> space = Lorentz()\n"
    ">>> points = space.expmap0(space.lift(Tensor.randn(5, 3)))\n"
    ">>> LorentzLinear(3, 2)(points).shape()\n"
    "(5, 3)";

constexpr const char* kLorentzMlrDoc =
    "Multinomial logistic regression on the hyperboloid (Bdeir et al. 2024).\n\n"
    "It maps (r, dim + 1) points to (r, classes) logits, which grow with the signed\n"
    "distances to hyperplanes. Train it with `CrossEntropy`.\n\n"
    "Parameters\n----------\n"
    "dim : int\n"
    "    The number of spatial coordinates.\n"
    "classes : int\n"
    "    The number of classes.\n"
    "curvature : float, default -1.0\n"
    "    The negative curvature.\n"
    "name : str\n"
    "    The prefix of the parameters' names in `state_dict`.\n"
    "gain : float, default 1.0\n"
    "    Scales the initial weights.\n"
    "logit_scale : float, default 1.0\n"
    "    Multiplies the logits and divides the initial weights, so that Adam moves the\n"
    "    logits that much faster. Stored weights need the value that they were trained with.";

void bind_nn_lorentz(nb::module_& m) {
  nb::class_<LearnableLorentz, Module> c(
      m, "LearnableLorentz", nb::is_final(),
      "A hyperboloid whose curvature is trained.\n\n"
      "It has the operations of `Lorentz`, with gradients with respect to the curvature\n"
      "too. Called as a layer, it is `expmap0(lift(x))`. `from_unit(layer(to_unit(x)))`\n"
      "runs a layer of curvature -1 on this hyperboloid.\n\n"
      "Parameters\n----------\n"
      "curvature : float, default -1.0\n"
      "    The initial curvature, which is negative.\n"
      "name : str\n"
      "    The prefix of the parameters' names in `state_dict`.");
  c.def(nb::init<double, std::string>(), "curvature"_a = -1.0, "name"_a = "lorentz", Unlocked());
  def_learnable_curvature(c);
  def_lorentz_operations(c);

  nb::class_<LorentzLinear, Module>(m, "LorentzLinear", nb::is_final(), kLorentzLinearDoc)
      .def(
          "__init__",
          [](LorentzLinear* self, std::int64_t in, std::int64_t out, double curvature,
             std::string name, bool bias, double gain) {
            construct_layer(self, in, out, curvature, std::move(name),
                            st::nn::LorentzLinearOptions{bias, gain});
          },
          "input_dim"_a, "output_dim"_a, "curvature"_a = -1.0, "name"_a = "lorentz_linear",
          nb::kw_only(), "bias"_a = true, "gain"_a = 1.0)
      .def("curvature", &LorentzLinear::curvature, "The curvature of the hyperboloid.")
      .def_prop_ro("weight", &LorentzLinear::weight)
      .def_prop_ro("bias", &LorentzLinear::bias);

  nb::class_<LorentzMLR, Module>(m, "LorentzMLR", nb::is_final(), kLorentzMlrDoc)
      .def(
          "__init__",
          [](LorentzMLR* self, std::int64_t dim, std::int64_t classes, double curvature,
             std::string name, double gain, double logit_scale) {
            construct_layer(self, dim, classes, curvature, std::move(name),
                            st::nn::LorentzMLROptions{gain, logit_scale});
          },
          "dim"_a, "classes"_a, "curvature"_a = -1.0, "name"_a = "lorentz_mlr", nb::kw_only(),
          "gain"_a = 1.0, "logit_scale"_a = 1.0)
      .def("curvature", &LorentzMLR::curvature, "The curvature of the hyperboloid.")
      .def_prop_ro("weight", &LorentzMLR::weight)
      .def_prop_ro("offset", &LorentzMLR::offset);
}
