// Regression metrics: MAE, RMSE and R².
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
#include "train/class_metrics.hpp"
#include "train/class_rows.hpp"

namespace spiraltorch::train {
namespace {

// The sufficient statistics of one target column.
struct Moments {
  double weight = 0.0;
  double absolute = 0.0;  // Σw·|p - t|
  double squares = 0.0;   // Σw·(p - t)²
  double mean = 0.0;      // the mean of the targets
  double spread = 0.0;    // Σw·(t - mean)²

  void add(double prediction, double target, double w) {
    if (w <= 0) return;
    absolute += w * std::abs(prediction - target);
    squares += w * (prediction - target) * (prediction - target);
    add_spread({.weight = w, .mean = target});
  }
  void add(const Moments& o) {
    if (o.weight <= 0) return;
    absolute += o.absolute;
    squares += o.squares;
    add_spread(o);
  }

 private:
  // Merges the sums of squares of two parts (Chan, Golub & LeVeque 1979).
  void add_spread(const Moments& o) {
    const double both = weight + o.weight;
    const double step = o.mean - mean;
    spread += o.spread + step * step * weight * o.weight / both;
    mean += step * o.weight / both;
    weight = both;
  }
};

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
    const std::string where = text("batch ", batches_, ", ");
    const Tensor& target = batch.target;
    if (prediction.shape() != target.shape() ||
        (!columns_.empty() && columns_.size() != static_cast<std::size_t>(prediction.cols()))) {
      fail(Errc::shape_mismatch, name_,
           text(where, "prediction: got ", to_text(prediction.shape()), " for targets ",
                to_text(target.shape()), ", expected equal ones, as numbers are compared; for ",
                "classes there are accuracy, f1 and others"));
    }
    check_numbers(name_, where + "prediction, ", prediction);
    check_numbers(name_, where + "target, ", target);
    const std::vector<float> weights = weights_in(name_, where + "weight, ", batch, target.rows());
    const auto said = prediction.host();
    const auto truth = target.host();
    const auto cols = static_cast<std::size_t>(target.cols());
    columns_.resize(cols);
    for (std::size_t k = 0; k < static_cast<std::size_t>(target.size()); ++k) {
      const double weight = weights.empty() ? 1.0 : double{weights[k / cols]};
      columns_[k % cols].add(double{said.get()[k]}, double{truth.get()[k]}, weight);
    }
    rows_ += target.rows();
    ++batches_;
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
    columns_.resize(same->columns_.size());
    for (std::size_t j = 0; j < columns_.size(); ++j) columns_[j].add(same->columns_[j]);
    rows_ += same->rows_;
    batches_ += same->batches_;
  }

  [[nodiscard]] double value() const override {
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
