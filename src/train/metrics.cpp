// Metrics by name, metrics from functions, and balanced class weights.
#include "spiraltorch/train/metrics.hpp"

#include <algorithm>
#include <array>
#include <limits>

#include "base/checks.hpp"
#include "base/near_names.hpp"
#include "base/shown.hpp"
#include "base/strings.hpp"
#include "base/type.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/data/table_encoding.hpp"
#include "spiraltorch/ops/axes.hpp"
#include "train/class_metrics.hpp"
#include "train/metric_inputs.hpp"

namespace spiraltorch {
namespace {

constexpr std::array kMetrics = std::to_array<std::string_view>(
    {"accuracy", "balanced_accuracy", "f1", "precision", "recall", "auc", "log_loss",
     "mean_absolute_error", "root_mean_squared_error", "r2"});

// Other libraries' names for the metrics.
constexpr std::array kHabits = std::to_array<std::pair<std::string_view, std::string_view>>(
    {{"acc", "accuracy"},
     {"roc_auc", "auc"},
     {"logloss", "log_loss"},
     {"cross_entropy", "log_loss"},
     {"mae", "mean_absolute_error"},
     {"rmse", "root_mean_squared_error"},
     {"mse", "root_mean_squared_error"},
     {"r2_score", "r2"}});

std::string meant_by(std::string_view name, const std::vector<std::string>& names) {
  for (const auto& [habit, ours] : kHabits) {
    if (name == habit) return text("; did you mean '", ours, "'?");
  }
  return did_you_mean(name, names);
}

// A metric from a user's function. It stores all rows, since the function may need them.
class MeasuredMetric final : public Metric {
 public:
  MeasuredMetric(std::string name, Measure measure, bool higher_is_better)
      : name_(std::move(name)), measure_(std::move(measure)), higher_(higher_is_better) {}

  [[nodiscard]] std::string name() const override { return name_; }
  [[nodiscard]] bool higher_is_better() const override { return higher_; }
  [[nodiscard]] std::unique_ptr<Metric> fresh() const override {
    return std::make_unique<MeasuredMetric>(name_, measure_, higher_);
  }
  void update(const Tensor& prediction, const Batch& batch) override {
    // Copy the tensors, since a source may reuse its memory.
    Tensor said = prediction.detach().clone().to({});
    targets_.push_back(batch.target.detach().clone().to({}));
    predictions_.push_back(std::move(said));
  }
  void merge(const Metric& other) override {
    const auto* same = find_type<const MeasuredMetric>(&other);
    train::check_merge(*this, other, same != nullptr);
    predictions_.insert(predictions_.end(), same->predictions_.begin(), same->predictions_.end());
    targets_.insert(targets_.end(), same->targets_.begin(), same->targets_.end());
  }
  [[nodiscard]] double value() const override {
    if (predictions_.empty()) return std::numeric_limits<double>::quiet_NaN();
    return measure_(ops::cat(predictions_, 0), ops::cat(targets_, 0));
  }

 private:
  std::string name_;
  Measure measure_;
  bool higher_;
  std::vector<Tensor> predictions_;
  std::vector<Tensor> targets_;
};

// The number of rows in each class. It grows as new classes appear.
class ClassCounts {
 public:
  ClassCounts(std::optional<std::int64_t> classes, std::int64_t ignored)
      : given_(classes.value_or(0)), ignored_(ignored) {
    check_count(kOp, "classes", classes.value_or(1), 1);
    counts_.resize(static_cast<std::size_t>(given_));
  }
  void add(const std::string& where, Tensor targets) {
    has_tokens_ = has_tokens_ || train::are_token_classes(targets, ignored_);
    if (has_tokens_) targets = targets.reshape(-1, 1);
    if (has_tokens_ && zeros_ > 0) {  // the earlier rows were tokens that only looked one-hot
      counts_ = {zeros_, rows_};
      counts_.resize(std::max(counts_.size(), static_cast<std::size_t>(given_)));
      rows_ += std::exchange(zeros_, 0.0);
    }
    zeros_ += static_cast<double>(targets.size() - targets.rows());
    if (targets.cols() > 1) counts_.resize(std::max(counts_.size(), std::size_t(targets.cols())));
    for (const std::int64_t c : train::classes_in(kOp, where, targets, given_, ignored_)) {
      if (c < 0) continue;
      const auto at = static_cast<std::size_t>(c);
      if (at >= counts_.size()) counts_.resize(at + 1);
      counts_[at] += 1.0;
      rows_ += 1.0;
    }
  }
  [[nodiscard]] std::vector<double> weights() const {
    require(rows_ > 0, Errc::empty_input, kOp, "targets must not be empty");
    double occurring = 0.0;
    for (const double n : counts_) occurring += n > 0 ? 1.0 : 0.0;
    std::vector<double> out;
    out.reserve(counts_.size());
    for (const double n : counts_) out.push_back(n > 0 ? rows_ / (occurring * n) : 1.0);
    return out;
  }

 private:
  static constexpr const char* kOp = "class_weights";
  std::int64_t given_, ignored_;
  bool has_tokens_ = false;
  std::vector<double> counts_;
  double rows_ = 0.0, zeros_ = 0.0;
};

}  // namespace

std::vector<std::string> metric_names() { return {kMetrics.begin(), kMetrics.end()}; }

std::unique_ptr<Metric> metric_named(std::string_view name, Scores scores) {
  if (auto found = train::class_metric(name)) {
    found->state_scores(scores);
    return found;
  }
  if (auto found = train::number_metric(name)) return found;
  const std::vector<std::string> names = metric_names();
  fail(Errc::invalid_value, "metric_named",
       text("name: got '", shown(name), "', expected one of ", join(names, ", "),
            meant_by(name, names)));
}

std::unique_ptr<Metric> metric_of(std::string name, Measure measure, bool higher_is_better) {
  require(measure != nullptr, Errc::invalid_value, "metric_of",
          "measure must be a function, not null");
  return std::make_unique<MeasuredMetric>(std::move(name), std::move(measure), higher_is_better);
}

std::vector<double> class_weights(const Tensor& targets, std::optional<std::int64_t> classes,
                                  std::int64_t ignore_index) {
  ClassCounts counts(classes, ignore_index);
  counts.add("targets, ", targets);
  return counts.weights();
}

std::vector<double> class_weights(const DataLoader& loader, std::optional<std::int64_t> classes,
                                  std::int64_t ignore_index) {
  require(loader.num_samples().has_value(), Errc::unsupported, "class_weights",
          "the loader has no length, and this needs one that can be read again");
  const auto& encoding = loader.encoding();
  if (encoding != nullptr && !encoding->classes().empty() &&
      classes > std::ssize(encoding->classes())) {
    fail(
        Errc::invalid_value, "class_weights",
        text("classes: got ", *classes, ", but the loader numbers only the ",
             encoding->classes().size(),
             " classes of its own table. For a model's classes, pass loader.encoded_as(encoding)"));
  }

  ClassCounts counts(classes, ignore_index);
  DataIterator pass = loader.at_epoch(0);
  std::int64_t number = 0;
  while (const auto batch = pass.next()) counts.add(text("batch ", number++, ", "), batch->target);
  return counts.weights();
}

}  // namespace spiraltorch
