// Label placement for drawings of points.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/svg.hpp"

namespace spiraltorch {

/// Places names in a square picture, beside their points and over no other point or name. An
/// occupancy grid makes the cost of a name independent of their number.
class LabelLayout {
 public:
  LabelLayout(double size, double font_size);

  /// Marks the square around a dot, or a box between two corners, as occupied.
  void occupy(Svg::Point centre, double radius);
  void occupy(Svg::Point low, Svg::Point high);
  /// Finds and occupies a place for a name, and returns the start of its baseline; nullopt if it
  /// fits nowhere.
  [[nodiscard]] std::optional<Svg::Point> find(Svg::Point at, double dot, std::string_view name);

 private:
  struct Cells {
    std::int64_t left, top, right, bottom;
  };
  [[nodiscard]] Cells cells(Svg::Point low, Svg::Point high) const;
  [[nodiscard]] bool is_free(const Cells& box) const;

  double size_;
  double font_size_;
  std::int64_t side_;
  std::vector<char> taken_;
};

}  // namespace spiraltorch
