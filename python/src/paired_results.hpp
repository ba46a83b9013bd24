// Results that are one tensor here and a pair in PyTorch, where `[0]` selects the tensor.
#pragma once

#include <spiraltorch/tensor/tensor.hpp>

#include "bind.hpp"

/// Records that this Python object is such a result, for as long as it lives. `advice` says what to
/// write instead, and must be a literal.
void mark_as_paired(nb::handle tensor, const char* advice);

/// Warns if `key` takes such a result apart as if it were the pair.
void warn_of_pair_index(const st::Tensor& tensor, nb::handle key);

/// Iterates over a tensor's rows. It warns if such a result is being unpacked.
[[nodiscard]] nb::typed<nb::iterator, st::Tensor> iterate_rows(nb::handle tensor);

/// Marks what `MultiheadAttention` returns for PyTorch's three arguments.
void bind_paired_attention();
