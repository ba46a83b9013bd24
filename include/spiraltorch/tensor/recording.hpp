#pragma once

#include <optional>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch {

/// Operations are recorded, whatever the thread's setting, while it lives.
class Recording {
 public:
  [[nodiscard]] Recording() : before_(grad_enabled()) { set_grad_enabled(true); }
  ~Recording() { set_grad_enabled(before_); }
  Recording(const Recording&) = delete;
  Recording& operator=(const Recording&) = delete;

 private:
  bool before_;
};

/// The gradient of Σ weights∘result by one leaf alone: no leaf's `grad` changes, and the graph
/// stays. None where the result does not depend on the leaf. `weights` has the result's shape.
[[nodiscard]] SPIRALTORCH_API std::optional<Tensor> gradient_by(const Tensor& leaf,
                                                                const Tensor& result,
                                                                const Tensor& weights);

}  // namespace spiraltorch
