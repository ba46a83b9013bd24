// Formats the report of `fit_table`.
#include <charconv>

#include "base/number_text.hpp"
#include "base/shown.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/train/fit_table.hpp"
#include "spiraltorch/train/learning_curve.hpp"

namespace spiraltorch {
namespace {

std::string figure(double value) { return number_text(value, std::chars_format::general, 4); }

std::string words(std::string name) {
  for (char& c : name) c = c == '_' ? ' ' : c;
  return name;
}

// Says which classes "f1" covers. With two, the other class's value may be the one that matters.
std::string scope_of_f1(const TableReport& report) {
  if (!report.positive_class || !report.confusion) return " (macro average over the classes)";
  const double precision = report.confusion->precision()[0], recall = report.confusion->recall()[0];
  const double other = precision > 0 ? 2.0 * precision * recall / (precision + recall) : 0.0;
  return text(" (positive class '", spiraltorch::shown(*report.positive_class), "'; ",
              figure(other), " for '", spiraltorch::shown(report.confusion->names()[0]), "')");
}

std::string classes_without(const char* rows, const std::vector<std::string>& classes) {
  if (classes.empty()) return {};
  return text("  ", rows, ": ", classes.size(), classes.size() == 1 ? " class, " : " classes, ",
              shown_names(classes), '\n');
}

std::string weighted_by(const TableReport& report) {
  return report.weight ? text(", weighted by '", spiraltorch::shown(*report.weight), "'") : "";
}

}  // namespace

double TableReport::metric(const std::string& name) const {
  std::vector<std::string> names;
  for (const auto& [known, value] : metrics) {
    if (known == name) return value;
    names.push_back(known);
  }
  fail(Errc::out_of_range, "metric",
       spiraltorch::text("name: got '", shown(name), "', expected ",
                         names.empty() ? "rows that were held out" : shown_names(names)));
}

std::string TableReport::text() const {
  std::string out = table + "\n\n";
  out += spiraltorch::text("trained on ", trained, " rows in ", figure(seconds), " s");
  const std::string untrained = classes_without("not trained", untrained_classes);
  if (tested == 0) {
    return out + weighted_by(*this) + "; none were held out to test it" +
           (untrained.empty() ? "" : '\n' + untrained);
  }
  out += spiraltorch::text("; of ", tested, " rows that were held out", weighted_by(*this), ":\n");
  for (const auto& [name, value] : metrics) {
    out += spiraltorch::text("  ", words(name), ' ', figure(value));
    if (name == "accuracy" && baseline) {
      out += spiraltorch::text(" (", figure(*baseline),
                               " by always predicting the most frequent class)");
    }
    if (name == "f1") out += scope_of_f1(*this);
    out += '\n';
  }
  out += classes_without("not tested", untested_classes) + untrained;
  if (confusion) out += '\n' + confusion->text() + '\n';
  return out + '\n' + learning_curve(history).text();
}

std::string TableFit::repr() const {
  const TableReport& r = report;
  std::string out = text("TableFit: '", shown(model->encoding().target().name), "' trained on ",
                         r.trained, " rows");
  if (r.tested == 0) return out + ", none held out";
  out += text("; ", words(r.metrics[0].first), ' ', figure(r.metrics[0].second), " on ", r.tested,
              " others", weighted_by(r));
  if (r.baseline) out += text(" (most frequent class ", figure(*r.baseline), ')');
  if (!r.untested_classes.empty()) {
    out += text("; ", r.untested_classes.size(), " of ", model->classes().size(),
                " classes not tested");
  }
  return out +
         "\n"
         "print(fit.report) shows details, fit.model predicts and saves";
}

}  // namespace spiraltorch
