// Regression metrics: MAE, RMSE and R².
#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/type.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "train/class_metrics.hpp"
#include "train/metric_inputs.hpp"

namespace spiraltorch::train {
namespace {

using Moments = ColumnMoments;

// Merges the sums of two parts (Chan, Golub & LeVeque 1979).
void add_moments(Moments& sum, const Moments& part) {
  if (part.weight <= 0) return;
  const double share = part.weight / (sum.weight + part.weight);
  const double step = part.mean - sum.mean;
  sum.absolute += part.absolute;
  sum.squares += part.squares;
  sum.spread += part.spread + step * step * sum.weight * share;
  sum.mean += step * share;
  sum.weight += part.weight;
}

// Returns the words of the `Moments` of each chunk of rows and each column. Inside a training step,
// a GPU's check is deferred.
Tensor moments_of_chunks(const std::string& name, std::int64_t number, const Tensor& prediction,
                         const Batch& batch) {
  const MetricOperands given(prediction, batch);
  const auto explain = [=, metric = name, operands = given] {
    const std::string where = text("batch ", number, ", ");
    check_numbers(metric, where + "prediction, ", operands.prediction);
    check_numbers(metric, where + "target, ", operands.batch.target);
    (void)weights_in(metric, where + "weight, ", operands.batch, operands.prediction.rows());
  };
  const auto [rows, cols] = prediction.shape();
  if (cols == 0 || (batch.weight && batch.weight->shape() != Shape{rows, 1})) explain();

  const std::int64_t length = std::max<std::int64_t>(512, 8192 / std::max<std::int64_t>(cols, 1));
  const std::int64_t chunks = (rows + length - 1) / length;
  Tensor records =
      Tensor::empty(chunks * cols, sizeof(Moments) / sizeof(float), prediction.device());
  const Tensor probe = Tensor::empty(chunks, cols, prediction.device());
  launch(OpId::column_moments, given.list(),
         std::array{detail::operand_of(records), detail::operand_of(probe)},
         ColumnMomentsCall{.wants_spread = name == "r2"});
  check_probe(probe, explain);
  return records;
}

double absolute_error(const Moments& m) { return m.absolute / m.weight; }
double root_squared_error(const Moments& m) { return std::sqrt(m.squares / m.weight); }
// R². For constant targets it is 1 if all predictions are exact, and else 0.
double explained(const Moments& m) {
  if (m.spread > 0) return 1.0 - m.squares / m.spread;
  return m.squares > 0 ? 0.0 : 1.0;
}

class NumberMetric final : public Metric {
 public:
  NumberMetric(std::string name, double (*of_column)(const Moments&))
      : name_(std::move(name)), of_column_(of_column) {}

  [[nodiscard]] std::string name() const override { return name_; }
  [[nodiscard]] bool higher_is_better() const override { return name_ == "r2"; }
  [[nodiscard]] bool states_direction() const override { return true; }
  [[nodiscard]] std::unique_ptr<Metric> fresh() const override {
    return std::make_unique<NumberMetric>(name_, of_column_);
  }

  void update(const Tensor& prediction, const Batch& batch) override {
    if (!nn::are_matrices(prediction, batch.target)) {
      return update_by_rows(*this, prediction, batch, nn::TargetForm::elements);
    }
    const Tensor& target = batch.target;
    if (prediction.shape() != target.shape() ||
        (!columns_.empty() && columns_.size() != static_cast<std::size_t>(prediction.cols()))) {
      fail(Errc::shape_mismatch, name_,
           text("batch ", batches_, ", prediction: got ", to_text(prediction.shape()),
                " for targets ", to_text(target.shape()),
                ", expected equal ones, as numbers are compared; for ",
                "classes there are accuracy, f1 and others"));
    }
    const Tensor records = moments_of_chunks(name_, batches_, prediction, batch);
    columns_.resize(static_cast<std::size_t>(target.cols()));
    unread_.add(records, [this](std::span<const std::byte> bytes) {
      const auto parts = records_in<Moments>(bytes);
      for (std::size_t k = 0; k < parts.size(); ++k) {
        add_moments(columns_[k % columns_.size()], parts[k]);
      }
    });
    detail::DeferredChecks::if_passed(records, [this, rows = target.rows()] {
      rows_ += rows;
      ++batches_;
    });
  }

  void merge(const Metric& other) override {
    const auto* same = find_type<const NumberMetric>(&other);
    check_merge(*this, other, same != nullptr);
    if (same->columns_.empty()) return;
    if (!columns_.empty() && columns_.size() != same->columns_.size()) {
      fail(Errc::shape_mismatch, "merge",
           text("the other metric has ", same->columns_.size(), " columns, expected ",
                columns_.size()));
    }
    unread_.read();
    same->unread_.read();
    columns_.resize(same->columns_.size());
    for (std::size_t j = 0; j < columns_.size(); ++j) add_moments(columns_[j], same->columns_[j]);
    rows_ += same->rows_;
    batches_ += same->batches_;
  }

  [[nodiscard]] double value() const override {
    unread_.read();
    if (columns_.empty() || columns_[0].weight <= 0) {
      return std::numeric_limits<double>::quiet_NaN();
    }
    require(name_ != "r2" || rows_ > 1, Errc::invalid_value, "r2",
            "target: got 1 row, expected at least 2");
    double sum = 0.0;
    for (const Moments& column : columns_) sum += of_column_(column);
    return sum / static_cast<double>(columns_.size());
  }

 private:
  std::string name_;
  double (*of_column_)(const Moments&);
  std::vector<Moments> columns_;
  UnreadBatches unread_;
  std::int64_t rows_ = 0;
  std::int64_t batches_ = 0;
};

}  // namespace

std::unique_ptr<Metric> number_metric(std::string_view name) {
  const auto made = [name](double (*of_column)(const Moments&)) {
    return std::make_unique<NumberMetric>(std::string(name), of_column);
  };
  if (name == "mean_absolute_error") return made(absolute_error);
  if (name == "root_mean_squared_error") return made(root_squared_error);
  if (name == "r2") return made(explained);
  return nullptr;
}

bool is_number_metric(const Metric& metric) {
  return find_type<const NumberMetric>(&metric) != nullptr;
}

}  // namespace spiraltorch::train
