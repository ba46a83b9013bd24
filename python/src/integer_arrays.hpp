// Reads integer arrays and lists as index tensors.
#pragma once

#include <optional>
#include <spiraltorch/tensor/index_tensor.hpp>

#include "bind.hpp"

/// Copies a host array of integers through its buffer, with its dimensions. Returns
/// nullopt for all other objects, which the caller reads item by item.
[[nodiscard]] std::optional<st::IndexTensor> try_integer_array(const char* op, nb::handle object,
                                                               int most_axes = 2);

/// Returns an IndexTensor as it is, and converts a Tensor of whole numbers, an integer array, a
/// sequence of integers or a sequence of such rows. `what` names the argument in errors.
[[nodiscard]] st::IndexTensor index_tensor_of(const char* op, const char* what, nb::handle object);
/// The same with any axes.
[[nodiscard]] st::IndexTensor any_indices(const char* op, const char* what, nb::handle object);
