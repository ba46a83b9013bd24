#include "spiraltorch/nn/learnable_lorentz.hpp"

#include <cmath>
#include <utility>

#include "geometry/layers.hpp"
#include "nn/log_curvature.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::nn {

LearnableLorentz::LearnableLorentz(double curvature, std::string name)
    : first_(curvature),
      name_(std::move(name)),
      log_curvature_(initial_log_curvature("LearnableLorentz", curvature)) {
  register_parameter(name_ + "::log_curvature", log_curvature_);
}

LayerSpaces LearnableLorentz::layer_spaces() const {
  const double fixed = log_curvature_.requires_grad() ? 0.0 : frozen().curvature();
  return {.output = LayerSpace{.curvature = fixed, .is_lorentz = true, .argument = ""}};
}

std::string LearnableLorentz::repr() const {
  return text("LearnableLorentz(", first_, ", name='", name_, "')");
}

Lorentz LearnableLorentz::frozen() const { return Lorentz(-std::exp(log_curvature_.item())); }

Tensor LearnableLorentz::dist(const Tensor& x, const Tensor& y, bool squared) const {
  const Tensor once = from_unit(unit_.dist(to_unit(x), to_unit(y), squared));
  return squared ? from_unit(once) : once;
}
Tensor LearnableLorentz::gyration(const Tensor& a, const Tensor& b, const Tensor& v) const {
  return from_unit(unit_.gyration(to_unit(a), to_unit(b), to_unit(v)));
}
Tensor LearnableLorentz::from_poincare(const Tensor& p) const {
  return from_unit(unit_.from_poincare(to_unit(p)));
}
Tensor LearnableLorentz::to_poincare(const Tensor& x) const {
  return from_unit(unit_.to_poincare(to_unit(x)));
}

// These maps are linear in their last operand, which therefore needs no rescaling.
Tensor LearnableLorentz::from_poincare_tangent(const Tensor& p, const Tensor& w) const {
  return unit_.from_poincare_tangent(to_unit(p), w);
}
Tensor LearnableLorentz::to_poincare_tangent(const Tensor& x, const Tensor& v) const {
  return unit_.to_poincare_tangent(to_unit(x), v);
}

#define LEARNABLE LearnableLorentz
#include "nn/learnable_operations.inc"
#undef LEARNABLE

Tensor LearnableLorentz::forward(const Tensor& input) {
  return from_unit(geometry::expmap0_of_tangents(unit_, to_unit(lift(input))));
}

}  // namespace spiraltorch::nn
