// Lets a trainer see the calls of `Linear` layers during its forward pass.
#pragma once

#include "base/non_copyable.hpp"
#include "spiraltorch/nn/linear.hpp"

namespace spiraltorch::nn {

class LinearWatcher {
 public:
  virtual ~LinearWatcher() = default;
  /// Returns the layer's result, or an undefined tensor if the layer is to compute it.
  [[nodiscard]] virtual Tensor on_call(const Linear& layer, const Tensor& input, bool relu) = 0;

  /// While it lives, the watcher gets the calls that this thread makes.
  class Scope : NonCopyable {
   public:
    explicit Scope(LinearWatcher& watcher) noexcept;
    ~Scope();

   private:
    LinearWatcher* outer_;
  };
};

}  // namespace spiraltorch::nn
