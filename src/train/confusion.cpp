// `ConfusionMatrix`: its counts and derived metrics, as text and as SVG.
#include "spiraltorch/train/confusion.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <unordered_map>
#include <utility>

#include "base/checks.hpp"
#include "base/columns.hpp"
#include "base/near_names.hpp"
#include "base/number_text.hpp"
#include "base/shown.hpp"
#include "base/svg.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/data/table_encoding.hpp"
#include "spiraltorch/tensor/samples.hpp"
#include "train/metric_inputs.hpp"

namespace spiraltorch {
namespace {

constexpr const char* kConfusion = "confusion_matrix";
constexpr std::size_t kTerminalColumns = 80;
constexpr std::size_t kMostInTable = 24;

std::string share_text(double share) { return fixed(share, 2); }

std::int64_t right_in(const std::vector<Confusion>& cells) {
  std::int64_t out = 0;
  for (const Confusion& c : cells) out += c.truth == c.said ? c.rows : 0;
  return out;
}

bool fits_terminal(const std::string& lines) {
  for (std::size_t begin = 0; begin < lines.size();) {
    const std::size_t end = lines.find('\n', begin);
    if (column_width(std::string_view(lines).substr(begin, end - begin)) > kTerminalColumns) {
      return false;
    }
    begin = end + 1;
  }
  return true;
}

std::vector<std::string> names_for(const Prediction& prediction) {
  std::vector<std::string> out = prediction.names();
  if (!out.empty()) return out;
  for (std::int64_t c = 0; c < prediction.outputs().cols(); ++c) out.push_back(text(c));
  return out;
}

void check_row_weights(std::span<const float> weights, std::size_t rows) {
  if (!weights.empty() && weights.size() != rows) {
    fail(Errc::length_mismatch, kConfusion,
         text("weights: got ", weights.size(), ", expected ", rows));
  }
  for (std::size_t i = 0; i < weights.size(); ++i) {
    if (weights[i] >= 0 && std::isfinite(weights[i])) continue;
    fail(Errc::invalid_value, kConfusion,
         text("weights, row ", i, ": got ", weights[i], ", expected a finite number >= 0"));
  }
}

std::string weight_text(double weight) {
  constexpr double kLarge = 1000.0;
  return weight >= kLarge ? fixed(weight, 0) : number_text(weight, std::chars_format::general, 4);
}

ConfusionMatrix compared(const std::vector<std::int64_t>& truth,
                         const std::vector<std::int64_t>& said, std::vector<std::string> names) {
  if (said.size() != truth.size()) {
    fail(Errc::shape_mismatch, kConfusion,
         text("targets: got ", truth.size(), " rows, expected ", said.size(),
              " as in the prediction"));
  }
  std::vector<std::int64_t> counted_truth, counted_said;
  for (std::size_t i = 0; i < truth.size(); ++i) {
    if (truth[i] < 0) continue;  // ignored
    counted_truth.push_back(truth[i]);
    counted_said.push_back(said[i]);
  }
  return {counted_truth, counted_said, std::move(names)};
}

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

ConfusionMatrix::ConfusionMatrix(List<std::int64_t> truth, List<std::int64_t> said,
                                 std::vector<std::string> names)
    : ConfusionMatrix(truth, said, std::move(names), {}) {}

ConfusionMatrix::ConfusionMatrix(List<std::int64_t> truth, List<std::int64_t> said,
                                 std::vector<std::string> names, std::span<const float> weights)
    : names_(std::move(names)),
      rows_(static_cast<std::int64_t>(truth.size())),
      weighted_(!weights.empty()) {
  check_row_weights(weights, truth.size());
  const auto classes = static_cast<std::int64_t>(names_.size());
  if (truth.size() != said.size()) {
    fail(Errc::length_mismatch, kConfusion,
         spiraltorch::text("predicted: got ", said.size(), " rows, expected ", truth.size()));
  }
  for (const auto& [what, all] : {std::pair("truth", truth), std::pair("said", said)}) {
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (all[i] >= 0 && all[i] < classes) continue;
      fail(Errc::invalid_value, kConfusion,
           spiraltorch::text(what, ", row ", i, ": got ", all[i], ", expected a class below ",
                             classes));
    }
  }
  std::map<std::int64_t, std::pair<std::int64_t, double>> cells;  // row count and total weight
  for (std::size_t i = 0; i < truth.size(); ++i) {
    auto& [rows, weight] = cells[truth[i] * classes + said[i]];
    ++rows;
    weight += weighted_ ? double{weights[i]} : 1.0;
  }
  for (const auto& [cell, sum] : cells) {
    cells_.push_back({cell / classes, cell % classes, sum.first});
    weights_.push_back(sum.second);
  }
}

std::vector<std::vector<std::int64_t>> ConfusionMatrix::counts() const {
  std::vector<std::vector<std::int64_t>> out(names_.size(),
                                             std::vector<std::int64_t>(names_.size()));
  for (const Confusion& c : cells_) {
    out[static_cast<std::size_t>(c.truth)][static_cast<std::size_t>(c.said)] = c.rows;
  }
  return out;
}

std::vector<std::vector<double>> ConfusionMatrix::weighted_counts() const {
  std::vector<std::vector<double>> out(names_.size(), std::vector<double>(names_.size()));
  for (std::size_t i = 0; i < cells_.size(); ++i) {
    out[static_cast<std::size_t>(cells_[i].truth)][static_cast<std::size_t>(cells_[i].said)] =
        weights_[i];
  }
  return out;
}

double ConfusionMatrix::accuracy() const {
  double correct = 0.0, all = 0.0;
  for (std::size_t i = 0; i < cells_.size(); ++i) {
    all += weights_[i];
    if (cells_[i].truth == cells_[i].said) correct += weights_[i];
  }
  return all > 0 ? correct / all : 0.0;
}

std::vector<double> ConfusionMatrix::sums(bool of_truth) const {
  std::vector<double> out(names_.size());
  for (std::size_t i = 0; i < cells_.size(); ++i) {
    out[static_cast<std::size_t>(of_truth ? cells_[i].truth : cells_[i].said)] += weights_[i];
  }
  return out;
}

std::vector<double> ConfusionMatrix::shares_of(const std::vector<double>& wholes) const {
  std::vector<double> out(names_.size());
  for (std::size_t i = 0; i < cells_.size(); ++i) {
    const auto at = static_cast<std::size_t>(cells_[i].truth);
    if (cells_[i].truth == cells_[i].said && wholes[at] > 0) out[at] = weights_[i] / wholes[at];
  }
  return out;
}

std::vector<double> ConfusionMatrix::precision() const { return shares_of(sums(false)); }
std::vector<double> ConfusionMatrix::recall() const { return shares_of(sums(true)); }

std::vector<Confusion> ConfusionMatrix::most_confused(std::int64_t count) const {
  check_count("most_confused", "count", count, 0);
  std::vector<Confusion> out;
  for (const Confusion& c : cells_) {
    if (c.truth != c.said) out.push_back(c);
  }
  std::stable_sort(out.begin(), out.end(),
                   [](const Confusion& a, const Confusion& b) { return a.rows > b.rows; });
  if (out.size() > static_cast<std::size_t>(count)) out.resize(static_cast<std::size_t>(count));
  return out;
}

std::string ConfusionMatrix::table(bool numbered) const {
  const auto all = weighted_counts();
  const auto found = recall();
  const auto sure = precision();
  const auto truths = sums(true);
  const auto saids = sums(false);
  std::vector<std::vector<std::string>> cells(1);
  cells[0] = {"true \\ predicted"};
  if (numbered) cells[0].insert(cells[0].begin(), "");
  const std::size_t before = cells[0].size();
  for (std::size_t i = 0; i < names_.size(); ++i) {
    const std::string number = to_text(static_cast<long long>(i));
    const std::string name = cut_to_width(printable(names_[i]), numbered ? 12 : 24);
    cells[0].push_back(numbered ? number : name);
    cells.push_back(numbered ? std::vector{number, name} : std::vector{name});
    for (const double weight : all[i]) cells.back().push_back(weight_text(weight));
    cells.back().push_back(truths[i] > 0 ? share_text(found[i]) : "-");
    cells.back().push_back(saids[i] > 0 ? share_text(sure[i]) : "-");
  }
  cells[0].insert(cells[0].end(), {"recall", "prec."});
  return in_columns(cells, before);
}

std::string ConfusionMatrix::pairs() const {
  const auto worst = most_confused(10);
  if (worst.empty()) return {};
  std::vector<std::vector<std::string>> cells{{"most confused", "taken for", "rows"}};
  for (const Confusion& c : worst) {
    const auto name = [this](std::int64_t number) {
      return cut_to_width(printable(names_[static_cast<std::size_t>(number)]), 30);
    };
    cells.push_back({name(c.truth), name(c.said), to_text(static_cast<long long>(c.rows))});
  }
  return in_columns(cells, 2);
}

std::string ConfusionMatrix::text() const {
  const std::string end =
      weighted_
          ? spiraltorch::text("weighted accuracy ", share_text(accuracy()), " (by the weights of ",
                              rows_, " rows, ", names_.size(), " classes)")
          : spiraltorch::text("accuracy ", share_text(accuracy()), " (", right_in(cells_), " of ",
                              rows_, " rows, ", names_.size(), " classes)");
  if (names_.size() <= kMostInTable) {
    for (const bool numbered : {false, true}) {
      const std::string lines = table(numbered);
      if (fits_terminal(lines)) return lines + end;
    }
  }
  return pairs() + end;
}

ConfusionMatrix confusion_matrix(const Prediction& prediction, const Tensor& targets,
                                 std::int64_t ignore_index) {
  const std::vector<std::int64_t> said = prediction.classes();
  std::vector<std::string> names = names_for(prediction);
  const bool has_tokens = targets.cols() > 1 && targets.size() == std::ssize(said);
  const auto truth =
      train::classes_in(kConfusion, "targets, ", has_tokens ? targets.reshape(-1, 1) : targets,
                        std::ssize(names), ignore_index);
  return compared(truth, said, std::move(names));
}

ConfusionMatrix confusion_matrix(const Prediction& prediction, const DataLoader& targets,
                                 std::int64_t ignore_index) {
  const std::vector<std::int64_t> said = prediction.classes();
  std::vector<std::string> names = names_for(prediction);
  // The targets' table may number its classes differently.
  const auto& encoding = targets.encoding();
  // Match classes by name only if the prediction and the table share at least one name.
  const bool by_name = !prediction.names().empty() && encoding != nullptr &&
                       std::ranges::find_first_of(names, encoding->classes()) != names.end();
  const auto classes = std::ssize(by_name ? encoding->classes() : names);
  std::vector<std::int64_t> truth;
  DataIterator pass = targets.at_epoch(0);
  std::int64_t number = 0;
  while (const auto batch = pass.next()) {
    const Tensor& given = batch->target;
    const bool has_tokens =
        given.cols() > 1 &&
        targets.num_samples().value_or(0) * detail::sample_rows(given).cols() == std::ssize(said);
    const auto part = train::classes_in(kConfusion, text("batch ", number++, ", targets, "),
                                        has_tokens ? given.reshape(-1, 1) : given, classes,
                                        by_name ? std::nullopt : std::optional(ignore_index));
    truth.insert(truth.end(), part.begin(), part.end());
  }
  if (!by_name) return compared(truth, said, std::move(names));
  std::vector<std::string> labels;
  labels.reserve(truth.size());
  for (const std::int64_t c : truth)
    labels.push_back(encoding->classes()[static_cast<std::size_t>(c)]);
  return confusion_matrix(prediction, labels);
}

ConfusionMatrix confusion_matrix(const Prediction& prediction, List<std::string> targets) {
  const std::vector<std::int64_t> said = prediction.classes();
  const std::vector<std::string> names = names_for(prediction);
  std::unordered_map<std::string_view, std::int64_t> numbers;
  for (std::size_t i = 0; i < names.size(); ++i) {
    numbers.emplace(names[i], static_cast<std::int64_t>(i));
  }
  std::vector<std::int64_t> truth;
  for (std::size_t i = 0; i < targets.size(); ++i) {
    const auto found = numbers.find(targets[i]);
    if (found == numbers.end()) {
      fail(Errc::invalid_value, kConfusion,
           text("targets, row ", i, ": got '", shown(targets[i]), "', expected one of ",
                shown_names(names), did_you_mean(targets[i], names)));
    }
    truth.push_back(found->second);
  }
  return compared(truth, said, names);
}

std::string ConfusionMatrix::svg() const { return drawn(*this).text(); }

void ConfusionMatrix::view(const std::string& path) const { write_svg(path, drawn(*this).text()); }

}  // namespace spiraltorch
