// Draws a learning curve as SVG.
#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <string>
#include <vector>

#include "base/columns.hpp"
#include "base/number_text.hpp"
#include "base/shown.hpp"
#include "base/svg.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/train/learning_curve.hpp"
#include "train/curve_scale.hpp"

namespace spiraltorch {
namespace {

constexpr double kPlotWidth = 480.0;
constexpr double kPlotHeight = 140.0;
constexpr double kBeside = 76.0;
constexpr double kAbove = 40.0;
constexpr std::size_t kMostPoints = 480;  // at most one per pixel
constexpr const char* kFaint = "fill=\"#666\"";

struct Frame {
  double top;
  std::size_t epochs;
  [[nodiscard]] double x(double epoch) const {
    const double last = std::max(1.0, static_cast<double>(epochs) - 1.0);
    return kBeside + kPlotWidth * (epochs == 1 ? 0.5 : epoch / last);
  }
  [[nodiscard]] double y(double height) const { return top + kPlotHeight * (1.0 - height); }
};

void draw_values(Svg& out, const Frame& frame, const train::CurveScale& scale,
                 const std::vector<double>& values, const char* colour) {
  const auto pieces = train::in_pieces(values, kMostPoints);
  const double wide = static_cast<double>(values.size()) / static_cast<double>(pieces.size());
  std::vector<Svg::Point> points;
  const auto end_line = [&] {
    if (points.size() == 1) out.circle(points[0], 3.0, text("fill=\"", colour, "\""));
    if (points.size() > 1) {
      out.line(points, text("fill=\"none\" stroke=\"", colour,
                            "\" stroke-width=\"2\" stroke-linejoin=\"round\""));
    }
    points.clear();
  };
  for (std::size_t i = 0; i < pieces.size(); ++i) {
    const double height = scale.height(pieces[i]);
    if (std::isnan(height)) {
      end_line();
    } else {
      const double middle = (static_cast<double>(i) + 0.5) * wide - 0.5;
      points.push_back({frame.x(middle), frame.y(height)});
    }
  }
  end_line();
}

void draw_series(Svg& out, const LearningCurve::Series& s, const Frame& frame,
                 std::optional<std::int64_t> best) {
  const train::CurveScale scale(s);
  out.label({kBeside, frame.top - 10.0}, cut_to_width(printable(s.name), 40),
            "font-weight=\"bold\"");
  out.rect({kBeside, frame.top}, kPlotWidth, kPlotHeight, "fill=\"none\" stroke=\"#ccc\"");
  if (!scale.has_numbers()) return;
  for (const double height : {0.0, 0.5, 1.0}) {
    out.label({kBeside - 8.0, frame.y(height) + 4.0},
              number_text(scale.value(height), std::chars_format::general, 3),
              text(kFaint, " text-anchor=\"end\""));
  }
  if (best) {
    const double x = frame.x(static_cast<double>(*best));
    out.line(std::array<Svg::Point, 2>{{{x, frame.y(0.0)}, {x, frame.y(1.0)}}},
             "stroke=\"#888\" stroke-dasharray=\"4 3\"");
  }
  draw_values(out, frame, scale, s.training, "#296bb8");
  draw_values(out, frame, scale, s.validation, "#d95929");
}

Svg drawn_curve(const LearningCurve& curve) {
  const auto& all = curve.series();
  const std::size_t epochs = all.empty() ? 0 : all[0].training.size();
  const double step = kAbove + kPlotHeight;
  const double end = step * static_cast<double>(all.size()) + 20.0;
  Svg out(kBeside + kPlotWidth + 24.0, end + 24.0);
  if (epochs == 0) {
    out.label({24.0, 24.0}, "no epochs", kFaint);
    return out;
  }
  for (std::size_t k = 0; k < all.size(); ++k) {
    draw_series(out, all[k], {kAbove + step * static_cast<double>(k), epochs}, curve.best_epoch());
  }
  out.label({kBeside, end}, text("epochs 0 to ", epochs - 1), kFaint);
  out.label({kBeside + 130.0, end}, "training", "fill=\"#296bb8\"");
  if (std::any_of(all.begin(), all.end(),
                  [](const auto& s) { return train::has_finite(s.validation); })) {
    out.label({kBeside + 200.0, end}, "validation", "fill=\"#d95929\"");
  }
  if (curve.best_epoch()) {
    out.label({kBeside + 290.0, end}, text("best epoch ", *curve.best_epoch(), " (dashed)"),
              kFaint);
  }
  return out;
}

}  // namespace

std::string LearningCurve::svg() const { return drawn_curve(*this).text(); }

void LearningCurve::view(const std::string& path) const { drawn_curve(*this).write("view", path); }

}  // namespace spiraltorch
