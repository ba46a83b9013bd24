// A small SVG writer.
#pragma once

#include <array>
#include <span>
#include <string>
#include <string_view>

namespace spiraltorch {

/// Red, green and blue, 0 to 255.
using Colour = std::array<double, 3>;
/// Interpolates linearly between two colours.
[[nodiscard]] Colour mixed(const Colour& from, const Colour& to, double share);
/// "#rrggbb".
[[nodiscard]] std::string hex(const Colour& colour);

/// An SVG drawing on a white background. Lengths are in pixels and y points down. `style` holds
/// attributes such as `fill="none" stroke="#888"`. Texts are escaped.
class Svg {
 public:
  using Point = std::array<double, 2>;

  Svg(double width, double height);

  /// A title becomes the shape's tooltip.
  void circle(Point centre, double radius, std::string_view style, std::string_view title = {});
  void rect(Point corner, double width, double height, std::string_view style,
            std::string_view title = {});
  /// A line through the points.
  void line(std::span<const Point> points, std::string_view style);
  /// A text whose baseline begins at `at`; `text-anchor` in the style changes that.
  void label(Point at, std::string_view text, std::string_view style = {});

  /// An upper estimate of a label's width, since the viewer chooses the font.
  [[nodiscard]] static double width_of(std::string_view text, double font_size = 12.0);

  [[nodiscard]] std::string text() const { return body_ + "</svg>\n"; }

 private:
  void close(std::string_view name, std::string_view title);
  std::string body_;
};

/// Writes a drawing's text for a `view`, as `write_file` does (base/safetensors.hpp).
void write_svg(const std::string& path, std::string_view svg);

}  // namespace spiraltorch
