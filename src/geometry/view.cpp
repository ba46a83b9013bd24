// Plots points of the Poincaré ball.
#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <memory>
#include <numbers>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/number_text.hpp"
#include "base/svg.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch {
namespace {

constexpr double kCell = 2.0;

/// Places labels in a square plot, beside their points and without covering another point or label.
/// With an occupancy grid, the cost per label is independent of the number of labels.
class LabelLayout {
 public:
  LabelLayout(double size, double font_size)
      : size_(size),
        font_size_(font_size),
        side_(static_cast<std::int64_t>(std::ceil(size / kCell))),
        taken_(static_cast<std::size_t>(side_ * side_)) {}

  /// Marks the square around a dot, or a box between two corners, as occupied.
  void occupy(Svg::Point low, Svg::Point high) {
    const Cells box = cells(low, high);
    for (std::int64_t y = box.top; y <= box.bottom; ++y) {
      const auto row = taken_.begin() + y * side_;
      std::fill(row + box.left, row + box.right + 1, char{1});
    }
  }

  void occupy(Svg::Point centre, double radius) {
    occupy({centre[0] - radius, centre[1] - radius}, {centre[0] + radius, centre[1] + radius});
  }

  /// Finds and occupies a place for a name, and returns the start of its baseline; nullopt if it
  /// fits nowhere.
  [[nodiscard]] std::optional<Svg::Point> find(Svg::Point at, double dot, std::string_view name) {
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

 private:
  struct Cells {
    std::int64_t left, top, right, bottom;
  };

  [[nodiscard]] Cells cells(Svg::Point low, Svg::Point high) const {
    const auto cell = [&](double at) {
      return std::clamp<std::int64_t>(static_cast<std::int64_t>(std::floor(at / kCell)), 0,
                                      side_ - 1);
    };
    return {cell(low[0]), cell(low[1]), cell(high[0]), cell(high[1])};
  }

  [[nodiscard]] bool is_free(const Cells& box) const {
    for (std::int64_t y = box.top; y <= box.bottom; ++y) {
      const auto row = taken_.begin() + y * side_;
      if (std::find(row + box.left, row + box.right + 1, char{1}) != row + box.right + 1) {
        return false;
      }
    }
    return true;
  }

  double size_;
  double font_size_;
  std::int64_t side_;
  std::vector<char> taken_;
};

using Point = Svg::Point;

constexpr double kMargin = 14.0;
constexpr double kFontSize = 12.0;
constexpr const char* kPlain = "#3b6ea5";

// Dark blue to orange by way of green: each step is lighter than the one before.
constexpr std::array<Colour, 5> kRamp{
    {{44, 62, 122}, {43, 116, 142}, {64, 158, 128}, {150, 186, 88}, {240, 176, 64}}};

std::string colour_at(double share) {
  const double at = std::clamp(share, 0.0, 1.0) * static_cast<double>(kRamp.size() - 1);
  const auto low = std::min(static_cast<std::size_t>(at), kRamp.size() - 2);
  return hex(mixed(kRamp[low], kRamp[low + 1], at - static_cast<double>(low)));
}

std::string brief(double value) { return number_text(value, std::chars_format::general, 3); }

std::pair<double, double> range_of(std::span<const double> values) {
  if (values.empty()) return {0.0, 0.0};
  const auto [low, high] = std::minmax_element(values.begin(), values.end());
  return {*low, *high};
}

class Drawing {
 public:
  Drawing(const PoincareBall& ball, const BallViewOptions& options)
      : options_(options),
        root_(std::sqrt(-ball.curvature())),
        radius_(0.5 * options.size - kMargin),
        range_(range_of(options.values)),
        svg_(options.size, options.size) {}

  [[nodiscard]] Point place(const float* row) const {
    const double middle = 0.5 * options_.size;
    const double scale = radius_ * root_;
    return {middle + scale * static_cast<double>(row[0]),
            middle - scale * static_cast<double>(row[1])};
  }

  void disc() {
    const Point middle{0.5 * options_.size, 0.5 * options_.size};
    svg_.circle(middle, radius_, "fill=\"#f8fafc\" stroke=\"#94a3b8\" stroke-width=\"1.5\"");
    for (int distance = 1;; ++distance) {
      const double norm = std::tanh(0.5 * distance);
      if (radius_ * (1.0 - norm) < 8.0) break;
      svg_.circle(middle, radius_ * norm, "fill=\"none\" stroke=\"#e2e8f0\"");
    }
  }

  // Draws samples of the geodesics, thinned to the visible resolution.
  void line(const PoincareBall& ball, const Tensor& points) {
    constexpr std::int64_t kPieces = 24;
    const std::int64_t n = points.rows();
    if (n < 2) return;
    const Tensor from = points.slice({.start = 0, .stop = n - 1}, {});
    const Tensor to = points.slice({.start = 1}, {});
    std::vector<std::shared_ptr<const float>> samples;
    for (std::int64_t k = 0; k < kPieces; ++k) {
      const double share = static_cast<double>(k) / static_cast<double>(kPieces);
      samples.push_back(ball.geodesic(from, to, share).host());
    }
    std::vector<Point> drawn;
    for (std::int64_t i = 0; i + 1 < n; ++i) {
      for (std::int64_t k = 0; k < kPieces; ++k) {
        const Point at = place(samples[static_cast<std::size_t>(k)].get() + i * points.cols());
        const bool far =
            drawn.empty() || std::hypot(at[0] - drawn.back()[0], at[1] - drawn.back()[1]) > 5.0;
        if (k == 0 || far) drawn.push_back(at);
      }
    }
    drawn.push_back(place(points.host().get() + (n - 1) * points.cols()));
    svg_.line(drawn, "fill=\"none\" stroke=\"#b4c0cf\" stroke-width=\"1.3\"");
  }

  void points(const Tensor& points) {
    const auto data = points.host();
    const double crowd = std::sqrt(static_cast<double>(points.rows()));
    const double largest = std::clamp(0.25 * radius_ / crowd, 1.5, 5.0);
    LabelLayout places(options_.size, kFontSize);
    std::vector<std::pair<Point, double>> dots;
    for (std::int64_t i = 0; i < points.rows(); ++i) {
      const Point at = place(data.get() + i * points.cols());
      const double norm = std::hypot(at[0] - 0.5 * options_.size, at[1] - 0.5 * options_.size);
      const double share = std::min(norm / radius_, 1.0);
      // Dots shrink towards the boundary, as distances do in the plot.
      const double dot = largest * (1.0 - 0.5 * share * share);
      dots.emplace_back(at, dot);
      places.occupy(at, dot);
      svg_.circle(at, dot, text("fill=\"", colour(i), "\""), title(i));
    }
    if (options_.values.size() > 1) legend(places);
    keep_rim_clear(places);
    for (std::size_t i = 0; i < options_.names.size(); ++i) {
      const auto [at, dot] = dots[i];
      const auto found = places.find(at, dot, options_.names[i]);
      if (found) svg_.label(*found, options_.names[i], "fill=\"#334155\"");
    }
  }

  void write(const std::string& path) const { write_svg(path, svg_.text()); }

 private:
  [[nodiscard]] std::string colour(std::int64_t i) const {
    if (options_.values.empty()) return kPlain;
    // The values are halved, so that their differences cannot overflow.
    const double width = 0.5 * range_.second - 0.5 * range_.first;
    const double above = 0.5 * options_.values[static_cast<std::size_t>(i)] - 0.5 * range_.first;
    return colour_at(width > 0.0 ? above / width : 0.5);
  }

  [[nodiscard]] std::string title(std::int64_t i) const {
    const auto at = static_cast<std::size_t>(i);
    std::string out = options_.names.empty() ? text("row ", i) : options_.names[at];
    if (!options_.values.empty()) out += text(": ", brief(options_.values[at]));
    return out;
  }

  // Keeps labels off the boundary circle, where they would be hard to read.
  void keep_rim_clear(LabelLayout& places) const {
    const double middle = 0.5 * options_.size;
    const auto pieces = static_cast<std::int64_t>(std::ceil(2.0 * std::numbers::pi * radius_));
    for (std::int64_t k = 0; k < pieces; ++k) {
      const double angle = static_cast<double>(k) / radius_;
      places.occupy({middle + radius_ * std::cos(angle), middle + radius_ * std::sin(angle)}, 0.0);
    }
  }

  // Draws the legend in a corner outside the disc.
  void legend(LabelLayout& places) {
    constexpr int kSteps = 16;
    constexpr double kStep = 5.0;
    const double top = options_.size - 16.0;
    for (int k = 0; k < kSteps; ++k) {
      const double share = static_cast<double>(k) / (kSteps - 1);
      svg_.rect({8.0 + kStep * k, top}, kStep + 0.5, 8.0, text("fill=\"", colour_at(share), "\""));
    }
    const double right = 8.0 + kStep * kSteps;
    constexpr const char* kStyle = "fill=\"#64748b\" font-size=\"10\"";
    svg_.label({8.0, top - 4.0}, brief(range_.first), kStyle);
    svg_.label({right, top - 4.0}, brief(range_.second), text(kStyle, " text-anchor=\"end\""));
    places.occupy({0.0, top - 16.0}, {right + 4.0, options_.size});
  }

  const BallViewOptions& options_;
  double root_;
  double radius_;
  std::pair<double, double> range_;
  Svg svg_;
};

void check_points(const PoincareBall& ball, const Tensor& points) {
  if (points.cols() < 2) {
    fail(Errc::shape_mismatch, "view",
         text("points: got ", to_text(points.shape()), ", expected at least two columns"));
  }
  const double root = std::sqrt(-ball.curvature());
  const auto data = points.host();
  for (std::int64_t i = 0; i < points.rows(); ++i) {
    double squares = 0.0;
    for (std::int64_t j = 0; j < points.cols(); ++j) {
      const double x = root * static_cast<double>(data.get()[i * points.cols() + j]);
      squares += x * x;
    }
    if (squares < 1.0) continue;
    const bool finite = std::isfinite(squares);
    fail(finite ? Errc::invalid_value : Errc::non_finite, "view",
         text("row ", i, " of the points: got scaled norm ", std::sqrt(squares),
              ", expected less than 1, inside the ball"));
  }
}

void check_view(const Tensor& points, const BallViewOptions& o) {
  const auto check = [&](std::string_view what, std::size_t got) {
    if (got == 0 || std::cmp_equal(got, points.rows())) return;
    fail(Errc::length_mismatch, "view",
         text(what, ": got ", got, ", expected one for each row: ", points.rows()));
  };
  check("names", o.names.size());
  check("values", o.values.size());
  for (std::size_t i = 0; i < o.values.size(); ++i) {
    if (std::isfinite(o.values[i])) continue;
    fail(Errc::non_finite, "view",
         text("value ", i, ": got ", o.values[i], ", expected a finite number"));
  }
  if (o.size >= 200.0 && o.size <= 10000.0) return;
  fail(Errc::invalid_value, "view", text("size: got ", o.size, ", expected 200 to 10000 pixels"));
}

}  // namespace

void PoincareBall::view(const Tensor& points, const std::string& path,
                        const BallViewOptions& options) const {
  detail::check_matrices("view", points);
  const Tensor here = points.detach().to({});
  check_points(*this, here);
  check_view(here, options);
  Drawing drawing(*this, options);
  drawing.disc();
  if (options.line) drawing.line(*this, here);
  drawing.points(here);
  drawing.write(path);
}

}  // namespace spiraltorch
