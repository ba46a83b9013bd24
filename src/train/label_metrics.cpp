#include "train/label_metrics.hpp"

#include <cstddef>
#include <limits>
#include <span>

#include "base/type.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/nn/hyperbolic_loss.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/mark.hpp"
#include "train/class_metrics.hpp"
#include "train/metric_inputs.hpp"

namespace spiraltorch::train {
namespace {

constexpr float kToleranceOfSum = 1e-4F;  // as for the probabilities of classes

}  // namespace

bool has_label_for_each_output(const nn::Loss& loss) {
  return find_type<const nn::BinaryCrossEntropy>(&loss) != nullptr ||
         find_type<const nn::HyperbolicCrossEntropy>(&loss) != nullptr;
}

LabelMetric::LabelMetric(const Metric& of_classes)
    : classes_(of_classes.fresh()), labels_(of_classes.fresh()) {}

std::unique_ptr<Metric> LabelMetric::fresh() const {
  return std::make_unique<LabelMetric>(*classes_);
}

void LabelMetric::update(const Tensor& prediction, const Batch& batch) {
  if (!nn::are_matrices(prediction, batch.target)) {
    return update_by_rows(*this, prediction, batch, nn::TargetForm::classes);
  }
  if (prediction.cols() == 1 || batch.target.shape() != prediction.shape()) {
    return classes_->update(prediction, batch);
  }

  // Find out what the targets are. A GPU's answer is read with the metrics' other results.
  const NoGrad guard;
  const Tensor target = batch.target.detach();
  const Tensor excess = (target.sum(Axis::cols) - 1.0).abs();
  const Tensor softness = target * (1.0 - target);
  unread_.add(Tensor::cat_cols({excess.max(), softness.max()}),
              [this](std::span<const std::byte> bytes) {
                const auto largest = records_in<float>(bytes);
                has_several_labels_ = has_several_labels_ || largest[0] > kToleranceOfSum;
                has_soft_labels_ = has_soft_labels_ || largest[1] > 0;
              });

  // Rows that are no probabilities are replaced, since their metric of classes is never read.
  if (!has_several_labels_) {
    const Tensor uniform =
        Tensor::full(1, 1, 1.0 / static_cast<double>(target.cols()), {.device = target.device()});
    Batch of_classes = batch;
    of_classes.target = ops::where(excess > double{kToleranceOfSum}, uniform, target);
    classes_->update(prediction, of_classes);
  }
  update_labels(prediction, batch);
}

// Gives each label a row of its own. A logit of −∞ masks a class, but is invalid in such a row.
void LabelMetric::update_labels(const Tensor& prediction, const Batch& batch) {
  const Tensor scores = prediction.detach().clamp(std::numeric_limits<float>::lowest(), {});
  const Tensor ones =
      Tensor::ones(batch.target.rows(), batch.target.cols(), {.device = batch.target.device()});
  Batch labels{batch.input, (ones * (batch.target >= 0.5)).reshape(-1, 1)};
  if (batch.weight) labels.weight = (ones * *batch.weight).reshape(-1, 1);
  labels_->update(scores.reshape(-1, 1), labels);
}

void LabelMetric::merge(const Metric& other) {
  const auto* same = find_type<const LabelMetric>(&other);
  check_merge(*this, other, same != nullptr);
  same->unread_.read();
  classes_->merge(*same->classes_);
  labels_->merge(*same->labels_);
  has_several_labels_ = has_several_labels_ || same->has_several_labels_;
  has_soft_labels_ = has_soft_labels_ || same->has_soft_labels_;
}

double LabelMetric::value() const {
  unread_.read();
  if (!has_several_labels_) return classes_->value();
  require(!has_soft_labels_, Errc::invalid_value, name(),
          "target: got fractions in rows that do not sum to 1, expected labels of 0 or 1, or "
          "probabilities of classes");
  return labels_->value();
}

}  // namespace spiraltorch::train
