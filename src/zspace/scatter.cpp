#include "zspace/scatter.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <numbers>

#include "base/number_text.hpp"
#include "base/svg.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::zspace {
namespace {

constexpr double kPlotSide = 320.0, kPlotRadius = 135.0;
constexpr std::int64_t kMostDots = 2000;
constexpr std::size_t kMostJoined = 150;  // the arcs of more steps would fill the plot

// Returns a dot for every step-th row that is finite.
std::vector<Svg::Point> dots_of(const Tensor& x, std::int64_t step) {
  const auto values = x.detach().host();
  std::vector<Svg::Point> dots;
  for (std::int64_t i = 0; i < x.rows() && x.cols() > 0; i += step) {
    const float* row = values.get() + i * x.cols();
    const Svg::Point dot =
        x.cols() == 1 ? Svg::Point{static_cast<double>(i), row[0]} : Svg::Point{row[0], row[1]};
    if (std::isfinite(dot[0] + dot[1])) dots.push_back(dot);
  }
  return dots;
}

// Interpolates radius and angle linearly from each dot to the next.
std::vector<Svg::Point> arcs_through(const std::vector<Svg::Point>& dots) {
  constexpr int kPieces = 16;
  constexpr double kTurn = 2.0 * std::numbers::pi;
  std::vector<Svg::Point> out;
  for (std::size_t i = 1; i < dots.size(); ++i) {
    const auto &from = dots[i - 1], &to = dots[i];
    const double start = std::atan2(from[1], from[0]);
    const double turn = std::fmod(std::atan2(to[1], to[0]) - start + kTurn, kTurn);
    for (int k = 0; k <= kPieces; ++k) {
      const double t = static_cast<double>(k) / kPieces;
      const double radius = std::lerp(std::hypot(from[0], from[1]), std::hypot(to[0], to[1]), t);
      out.push_back({radius * std::cos(start + t * turn), radius * std::sin(start + t * turn)});
    }
  }
  return out;
}

void draw_scatter(Svg& out, const Scatter& plot, Svg::Point centre) {
  const std::int64_t step = std::max<std::int64_t>(1, (plot.points.rows() - 1) / kMostDots + 1);
  const auto dots = dots_of(plot.points, step);
  // One column is stretched to fill the plot. Two columns share a scale, centred on the origin.
  const bool series = plot.points.cols() == 1;
  const double middle = series ? 0.5 * static_cast<double>(plot.points.rows() - 1) : 0.0;
  double extent = plot.boundary.value_or(0.0);
  for (const auto& [x, y] : dots) extent = std::max(extent, std::hypot(series ? 0.0 : x, y));
  if (extent == 0.0) extent = 1.0;
  const auto pixel = [&](Svg::Point p) -> Svg::Point {
    return {centre[0] + kPlotRadius * (p[0] - middle) / (series ? std::max(middle, 1.0) : extent),
            centre[1] - kPlotRadius * p[1] / extent};
  };
  const double left = centre[0] - kPlotRadius, top = centre[1] - kPlotRadius;
  out.label({centre[0], top - 14.0}, plot.title, "text-anchor=\"middle\"");
  out.label({left, centre[1] + kPlotRadius + 12.0},
            "±" + number_text(extent, std::chars_format::general, 3),
            R"(fill="#666" font-size="10")");
  out.rect({left, top}, 2.0 * kPlotRadius, 2.0 * kPlotRadius, R"(fill="none" stroke="#ddd")");
  if (plot.boundary) {
    out.circle(centre, kPlotRadius * *plot.boundary / extent, R"(fill="none" stroke="#555")");
  }
  if (plot.spiral && dots.size() <= kMostJoined) {
    auto curve = arcs_through(dots);
    std::transform(curve.begin(), curve.end(), curve.begin(), pixel);
    out.line(curve, R"(fill="none" stroke="#bbb" stroke-width="0.7")");
  }
  for (std::size_t i = 0; i < dots.size(); ++i) {
    const double share = static_cast<double>(i) / static_cast<double>(dots.size());
    out.circle(pixel(dots[i]), dots.size() <= kMostJoined ? 3.0 : 1.5,
               text("fill=\"", hex(mixed({41, 107, 184}, {217, 89, 41}, share)), "\""));
  }
}

}  // namespace

std::string scatter_svg(const std::vector<Scatter>& plots) {
  const std::size_t across = std::clamp<std::size_t>(plots.size(), 1, 3);
  const std::size_t down = std::max<std::size_t>(1, (plots.size() + across - 1) / across);
  const auto span = [](std::size_t count) { return kPlotSide * static_cast<double>(count); };
  Svg out(span(across), span(down));
  for (std::size_t i = 0; i < plots.size(); ++i) {
    draw_scatter(out, plots[i],
                 {span(i % across) + 0.5 * kPlotSide, span(i / across) + 0.5 * kPlotSide + 10.0});
  }
  return out.text();
}

}  // namespace spiraltorch::zspace
