// How modules are called with vectors and numbers (tensor/dimensions.hpp). Not part of the API.
#pragma once

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::detail {

/// The base of a module of another language, whose `forward` gets its input as it is.
class SPIRALTORCH_API TakesVectors {
 public:
  virtual ~TakesVectors();
};

/// Calls `forward`, and returns a vector as a flat column. A built-in layer reads a vector as one
/// row, and returns a vector. An embedding gives a row for each of its numbers.
[[nodiscard]] SPIRALTORCH_API Tensor forward_of(nn::Module& layer, const Tensor& input);

}  // namespace spiraltorch::detail
