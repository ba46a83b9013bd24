// `LearningCurve`: a fit's history as series, and its plot for terminals.
#include "spiraltorch/train/learning_curve.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <limits>
#include <utility>

#include "base/columns.hpp"
#include "base/number_text.hpp"
#include "base/shown.hpp"
#include "spiraltorch/base/text.hpp"
#include "train/curve_scale.hpp"

namespace spiraltorch {
namespace {

constexpr double kGap = std::numeric_limits<double>::quiet_NaN();
constexpr std::size_t kPlotColumns = 64;
constexpr std::size_t kPlotLines = 10;

using Series = LearningCurve::Series;

// The series with this name. A new one is padded with NaN for the earlier epochs.
Series& series_named(std::vector<Series>& all, const std::string& name, std::size_t epochs) {
  const auto found =
      std::find_if(all.begin(), all.end(), [&name](const Series& s) { return s.name == name; });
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
  const train::CurveScale scale(s);
  const std::size_t step = step_of(s.training.size());
  std::vector<std::string> lines(kPlotLines, std::string(kPlotColumns, ' '));
  const auto draw = [&](const std::vector<double>& values, char mark) {
    const auto pieces = train::in_pieces(values, kPlotColumns);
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

}  // namespace

train::CurveScale::CurveScale(const Series& series)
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

double train::CurveScale::height(double value) const {
  if (!std::isfinite(value)) return kGap;
  const double at = in_tens_ ? std::log10(value) : value;
  return most_ > least_ ? std::clamp((at - least_) / (most_ - least_), 0.0, 1.0) : 0.5;
}

double train::CurveScale::value(double height) const {
  const double at = least_ + height * (most_ - least_);
  return in_tens_ ? std::pow(10.0, at) : at;
}

std::vector<double> train::in_pieces(const std::vector<double>& values, std::size_t most) {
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

bool train::has_finite(const std::vector<double>& values) {
  return std::any_of(values.begin(), values.end(), [](double v) { return std::isfinite(v); });
}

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
    if (!train::CurveScale(s).has_numbers()) {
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
                                   [](const Series& s) { return train::has_finite(s.validation); });
  if (checked) out += ", x validation, * both";
  if (best_) out += spiraltorch::text("; ^ best epoch ", *best_);
  return out;
}

LearningCurve learning_curve(const History& history) {
  std::vector<Series> series;
  std::size_t epoch = 0;
  const std::size_t epochs = history.epochs.size();
  for (const HistoryEntry& entry : history.epochs) {
    const auto add = [&](const auto& stats, std::vector<double> Series::*part) {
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

}  // namespace spiraltorch
