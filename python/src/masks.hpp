// Converts Python objects to masks and index lists.
#pragma once

#include <cstdint>
#include <optional>
#include <spiraltorch/ops/indexing.hpp>
#include <spiraltorch/tensor/index_tensor.hpp>
#include <spiraltorch/tensor/mask.hpp>
#include <vector>

#include "bind.hpp"
#include "dimensions.hpp"

/// Returns a Mask as it is, and converts a Boolean array, frame or list; nullopt for other objects.
[[nodiscard]] std::optional<st::Mask> try_mask(nb::handle object);

/// Returns the rows that `object` selects, by their indices or by one Boolean for each of `length`
/// rows.
[[nodiscard]] st::IndexTensor rows_named_by(const char* op, const char* what, nb::handle object,
                                            std::int64_t length);

/// Converts a part of a subscript that holds integers or Booleans. Raises TypeError for others.
[[nodiscard]] st::Index listed_index(nb::handle key);
