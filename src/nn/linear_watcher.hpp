// Lets a trainer see the calls of `Linear`, `Conv2d` and `HyperbolicHead` layers during its forward
// pass.
#pragma once

#include <optional>

#include "base/non_copyable.hpp"
#include "spiraltorch/nn/images.hpp"

namespace spiraltorch::nn {

class LinearWatcher {
 public:
  struct Call {
    const Parameter& weight;
    const std::optional<Parameter>& bias;
    const Tensor& input;
    bool relu;
    const Conv2d* convolution = nullptr;  ///< null for the other layers
    ImageShape image{};                   ///< of each row of a convolution's input
  };

  virtual ~LinearWatcher() = default;
  /// Returns the result from this thread's watcher, or an undefined tensor if the layer is to
  /// compute it.
  [[nodiscard]] static Tensor watched(const Call& call);

  /// While it lives, the watcher gets the calls that this thread makes.
  class Scope : NonCopyable {
   public:
    explicit Scope(LinearWatcher& watcher) noexcept;
    ~Scope();

   private:
    LinearWatcher* outer_;
  };

 private:
  [[nodiscard]] virtual Tensor on_call(const Call& call) = 0;
};

}  // namespace spiraltorch::nn
