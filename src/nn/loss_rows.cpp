#include "nn/loss_rows.hpp"

#include <algorithm>
#include <utility>

#include "base/type.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/entailment_cones.hpp"
#include "spiraltorch/nn/hyperbolic_loss.hpp"
#include "spiraltorch/ops/axes.hpp"
#include "spiraltorch/tensor/mark.hpp"
#include "spiraltorch/tensor/samples.hpp"

namespace spiraltorch::nn {
namespace {

bool has_one_target_a_row(const Loss& loss) {
  return exact_type<CrossEntropy>(loss) != nullptr ||
         exact_type<EntailmentConeLoss>(loss) != nullptr;
}

// For these losses a vector is one sample's logits or coordinates, and not a number for each
// sample.
bool compares_whole_rows(const Loss& loss) {
  return has_one_target_a_row(loss) || exact_type<PoincareDistanceLoss>(loss) != nullptr;
}

bool sizes_agree(const Sizes& a, const Sizes& b) {
  const bool has_matrix = a.ndim() == 2 || b.ndim() == 2;
  return detail::have_same_order(a, b) || (has_matrix && a.matrix() == b.matrix());
}

// Packed logits take classes of any axes, and a column of classes fits logits of any axes.
bool has_classes_of(const Tensor& target, const Tensor& prediction) {
  const Sizes leading = prediction.sizes().with_last(1);
  return target.size() == prediction.rows() &&
         (prediction.ndim() == 2 || sizes_agree(target.sizes(), leading));
}

// A table returns the two points of a pair along an axis of their own, and the pair has one target.
Tensor with_pairs_as_rows(const Tensor& points, const Tensor& target) {
  const int ndim = points.ndim();
  if (ndim < 3 || points.sizes()[-2] != 2 || points.rows() != 2 * target.size()) return points;
  const Sizes sizes = points.sizes().replaced(ndim - 2, ndim, {2 * points.cols()});
  return detail::in_space_of(detail::viewed(points, sizes), points);
}

TokenRows rows_for(const Loss& loss, TokenRows given) {
  if (exact_type<EntailmentConeLoss>(loss) != nullptr) {
    given.prediction = with_pairs_as_rows(given.prediction, given.target);
  }
  if (given.prediction.ndim() == 1 && compares_whole_rows(loss)) {
    given.prediction = detail::folded(given.prediction);
    if (given.target.ndim() < 2) given.target = detail::folded(given.target);
  }
  return folded_operands("Loss", std::move(given),
                         has_one_target_a_row(loss) ? TargetForm::classes : TargetForm::elements);
}

// Returns the sizes of the losses that the reduction `none` gives.
Sizes sizes_of_losses(const Loss& loss, const Tensor& prediction, const Tensor& target) {
  const Sizes own = detail::sizes_of(prediction), given = detail::sizes_of(target);
  if (!compares_whole_rows(loss))
    return given.ndim() > 0 && given.ndim() < own.ndim() ? given : own;
  const bool is_packed = own.ndim() == 2 && given.ndim() > 2 && target.size() == prediction.rows();
  return is_packed ? given : own.part(0, std::max(own.ndim() - 1, 0));
}

}  // namespace

Tensor weights_of_rows(const Tensor& weight, std::int64_t samples, std::int64_t rows) {
  if (samples == 0 || samples == rows || rows % samples != 0 ||
      weight.sizes() != Sizes{samples, 1}) {
    return weight;
  }
  return detail::relabelled(ops::expand(weight.detach(), {samples, rows / samples}), {rows, 1});
}

TokenRows folded_operands(std::string_view op, TokenRows given, TargetForm form) {
  auto& [prediction, target, weight, selected] = given;
  const auto as_column = [](const Tensor& x) {
    return x.ndim() < 2 ? detail::viewed(x, Shape{x.size(), 1}) : x;
  };
  const Sizes of_prediction = prediction.sizes(), of_target = target.sizes();
  prediction = as_column(prediction);
  target = as_column(target);
  if (weight) weight = as_column(*weight);
  if (are_matrices(prediction, target)) return given;

  const bool has_classes = form == TargetForm::classes && has_classes_of(target, prediction);
  if (!has_classes && !sizes_agree(target.sizes(), prediction.sizes())) {
    const bool may_be_classes = form == TargetForm::classes && of_prediction.ndim() > 2;
    fail(Errc::shape_mismatch, op,
         text("target: got ", to_text(of_target), " for a prediction of the shape ",
              to_text(of_prediction), ", expected the same shape",
              may_be_classes ? text(", or classes of the shape ",
                                    to_text(of_prediction.part(0, of_prediction.ndim() - 1)),
                                    ". The logits of the classes lie along the last axis")
                             : ""));
  }

  const std::int64_t samples = detail::sample_count(prediction.ndim() > 2 ? prediction : target);
  prediction = detail::folded(prediction);
  target = detail::viewed(target, has_classes ? Shape{prediction.rows(), 1} : prediction.shape());
  if (weight) weight = weights_of_rows(*weight, samples, prediction.rows());
  return given;
}

Tensor value_by_rows(const Loss& loss, const Tensor& prediction, const Tensor& target) {
  const TokenRows rows = rows_for(loss, {prediction, target});
  Tensor out = loss.forward(rows.prediction, rows.target);
  if (loss.reduction() != LossReduction::none) return out;
  return detail::relabelled(std::move(out), sizes_of_losses(loss, prediction, target));
}

LossResult result_by_rows(const Loss& loss, const Tensor& prediction, const Tensor& target,
                          const std::optional<Tensor>& weight) {
  const TokenRows rows = rows_for(loss, {prediction.detach(), target.detach(), weight});
  LossResult out = weight ? loss.weighted(rows.prediction, rows.target, *rows.weight)
                          : loss.value_and_gradient(rows.prediction, rows.target);
  return {out.value, detail::like(std::move(out.gradient), prediction)};
}

}  // namespace spiraltorch::nn
