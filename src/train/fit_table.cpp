#include "spiraltorch/train/fit_table.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <span>
#include <string_view>
#include <utility>

#include "base/shown.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/optim/optimizer.hpp"
#include "spiraltorch/optim/scheduler.hpp"
#include "spiraltorch/train/metrics.hpp"
#include "spiraltorch/train/outputs.hpp"
#include "spiraltorch/train/trainer.hpp"
#include "train/trainer_state.hpp"

namespace spiraltorch {
namespace {

using dataset::Table;
using dataset::TableEncoding;
using Loaders = std::pair<DataLoader, std::optional<DataLoader>>;

constexpr const char* kFit = "fit_table";

// The process-wide generator begins at a seed, and goes on afterwards as if nothing had been drawn.
class Seeded {
 public:
  explicit Seeded(std::uint64_t seed) : before_(rng_state()) { manual_seed(seed); }
  Seeded(const Seeded&) = delete;
  Seeded& operator=(const Seeded&) = delete;
  ~Seeded() { set_rng_state(before_); }

 private:
  PhiloxState before_;
};

// Squared errors in the target's deviations, so that rates and penalty mean the same in any unit.
class ScaledError final : public nn::Loss {
 public:
  explicit ScaledError(double deviation) : factor_(1.0 / deviation) {}
  [[nodiscard]] Tensor forward(const Tensor& prediction, const Tensor& target) const override {
    return squares_.forward(prediction * factor_, target * factor_);
  }
  [[nodiscard]] nn::LossResult value_and_gradient(const Tensor& prediction,
                                                  const Tensor& target) const override {
    return back(squares_.value_and_gradient(prediction * factor_, target * factor_));
  }
  [[nodiscard]] nn::LossResult weighted(const Tensor& prediction, const Tensor& target,
                                        const Tensor& weight) const override {
    return back(squares_.weighted(prediction * factor_, target * factor_, weight));
  }
  [[nodiscard]] std::string repr() const override { return "ScaledError()"; }

 private:
  [[nodiscard]] nn::LossResult back(nn::LossResult result) const {
    result.gradient = result.gradient * factor_;
    return result;
  }
  nn::MeanSquaredError squares_;
  double factor_;
};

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

Loaders parts_of(const Table& table, const FitTableOptions& o) {
  if (!o.test_rows.empty()) {
    // They are named by what is left out, a table's parts by what trains.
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
  std::int64_t size = 16;  // some twenty steps an epoch, in batches that a core is quick with
  while (size < 256 && size * 28 < rows) size *= 2;
  return size;
}

std::int64_t epochs_for(std::int64_t steps_each) {
  constexpr std::int64_t kSteps = 2000;
  return std::clamp<std::int64_t>(kSteps / steps_each, 10, 200);
}

// Weights shrink as much as in a regression whose penalty joins the sum of all rows' losses; those
// of the layers beside the linear part more, for they can say more. Offsets are free.
std::vector<optim::ParamGroup> groups_of(const nn::Module& model, const FitTableOptions& o,
                                         std::int64_t rows) {
  constexpr double kDeeper = 5.0;
  const double decay = o.penalty / static_cast<double>(rows);
  std::vector<optim::ParamGroup> out(3);
  for (optim::ParamGroup& group : out) group.lr = o.lr;
  out[0].weight_decay = decay;
  out[1].weight_decay = kDeeper * decay;
  for (const auto& [name, parameter] : model.named_parameters()) {
    const bool offset = name.ends_with("bias");
    out[offset ? 2 : (name.starts_with("wide.") ? 0 : 1)].params.push_back(parameter);
  }
  std::erase_if(out, [](const optim::ParamGroup& group) { return group.params.empty(); });
  return out;
}

std::unique_ptr<nn::Loss> loss_of(const TableEncoding& encoding, const DataLoader& train,
                                  bool balanced) {
  if (encoding.classes().empty()) {
    return std::make_unique<ScaledError>(encoding.target().deviation);
  }
  if (!balanced) return std::make_unique<nn::CrossEntropy>();
  return std::make_unique<nn::CrossEntropy>(class_weights(train, std::ssize(encoding.classes())));
}

History teach(const std::shared_ptr<TableModel>& model, const Loaders& loaders,
              const FitTableOptions& o) {
  const std::int64_t rows = *loaders.first.len();
  const std::int64_t ranks = distributed::current().world_size();  // which divide each batch
  const std::int64_t size = (o.batch_size.value_or(batch_size_for(rows)) - 1) / ranks + 1;
  const std::int64_t steps = ((rows + size - 1) / size + ranks - 1) / ranks;
  const std::int64_t epochs = o.epochs.value_or(epochs_for(steps));
  const auto loss = loss_of(model->encoding(), loaders.first, o.balanced);
  ModuleTrainer trainer({.optimizer = optim::Adam(groups_of(*model, o, rows)),
                         .scheduler = optim::CosineLR(epochs * steps, 0.0, optim::Interval::step)});
  std::optional<EpochSource> watched;
  if (loaders.second) watched.emplace(loaders.second->batched(1024));
  return trainer.fit(model, *loss, loaders.first.shuffle(o.seed).batched(size), epochs, watched,
                     {.progress = o.progress});
}

// What the model says of the rows that were held out, measured in one pass.
void examine(const std::shared_ptr<TableModel>& model, const DataLoader& rows,
             TableReport& report) {
  const std::vector<std::string> classes = model->classes();
  std::vector<const char*> names{"accuracy", "balanced_accuracy", "f1", "log_loss"};
  if (classes.empty()) names = {"r2", "mean_absolute_error", "root_mean_squared_error"};
  if (classes.empty() && rows.len() == 1) names.erase(names.begin());  // it compares rows
  std::vector<std::unique_ptr<Metric>> metrics;
  metrics.reserve(names.size());
  for (const char* name : names) metrics.push_back(metric_named(name));
  std::vector<std::int64_t> truth;
  std::vector<std::int64_t> said;
  each_output(model, rows.batched(1024), [&](const Tensor& output, const Batch& batch) {
    for (const auto& metric : metrics) metric->update(output, batch);
    report.tested += output.rows();
    if (classes.empty()) return;
    for (const float value : batch.target.data()) truth.push_back(static_cast<std::int64_t>(value));
    for (const std::int64_t best : Prediction(output, classes).classes()) said.push_back(best);
  });
  for (const auto& metric : metrics) report.metrics.emplace_back(metric->name(), metric->value());
  if (!classes.empty()) report.confusion.emplace(truth, said, classes);
}

// The largest class' share.
double baseline_of(const ConfusionMatrix& confusion) {
  std::int64_t most = 0;
  for (const auto& row : confusion.counts()) {
    most = std::max(most, std::reduce(row.begin(), row.end()));
  }
  return static_cast<double>(most) / static_cast<double>(confusion.rows());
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
  const Seeded seeded(options.seed);
  TableFit out{std::make_shared<TableModel>(encoding, options.model), {}};
  out.report.table = table.repr();
  out.report.trained = *loaders.first.len();
  out.report.history = teach(out.model, loaders, options);
  if (loaders.second) examine(out.model, *loaders.second, out.report);
  if (out.report.confusion) out.report.baseline = baseline_of(*out.report.confusion);
  out.model->eval();
  out.report.seconds = watch.seconds();
  return out;
}

TableFit fit_table(const std::string& path, const dataset::Column& target,
                   const FitTableOptions& options, const dataset::TableChoices& choices) {
  check(options);  // before a long file is read
  return fit_table(dataset::from_table(path, target, choices), options);
}

}  // namespace spiraltorch
