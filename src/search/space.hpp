// The space of an index, and the conversion of its points to the unit ball.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "spiraltorch/search/points.hpp"

namespace spiraltorch::search {

/// How points are given and distances measured.
enum class Model : std::uint8_t { ball, hyperboloid, flat };
struct Space {
  Model model = Model::ball;
  double curvature = -1.0;
  double radius = 1.0;  ///< converts the tree's distances to distances in this space
  std::int64_t dim = 0;

  [[nodiscard]] std::int64_t width() const noexcept {
    return dim + (model == Model::hyperboloid ? 1 : 0);
  }
  [[nodiscard]] const char* manifold() const noexcept {
    return model == Model::flat ? "euclidean" : model == Model::ball ? "poincare" : "lorentz";
  }
  /// Validates points, and converts them to the tree's coordinates.
  [[nodiscard]] std::vector<double> placed(std::string_view op, const PointRows& points) const;
};

}  // namespace spiraltorch::search
