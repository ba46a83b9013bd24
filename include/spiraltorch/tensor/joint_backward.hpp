// Records an operation with several results. Programs use `autograd::MultiFunction`.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// The backward pass of an operation with several results.
struct JointBackward {
  using Gradients = std::vector<std::optional<Tensor>>;

  /// Maps the gradients of the results to those of the inputs. An unused result has no gradient.
  std::function<Gradients(const Gradients& gradients, const std::vector<Tensor>& saved,
                          const std::vector<bool>& needed)>
      function;
  void* owner = nullptr;  ///< what `function` keeps alive, for a garbage collector
};

/// Records the operation as `record` does. The results must be untracked and have no other handles.
SPIRALTORCH_API void record_results(const std::vector<Tensor>& results, std::string_view op,
                                    const std::vector<Tensor>& inputs,
                                    const std::vector<Tensor>& saved, JointBackward backward);

/// Returns the `owner` of each operation that only this tensor handle keeps alive. It visits at
/// most `most` operations, the nearest first.
[[nodiscard]] SPIRALTORCH_API std::vector<void*> exclusive_owners(const Tensor& x,
                                                                  std::size_t most);

}  // namespace spiraltorch::detail
