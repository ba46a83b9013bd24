#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/svg.hpp"

namespace spiraltorch {

/// Where names fit into a square picture: beside their points, over no other point or name. A grid
/// of small cells remembers what is taken, so that a name costs the same however many there are.
class LabelLayout {
 public:
  LabelLayout(double size, double font_size);

  /// Takes the square around a dot, or a box between two corners.
  void occupy(Svg::Point centre, double radius);
  void occupy(Svg::Point low, Svg::Point high);
  /// The start of the name's baseline, whose place is taken from then on; nothing where it has
  /// none.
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
