#include "train/class_metrics.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <numeric>

#include "base/index.hpp"
#include "base/type.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch::train {
namespace {

constexpr double kNone = std::numeric_limits<double>::quiet_NaN();

double ratio(double part, double whole) { return whole > 0 ? part / whole : 0.0; }

// Rounds log odds, so that rows whose scores are permutations of each other tie exactly.
double without_noise(double log_odds) {
  constexpr int kBits = 36;
  return std::ldexp(std::round(std::ldexp(log_odds, kBits)), -kBits);
}

// The weighted counts of one class.
struct Tally {
  double right = 0.0;
  double said = 0.0;
  double truth = 0.0;
  bool occurs = false;  // in targets or predictions, even with weight 0
};

class Counted final : public ClassMetric {
 public:
  Counted(std::string name, double (*of_classes)(const std::vector<Tally>&))
      : ClassMetric(std::move(name)), value_(of_classes) {}

  [[nodiscard]] double score() const override {
    return tallies_.empty() ? kNone : value_(tallies_);
  }

 protected:
  void take(std::span<const ScoredRow> rows) override {
    tallies_.resize(at(classes()));
    for (const ScoredRow& row : rows) {
      Tally& truth = tallies_[at(row.truth)];
      Tally& said = tallies_[at(row.said)];
      const double weight = row.weight;
      truth.truth += weight;
      said.said += weight;
      truth.occurs = said.occurs = true;
      truth.right += weight * static_cast<double>(row.truth == row.said);
    }
  }
  void take_over(const ClassMetric& other) override {
    const auto& theirs = static_cast<const Counted&>(other).tallies_;
    tallies_.resize(std::max(tallies_.size(), theirs.size()));
    for (std::size_t c = 0; c < theirs.size(); ++c) {
      tallies_[c].right += theirs[c].right;
      tallies_[c].said += theirs[c].said;
      tallies_[c].truth += theirs[c].truth;
      tallies_[c].occurs = tallies_[c].occurs || theirs[c].occurs;
    }
  }

 private:
  double (*value_)(const std::vector<Tally>&);
  std::vector<Tally> tallies_;
};

double accuracy(const std::vector<Tally>& classes) {
  double right = 0.0;
  double all = 0.0;
  for (const Tally& c : classes) {
    right += c.right;
    all += c.truth;
  }
  return all > 0 ? right / all : kNone;
}

double balanced_accuracy(const std::vector<Tally>& classes) {
  double sum = 0.0;
  double count = 0.0;
  for (const Tally& c : classes) {
    if (c.truth <= 0) continue;
    sum += c.right / c.truth;
    count += 1.0;
  }
  return count > 0 ? sum / count : kNone;
}

// The metric of class 1 if there are two classes, else the macro average over those that occur.
template <double (*Of)(const Tally&)>
double one_or_mean(const std::vector<Tally>& classes) {
  if (classes.size() == 2) return Of(classes[1]);
  double sum = 0.0;
  double count = 0.0;
  for (const Tally& c : classes) {
    if (!c.occurs) continue;
    sum += Of(c);
    count += 1.0;
  }
  return count > 0 ? sum / count : kNone;
}

double precision(const Tally& c) { return ratio(c.right, c.said); }
double recall(const Tally& c) { return ratio(c.right, c.truth); }
double f1(const Tally& c) { return ratio(2.0 * c.right, c.said + c.truth); }

class LogLoss final : public ClassMetric {
 public:
  LogLoss() : ClassMetric("log_loss") {}
  [[nodiscard]] bool higher_is_better() const override { return false; }
  [[nodiscard]] double score() const override { return weight_ > 0 ? loss_ / weight_ : kNone; }

 protected:
  void take(std::span<const ScoredRow> rows) override {
    for (const ScoredRow& row : rows) {
      const double weight = row.weight;
      weight_ += weight;
      if (weight > 0) loss_ += weight * row.loss;
    }
  }
  void take_over(const ClassMetric& other) override {
    const auto& theirs = static_cast<const LogLoss&>(other);
    loss_ += theirs.loss_;
    weight_ += theirs.weight_;
  }

 private:
  double loss_ = 0.0;
  double weight_ = 0.0;
};

// ROC AUC. It stores each class's log odds, which order rows as probabilities do but stay distinct
// near 1.
class Auc final : public ClassMetric {
 public:
  Auc() : ClassMetric("auc") {}

  [[nodiscard]] double score() const override {
    if (truth_.empty()) return kNone;
    const auto columns = static_cast<std::int64_t>(scores_.size() / truth_.size());
    std::vector<std::size_t> order(truth_.size());
    double sum = 0.0;
    double count = 0.0;
    for (std::int64_t c = 0; c < columns; ++c) {
      check_interrupt();
      const auto area = area_of(at(c), at(columns), columns == 1 ? 1 : c, order);
      if (!area) continue;
      sum += *area;
      count += 1.0;
    }
    if (count > 0) return sum / count;
    fail(Errc::invalid_value, "auc",
         text("target: got class ", truth_[0],
              " alone, expected two at least (holdout with stratify keeps them in both parts)"));
  }

 protected:
  void take(std::span<const ScoredRow> rows) override {
    std::vector<std::int32_t> truth(rows.size());
    std::ranges::transform(rows, truth.begin(), &ScoredRow::truth);
    std::vector<float> weights;
    if (std::ranges::any_of(rows, [](const ScoredRow& row) { return row.weight != 1.0F; })) {
      weights.resize(rows.size());
      std::ranges::transform(rows, weights.begin(), &ScoredRow::weight);
    }
    append(truth, weights);
  }
  [[nodiscard]] bool needs_scores() const override { return true; }
  void take_scores(std::span<const float> logits, std::int64_t cols) override {
    for (std::size_t first = 0; first < logits.size(); first += at(cols)) {
      add_scores(&logits[first], cols);
    }
  }
  void take_over(const ClassMetric& other) override {
    const auto& theirs = static_cast<const Auc&>(other);
    append(theirs.truth_, theirs.weights_);
    scores_.insert(scores_.end(), theirs.scores_.begin(), theirs.scores_.end());
  }

 private:
  void append(const std::vector<std::int32_t>& truth, const std::vector<float>& weights) {
    if (!weights.empty()) weights_.resize(truth_.size(), 1.0F);
    weights_.insert(weights_.end(), weights.begin(), weights.end());
    truth_.insert(truth_.end(), truth.begin(), truth.end());
    if (!weights_.empty()) weights_.resize(truth_.size(), 1.0F);
  }

  void add_scores(const float* z, std::int64_t cols) {
    if (cols <= 2) {
      scores_.push_back(cols == 1 ? double{z[0]} : double{z[1]} - double{z[0]});
      return;
    }
    // behind[j]: log Σ e^z over the classes from j on.
    std::vector<double> behind(at(cols) + 1, -std::numeric_limits<double>::infinity());
    for (auto j = at(cols); j-- > 0;) {
      behind[j] = log_of_sum(behind[j + 1], z[j]);
    }
    double before = -std::numeric_limits<double>::infinity();
    for (std::size_t j = 0; j < at(cols); ++j) {
      scores_.push_back(without_noise(z[j] - log_of_sum(before, behind[j + 1])));
      before = log_of_sum(before, z[j]);
    }
  }

  // The fraction of pairs of a positive and a negative row that are ranked correctly. Ties count
  // half.
  [[nodiscard]] std::optional<double> area_of(std::size_t column, std::size_t columns,
                                              std::int64_t positive,
                                              std::vector<std::size_t>& order) const {
    const auto score = [&](std::size_t row) { return scores_[row * columns + column]; };
    std::iota(order.begin(), order.end(), std::size_t{0});
    std::ranges::sort(order, [&](std::size_t a, std::size_t b) { return score(a) > score(b); });
    double area = 0.0;
    double above = 0.0;  // weight of the positive rows with a higher score
    double others = 0.0;
    for (std::size_t i = 0; i < order.size();) {
      double own = 0.0;
      double other = 0.0;
      const double tied = score(order[i]);
      for (; i < order.size() && score(order[i]) == tied; ++i) {
        const double weight = weights_.empty() ? 1.0 : double{weights_[order[i]]};
        (truth_[order[i]] == positive ? own : other) += weight;
      }
      area += other * (above + own / 2.0);
      above += own;
      others += other;
    }
    if (above <= 0 || others <= 0) return {};
    return area / (above * others);
  }

  std::vector<double> scores_;  // row-major; one column for two classes
  std::vector<std::int32_t> truth_;
  std::vector<float> weights_;  // empty while all are 1
};

// Throws the error of an invalid batch, which the host finds.
void check_class_batch(const std::string& name, std::int64_t number, const MetricOperands& given,
                       Scores scores) {
  const std::string where = text("batch ", number, ", ");
  const Tensor& prediction = given.prediction;
  check_class_scores(name, where + "prediction, ", prediction, scores);
  (void)classes_in(name, where + "target, ", given.batch.target,
                   std::max<std::int64_t>(prediction.cols(), 2));
  (void)weights_in(name, where + "weight, ", given.batch, prediction.rows());
}

// Returns the words of each row's `ScoredRow`. Inside a training step, a GPU's check is deferred.
Tensor scored_rows(const std::string& name, std::int64_t number, const Tensor& prediction,
                   const Batch& batch, Scores scores, bool is_doubtful) {
  const MetricOperands given(prediction, batch);
  const auto explain = [=, metric = name, operands = given] {
    check_class_batch(metric, number, operands, scores);
  };
  const std::int64_t rows = prediction.rows(), cols = batch.target.cols();
  if ((cols != 1 && cols != std::max<std::int64_t>(prediction.cols(), 2)) ||
      (batch.weight && batch.weight->shape() != Shape{rows, 1})) {
    explain();
  }

  Tensor records = Tensor::empty(rows, sizeof(ScoredRow) / sizeof(float), prediction.device());
  const Tensor probe = Tensor::empty(rows, 1, prediction.device());
  launch(OpId::scored_rows, given.list(),
         std::array{detail::operand_of(records), detail::operand_of(probe)},
         ScoredRowsCall{.are_probabilities = scores == Scores::probabilities,
                        .are_log_probabilities = scores == Scores::log_probabilities,
                        .wants_loss = name == "log_loss",
                        .wants_likeness = is_doubtful});
  check_probe(probe, explain);
  return records;
}

}  // namespace

void check_merge(const Metric& into, const Metric& from, bool same) {
  require(&into != &from, Errc::invalid_value, "merge", "metric: got itself, expected another one");
  if (same && into.name() == from.name()) return;
  fail(Errc::invalid_value, "merge",
       text("metric: got ", from.name(), ", expected another ", into.name()));
}

std::unique_ptr<Metric> ClassMetric::fresh() const {
  std::unique_ptr<ClassMetric> out = class_metric(name_);
  out->scores_ = scores_;
  return out;
}

void ClassMetric::update(const Tensor& prediction, const Batch& batch) {
  if (!nn::are_matrices(prediction, batch.target)) {
    return update_by_rows(*this, prediction, batch, nn::TargetForm::classes);
  }
  const std::int64_t classes = std::max<std::int64_t>(prediction.cols(), 2);
  if (classes_ != 0 && (classes != classes_ || prediction.cols() != cols_)) {
    fail(Errc::shape_mismatch, name_,
         text("batch ", batches_, ", prediction: got ", prediction.cols(), " columns, expected ",
              cols_, " as before"));
  }
  if (batch.target.rows() != prediction.rows()) {
    fail(Errc::shape_mismatch, name_,
         text("batch ", batches_, ", target: got ", batch.target.rows(), " rows, expected ",
              prediction.rows()));
  }

  // Mistaking probabilities for logits changes neither the argmax nor the AUC of two classes.
  const std::int64_t cols = prediction.cols();
  const bool needs_logits = name_ == "auc" ? cols > 2 : cols == 1 || name_ == "log_loss";
  const bool is_doubtful = needs_logits && scores_ == Scores::unstated;
  const Tensor records = scored_rows(name_, batches_, prediction, batch, scores_, is_doubtful);
  classes_ = classes;
  cols_ = cols;
  detail::DeferredChecks::if_passed(records, [this] { ++batches_; });

  unread_.add(records, [this, is_doubtful](std::span<const std::byte> bytes) {
    const auto rows = records_in<ScoredRow>(bytes);
    if (is_doubtful && !rows.empty()) {
      is_like_probabilities_ = is_like_probabilities_.value_or(true) &&
                               std::ranges::all_of(rows, &ScoredRow::is_like_probabilities);
    }
    take(rows);
  });
  if (needs_scores()) add_scores_of(prediction);
}

// Log-probabilities of several classes are logits already.
void ClassMetric::add_scores_of(const Tensor& prediction) {
  const bool is_one_log = scores_ == Scores::log_probabilities && cols_ == 1;
  const bool converts = is_one_log || scores_ == Scores::probabilities;
  Tensor own = prediction.detach();
  if (is_one_log || !own.device().is_cpu()) own = is_one_log ? own.exp() : own.clone();
  unread_.add(own, [this, converts](std::span<const std::byte> bytes) {
    const auto given = records_in<float>(bytes);
    if (!converts) return take_scores(given, cols_);
    std::vector<float> logits(given.size());
    std::ranges::transform(given, logits.begin(),
                           [this](float x) { return logit_of_probability(x, cols_); });
    take_scores(logits, cols_);
  });
}

void ClassMetric::merge(const Metric& other) {
  const auto* same = find_type<const ClassMetric>(&other);
  check_merge(*this, other, same != nullptr);
  if (same->classes_ == 0) return;
  if (classes_ != 0 && same->cols_ != cols_) {
    fail(Errc::shape_mismatch, "merge",
         text("the other metric has ", same->cols_, " columns, expected ", cols_));
  }
  unread_.read();
  same->unread_.read();
  classes_ = same->classes_;
  cols_ = same->cols_;
  batches_ += same->batches_;
  if (same->is_like_probabilities_) {
    is_like_probabilities_ = is_like_probabilities_.value_or(true) && *same->is_like_probabilities_;
  }
  take_over(*same);
}

std::unique_ptr<ClassMetric> class_metric(std::string_view name) {
  const auto counted = [name](double (*value)(const std::vector<Tally>&)) {
    return std::make_unique<Counted>(std::string(name), value);
  };
  if (name == "accuracy") return counted(accuracy);
  if (name == "balanced_accuracy") return counted(balanced_accuracy);
  if (name == "precision") return counted(one_or_mean<precision>);
  if (name == "recall") return counted(one_or_mean<recall>);
  if (name == "f1") return counted(one_or_mean<f1>);
  if (name == "auc") return std::make_unique<Auc>();
  if (name == "log_loss") return std::make_unique<LogLoss>();
  return nullptr;
}

}  // namespace spiraltorch::train
