// Draws a confusion matrix as SVG.
#include <algorithm>
#include <cmath>

#include "base/columns.hpp"
#include "base/shown.hpp"
#include "base/svg.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/train/confusion.hpp"

namespace spiraltorch {
namespace {

constexpr double kEdge = 20.0;
constexpr std::size_t kMostInPicture = 30;
constexpr std::int64_t kMostPairs = 20;
constexpr Colour kPaper{255, 255, 255};
constexpr Colour kRight{40.8, 107.1, 183.6};
constexpr Colour kWrong{216.75, 89.25, 40.8};
constexpr const char* kGrey = "fill=\"#666\"";

std::string short_name(const std::string& name) { return cut_to_width(printable(name), 24); }

double widest(const std::vector<std::string>& names) {
  double out = 0.0;
  for (const auto& name : names) out = std::max(out, Svg::width_of(short_name(name)));
  return out;
}

// A heat map, in which each cell is darker the larger its fraction of the row.
Svg squares(const ConfusionMatrix& m) {
  const auto counts = m.counts();
  const auto& names = m.names();
  const double cell = names.size() <= 12 ? 44.0 : 28.0;
  const double side = cell * static_cast<double>(names.size());
  const double left = kEdge + widest(names) + 8.0;
  // The column names are rotated.
  const double top = kEdge + 18.0 + widest(names) + 8.0;
  const std::string heading =
      text(m.weighted() ? "weighted " : "", "accuracy ", std::round(1000.0 * m.accuracy()) / 10.0,
           " %  (rows: true class, columns: predicted class)",
           m.weighted() ? "; counts are unweighted" : "");
  Svg out(std::max(left + side, kEdge + Svg::width_of(heading)) + kEdge, top + side + kEdge);
  out.label({kEdge, kEdge}, heading, kGrey);
  for (std::size_t i = 0; i < names.size(); ++i) {
    const double at = cell * (static_cast<double>(i) + 0.5);
    out.label({left - 8.0, top + at + 4.0}, short_name(names[i]), "text-anchor=\"end\"");
    const double x = std::round(left + at + 4.0);
    const double y = std::round(top - 8.0);
    out.label({x, y}, short_name(names[i]), text("transform=\"rotate(-90 ", x, " ", y, ")\""));
    std::int64_t whole = 0;
    for (const std::int64_t count : counts[i]) whole += count;
    for (std::size_t j = 0; j < names.size(); ++j) {
      const double share =
          whole == 0 ? 0.0 : static_cast<double>(counts[i][j]) / static_cast<double>(whole);
      const Svg::Point corner{left + cell * static_cast<double>(j),
                              top + cell * static_cast<double>(i)};
      out.rect(corner, cell, cell,
               text("stroke=\"#ddd\" fill=\"", hex(mixed(kPaper, i == j ? kRight : kWrong, share)),
                    "\""),
               text(names[i], " taken for ", names[j], ": ", counts[i][j]));
      if (counts[i][j] == 0) continue;
      out.label({corner[0] + cell / 2.0, corner[1] + cell / 2.0 + 4.0}, text(counts[i][j]),
                text("text-anchor=\"middle\" pointer-events=\"none\" fill=\"",
                     share > 0.6 ? "#fff" : "#333", "\""));
    }
  }
  return out;
}

// For many classes: a bar chart of the most confused pairs.
Svg bars_of_pairs(const ConfusionMatrix& m) {
  constexpr double kWidth = 300.0;
  constexpr double kStep = 22.0;
  const auto pairs = m.most_confused(kMostPairs);
  std::vector<std::string> names;
  double left = 0.0;
  for (const Confusion& pair : pairs) {
    names.push_back(text(short_name(m.names()[static_cast<std::size_t>(pair.truth)]), " → ",
                         short_name(m.names()[static_cast<std::size_t>(pair.said)])));
    left = std::max(left, Svg::width_of(names.back()));
  }
  left += kEdge + 8.0;
  Svg out(left + kWidth + 60.0,
          2.0 * kEdge + 10.0 + kStep * static_cast<double>(std::max<std::size_t>(1, pairs.size())));
  out.label(
      {kEdge, kEdge},
      text("most confused of ", m.names().size(), " classes; ", m.weighted() ? "weighted " : "",
           "accuracy ", std::round(1000.0 * m.accuracy()) / 10.0, " %"),
      kGrey);
  for (std::size_t k = 0; k < pairs.size(); ++k) {
    const double y = kEdge + 12.0 + kStep * static_cast<double>(k);
    const double width =
        kWidth * static_cast<double>(pairs[k].rows) / static_cast<double>(pairs[0].rows);
    out.label({left - 8.0, y + 13.0}, names[k], "text-anchor=\"end\"");
    out.rect({left, y}, width, kStep - 4.0, text("fill=\"", hex(kWrong), "\""));
    out.label({left + width + 6.0, y + 13.0}, text(pairs[k].rows), kGrey);
  }
  return out;
}

Svg drawn(const ConfusionMatrix& m) {
  return m.names().size() <= kMostInPicture ? squares(m) : bars_of_pairs(m);
}

}  // namespace

std::string ConfusionMatrix::svg() const { return drawn(*this).text(); }

void ConfusionMatrix::view(const std::string& path) const { drawn(*this).write("view", path); }

}  // namespace spiraltorch
