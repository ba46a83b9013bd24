#include "geometry/label_layout.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace spiraltorch {
namespace {

constexpr double kCell = 2.0;

}  // namespace

LabelLayout::LabelLayout(double size, double font_size)
    : size_(size),
      font_size_(font_size),
      side_(static_cast<std::int64_t>(std::ceil(size / kCell))),
      taken_(static_cast<std::size_t>(side_ * side_)) {}

LabelLayout::Cells LabelLayout::cells(Svg::Point low, Svg::Point high) const {
  const auto cell = [&](double at) {
    return std::clamp<std::int64_t>(static_cast<std::int64_t>(std::floor(at / kCell)), 0,
                                    side_ - 1);
  };
  return {cell(low[0]), cell(low[1]), cell(high[0]), cell(high[1])};
}

void LabelLayout::occupy(Svg::Point low, Svg::Point high) {
  const Cells box = cells(low, high);
  for (std::int64_t y = box.top; y <= box.bottom; ++y) {
    const auto row = taken_.begin() + y * side_;
    std::fill(row + box.left, row + box.right + 1, char{1});
  }
}

void LabelLayout::occupy(Svg::Point centre, double radius) {
  occupy({centre[0] - radius, centre[1] - radius}, {centre[0] + radius, centre[1] + radius});
}

bool LabelLayout::is_free(const Cells& box) const {
  for (std::int64_t y = box.top; y <= box.bottom; ++y) {
    const auto row = taken_.begin() + y * side_;
    if (std::find(row + box.left, row + box.right + 1, char{1}) != row + box.right + 1) {
      return false;
    }
  }
  return true;
}

std::optional<Svg::Point> LabelLayout::find(Svg::Point at, double dot, std::string_view name) {
  const double width = Svg::width_of(name, font_size_);
  if (width == 0.0) return {};
  const double gap = dot + 3.0;
  const double up = 0.8 * font_size_;
  const double down = 0.25 * font_size_;
  const double left = at[0] - width;
  const double level = at[1] + 0.35 * font_size_;
  const double above = at[1] - down;
  const double below = at[1] + up;
  const double slant = 0.7 * gap;
  const std::array<Svg::Point, 8> starts{{{at[0] + gap, level},
                                          {left - gap, level},
                                          {at[0] - 0.5 * width, above - gap},
                                          {at[0] - 0.5 * width, below + gap},
                                          {at[0] + slant, above - slant},
                                          {at[0] + slant, below + slant},
                                          {left - slant, above - slant},
                                          {left - slant, below + slant}}};
  for (const Svg::Point& start : starts) {
    const Svg::Point low{start[0], start[1] - up};
    const Svg::Point high{start[0] + width, start[1] + down};
    const bool inside =
        low[0] >= 2.0 && low[1] >= 2.0 && high[0] <= size_ - 2.0 && high[1] <= size_ - 2.0;
    if (!inside || !is_free(cells(low, high))) continue;
    occupy(low, high);
    return start;
  }
  return {};
}

}  // namespace spiraltorch
