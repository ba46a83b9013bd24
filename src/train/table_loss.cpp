#include "train/table_loss.hpp"

#include <algorithm>
#include <numeric>

#include "spiraltorch/base/error.hpp"
#include "tensor/host_copy.hpp"

namespace spiraltorch::train {

std::vector<double> weight_by_class(const DataLoader& rows, std::size_t classes) {
  std::vector<double> out(std::max<std::size_t>(classes, 1));
  DataIterator pass = rows.batched(1024).at_epoch(0);
  while (const auto batch = pass.next()) {
    const std::vector<float> targets = batch->target.data();
    const auto weights = batch->weight ? batch->weight->data() : std::vector(targets.size(), 1.0F);
    for (std::size_t i = 0; i < targets.size(); ++i) {
      out[classes == 0 ? 0 : static_cast<std::size_t>(targets[i])] += double{weights[i]};
    }
  }
  return out;
}

TableLoss::TableLoss(const dataset::EncodedTarget& target, const std::vector<double>& weights,
                     bool balanced) {
  const double total = std::reduce(weights.begin(), weights.end());
  require(total > 0, Errc::invalid_value, "fit_table",
          "the weights of the training rows must not all be 0");
  if (target.classes.empty()) {
    inner_ = std::make_unique<nn::MeanSquaredError>();
    unit_ = 1.0 / target.deviation;
    return;
  }
  if (balanced) {  // balanced class weights do not change the mean weight
    const auto present = std::ranges::count_if(weights, [](auto w) { return w > 0; });
    const double each = total / static_cast<double>(present);
    for (const double weight : weights) class_weights_.push_back(weight > 0 ? each / weight : 1.0);
  }
  inner_ = std::make_unique<nn::CrossEntropy>(class_weights_);
}

nn::LossResult TableLoss::rescaled(nn::LossResult result, const Tensor& target,
                                   const Tensor* weight) const {
  double factor = unit_;
  if (!class_weights_.empty()) {
    const std::vector<float> targets = detail::HostCopy::or_same(target).data();
    const auto weights = weight != nullptr ? weight->data() : std::vector(targets.size(), 1.0F);
    double sum = 0.0, with_classes = 0.0;
    for (std::size_t i = 0; i < targets.size(); ++i) {
      sum += double{weights[i]};
      with_classes += double{weights[i]} * class_weights_[static_cast<std::size_t>(targets[i])];
    }
    if (sum > 0) factor *= with_classes / sum;
  }
  if (factor != 1.0) result.gradient = result.gradient * factor;
  return result;
}

}  // namespace spiraltorch::train
