// A hyperbolic classifier of Euclidean features.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// Settings of `HyperbolicHead`.
struct HyperbolicHeadOptions {
  bool bias = true;  ///< whether the hyperplanes have a trained offset, or contain the origin
  /// If given, features are clipped to this norm and mapped by the exponential map.
  std::optional<double> max_norm{};
  double curvature = -1.0;  ///< of the head's own hyperboloid, which no other layer sees
  std::string name = "hyperbolic_head";
};

/// Takes the place of a last `Linear` layer. Features x become the point of the hyperboloid with
/// the spatial coordinates x/√input_dim. The logits are its distances from hyperplanes, as in
/// `LorentzMLR`, times √input_dim. Near the origin that is a linear function, and far from it the
/// logits grow as a logarithm. The results are those of `spiraltorch.torch.nn.HyperbolicHead`.
/// Without `max_norm` the weight is stored as "unclipped_weight", so neither kind of head loads the
/// other's. It reads its input's axes as `Linear` does.
///
/// Four buffers standardise its inputs and scale its outputs. Only the default step sets them.
class SPIRALTORCH_API HyperbolicHead final : public Module {
 public:
  HyperbolicHead(std::int64_t input_dim, std::int64_t classes, HyperbolicHeadOptions options = {});
  Tensor forward(const Tensor& input) override;
  /// Returns the normals of the hyperplanes, as columns.
  [[nodiscard]] const Parameter& weight() const noexcept SPIRALTORCH_BOUND { return weight_; }
  /// Returns the hyperplanes' distances from the origin, times √input_dim.
  [[nodiscard]] const std::optional<Parameter>& offset() const noexcept SPIRALTORCH_BOUND {
    return offset_;
  }
  [[nodiscard]] double curvature() const noexcept { return options_.curvature; }
  [[nodiscard]] const HyperbolicHeadOptions& options() const noexcept SPIRALTORCH_BOUND {
    return options_;
  }
  [[nodiscard]] std::string repr() const override;

 private:
  [[nodiscard]] std::vector<Parameter*> kept_parameters() override;
  HyperbolicHeadOptions options_;
  Parameter weight_;
  std::optional<Parameter> offset_;
};

}  // namespace spiraltorch::nn
