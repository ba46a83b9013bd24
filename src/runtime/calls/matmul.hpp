// The arguments of the matrix product.
#pragma once

#include <cstdint>
#include <tuple>

#include "runtime/calls/call.hpp"

namespace spiraltorch {

/// `matmul`
struct MatmulCall {
  bool trans_a = false;
  bool trans_b = false;
  bool accumulate = false;   ///< the product is added to what `out` holds
  std::int64_t batches = 1;  ///< each operand has so many matrices below each other

  auto fields() { return std::tie(trans_a, trans_b, accumulate, batches); }
};

/// `linear`
struct LinearCall {
  bool relu = false;
  std::int64_t first_col = 0;  ///< the first column of the weight and bias to use

  auto fields() { return std::tie(relu, first_col); }
};

}  // namespace spiraltorch
