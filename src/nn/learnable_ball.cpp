#include "spiraltorch/nn/learnable_ball.hpp"

#include <cmath>
#include <utility>

#include "nn/log_curvature.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::nn {
namespace {

// A `PoincareBall` accepts any curvature whose `log_curvature` is below this in magnitude.
constexpr float kMostFrozenLog = 27.0F;

// Returns x unchanged, but with the gradients of x·exp(power·(p − p₀)), where p₀ is the current
// value of p.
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

LayerSpaces LearnableBall::layer_spaces() const {
  const double fixed = log_curvature_.requires_grad() ? 0.0 : frozen().curvature();
  return {.output = LayerSpace{.curvature = fixed, .rim = rim(), .argument = ""}};
}

std::string LearnableBall::repr() const {
  return text("LearnableBall(", first_, ", name='", name_, "'", shown_rim(unit_), ")");
}

PoincareBall LearnableBall::frozen() const {
  return PoincareBall(-std::exp(log_curvature_.item()), rim());
}

Tensor LearnableBall::dist(const Tensor& x, const Tensor& y, bool squared) const {
  // On the CPU the curvature can be read without synchronising, so use a ball of that curvature.
  // This avoids rescaling the operands, which often have a row for each edge.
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

// Gyration is linear in its last operand, which therefore needs no rescaling.
Tensor LearnableBall::gyration(const Tensor& a, const Tensor& b, const Tensor& v) const {
  return unit_.gyration(to_unit(a), to_unit(b), v);
}

#define LEARNABLE LearnableBall
#include "nn/learnable_operations.inc"
#undef LEARNABLE

}  // namespace spiraltorch::nn
