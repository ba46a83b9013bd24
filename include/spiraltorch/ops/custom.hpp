// Operations with a backward pass of your own, and a numerical check of gradients.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::autograd {

/// Computes a result from the inputs, and appends to `saved` what the backward pass will read.
using ForwardFunction =
    std::function<Tensor(const std::vector<Tensor>& inputs, std::vector<Tensor>& saved)>;

/// A differentiable operation that you define, like PyTorch's `torch.autograd.Function`.
///
/// Autograd records no operations inside the two functions. `backward` returns one gradient per
/// input, with that input's shape and device; nullopt means zero. Saved tensors cannot be changed
/// in place while the graph exists.
///
/// @code
///   const autograd::Function cube{
///       "cube",
///       [](const auto& inputs, auto& saved) { saved = inputs; return inputs[0].pow(3); },
///       [](const BackwardContext& c) -> autograd::Gradients {
///         return {3 * c.gradient * c.saved[0].pow(2)};
///       }};
///   cube({x}).sum().backward();
/// @endcode
struct SPIRALTORCH_API Function {
  std::string name;  ///< for error messages
  ForwardFunction forward;
  BackwardFunction backward;

  /// Runs `forward` and records the operation. The backward pass throws `InvalidArgument`
  /// if `backward` returns gradients that do not fit the inputs.
  [[nodiscard]] Tensor operator()(const std::vector<Tensor>& inputs) const;
};

/// The result of a backward function.
using Gradients = std::vector<std::optional<Tensor>>;

/// A `Function` with several results. `backward` is called once for all of them, and gets zeros for
/// those that were not used.
struct SPIRALTORCH_API MultiFunction {
  std::string name;  ///< for error messages
  std::function<std::vector<Tensor>(const std::vector<Tensor>& inputs, std::vector<Tensor>& saved)>
      forward;
  std::function<Gradients(const std::vector<Tensor>& gradients, const std::vector<Tensor>& saved)>
      backward;
  void* owner = nullptr;  ///< for bindings: the object that `backward` keeps alive

  /// Runs `forward` and records the operation. Throws as `Function` does.
  [[nodiscard]] std::vector<Tensor> operator()(const std::vector<Tensor>& inputs) const;
};

/// Settings of `gradcheck`. The defaults suit float32.
struct GradcheckOptions {
  double eps = 1e-3;  ///< the step of the central differences, times max(1, |x|)
  double atol = 1e-3;
  double rtol = 1e-2;
  bool raise_exception = true;
};

/// Compares the Jacobian of `function` with respect to each input that requires a gradient against
/// central differences, and returns whether they agree within atol + rtol·|numerical|, plus the
/// rounding error of the difference. It calls `function` on copies, twice per input element, and
/// changes no `grad`. If `function` reads an input directly, as a module reads its parameters, that
/// tensor holds the perturbed values during these calls. Throws `InvalidArgument` if no input
/// requires a gradient, or, with `raise_exception`, if an entry disagrees.
SPIRALTORCH_API bool gradcheck(const std::function<Tensor(const std::vector<Tensor>&)>& function,
                               const std::vector<Tensor>& inputs,
                               const GradcheckOptions& options = {});

}  // namespace spiraltorch::autograd
