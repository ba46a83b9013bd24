// The portable GPU matrix product.
#pragma once

#include "runtime/calls/matmul.hpp"
#include "spiraltorch/runtime/kernel.hpp"

namespace spiraltorch::gpu {

/// The epilogue that is fused into a product: a bias and ReLU.
struct ProductEnd {
  const KernelOperand* bias = nullptr;  ///< a row that is added to every row of the result
  bool relu = false;
};

/// out[0] = op(in[0])·op(in[1]).
void multiply(const KernelArgs& args, const MatmulCall& call, const ProductEnd& end = {});

}  // namespace spiraltorch::gpu
