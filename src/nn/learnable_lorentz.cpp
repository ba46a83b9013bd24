#include "spiraltorch/nn/learnable_lorentz.hpp"

#include <cmath>
#include <utility>

#include "nn/log_curvature.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::nn {

LearnableLorentz::LearnableLorentz(double curvature, std::string name)
    : first_(curvature),
      name_(std::move(name)),
      log_curvature_(initial_log_curvature("LearnableLorentz", curvature)) {
  register_parameter(name_ + "::log_curvature", log_curvature_);
}

std::string LearnableLorentz::repr() const {
  return text("LearnableLorentz(", first_, ", name='", name_, "')");
}

Tensor LearnableLorentz::curvature() const { return -log_curvature_.exp(); }
Tensor LearnableLorentz::radius() const { return 1.0 / unit_factor(log_curvature_); }
Lorentz LearnableLorentz::frozen() const { return Lorentz(-std::exp(log_curvature_.item())); }
Tensor LearnableLorentz::to_unit(const Tensor& x) const { return x * unit_factor(log_curvature_); }
Tensor LearnableLorentz::from_unit(const Tensor& x) const {
  return x / unit_factor(log_curvature_);
}

Tensor LearnableLorentz::project(const Tensor& x) const {
  return from_unit(unit_.project(to_unit(x)));
}
Tensor LearnableLorentz::expmap0(const Tensor& v) const {
  return from_unit(unit_.expmap0(to_unit(v)));
}
Tensor LearnableLorentz::logmap0(const Tensor& y) const {
  return from_unit(unit_.logmap0(to_unit(y)));
}
Tensor LearnableLorentz::expmap(const Tensor& x, const Tensor& v) const {
  return from_unit(unit_.expmap(to_unit(x), to_unit(v)));
}
Tensor LearnableLorentz::logmap(const Tensor& x, const Tensor& y) const {
  return from_unit(unit_.logmap(to_unit(x), to_unit(y)));
}
Tensor LearnableLorentz::mobius_add(const Tensor& x, const Tensor& y) const {
  return from_unit(unit_.mobius_add(to_unit(x), to_unit(y)));
}
Tensor LearnableLorentz::geodesic(const Tensor& x, const Tensor& y, const Scalars& t) const {
  return from_unit(unit_.geodesic(to_unit(x), to_unit(y), t));
}
Tensor LearnableLorentz::dist(const Tensor& x, const Tensor& y, bool squared) const {
  const Tensor once = from_unit(unit_.dist(to_unit(x), to_unit(y), squared));
  return squared ? from_unit(once) : once;
}
Tensor LearnableLorentz::dist_matrix(const Tensor& x, const std::optional<Tensor>& y) const {
  return from_unit(unit_.dist_matrix(to_unit(x), y ? std::optional(to_unit(*y)) : std::nullopt));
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
Tensor LearnableLorentz::mobius_scalar(const Scalars& t, const Tensor& x) const {
  return from_unit(unit_.mobius_scalar(t, to_unit(x)));
}
Tensor LearnableLorentz::mobius_matvec(const Tensor& m, const Tensor& x) const {
  return from_unit(unit_.mobius_matvec(m, to_unit(x)));
}
Tensor LearnableLorentz::gyromidpoint(const Tensor& x, const Weights& weights) const {
  return from_unit(unit_.gyromidpoint(to_unit(x), weights));
}
Tensor LearnableLorentz::frechet_mean(const Tensor& x, const Weights& weights, double tol,
                                      std::int64_t max_iter) const {
  return from_unit(unit_.frechet_mean(to_unit(x), weights, tol, max_iter));
}
Tensor LearnableLorentz::conformal_factor(const Tensor& x) const {
  return unit_.conformal_factor(to_unit(x));
}

// These are linear in their last operand, whose unit therefore does not matter.
Tensor LearnableLorentz::parallel_transport(const Tensor& x, const Tensor& y,
                                            const Tensor& v) const {
  return unit_.parallel_transport(to_unit(x), to_unit(y), v);
}
Tensor LearnableLorentz::egrad2rgrad(const Tensor& x, const Tensor& g) const {
  return unit_.egrad2rgrad(to_unit(x), g);
}
Tensor LearnableLorentz::from_poincare_tangent(const Tensor& p, const Tensor& w) const {
  return unit_.from_poincare_tangent(to_unit(p), w);
}
Tensor LearnableLorentz::to_poincare_tangent(const Tensor& x, const Tensor& v) const {
  return unit_.to_poincare_tangent(to_unit(x), v);
}

}  // namespace spiraltorch::nn
