// The arguments of the reduction kernels.
#pragma once

#include <cstdint>
#include <tuple>

#include "runtime/calls/call.hpp"

namespace spiraltorch {

/// `all_close`
struct AllCloseCall {
  double rtol = 0.0;
  double atol = 0.0;
  bool equal_nan = false;

  auto fields() { return std::tie(rtol, atol, equal_nan); }
};

/// `layer_norm_grad`
struct LayerNormGradCall {
  double eps = 0.0;
  std::int64_t wanted = 0;  ///< bits 0, 1, 2 request the gradients with respect to x, w, b

  auto fields() { return std::tie(eps, wanted); }
};

}  // namespace spiraltorch
