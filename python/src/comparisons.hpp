// The operators == and != of Tensor, IndexTensor, ComplexTensor and Mask.
#pragma once

#include "bind.hpp"

/// Binds the operators and the class of their result. Call it once the four classes are bound.
void bind_comparisons(nb::module_& m);
