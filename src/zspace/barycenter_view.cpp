#include <algorithm>
#include <array>
#include <cmath>

#include "base/svg.hpp"
#include "spiraltorch/zspace/barycenter.hpp"
#include "zspace/checks.hpp"

namespace spiraltorch {
namespace {

constexpr const char* kView = "view";
constexpr const char* kQuiet = "fill=\"#666\"";
constexpr Colour kWhite{255, 255, 255};
constexpr Colour kFirst{40.8, 107.1, 183.6};
constexpr Colour kLast{216.75, 89.25, 40.8};
constexpr double kMargin = 24.0;
constexpr double kLeastTop = 1e-30;  // a density that was later zeroed is drawn as empty

std::string stage_name(const BarycenterIntermediate& stage) {
  return text("α = ", stage.interpolation);
}

// Splits a row into at most `most` pieces, and returns the maximum of each.
std::vector<double> outline(std::span<const float> density, std::size_t most) {
  std::vector<double> out(std::min(density.size(), most), 0.0);
  for (std::size_t i = 0; i < density.size(); ++i) {
    double& top = out[i * out.size() / density.size()];
    top = std::max(top, static_cast<double>(density[i]));
  }
  return out;
}

Svg curves(const std::vector<BarycenterIntermediate>& stages, std::size_t cells) {
  constexpr double kWidth = 560.0;
  constexpr double kHeight = 200.0;
  constexpr double kTop = 2.0 * kMargin;
  Svg out(kWidth + 2.0 * kMargin, kTop + kHeight + 1.5 * kMargin);
  std::vector<std::vector<double>> rows;
  double top = kLeastTop;
  for (const auto& stage : stages) {
    rows.push_back(outline(stage.density.data(), 400));
    top = std::max(top, *std::max_element(rows.back().begin(), rows.back().end()));
  }
  const double floor = kTop + kHeight;
  for (std::size_t k = 0; k < rows.size(); ++k) {
    const double step = kWidth / static_cast<double>(rows[k].size());
    std::vector<Svg::Point> points{{kMargin, floor}};
    for (std::size_t i = 0; i < rows[k].size(); ++i) {
      points.push_back(
          {kMargin + (static_cast<double>(i) + 0.5) * step, floor - kHeight * rows[k][i] / top});
    }
    points.push_back({kMargin + kWidth, floor});
    const std::string colour = hex(mixed(kFirst, kLast, stages[k].interpolation));
    out.line(points, text("fill=\"", colour, "\" fill-opacity=\"0.15\" stroke=\"", colour,
                          "\" stroke-width=\"2\" stroke-linejoin=\"round\""));
    const double x = kMargin + static_cast<double>(k) * 90.0;
    out.rect({x, 15.0}, 12.0, 12.0, text("rx=\"2\" fill=\"", colour, "\""));
    out.label({x + 18.0, 25.0}, stage_name(stages[k]), kQuiet);
  }
  out.line(std::array<Svg::Point, 2>{{{kMargin, floor}, {kMargin + kWidth, floor}}},
           "stroke=\"#999\"");
  const std::size_t ticks = std::min<std::size_t>(cells, 5);
  for (std::size_t t = 0; t < ticks; ++t) {
    const std::size_t cell = ticks == 1 ? 0 : t * (cells - 1) / (ticks - 1);
    const double x =
        kMargin + (static_cast<double>(cell) + 0.5) * kWidth / static_cast<double>(cells);
    out.label({x, floor + 18.0}, text(cell), text(kQuiet, " text-anchor=\"middle\""));
  }
  return out;
}

// A grid downsampled by block means to at most `most` cells per side. Each axis has its own block
// size, so the rows of a long, narrow grid are not merged.
struct Map {
  std::size_t rows, cols;
  std::vector<double> values;
};

Map shrunk(const Tensor& density, std::size_t most) {
  const auto rows = static_cast<std::size_t>(density.rows());
  const auto cols = static_cast<std::size_t>(density.cols());
  Map out{std::min(rows, most), std::min(cols, most), {}};
  out.values.assign(out.rows * out.cols, 0.0);
  std::vector<double> counts(out.values.size(), 0.0);
  const auto data = density.data();
  for (std::size_t i = 0; i < rows; ++i) {
    for (std::size_t j = 0; j < cols; ++j) {
      const std::size_t block = i * out.rows / rows * out.cols + j * out.cols / cols;
      out.values[block] += static_cast<double>(data[i * cols + j]);
      counts[block] += 1.0;
    }
  }
  for (std::size_t k = 0; k < counts.size(); ++k) out.values[k] /= counts[k];
  return out;
}

// Adjacent cells of one shade are merged into one rectangle, which keeps files small.
void draw_map(Svg& out, const Map& map, Svg::Point corner, Svg::Point cell, const Colour& colour) {
  constexpr double kShades = 16.0;
  const double top = std::max(kLeastTop, *std::max_element(map.values.begin(), map.values.end()));
  for (std::size_t i = 0; i < map.rows; ++i) {
    const auto shade = [&](std::size_t j) {
      return std::round(kShades * map.values[i * map.cols + j] / top);
    };
    for (std::size_t j = 0; j < map.cols;) {
      const std::size_t begin = j;
      while (j < map.cols && shade(j) == shade(begin)) ++j;
      if (shade(begin) == 0.0) continue;
      const std::string fill = hex(mixed(kWhite, colour, shade(begin) / kShades));
      out.rect({corner[0] + static_cast<double>(begin) * cell[0],
                corner[1] + static_cast<double>(i) * cell[1]},
               static_cast<double>(j - begin) * cell[0], cell[1],
               text("shape-rendering=\"crispEdges\" fill=\"", fill, "\""));
    }
  }
}

Svg maps(const std::vector<BarycenterIntermediate>& stages) {
  constexpr double kSide = 128.0;
  constexpr double kLeastSide = 16.0;  // keeps the rows of long grids visible
  constexpr double kGap = 16.0;
  std::vector<Map> all;
  all.reserve(stages.size());
  for (const auto& stage : stages) all.push_back(shrunk(stage.density, 64));
  const auto rows = static_cast<double>(stages[0].density.rows());
  const auto cols = static_cast<double>(stages[0].density.cols());
  const double width = std::max(kLeastSide, kSide * cols / std::max(rows, cols));
  const double height = std::max(kLeastSide, kSide * rows / std::max(rows, cols));
  const Svg::Point cell{width / static_cast<double>(all[0].cols),
                        height / static_cast<double>(all[0].rows)};
  const double step = std::max(width, 56.0) + kGap;
  Svg out(2.0 * kMargin - kGap + step * static_cast<double>(all.size()), height + 2.5 * kMargin);
  for (std::size_t k = 0; k < all.size(); ++k) {
    const double x = kMargin + step * static_cast<double>(k);
    out.label({x, kMargin}, stage_name(stages[k]), kQuiet);
    const Svg::Point corner{x, 1.5 * kMargin};
    draw_map(out, all[k], corner, cell, mixed(kFirst, kLast, stages[k].interpolation));
    out.rect(corner, width, height, "fill=\"none\" stroke=\"#ccc\"");
  }
  return out;
}

Svg bars(const std::vector<BarycenterIntermediate>& stages, const Tensor& colors) {
  constexpr double kWidth = 480.0;
  constexpr double kHeight = 36.0;
  constexpr double kLeft = 92.0;
  const auto rgb = colors.data();
  Svg out(kLeft + kWidth + kMargin, 2.0 * kMargin + kHeight * static_cast<double>(stages.size()));
  for (std::size_t k = 0; k < stages.size(); ++k) {
    const double y = kMargin + kHeight * static_cast<double>(k);
    out.label({kMargin, y + 20.0}, stage_name(stages[k]), kQuiet);
    const auto density = stages[k].density.data();
    // Values below 5% of the maximum are omitted, and the rest fill the bar.
    const float least = 0.05F * *std::max_element(density.begin(), density.end());
    const auto seen = [least](float v) { return v >= least ? static_cast<double>(v) : 0.0; };
    double sum = 0.0;
    for (const float share : density) sum += seen(share);
    double x = kLeft;
    for (std::size_t i = 0; i < density.size() && sum > 0; ++i) {
      const double width = kWidth * seen(density[i]) / sum;
      if (width == 0.0) continue;
      const Colour colour{255.0 * rgb[3 * i], 255.0 * rgb[3 * i + 1], 255.0 * rgb[3 * i + 2]};
      out.rect({x, y}, width, kHeight - 8.0, text("fill=\"", hex(colour), "\""),
               text("cell ", i, ": ", std::round(1000.0 * seen(density[i])) / 10.0, " %"));
      x += width;
    }
    out.rect({kLeft, y}, kWidth, kHeight - 8.0, "fill=\"none\" stroke=\"#ccc\"");
  }
  return out;
}

void check_colors(const Tensor& colors, std::int64_t cells) {
  check_same_shape(kView, "colors", colors.shape(), {cells, 3});
  zspace::check_finite(kView, "colors", colors);
  for (const float v : colors.data()) {
    if (v >= 0 && v <= 1) continue;
    fail(Errc::invalid_value, kView, text("colors: got ", v, ", expected 0 to 1"));
  }
}

}  // namespace

void ZSpaceBarycenter::view(const std::string& path, const std::optional<Tensor>& colors) const {
  require(!intermediates.empty(), Errc::empty_input, kView, "stages must not be empty");
  const Shape shape = density.shape();
  if (colors) {
    check_colors(*colors, shape.size());
    write_svg(path, bars(intermediates, *colors).text());
  } else if (shape.rows == 1 || shape.cols == 1) {
    write_svg(path, curves(intermediates, static_cast<std::size_t>(shape.size())).text());
  } else {
    write_svg(path, maps(intermediates).text());
  }
}

}  // namespace spiraltorch
