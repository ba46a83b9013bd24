#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// Initial values: Kaiming-uniform with leaky slope √5, W within gain/√in and b within 1/√in (He et
/// al. 2015, gain √6 for ReLU); Glorot & Bengio (2010), W within gain·√(6/(in+out)), b = 0; zeros.
enum class Init : std::uint8_t { kaiming, xavier, zeros };

/// Settings of `Linear`.
struct LinearOptions {
  bool bias = true;           ///< whether there is a b
  Init init = Init::kaiming;  ///< the rule for first values
  double gain = 1.0;          ///< a factor of W's first values
};

/// Y = XW + 1bᵀ, W of shape (input_dim, output_dim). It acts on the last axis. If that does not
/// fit but a whole sample does, as with an image, it reads each sample as one row. With one input,
/// it reads a vector as a column.
class SPIRALTORCH_API Linear final : public Module {
 public:
  /// Sizes ≥ 1, gain finite and > 0: `invalid_value`, `non_finite`.
  Linear(std::int64_t input_dim, std::int64_t output_dim, std::string name = "linear",
         LinearOptions options = {});
  /// The same with the default name. As a template it yields to the first form, which keeps `{}`.
  template <int = 0>
  Linear(std::int64_t input_dim, std::int64_t output_dim, LinearOptions options)
      : Linear(input_dim, output_dim, "linear", options) {}

  Tensor forward(const Tensor& input) override;
  /// Followed by Relu in the same operation.
  [[nodiscard]] Tensor forward(const Tensor& input, bool relu) const;
  [[nodiscard]] const Parameter& weight() const noexcept SPIRALTORCH_BOUND { return weight_; }
  [[nodiscard]] const std::optional<Parameter>& bias() const noexcept SPIRALTORCH_BOUND {
    return bias_;
  }
  [[nodiscard]] const std::string& name() const noexcept SPIRALTORCH_BOUND { return name_; }
  [[nodiscard]] std::string repr() const override;

 private:
  friend struct detail::BuiltInLayers;
  [[nodiscard]] std::vector<Parameter*> kept_parameters() override;
  std::string name_;
  LinearOptions options_;
  Parameter weight_;
  std::optional<Parameter> bias_;
};

}  // namespace spiraltorch::nn
