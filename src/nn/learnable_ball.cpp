#include "spiraltorch/nn/learnable_ball.hpp"

#include <cmath>
#include <utility>

#include "nn/log_curvature.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::nn {
namespace {

// Within this range, a `PoincareBall` accepts the curvature.
constexpr float kMostFrozenLog = 27.0F;

// x itself, with the gradients of x·exp(power·(p − p₀)) at p = p₀.
Tensor with_unit_slope(const Tensor& x, const Tensor& p, double power) {
  if (!is_recorded({&p})) return x;
  return record(x.detach(), "scale", {x, p}, {x}, [power](const BackwardContext& c) {
    std::vector<std::optional<Tensor>> gradients(2);
    if (c.needed[0]) gradients[0] = c.gradient;
    if (c.needed[1]) gradients[1] = (c.gradient * c.saved[0]).sum().scale(power);
    return gradients;
  });
}

}  // namespace

LearnableBall::LearnableBall(double curvature, std::string name, double rim)
    : first_(curvature),
      name_(std::move(name)),
      log_curvature_(initial_log_curvature("LearnableBall", curvature)),
      unit_(-1.0, rim) {
  register_parameter(name_ + "::log_curvature", log_curvature_);
}

std::string LearnableBall::repr() const {
  return text("LearnableBall(", first_, ", name='", name_, "'", shown_rim(unit_), ")");
}

Tensor LearnableBall::curvature() const { return -log_curvature_.exp(); }
Tensor LearnableBall::radius() const { return 1.0 / unit_factor(log_curvature_); }
PoincareBall LearnableBall::frozen() const {
  return PoincareBall(-std::exp(log_curvature_.item()), rim());
}
Tensor LearnableBall::to_unit(const Tensor& x) const { return x * unit_factor(log_curvature_); }
Tensor LearnableBall::from_unit(const Tensor& x) const { return x / unit_factor(log_curvature_); }

Tensor LearnableBall::project(const Tensor& x) const {
  return from_unit(unit_.project(to_unit(x)));
}
Tensor LearnableBall::expmap0(const Tensor& v) const {
  return from_unit(unit_.expmap0(to_unit(v)));
}
Tensor LearnableBall::logmap0(const Tensor& y) const {
  return from_unit(unit_.logmap0(to_unit(y)));
}
Tensor LearnableBall::expmap(const Tensor& x, const Tensor& v) const {
  return from_unit(unit_.expmap(to_unit(x), to_unit(v)));
}
Tensor LearnableBall::logmap(const Tensor& x, const Tensor& y) const {
  return from_unit(unit_.logmap(to_unit(x), to_unit(y)));
}
Tensor LearnableBall::mobius_add(const Tensor& x, const Tensor& y) const {
  return from_unit(unit_.mobius_add(to_unit(x), to_unit(y)));
}
Tensor LearnableBall::geodesic(const Tensor& x, const Tensor& y, const Scalars& t) const {
  return from_unit(unit_.geodesic(to_unit(x), to_unit(y), t));
}
Tensor LearnableBall::dist(const Tensor& x, const Tensor& y, bool squared) const {
  // Operands are often a row for each edge. On the CPU, where reading the curvature waits for
  // nothing, they are not rescaled.
  if (log_curvature_.device().is_cpu() && std::abs(log_curvature_.item()) < kMostFrozenLog) {
    const auto operand = [this](const Tensor& z) {
      return with_unit_slope(z, log_curvature_, 0.5);
    };
    const Tensor distance = frozen().dist(operand(x), operand(y), squared);
    return with_unit_slope(distance, log_curvature_, squared ? -1.0 : -0.5);
  }
  const Tensor once = from_unit(unit_.dist(to_unit(x), to_unit(y), squared));
  return squared ? from_unit(once) : once;
}
Tensor LearnableBall::dist_matrix(const Tensor& x, const std::optional<Tensor>& y) const {
  return from_unit(unit_.dist_matrix(to_unit(x), y ? std::optional(to_unit(*y)) : std::nullopt));
}
Tensor LearnableBall::group_means(const Tensor& x, const IndexTensor& groups,
                                  const geometry::GroupMeansOptions& options) const {
  return from_unit(geometry::group_means(to_unit(x), groups, unit_, options));
}
Tensor LearnableBall::to_lorentz(const Tensor& x) const {
  return from_unit(unit_.to_lorentz(to_unit(x)));
}
Tensor LearnableBall::import(const Tensor& x) const { return from_unit(unit_.import(to_unit(x))); }
double LearnableBall::product_dist(const Tensor& x, const Tensor& y) const {
  return frozen().product_dist(x, y);
}
Tensor LearnableBall::mobius_scalar(const Scalars& t, const Tensor& x) const {
  return from_unit(unit_.mobius_scalar(t, to_unit(x)));
}
Tensor LearnableBall::mobius_matvec(const Tensor& m, const Tensor& x) const {
  return from_unit(unit_.mobius_matvec(m, to_unit(x)));
}
Tensor LearnableBall::gyromidpoint(const Tensor& x, const Weights& weights) const {
  return from_unit(unit_.gyromidpoint(to_unit(x), weights));
}
Tensor LearnableBall::frechet_mean(const Tensor& x, const Weights& weights, double tol,
                                   std::int64_t max_iter) const {
  return from_unit(unit_.frechet_mean(to_unit(x), weights, tol, max_iter));
}
Tensor LearnableBall::conformal_factor(const Tensor& x) const {
  return unit_.conformal_factor(to_unit(x));
}

// These are linear in their last operand, whose unit therefore does not matter.
Tensor LearnableBall::parallel_transport(const Tensor& x, const Tensor& y, const Tensor& v) const {
  return unit_.parallel_transport(to_unit(x), to_unit(y), v);
}
Tensor LearnableBall::egrad2rgrad(const Tensor& x, const Tensor& g) const {
  return unit_.egrad2rgrad(to_unit(x), g);
}
Tensor LearnableBall::gyration(const Tensor& a, const Tensor& b, const Tensor& v) const {
  return unit_.gyration(to_unit(a), to_unit(b), v);
}

}  // namespace spiraltorch::nn
