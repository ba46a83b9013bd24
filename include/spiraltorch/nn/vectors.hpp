// How recorded programs call layers. Not part of the API.
#pragma once

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::detail {

/// Calls a layer with an input of any axes. A vector that it returns is no flat column.
[[nodiscard]] inline Tensor forward_of(nn::Module& layer, const Tensor& input) {
  return layer.forward(input);
}

/// While it lives, this thread reads a matrix without lengths as one sequence, as the programs that
/// were recorded up to 0.14.0 expect. The batches of trainers and of `predict` are still refused.
class SPIRALTORCH_API MatrixProgramScope {
 public:
  [[nodiscard]] MatrixProgramScope() noexcept;
  ~MatrixProgramScope();
  MatrixProgramScope(const MatrixProgramScope&) = delete;
  MatrixProgramScope& operator=(const MatrixProgramScope&) = delete;

 private:
  bool before_;
};

}  // namespace spiraltorch::detail
