// Converts Python objects to masks and index lists.
#pragma once

#include <cstdint>
#include <optional>
#include <spiraltorch/tensor/mask.hpp>
#include <vector>

#include "bind.hpp"

/// A Mask, or one from a Boolean array, frame or list; nullopt for other objects. A one-dimensional
/// one selects rows.
[[nodiscard]] std::optional<st::Mask> try_mask(nb::handle object);

/// The indices that one part of a subscript selects on an axis of `length`: integers, negative ones
/// from the end, or Booleans. Throws `out_of_range` or TypeError.
[[nodiscard]] std::vector<std::int64_t> positions_in(nb::handle key, const char* axis,
                                                     std::int64_t length);
