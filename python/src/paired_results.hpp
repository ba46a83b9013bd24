// Warnings for functions that return one tensor here but a pair in PyTorch, where users write
// `result[0]` to get the tensor.
#pragma once

#include <spiraltorch/tensor/tensor.hpp>

#include "bind.hpp"

/// Marks a tensor, for its lifetime, as a result that is a pair in PyTorch. `advice` is the
/// suggested fix, and must be a string literal.
void mark_as_paired(nb::handle tensor, const char* advice);

/// Warns if `key` indexes a marked tensor as if it were PyTorch's pair.
void warn_of_pair_index(const st::Tensor& tensor, nb::handle key);

/// Iterates over a tensor's rows. It warns if a marked tensor is being unpacked.
[[nodiscard]] nb::typed<nb::iterator, st::Tensor> iterate_rows(nb::handle tensor);

/// Marks the result of `MultiheadAttention` as paired if it is called with PyTorch's three
/// arguments.
void bind_paired_attention();
