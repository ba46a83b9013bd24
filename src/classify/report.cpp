// Formats a `PathReport` as text, JSON and an SVG icicle plot.
#include "spiraltorch/classify/report.hpp"

#include <algorithm>
#include <span>

#include "base/columns.hpp"
#include "base/json_fields.hpp"
#include "base/number_text.hpp"
#include "base/safetensors.hpp"
#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "base/svg.hpp"
#include "base/text_name.hpp"
#include "classify/calibration.hpp"
#include "classify/labels.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::classify {
namespace {

using Lines = std::vector<std::vector<std::string>>;

std::string decimals(std::optional<double> value, int digits = 3) {
  return value ? fixed(*value, digits) : "-";
}

// Returns a path's last name, with its parent's name if the other path ends in the same name.
std::string short_name(const NodeLabels& labels, const std::vector<std::string>& path,
                       const std::vector<std::string>& other) {
  if (path.empty()) return {};
  const bool is_alike = path.size() > 1 && !other.empty() && other.back() == path.back();
  const std::string last = shown_node(labels, path.back());
  return cut_to_width(is_alike ? text(printable(path[path.size() - 2]), " > ", last) : last,
                      labels.empty() ? 30 : 44);
}

std::string section(const Lines& lines, std::size_t left) {
  return lines.size() > 1 ? '\n' + in_columns(lines, left) : std::string();
}

std::string counted(std::int64_t count, const char* one, const char* several) {
  return text(count, ' ', count == 1 ? one : several);
}

// Describes what the metrics do not cover.
std::string scope_of(const PathReport& r) {
  std::string out;
  if (r.untested_classes > 0) {
    out += text(counted(r.untested_classes, "class", "classes"), " not tested\n");
  }
  if (r.single_text_classes > 0) {
    out += text(counted(r.single_text_classes, "class", "classes"),
                " with a single text: ", decimals(100.0 * r.single_text_share, 1), " % of the ",
                r.f1 ? "labels\n" : "texts\n");
  }
  if (r.unknown_labels > 0) {
    out += text(counted(r.unknown_labels, "text", "texts"),
                " with a label that is no class, counted as wrong\n");
  }
  if (r.weighted_training) out += "training was weighted; these metrics count each text once\n";
  return out;
}

std::string summary_of(const PathReport& r) {
  const bool is_training = r.learnt + r.from_names > 0;
  std::string out = text(r.classes, " classes, ");
  if (r.added_classes > 0) out += text(r.added_classes, " of them new, ");
  out += is_training ? text(r.learnt, " training texts, ", r.tested, " held out")
                     : text(r.tested, " texts tested");
  if (r.from_names > 0) out += text(", ", r.from_names, " classes trained on their names alone");
  if (r.skipped > 0) out += text(", ", r.skipped, " without label or weight");
  if (is_training && static_cast<std::size_t>(r.tested) < kLeastToCalibrate) {
    out += ": too few held out to calibrate confidences (updates keep the former calibration)";
  }
  if (r.tested == 0) return out + '\n';
  if (r.f1) {
    Lines lines{{"k", "precision", "recall"}};
    for (const std::size_t k : {1U, 3U, 5U, 10U}) {
      lines.push_back(
          {text(k), decimals(r.precision_at.at(k - 1)), decimals(r.recall_at.at(k - 1))});
    }
    return text(out, "\nmicro-F1 ", decimals(r.f1), '\n', scope_of(r), section(lines, 0));
  }
  out += text("\naccuracy ", decimals(r.accuracy), ", distance ", decimals(r.distance, 2),
              " edges, calibration error ", decimals(r.calibration_error), "\naccuracy by level");
  for (const double level : r.levels) out += ' ' + decimals(level);
  return out + '\n' + scope_of(r);
}

template <class T, class F>
Json listed(const std::vector<T>& all, F&& as_object) {
  Json out = Json::array();
  for (const T& one : all) out.push_back(as_object(one));
  return out;
}

// Maps accuracy to an orange-to-blue scale, which is safe for red-green colour blindness. Thin
// boxes get no border, because it would hide their colour.
std::string fill_of(double accuracy, double height) {
  const Colour wrong{240, 130, 60}, half{245, 240, 225}, right{110, 170, 225};
  const Colour colour =
      accuracy < 0.5 ? mixed(wrong, half, 2 * accuracy) : mixed(half, right, 2 * accuracy - 1);
  return text(
      "fill=\"", hex(colour),
      height < 2 ? R"(" shape-rendering="crispEdges")" : R"(" stroke="#fff" stroke-width="0.5")");
}

// An icicle plot: one column per level, and heights proportional to the numbers of texts.
Svg picture_of(const PathReport& report) {
  constexpr double kMargin = 10, kHead = 40, kHeight = 720, kLetter = 6.5;
  const auto levels = static_cast<double>(std::max<std::size_t>(report.levels.size(), 1));
  const double width = std::max(960 / levels, 150.0);
  Svg svg(levels * width + 2 * kMargin, kHead + kHeight + kMargin);
  std::int64_t total = report.f1 ? 0 : report.tested;  // a multi-label text counts once per label
  for (const PathReport::Node& node : report.nodes) {
    if (report.f1 && node.path.size() == 1) total += node.texts;
  }
  svg.label({kMargin, 24}, text("Of ", total, report.f1 ? " labels" : " texts",
                                ", the fraction that reaches its node:"));
  for (int step = 0; step <= 4; ++step) {
    svg.rect({340.0 + 50 * step, kMargin}, 50, 20, fill_of(step / 4.0, 20));
    svg.label({365.0 + 50 * step, 24}, text(25 * step, " %"), R"(text-anchor="middle")");
  }
  std::vector<double> tops{kHead};  // where the next node of each level begins
  for (const PathReport::Node& node : report.nodes) {
    if (node.path.empty() || node.texts <= 0 || total <= 0) continue;
    const auto texts = static_cast<double>(node.texts);
    const double height = kHeight * texts / static_cast<double>(total);
    tops.resize(node.path.size());
    const Svg::Point at{kMargin + width * static_cast<double>(tops.size() - 1), tops.back()};
    tops.back() += height;
    tops.push_back(at[1]);
    const std::string name = shown_node(report.labels, node.path.back());
    svg.rect(at, width - 2, height, fill_of(static_cast<double>(node.right) / texts, height),
             text(name, ": ", node.right, " of ", node.texts));
    if (height < 12) continue;
    svg.label({at[0] + 4, at[1] + height / 2 + 4},
              cut_to_width(name, static_cast<std::size_t>(width / kLetter) - 2));
  }
  return svg;
}

}  // namespace
}  // namespace spiraltorch::classify

namespace spiraltorch {

std::string PathReport::text() const {
  using classify::decimals, classify::section, classify::short_name;
  classify::Lines stops{{"threshold", "coverage", "complete paths", "accuracy"}};
  for (const Sure& s : sure) {
    stops.push_back(
        {decimals(s.sure, 2), decimals(s.answered), decimals(s.complete), decimals(s.right)});
  }
  classify::Lines pairs{{"most confused", "with", "texts"}};
  for (const Confusion& c : confusions) {
    pairs.push_back({short_name(labels, c.first, c.second), short_name(labels, c.second, c.first),
                     std::to_string(c.texts)});
  }
  classify::Lines odd{{"suspected label error", "label", "prediction", "row"}};
  for (const Suspect& s : suspects) {
    odd.push_back({cut_to_width(printable(s.text), 30), short_name(labels, s.label, s.answer),
                   short_name(labels, s.answer, s.label), std::to_string(s.row)});
  }
  return classify::summary_of(*this) + section(stops, 1) + section(pairs, 2) + section(odd, 3);
}

std::string PathReport::json() const {
  using classify::listed;
  const auto of_sure = [](const Sure& s) {
    return Json{{"sure", s.sure},
                {"answered", s.answered},
                {"complete", s.complete},
                {"right", FieldWriter<>::json_of(s.right)}};
  };
  const auto of_confusion = [](const Confusion& c) {
    return Json{{"first", c.first}, {"second", c.second}, {"texts", c.texts}};
  };
  const auto of_suspect = [](const Suspect& s) {
    return Json{{"row", s.row},
                {"text", s.text},
                {"label", s.label},
                {"answer", s.answer},
                {"label_confidence", s.label_confidence},
                {"confidence", s.confidence}};
  };
  const auto of_node = [](const Node& n) {
    return Json{{"path", n.path}, {"texts", n.texts}, {"right", n.right}};
  };
  Json all{{"learnt", learnt},
           {"tested", tested},
           {"skipped", skipped},
           {"classes", classes},
           {"added_classes", added_classes},
           {"untested_classes", untested_classes},
           {"single_text_classes", single_text_classes},
           {"single_text_share", single_text_share},
           {"from_names", from_names},
           {"unknown_labels", unknown_labels},
           {"weighted_training", weighted_training},
           {"accuracy", FieldWriter<>::json_of(accuracy)},
           {"distance", FieldWriter<>::json_of(distance)},
           {"calibration_error", FieldWriter<>::json_of(calibration_error)},
           {"levels", levels},
           {"sure", listed(sure, of_sure)},
           {"confusions", listed(confusions, of_confusion)},
           {"suspects", listed(suspects, of_suspect)},
           {"nodes", listed(nodes, of_node)}};
  all.set("labels", Json(labels));
  if (f1) {
    all.set("precision_at", precision_at);
    all.set("recall_at", recall_at);
    all.set("f1", *f1);
  }
  return all.dump({.spaced = true}) + '\n';
}

std::string PathReport::svg() const { return classify::picture_of(*this).text(); }

void PathReport::save(const std::string& path) const {
  check_text_name("save", path, "*.txt, *.json or *.svg");
  const std::string name = small_letters(path);
  const std::string content = name.ends_with(".json")  ? json()
                              : name.ends_with(".svg") ? svg()
                                                       : text();
  write_file("save", path, [&](const PutBytes& put) { put(std::as_bytes(std::span(content))); });
}

}  // namespace spiraltorch
