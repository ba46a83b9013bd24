// A layer that applies a one-argument method of a manifold.
#pragma once

#include <memory>
#include <string>
#include <variant>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/geometry/manifold.hpp"
#include "spiraltorch/nn/learnable_ball.hpp"
#include "spiraltorch/nn/learnable_lorentz.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::detail {
class Program;
}

namespace spiraltorch::nn {

/// A manifold whose curvature is fixed or trained.
using AnyManifold = std::variant<Euclidean, PoincareBall, Lorentz, std::shared_ptr<LearnableBall>,
                                 std::shared_ptr<LearnableLorentz>>;

/// Applies a method of a manifold that takes one tensor and returns one, such as `expmap0`,
/// `logmap0`, `lift` or `to_unit`. Unlike a `Lambda`, it is stored in a model's file. A learnable
/// manifold becomes the submodule "module", and may be shared with other layers.
///
/// @code
///   auto model = sequential({Linear(2, 8), ManifoldMap(PoincareBall(), "expmap0"),
///                            PoincareMLR(8, 2)});
/// @endcode
class SPIRALTORCH_API ManifoldMap final : public Module {
 public:
  /// Throws `InvalidArgument` if the manifold has no such method.
  ManifoldMap(const AnyManifold& manifold, std::string method);

  Tensor forward(const Tensor& input) override;
  /// Returns the manifold whose method it applies.
  [[nodiscard]] AnyManifold manifold() const;
  /// Returns the name of the method that it applies.
  [[nodiscard]] const std::string& method() const noexcept SPIRALTORCH_BOUND { return method_; }
  [[nodiscard]] std::string repr() const override;

 private:
  Manifold fixed_;  // unused if the manifold is a learnable submodule
  std::string method_;
  std::shared_ptr<const detail::Program> program_;
};

}  // namespace spiraltorch::nn
