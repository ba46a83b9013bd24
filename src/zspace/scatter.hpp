// SVG scatter plots of tensors.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::zspace {

/// A square plot of the first two columns of a tensor, coloured by row. One column is plotted
/// against the row number.
struct Scatter {
  std::string title;
  Tensor points;
  bool spiral = false;  ///< join consecutive rows by counterclockwise arcs around the origin
  std::optional<double> boundary{};  ///< the radius of a ball to draw
};

/// Draws the plots side by side, three per row. Each shows at most 2,000 evenly spaced tensor rows.
[[nodiscard]] std::string scatter_svg(const std::vector<Scatter>& plots);

}  // namespace spiraltorch::zspace
