// The arguments of the matrix product.
#pragma once

#include <tuple>

#include "runtime/calls/call.hpp"

namespace spiraltorch {

/// `matmul`
struct MatmulCall {
  bool trans_a = false;
  bool trans_b = false;
  bool accumulate = false;  ///< the product is added to what `out` holds

  auto fields() { return std::tie(trans_a, trans_b, accumulate); }
};

}  // namespace spiraltorch
