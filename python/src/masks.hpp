// Converts Python objects to masks and index lists.
#pragma once

#include <cstdint>
#include <optional>
#include <spiraltorch/tensor/index_tensor.hpp>
#include <spiraltorch/tensor/mask.hpp>
#include <vector>

#include "bind.hpp"

/// A Mask, or one from a Boolean array, frame or list; nullopt for other objects. A one-dimensional
/// one selects rows.
[[nodiscard]] std::optional<st::Mask> try_mask(nb::handle object);

/// The rows that `object` names by their numbers, or by one Boolean for each of `length` rows.
[[nodiscard]] st::IndexTensor rows_named_by(const char* op, const char* what, nb::handle object,
                                            std::int64_t length);

/// The indices that one part of a subscript selects on an axis of `length`: integers, negative ones
/// from the end, or Booleans. Throws `out_of_range` or TypeError.
[[nodiscard]] std::vector<std::int64_t> positions_in(nb::handle key, const char* axis,
                                                     std::int64_t length);
