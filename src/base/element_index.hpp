// Resolving negative matrix indices.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/shape.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {

/// Returns the row and column of element (i, j), counting negative indices from the end. Throws
/// `out_of_range` for an index outside the matrix.
[[nodiscard]] inline std::pair<std::int64_t, std::int64_t> element_index(std::string_view op,
                                                                         Shape shape,
                                                                         std::int64_t i,
                                                                         std::int64_t j) {
  const std::int64_t row = i < 0 ? i + shape.rows : i;
  const std::int64_t col = j < 0 ? j + shape.cols : j;
  if (row < 0 || row >= shape.rows || col < 0 || col >= shape.cols) {
    fail(Errc::out_of_range, op,
         text("index: got (", i, ", ", j, "), expected one inside ", to_text(shape)));
  }
  return {row, col};
}

}  // namespace spiraltorch
