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

void bind_nn_lorentz(nb::module_& m) {
  nb::class_<LearnableLorentz, Module> c(
      m, "LearnableLorentz", nb::is_final(),
      "A hyperboloid whose curvature is trained. Its operations are Lorentz's, with gradients by "
      "the "
      "curvature too; called as a layer it is expmap0(lift(x)).\n\n"
      "from_unit(layer(to_unit(x))) runs a layer of curvature -1 on this hyperboloid.");
  c.def(nb::init<double, std::string>(), "curvature"_a = -1.0, "name"_a = "lorentz", Unlocked());
  def_learnable_curvature(c);
  def_lorentz_operations(c);

  nb::class_<LorentzLinear, Module>(
      m, "LorentzLinear", nb::is_final(),
      "The point of the hyperboloid whose spatial coordinates are xW + b. Sizes count spatial "
      "coordinates, so points have one more column.")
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

  nb::class_<LorentzMLR, Module>(m, "LorentzMLR", nb::is_final(),
                                 "Logits from signed distances to hyperplanes of the hyperboloid. "
                                 "dim counts spatial coordinates.")
      .def(
          "__init__",
          [](LorentzMLR* self, std::int64_t dim, std::int64_t classes, double curvature,
             std::string name, double gain) {
            construct_layer(self, dim, classes, curvature, std::move(name),
                            st::nn::LorentzMLROptions{gain});
          },
          "dim"_a, "classes"_a, "curvature"_a = -1.0, "name"_a = "lorentz_mlr", nb::kw_only(),
          "gain"_a = 1.0)
      .def("curvature", &LorentzMLR::curvature, "The curvature of the hyperboloid.")
      .def_prop_ro("weight", &LorentzMLR::weight)
      .def_prop_ro("offset", &LorentzMLR::offset);
}
