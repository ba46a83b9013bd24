#include "spiraltorch/zspace/open_topos.hpp"

#include <algorithm>
#include <cmath>

#include "base/checks.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "zspace/checks.hpp"

namespace spiraltorch {

bool curvatures_match(double a, double b, double tolerance) {
  return std::abs(a - b) <= tolerance * std::max({1.0, std::abs(a), std::abs(b)});
}

OpenTopos::OpenTopos(double curvature, double tolerance, double saturation, std::int64_t max_depth,
                     std::int64_t max_volume)
    : curvature_(curvature),
      tolerance_(tolerance),
      saturation_(saturation),
      max_depth_(max_depth),
      max_volume_(max_volume) {
  check_curvature("OpenTopos", curvature);
  check_positive("OpenTopos", "tolerance", tolerance);
  check_positive("OpenTopos", "saturation", saturation);
  check_count("OpenTopos", "max_depth", max_depth, 1);
  check_count("OpenTopos", "max_volume", max_volume, 1);
}

std::string OpenTopos::repr() const {
  return text("OpenTopos(curvature=", curvature_, ", tolerance=", tolerance_,
              ", saturation=", saturation_, ", max_depth=", max_depth_,
              ", max_volume=", max_volume_, ")");
}

void OpenTopos::check(std::string_view op, std::string_view label, const Tensor& tensor,
                      bool nan_only) const {
  if (tensor.size() > max_volume_) {
    fail(Errc::volume_exceeded, op,
         text("'", label, "': got ", tensor.size(), " entries, expected at most ", max_volume_));
  }
  const std::int64_t position = ops::first_non_finite(tensor, nan_only);
  if (position >= 0) zspace::fail_non_finite(op, text("'", label, "'"), tensor, position);
}

void OpenTopos::guard_tensor(std::string_view label, const Tensor& tensor) const {
  check("guard_tensor", label, tensor, false);
}

void OpenTopos::guard_depth(std::int64_t depth) const {
  if (depth < max_depth_) return;
  fail(Errc::depth_exceeded, "guard_depth",
       text("depth: got ", depth, ", expected less than ", max_depth_));
}

double OpenTopos::saturate_scalar(double value) const {
  if (std::isnan(value)) {
    fail(Errc::non_finite, "saturate_scalar", "value: got nan, expected a number");
  }
  return std::clamp(value, -saturation_, saturation_);
}

void OpenTopos::saturate_tensor(Tensor& tensor) const {
  check("saturate_tensor", "tensor", tensor, true);
  tensor.copy_(zspace::saturated(tensor.detach(), saturation_));
}

Tensor OpenTopos::rewrite(std::string_view label, const Tensor& tensor) const {
  check("rewrite", label, tensor, true);
  return zspace::saturated(tensor.detach(), saturation_);
}

}  // namespace spiraltorch
