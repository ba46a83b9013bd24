// Converts Python objects to masks and index lists.
#pragma once

#include <cstdint>
#include <optional>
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

/// Positions on an axis, row by row, and the shape of their list.
struct ListedPositions {
  std::vector<std::int64_t> positions;
  Dims shape;
};

/// Returns the indices that one part of a subscript selects on an axis of size `length`. The key
/// holds integers (negative ones count from the end) or Booleans. Throws `out_of_range` or
/// TypeError.
[[nodiscard]] ListedPositions positions_in(nb::handle key, const char* axis, std::int64_t length);
