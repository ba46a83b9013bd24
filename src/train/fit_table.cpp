// `fit_table`: chooses a model and its settings for a table, trains it, evaluates it on held-out
// rows, and formats the report.
#include "spiraltorch/train/fit_table.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

#include "base/number_text.hpp"
#include "base/shown.hpp"
#include "nn/modes.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/optim/optimizer.hpp"
#include "spiraltorch/optim/scheduler.hpp"
#include "spiraltorch/train/learning_curve.hpp"
#include "spiraltorch/train/metrics.hpp"
#include "spiraltorch/train/trainer.hpp"
#include "train/outputs.hpp"
#include "train/random_stream.hpp"
#include "train/table_loss.hpp"
#include "train/trainer_state.hpp"

namespace spiraltorch {
namespace {

using dataset::Table;
using dataset::TableEncoding;
using Loaders = std::pair<DataLoader, std::optional<DataLoader>>;

constexpr const char* kFit = "fit_table";

void check(const FitTableOptions& o) {
  const auto expect = [](bool good, const char* what, double got, const char* expected) {
    if (!good) fail(Errc::invalid_value, kFit, text(what, ": got ", got, ", expected ", expected));
  };
  const auto number = [](std::int64_t n) { return static_cast<double>(n); };
  expect(o.holdout >= 0.0 && o.holdout < 1.0, "holdout", o.holdout, "one in [0, 1)");
  expect(!o.epochs || *o.epochs >= 1, "epochs", number(o.epochs.value_or(1)), ">= 1");
  expect(!o.batch_size || *o.batch_size >= 1, "batch_size", number(o.batch_size.value_or(1)),
         ">= 1");
  expect(o.lr > 0.0 && std::isfinite(o.lr), "lr", o.lr, "a finite number > 0");
  expect(o.penalty >= 0.0 && std::isfinite(o.penalty), "penalty", o.penalty,
         "a finite number >= 0");
}

void warn_of_unused(const FitTableOptions& o) {
  const FitTableOptions usual;
  if (!o.test_rows.empty() && o.holdout != usual.holdout) {
    warn_usage("[fit_table] holdout has no effect: test_rows names the test rows");
  }
  const double dropout = o.model.dropout;
  if (o.model.hidden.empty() && dropout != usual.model.dropout && dropout != 0.0) {
    warn_usage("[fit_table] dropout has no effect: the model has no hidden layer");
  }
}

Loaders parts_of(const Table& table, const FitTableOptions& o) {
  if (!o.test_rows.empty()) {
    // The options list the test rows, but a table is split by listing its training rows.
    std::vector<bool> tests(static_cast<std::size_t>(table.rows()));
    for (const std::int64_t row : o.test_rows) {
      if (row < 0 || row >= table.rows() || tests[static_cast<std::size_t>(row)]) {
        fail(Errc::out_of_range, kFit,
             text("test_rows: got ", row, ", expected each once, in [0, ", table.rows(), ")"));
      }
      tests[static_cast<std::size_t>(row)] = true;
    }
    std::vector<std::int64_t> rest;
    for (std::int64_t row = 0; row < table.rows(); ++row) {
      if (!tests[static_cast<std::size_t>(row)]) rest.push_back(row);
    }
    return table.parts(rest);
  }
  if (o.holdout == 0.0) return {table.loader(), std::nullopt};
  constexpr std::int64_t kFewest = 4;
  if (table.rows() < kFewest) {
    fail(Errc::invalid_value, kFit,
         text("rows: got ", table.rows(), ", expected at least ", kFewest,
              " to hold some out (holdout=0 trains on all)"));
  }
  return table.holdout(o.holdout, o.seed);
}

std::int64_t batch_size_for(std::int64_t rows) {
  std::int64_t size = 16;  // about twenty steps per epoch, in batches that fit a core
  while (size < 256 && size * 28 < rows) size *= 2;
  return size;
}

std::int64_t epochs_for(std::int64_t steps_each) {
  constexpr std::int64_t kSteps = 2000;
  return std::clamp<std::int64_t>(kSteps / steps_each, 10, 200);
}

// Returns parameter groups with L2 penalties, which are relative to the sum of all rows' losses.
// The linear part follows scikit-learn: Ridge adds λ·Σw², and logistic regression adds λ/2·Σw²,
// where w is the difference of the two classes' weights. Hidden layers get a larger penalty, and
// biases none.
std::vector<optim::ParamGroup> groups_of(const TableModel& model, const FitTableOptions& o,
                                         std::int64_t rows) {
  constexpr double kDeeper = 5.0;
  const double decay = o.penalty / static_cast<double>(rows);
  std::vector<optim::ParamGroup> out(3);
  for (optim::ParamGroup& group : out) group.lr = o.lr;
  out[0].weight_decay = model.classes().size() > 2 ? decay : 2.0 * decay;
  out[1].weight_decay = kDeeper * decay;
  for (const auto& [name, parameter] : model.named_parameters()) {
    const bool offset = name.ends_with("bias");
    out[offset ? 2 : (name.starts_with("wide.") ? 0 : 1)].params.push_back(parameter);
  }
  std::erase_if(out, [](const optim::ParamGroup& group) { return group.params.empty(); });
  return out;
}

History teach(const std::shared_ptr<TableModel>& model, const Loaders& loaders,
              const nn::Loss& loss, const FitTableOptions& o) {
  const std::int64_t rows = *loaders.first.num_samples();
  const std::int64_t ranks = distributed::current().world_size();  // the ranks split each batch
  const std::int64_t size = (o.batch_size.value_or(batch_size_for(rows)) - 1) / ranks + 1;
  const std::int64_t steps = ((rows + size - 1) / size + ranks - 1) / ranks;
  const std::int64_t epochs = o.epochs.value_or(epochs_for(steps));
  ModuleTrainer trainer({.optimizer = optim::Adam(groups_of(*model, o, rows)),
                         .scheduler = optim::CosineLR(epochs * steps, 0.0, optim::Interval::step)});
  std::optional<EpochSource> watched;
  if (loaders.second) watched.emplace(loaders.second->batched(1024));
  return trainer.fit(model, loss, loaders.first.shuffle(o.seed).batched(size), epochs, watched,
                     {.progress = o.progress});
}

// Computes the report's metrics on the held-out rows, in one pass.
void examine(const std::shared_ptr<TableModel>& model, const DataLoader& rows,
             TableReport& report) {
  const std::vector<std::string> classes = model->classes();
  std::vector<const char*> names{"accuracy", "balanced_accuracy", "f1", "log_loss"};
  if (classes.empty()) names = {"r2", "mean_absolute_error", "root_mean_squared_error"};
  if (classes.empty() && rows.num_samples() == 1)
    names.erase(names.begin());  // R² needs more than one row
  std::vector<std::unique_ptr<Metric>> metrics;
  metrics.reserve(names.size());
  for (const char* name : names) metrics.push_back(metric_named(name, Scores::logits));
  std::vector<std::int64_t> truth;
  std::vector<std::int64_t> said;
  std::vector<float> weights;
  each_output(model, rows.batched(1024), [&](const Tensor& output, const Batch& batch) {
    for (const auto& metric : metrics) metric->update(output, batch);
    report.tested += output.rows();
    if (classes.empty()) return;
    for (const float value : batch.target.data()) truth.push_back(static_cast<std::int64_t>(value));
    for (const std::int64_t best : Prediction(output, classes, Scores::logits).classes())
      said.push_back(best);
    if (!batch.weight) return;
    for (const float weight : batch.weight->data()) weights.push_back(weight);
  });
  for (const auto& metric : metrics) report.metrics.emplace_back(metric->name(), metric->value());
  if (!classes.empty()) report.confusion.emplace(truth, said, classes, weights);
}

std::vector<std::string> without_weight(const std::vector<std::string>& classes,
                                        const std::vector<double>& weights) {
  std::vector<std::string> out;
  for (std::size_t i = 0; i < classes.size(); ++i) {
    if (weights[i] == 0.0) out.push_back(classes[i]);
  }
  return out;
}

// Adds the majority baseline, the untested classes and the positive class to the report.
void describe_classes(const std::vector<std::string>& classes, const DataLoader& rows,
                      TableReport& report) {
  const std::vector<double> weights = train::weight_by_class(rows, classes.size());
  report.baseline = *std::max_element(weights.begin(), weights.end()) /
                    std::reduce(weights.begin(), weights.end());
  report.untested_classes = without_weight(classes, weights);
  if (classes.size() == 2) report.positive_class = classes[1];
}

std::string figure(double value) { return number_text(value, std::chars_format::general, 4); }

std::string words(std::string name) {
  for (char& c : name) c = c == '_' ? ' ' : c;
  return name;
}

// Describes which classes "f1" covers. With two classes, the user may have expected the other
// class.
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

TableFit fit_table(const Table& table, const FitTableOptions& options) {
  check(options);
  const train::Stopwatch watch;
  const Loaders loaders = parts_of(table, options);
  const TableEncoding& encoding = *loaders.first.encoding();
  if (options.balanced && encoding.classes().empty()) {
    fail(Errc::invalid_value, kFit,
         text("balanced: got true for '", shown(encoding.target().name),
              "', which is a number, expected a target with classes"));
  }
  const std::vector<std::string>& classes = encoding.classes();
  const train::SeededTableModel seeded(encoding, options.model, options.seed);
  warn_of_unused(options);
  TableFit out{seeded.model(), {}};
  out.report.weight = table.weight();
  out.report.table = table.repr();
  out.report.trained = *loaders.first.num_samples();
  const std::vector<double> weights = train::weight_by_class(loaders.first, classes.size());
  out.report.untrained_classes = without_weight(classes, weights);
  const train::TableLoss loss(encoding.target(), weights, options.balanced);
  out.report.history = teach(out.model, loaders, loss, options);
  if (loaders.second) examine(out.model, *loaders.second, out.report);
  out.report.untested_classes = classes;
  if (out.report.confusion) describe_classes(classes, *loaders.second, out.report);
  nn::evaluate_by_default(*out.model);
  out.report.seconds = watch.seconds();
  return out;
}

TableFit fit_table(const std::string& path, const dataset::Column& target,
                   const FitTableOptions& options, const dataset::TableChoices& choices) {
  check(options);  // before a long file is read
  return fit_table(dataset::from_table(path, target, choices), options);
}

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
