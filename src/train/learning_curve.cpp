// `LearningCurve`: a fit's history as series, and its plots for terminals and as SVG.
#include "spiraltorch/train/learning_curve.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <utility>

#include "base/columns.hpp"
#include "base/number_text.hpp"
#include "base/shown.hpp"
#include "base/svg.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

constexpr double kGap = std::numeric_limits<double>::quiet_NaN();
constexpr std::size_t kPlotColumns = 64;
constexpr std::size_t kPlotLines = 10;

using Series = LearningCurve::Series;

/// Maps a series to heights from 0 (its minimum) to 1 (its largest finite value).
class CurveScale {
 public:
  explicit CurveScale(const Series& series)
      : least_(std::numeric_limits<double>::infinity()), most_(-least_) {
    for (const auto* values : {&series.training, &series.validation}) {
      for (const double v : *values) {
        if (!std::isfinite(v)) continue;
        least_ = std::min(least_, v);
        most_ = std::max(most_, v);
      }
    }
    in_tens_ = least_ > 0 && most_ / least_ > 100.0;
    if (!in_tens_) return;
    least_ = std::log10(least_);
    most_ = std::log10(most_);
  }

  /// Returns a value's height, or NaN if the value is not finite.
  [[nodiscard]] double height(double value) const {
    if (!std::isfinite(value)) return kGap;
    const double at = in_tens_ ? std::log10(value) : value;
    return most_ > least_ ? std::clamp((at - least_) / (most_ - least_), 0.0, 1.0) : 0.5;
  }

  /// Returns the value at a height.
  [[nodiscard]] double value(double height) const {
    const double at = least_ + height * (most_ - least_);
    return in_tens_ ? std::pow(10.0, at) : at;
  }

  /// Whether there is any finite number.
  [[nodiscard]] bool has_numbers() const noexcept { return most_ >= least_; }

 private:
  bool in_tens_ = false;  // logarithmic, as the maximum exceeds a hundred times the minimum
  double least_;
  double most_;
};

// Downsamples to at most `most` means of the finite values. A piece without any gives NaN.
std::vector<double> in_pieces(const std::vector<double>& values, std::size_t most) {
  std::vector<double> out(std::min(values.size(), most), 0.0);
  std::vector<double> counts(out.size(), 0.0);
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (!std::isfinite(values[i])) continue;
    const std::size_t piece = i * out.size() / values.size();
    out[piece] += values[i];
    counts[piece] += 1.0;
  }
  for (std::size_t k = 0; k < out.size(); ++k) out[k] = counts[k] > 0 ? out[k] / counts[k] : kGap;
  return out;
}

// Whether any of the values is finite.
bool has_finite(const std::vector<double>& values) {
  return std::any_of(values.begin(), values.end(), [](double v) { return std::isfinite(v); });
}

// The series with this name. A new one is padded with NaN for the earlier epochs.
Series& series_named(std::vector<Series>& all, const std::string& name, std::size_t epochs) {
  const auto found = std::ranges::find_if(all, [&name](const Series& s) { return s.name == name; });
  if (found != all.end()) return *found;
  all.push_back({name, std::vector<double>(epochs, kGap), std::vector<double>(epochs, kGap)});
  return all.back();
}

std::string number_of(double value) { return number_text(value, std::chars_format::general, 4); }

std::string at_best(const Series& s, std::optional<std::int64_t> best) {
  if (!best || *best < 0 || static_cast<std::size_t>(*best) >= s.training.size()) return {};
  const auto at = static_cast<std::size_t>(*best);
  std::string out;
  if (std::isfinite(s.training[at])) out += text(" training ", number_of(s.training[at]));
  if (std::isfinite(s.validation[at])) {
    out += text(out.empty() ? "" : ",", " validation ", number_of(s.validation[at]));
  }
  return out.empty() ? out : text(":", out, " at epoch ", *best);
}

// The columns per epoch, so that a short fit still has some width.
std::size_t step_of(std::size_t epochs) {
  return std::clamp<std::size_t>(kPlotColumns / std::max<std::size_t>(epochs, 1), 1, 6);
}

std::string plot(const Series& s) {
  const CurveScale scale(s);
  const std::size_t step = step_of(s.training.size());
  std::vector<std::string> lines(kPlotLines, std::string(kPlotColumns, ' '));
  const auto draw = [&](const std::vector<double>& values, char mark) {
    const auto pieces = in_pieces(values, kPlotColumns);
    for (std::size_t i = 0; i < pieces.size(); ++i) {
      const double height = scale.height(pieces[i]);
      if (std::isnan(height)) continue;
      const auto line = static_cast<std::size_t>(
          std::lround((1.0 - height) * static_cast<double>(kPlotLines - 1)));
      char& cell = lines[line][i * step];
      cell = cell == ' ' ? mark : '*';
    }
  };
  draw(s.training, 'o');
  draw(s.validation, 'x');
  std::string out;
  for (std::size_t i = 0; i < kPlotLines; ++i) {
    const double height = 1.0 - static_cast<double>(i) / static_cast<double>(kPlotLines - 1);
    const bool labelled = i == 0 || i == kPlotLines / 2 || i + 1 == kPlotLines;
    const std::string label = labelled ? number_of(scale.value(height)) : "";
    std::string line =
        std::string(10 - std::min<std::size_t>(label.size(), 10), ' ') + label + " | " + lines[i];
    line.erase(line.find_last_not_of(' ') + 1);
    out += line + '\n';
  }
  return out;
}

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

void draw_values(Svg& out, const Frame& frame, const CurveScale& scale,
                 const std::vector<double>& values, const char* colour) {
  const auto pieces = in_pieces(values, kMostPoints);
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
  const CurveScale scale(s);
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
  if (std::any_of(all.begin(), all.end(), [](const auto& s) { return has_finite(s.validation); })) {
    out.label({kBeside + 200.0, end}, "validation", "fill=\"#d95929\"");
  }
  if (curve.best_epoch()) {
    out.label({kBeside + 290.0, end}, text("best epoch ", *curve.best_epoch(), " (dashed)"),
              kFaint);
  }
  return out;
}

}  // namespace

LearningCurve::LearningCurve(std::vector<Series> series, std::optional<std::int64_t> best_epoch)
    : series_(std::move(series)), best_(best_epoch) {
  std::size_t epochs = 0;
  for (const Series& s : series_) {
    epochs = std::max({epochs, s.training.size(), s.validation.size()});
  }
  for (Series& s : series_) {
    s.training.resize(epochs, kGap);
    s.validation.resize(epochs, kGap);
  }
}

std::string LearningCurve::text() const {
  if (series_.empty() || series_[0].training.empty()) return "no epochs";
  const std::size_t epochs = series_[0].training.size();
  std::string out;
  for (const Series& s : series_) {
    const std::string name = cut_to_width(printable(s.name), 24);
    if (!CurveScale(s).has_numbers()) {
      out += name + ": no finite numbers\n\n";
      continue;
    }
    out += name + at_best(s, best_) + '\n' + plot(s);
    const std::size_t pieces = std::min(epochs, kPlotColumns);
    std::string axis(10, ' ');
    axis += " +-" + std::string((pieces - 1) * step_of(epochs) + 1, '-');
    if (best_ && *best_ >= 0 && static_cast<std::size_t>(*best_) < epochs) {
      axis[13 + static_cast<std::size_t>(*best_) * pieces / epochs * step_of(epochs)] = '^';
    }
    out += axis + "\n\n";
  }
  out += spiraltorch::text("epochs 0 to ", epochs - 1, "; o training");
  const bool checked = std::any_of(series_.begin(), series_.end(),
                                   [](const Series& s) { return has_finite(s.validation); });
  if (checked) out += ", x validation, * both";
  if (best_) out += spiraltorch::text("; ^ best epoch ", *best_);
  return out;
}

LearningCurve learning_curve(const History& history) {
  std::vector<Series> series;
  std::size_t epoch = 0;
  const std::size_t epochs = history.epochs.size();
  for (const HistoryEntry& entry : history.epochs) {
    const auto add = [&](const auto& stats, std::vector<double> Series::* part) {
      (series_named(series, "loss", epochs).*part)[epoch] = stats.mean_loss;
      for (const auto& [name, value] : stats.metrics) {
        (series_named(series, name, epochs).*part)[epoch] = value;
      }
    };
    add(entry.train, &Series::training);
    if (entry.validation) add(*entry.validation, &Series::validation);
    ++epoch;
  }
  return {std::move(series), history.best_epoch};
}

std::string LearningCurve::svg() const { return drawn_curve(*this).text(); }

void LearningCurve::view(const std::string& path) const {
  write_svg(path, drawn_curve(*this).text());
}

}  // namespace spiraltorch
