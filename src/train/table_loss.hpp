// The loss of `fit_table`, with class and sample weights.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "spiraltorch/data/data_loader.hpp"
#include "spiraltorch/data/table_encoding.hpp"
#include "spiraltorch/nn/loss.hpp"

namespace spiraltorch::train {

/// The sum of the rows' weights in each class, or a single total if `classes` is 0. The default
/// weight is 1.
[[nodiscard]] std::vector<double> weight_by_class(const DataLoader& rows, std::size_t classes);

/// The loss of `fit_table`: cross-entropy, or squared errors in units of the target's deviation, so
/// that the learning rate means the same in any unit.
///
/// The loss's value is a batch's weighted mean. Its gradient is that of Σw·c·ℓ/Σw, for sample
/// weights w, class weights c and row losses ℓ. Dividing by Σw·c would cancel the weight of a rare
/// class.
class TableLoss final : public nn::Loss {
 public:
  /// `weights` is `weight_by_class` of the training rows. With `balanced`, all classes count
  /// equally.
  TableLoss(const dataset::EncodedTarget& target, const std::vector<double>& weights,
            bool balanced);

  [[nodiscard]] Tensor forward(const Tensor& prediction, const Tensor& target) const override {
    return inner_->forward(scaled(prediction), scaled(target));
  }
  [[nodiscard]] nn::LossResult value_and_gradient(const Tensor& prediction,
                                                  const Tensor& target) const override {
    return rescaled(inner_->value_and_gradient(scaled(prediction), scaled(target)), target,
                    nullptr);
  }
  [[nodiscard]] nn::LossResult weighted(const Tensor& prediction, const Tensor& target,
                                        const Tensor& weight) const override {
    return rescaled(inner_->weighted(scaled(prediction), scaled(target), weight), target, &weight);
  }
  [[nodiscard]] std::string repr() const override { return "TableLoss(" + inner_->repr() + ")"; }
  [[nodiscard]] const std::vector<double>& class_weights() const { return class_weights_; }

 private:
  [[nodiscard]] Tensor scaled(const Tensor& x) const { return unit_ == 1.0 ? x : x * unit_; }
  /// `weight` may be null.
  [[nodiscard]] nn::LossResult rescaled(nn::LossResult result, const Tensor& target,
                                        const Tensor* weight) const;

  std::unique_ptr<nn::Loss> inner_;
  double unit_ = 1.0;                  // the scale factor for predictions and targets
  std::vector<double> class_weights_;  // empty unless balanced
};

}  // namespace spiraltorch::train
