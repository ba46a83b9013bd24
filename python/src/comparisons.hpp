// The operators == and != of Tensor, IndexTensor, ComplexTensor and Mask.
#pragma once

#include "bind.hpp"

/// Binds the operators. Call it once the four classes are bound.
void bind_comparisons();
