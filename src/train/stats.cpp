#include "spiraltorch/train/stats.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/type.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/hyperbolic_loss.hpp"
#include "train/batch.hpp"
#include "train/class_metrics.hpp"
#include "train/direction.hpp"
#include "train/label_metrics.hpp"
#include "train/trainer_state.hpp"

namespace spiraltorch {

namespace {

std::string shown(const MetricValues& metrics) {
  std::string out;
  for (const auto& [name, value] : metrics) out += text(", ", name, "=", value);
  return out;
}

bool is_class_metric(const Metric& metric) {
  return find_type<const train::ClassMetric>(&metric) != nullptr ||
         find_type<const train::LabelMetric>(&metric) != nullptr;
}

bool is_built_in_metric(const Metric& metric) {
  return is_class_metric(metric) || train::is_number_metric(metric);
}

}  // namespace

std::string EpochStats::repr() const {
  return text("EpochStats(batches=", batches, ", samples=", samples,
              ", average_loss=", average_loss, ", grad_norm=", grad_norm,
              ", learning_rate=", learning_rate, ", seconds=", seconds, shown(metrics), ")");
}

std::string EvalStats::repr() const {
  return text("EvalStats(batches=", batches, ", samples=", samples, ", average_loss=", average_loss,
              ", seconds=", seconds, shown(metrics), ")");
}

void train::Sums::add(const StepResult& step) {
  ++batches;
  weightless += step.mass > 0 ? 0 : 1;
  samples += step.rows;
  mass += step.mass;
  loss += step.loss;
  weighted_loss += step.loss * step.mass;
  norm += step.norm;
  learning_rate = step.learning_rate;
  if (!step.energy || !energy) return;
  energy->above += step.energy->above;
  energy->here += step.energy->here;
  energy->beneath += step.energy->beneath;
}

EpochStats train::Sums::stats() const {
  EpochStats out;
  out.batches = batches;
  out.samples = samples;
  out.total_loss = loss;
  out.learning_rate = learning_rate;
  out.seconds = seconds;
  out.metrics = metrics;
  const auto count = static_cast<double>(batches);
  if (batches > 0) {
    out.average_loss =
        batches > weightless ? loss / static_cast<double>(batches - weightless) : 0.0;
    out.mean_loss = mass > 0 ? weighted_loss / mass : 0.0;
    out.grad_norm = norm / count;
  }
  if (energy) {
    const double n = batches > 0 ? count : 1.0;
    out.band_energy = BandEnergy{energy->above / n, energy->here / n, energy->beneath / n};
  }
  if (seconds > 0) out.samples_per_second = static_cast<double>(samples) / seconds;
  return out;
}

train::Gathered::Gathered(const std::vector<std::shared_ptr<const Metric>>& metrics,
                          const nn::Loss& loss, Scores scores, Direction* direction)
    : loss_(loss), scores_(scores), direction_(direction) {
  for (const auto& metric : metrics) {
    std::unique_ptr<Metric> own = metric->fresh();
    if (auto* of_classes = dynamic_cast<ClassMetric*>(own.get())) of_classes->state_scores(scores);
    if (is_class_metric(*own) && has_label_for_each_output(loss)) {
      own = std::make_unique<LabelMetric>(*own);
    }
    metrics_.push_back(std::move(own));
  }
}

bool train::Gathered::ignores(const Batch& batch) const {
  const auto* entropy = find_type<const nn::CrossEntropy>(&loss_);
  return entropy != nullptr && entropy->ignore_index() && mass_of(loss_, batch) == 0;
}

void train::Gathered::add_built_in(const Tensor& output, const Batch& batch) {
  if (ignores(batch)) return;
  update(output, batch, true, false);
  has_added_built_in_ = true;
}

void train::Gathered::add(const Tensor& output, const Batch& batch) {
  const bool lacks_built_in = !std::exchange(has_added_built_in_, false);
  if (lacks_built_in && ignores(batch)) return;
  any_ = true;
  if (direction_ != nullptr) direction_->add(output, batch, scores_);
  update(output, batch, lacks_built_in, true);
}

void train::Gathered::update(const Tensor& output, const Batch& batch, bool built_in, bool others) {
  std::optional<Tensor> logits;  // computed for the first metric of classes
  for (const auto& metric : metrics_) {
    if (!(is_built_in_metric(*metric) ? built_in : others)) continue;
    const bool takes_logits = is_class_metric(*metric);
    if (takes_logits && !logits) logits = detail::LossLogits::of(loss_, output);
    metric->update(takes_logits && logits ? *logits : output, batch);
  }
}

bool train::Gathered::may_read_inputs() const {
  return std::any_of(metrics_.begin(), metrics_.end(),
                     [](const auto& metric) { return !is_built_in_metric(*metric); });
}

MetricValues train::Gathered::values() const {
  MetricValues out;
  if (!any_) return out;
  for (const auto& metric : metrics_) out.emplace_back(metric->name(), metric->value());
  return out;
}

}  // namespace spiraltorch
