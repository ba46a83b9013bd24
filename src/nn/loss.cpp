#include "spiraltorch/nn/loss.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "nn/loss_parts.hpp"
#include "nn/loss_reduction.hpp"
#include "nn/loss_rows.hpp"
#include "nn/token_rows.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/creation.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/recording.hpp"
#include "spiraltorch/tensor/samples.hpp"
#include "tensor/deferred_checks.hpp"
#include "tensor/host_copy.hpp"
#include "tensor/operand_devices.hpp"
#include "tensor/value_checks.hpp"

namespace spiraltorch::nn {
namespace {

using Gradients = std::vector<std::optional<Tensor>>;

constexpr float kNoClass = std::numeric_limits<float>::quiet_NaN();

float ignored_class(const CrossEntropy& loss) {
  const std::optional<std::int64_t> index = loss.ignore_index();
  return index ? static_cast<float>(*index) : kNoClass;
}

void check_classes(const std::vector<float>& numbers, std::int64_t count,
                   float ignored = kNoClass) {
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    const float k = numbers[i];
    if (k == ignored) continue;
    if (k >= 0 && k < static_cast<float>(count) && k == std::floor(k)) continue;
    fail(Errc::invalid_value, "CrossEntropy",
         text("target, row ", i, ": got ", k, ", expected a class in [0, ", count, ")"));
  }
}

void check_probabilities(const Tensor& target) {
  const auto values = target.data();
  const auto count = static_cast<std::size_t>(target.cols());
  for (std::size_t row = 0; row * count < values.size(); ++row) {
    double sum = 0.0;
    bool negative = false;
    for (std::size_t j = 0; j < count; ++j) {
      const float value = values[row * count + j];
      sum += value;
      negative = negative || !(value >= 0);
    }
    if (negative || !(std::abs(sum - 1.0) <= 1e-4)) {
      fail(Errc::invalid_value, "CrossEntropy",
           text("target, row ", row, ": got ", negative ? "a negative entry" : "sum ",
                negative ? "" : to_text(sum), ", expected probabilities"));
    }
  }
}

// Whether the target is a column of classes.
bool check_shapes(const Tensor& prediction, const Tensor& target) {
  detail::check_devices("CrossEntropy", {&prediction, &target});
  if (prediction.cols() < 2) {
    fail(Errc::shape_mismatch, "CrossEntropy",
         text("prediction: got ", to_text(prediction.shape()), ", expected at least 2 columns"));
  }
  const bool classes = target.shape() == Shape{prediction.rows(), 1};
  if (!classes) check_same_shape("CrossEntropy", "target", target.shape(), prediction.shape());
  return classes;
}

void check_class_weights(const CrossEntropy& loss, const Tensor& prediction) {
  const std::int64_t given = std::ssize(loss.class_weights());
  if (given == 0 || given == prediction.cols()) return;
  fail(Errc::length_mismatch, "CrossEntropy",
       text("class_weights: got ", given, ", expected ", prediction.cols(),
            ", one a column of the prediction"));
}

// The kernel finds a bad target and makes the value NaN; the row is looked for only then.
ops::LossParts entropy(const Tensor& prediction, const Tensor& target, bool gradient) {
  const bool classes = check_shapes(prediction, target);
  const std::int64_t count = prediction.cols();
  ops::LossParts parts = ops::cross_entropy(prediction, target, gradient);
  detail::explain_nan(parts.value, [goal = target.detach(), classes, count] {
    classes ? check_classes(goal.data(), count) : check_probabilities(goal);
  });
  return parts;
}

// The CPU's kernel skips an ignored row only if it is wide. If most narrow rows are ignored, it is
// faster to copy the others.
bool is_worth_selecting(const CrossEntropy& loss, const Tensor& prediction, const Tensor& target) {
  constexpr std::int64_t kMostNarrow = 32;
  if (!loss.ignore_index() || !target.device().is_cpu() || prediction.cols() > kMostNarrow) {
    return false;
  }
  const auto classes = target.host();
  return 2 * std::count(classes.get(), classes.get() + target.size(), ignored_class(loss)) >
         target.size();
}

ops::LossParts squares(const Tensor& prediction, const Tensor& target, bool gradient) {
  check_same_shape("MeanSquaredError", "target", target.shape(), prediction.shape());
  detail::check_devices("MeanSquaredError", {&prediction, &target});
  return ops::squared_error(prediction, target, gradient);
}

Tensor checked(Tensor value) {
  check_same_shape("loss", "result of the function", value.shape(), {1, 1});
  return value;
}

}  // namespace

LossResult Loss::value_and_gradient(const Tensor& prediction, const Tensor& target) const {
  if (reduction_ == LossReduction::none) require_mean("backward", *this);
  const Recording recording;
  Tensor leaf = prediction.detach();
  leaf.requires_grad_();
  const Tensor value = forward(leaf, target.detach());
  value.backward();
  // A penalty on the weights alone leaves the prediction without a gradient.
  const auto gradient = leaf.grad();
  return {value.detach(),
          gradient ? *gradient : ops::zeros(leaf.sizes(), {.device = leaf.device()})};
}

Tensor Loss::backward(const Tensor& prediction, const Tensor& target) const {
  return value_and_gradient(prediction, target).gradient;
}

LossResult Loss::weighted(const Tensor&, const Tensor&, const Tensor&) const {
  fail(Errc::unsupported, "weighted",
       text("loss: got ", repr(), ", expected one that weights rows, as CrossEntropy"));
}

void check_target(std::string_view op, const Tensor& prediction, const Tensor& target,
                  bool may_be_tracked) {
  detail::check_devices(op, {&prediction, &target});
  require(may_be_tracked || !is_recorded({&target}), Errc::unsupported, op,
          "target: got a tracked tensor, expected a constant (detach)");
}

Tensor recorded(std::string_view op, const ops::LossParts& parts,
                const std::vector<Tensor>& inputs) {
  if (!parts.gradient) return parts.value;
  return record(parts.value, op, inputs, {*parts.gradient}, [](const BackwardContext& c) {
    const Tensor by_prediction = ops::mul(c.saved[0], c.gradient);
    Gradients out(c.needed.size());
    if (c.needed[0]) out[0] = by_prediction;
    if (c.needed.size() > 1 && c.needed[1]) out[1] = ops::neg(by_prediction);
    return out;
  });
}

Tensor recorded(std::string_view op, LossResult result, const Tensor& prediction) {
  if (!is_recorded({&prediction})) return result.value;
  return recorded(op, ops::LossParts{std::move(result.value), std::move(result.gradient)},
                  {prediction});
}

LossResult result_of(ops::LossParts parts) {
  return {std::move(parts.value), *std::move(parts.gradient)};
}

Tensor MeanSquaredError::forward(const Tensor& prediction, const Tensor& target) const {
  if (!are_matrices(prediction, target)) return value_by_rows(*this, prediction, target);
  if (!is_mean(*this)) {
    check_same_shape("MeanSquaredError", "target", target.shape(), prediction.shape());
    const Tensor error = prediction - target;
    return reduced(*this, error * error);
  }
  const bool tracked = is_recorded({&prediction, &target});
  return recorded("squared_error", squares(prediction, target, tracked), {prediction, target});
}

LossResult MeanSquaredError::value_and_gradient(const Tensor& prediction,
                                                const Tensor& target) const {
  if (!are_matrices(prediction, target)) return result_by_rows(*this, prediction, target);
  if (!is_mean(*this)) return Loss::value_and_gradient(prediction, target);
  return result_of(squares(prediction, target, true));
}

LossResult MeanSquaredError::weighted(const Tensor& prediction, const Tensor& target,
                                      const Tensor& weight) const {
  if (!are_matrices(prediction, target)) return result_by_rows(*this, prediction, target, weight);
  require_mean("weighted", *this);
  return mean_of_entries("MeanSquaredError", prediction, target, &weight,
                         {.kind = EntryLoss::squared});
}

std::string MeanSquaredError::repr() const {
  return text("MeanSquaredError(", reduction_argument(*this), ")");
}

CrossEntropy::CrossEntropy(std::vector<double> class_weights, double label_smoothing,
                           std::optional<std::int64_t> ignore_index, LossReduction reduction)
    : Loss(reduction),
      class_weights_(std::move(class_weights)),
      smoothing_(label_smoothing),
      ignore_index_(ignore_index) {
  double sum = 0.0;
  for (const double weight : class_weights_) {
    if (!(weight >= 0 && std::isfinite(weight))) {
      fail(Errc::invalid_value, "CrossEntropy",
           text("class_weights: got ", weight, ", expected finite numbers >= 0"));
    }
    sum += weight;
  }
  if (!class_weights_.empty() && sum == 0.0) {
    fail(Errc::invalid_value, "CrossEntropy", "class_weights must not all be 0");
  }
  if (smoothing_ >= 0 && smoothing_ < 1) return;
  fail(Errc::invalid_value, "CrossEntropy",
       text("label_smoothing: got ", smoothing_, ", expected a number in [0, 1)"));
}

TokenRows flat_tokens(TokenRows given) {
  auto& [prediction, target, weight, selected] = given;
  if (target.cols() > 1 && target.size() == prediction.rows()) {
    if (weight) weight = weights_of_rows(*weight, target.rows(), target.size());
    target = target.reshape(-1, 1);
  }
  return given;
}

TokenRows token_rows(const CrossEntropy& loss, TokenRows given) {
  if (!loss.ignore_index()) return flat_tokens(std::move(given));
  const Tensor readable = detail::HostCopy::or_same(given.target);
  given = flat_tokens(std::move(given));
  auto& [prediction, target, weight, selected] = given;
  if (!check_shapes(prediction, target)) return given;

  // Find the rows that count.
  const std::vector<float> classes = readable.data();
  const float ignored = ignored_class(loss);
  check_classes(classes, prediction.cols(), ignored);
  std::vector<std::int64_t> rows(classes.size());
  std::size_t count = 0;
  for (std::size_t i = 0; i < classes.size(); ++i) {  // a branch would be mispredicted
    rows[count] = static_cast<std::int64_t>(i);
    count += classes[i] != ignored ? 1U : 0U;
  }
  rows.resize(count);
  if (rows.size() == classes.size()) return given;

  // Select them. The loss will not see the other rows' weights, so check all of them here.
  if (weight) {
    weight = weight_beside("CrossEntropy", prediction, *weight);
    detail::check_if_outside(*weight, 0.0F, std::numeric_limits<float>::max(),
                             [all = *weight] { check_weight_values("CrossEntropy", all); });
  }
  const bool none = rows.empty();
  if (none) rows.push_back(0);
  const DeviceId device = prediction.device();
  selected = IndexTensor::from_values(1, std::ssize(rows), rows, ElementType::i32, device);
  prediction = ops::index_select(prediction, *selected);
  const Tensor zero(1, 1, {.device = device});
  target = none ? zero : ops::index_select(target, *selected);
  if (none || weight) weight = none ? zero : ops::index_select(*weight, *selected);
  return given;
}

void check_token_rows(const CrossEntropy& loss, const TokenRows& rows) {
  const bool classes = check_shapes(rows.prediction, rows.target);
  check_class_weights(loss, rows.prediction);
  check_shape("CrossEntropy", rows.prediction.rows(), rows.prediction.cols());
  classes ? check_classes(rows.target.data(), rows.prediction.cols(), ignored_class(loss))
          : check_probabilities(rows.target);
}

// The gradient is (softmax(p)·Σt - t)/B: exact also where a row's sum is not quite 1.
Tensor CrossEntropy::forward(const Tensor& prediction, const Tensor& target) const {
  if (!are_matrices(prediction, target)) return value_by_rows(*this, prediction, target);
  const bool has_probabilities = target.shape() == prediction.shape();
  check_target("CrossEntropy", prediction, target, has_probabilities);
  if (!is_mean(*this) || is_recorded({&target}))
    return reduced(*this, row_losses(prediction, target));
  if (!plain() || target.rows() != prediction.rows()) {
    return recorded("cross_entropy", evaluate(prediction, target, nullptr), prediction);
  }
  return recorded("cross_entropy", entropy(prediction, target, is_recorded({&prediction})),
                  {prediction});
}

LossResult CrossEntropy::value_and_gradient(const Tensor& prediction, const Tensor& target) const {
  if (!are_matrices(prediction, target)) return result_by_rows(*this, prediction, target);
  if (!is_mean(*this)) return Loss::value_and_gradient(prediction, target);
  return evaluate(prediction, target, nullptr);
}

LossResult CrossEntropy::weighted(const Tensor& prediction, const Tensor& target,
                                  const Tensor& weight) const {
  if (!are_matrices(prediction, target)) return result_by_rows(*this, prediction, target, weight);
  require_mean("weighted", *this);
  return evaluate(prediction, target, &weight);
}

LossResult CrossEntropy::evaluate(const Tensor& prediction, const Tensor& target,
                                  const Tensor* weight) const {
  const NoGrad guard;
  if (const auto gpu =
          detail::gpu_to_follow("CrossEntropy", {prediction.device(), target.device()})) {
    return evaluate(prediction.to(*gpu), target.to(*gpu), weight);
  }
  TokenRows rows{prediction, target, weight != nullptr ? std::optional(*weight) : std::nullopt};
  rows = is_worth_selecting(*this, prediction, target) ? token_rows(*this, std::move(rows))
                                                       : flat_tokens(std::move(rows));
  const bool ignores = ignore_index_ && rows.target.cols() == 1 && !rows.selected;
  LossResult out =
      class_weights_.empty() && smoothing_ == 0.0 && !rows.weight && !ignores
          ? result_of(entropy(rows.prediction, rows.target, true))
          : by_rows(rows.prediction, rows.target, rows.weight ? &*rows.weight : nullptr);
  if (!rows.selected) return out;
  const Tensor zeros(prediction.rows(), prediction.cols(), {.device = prediction.device()});
  return {out.value, ops::index_add(zeros, *rows.selected, out.gradient)};
}

LossResult CrossEntropy::by_rows(const Tensor& prediction, const Tensor& target,
                                 const Tensor* weight) const {
  const bool classes = check_shapes(prediction, target);
  check_class_weights(*this, prediction);
  std::optional<Tensor> weights;
  if (weight != nullptr) weights = weight_beside("CrossEntropy", prediction, *weight);
  check_shape("CrossEntropy", prediction.rows(), prediction.cols());

  const float ignored = ignored_class(*this);
  LossResult out = result_of(
      ops::weighted_entropy(prediction, target, weights, class_weights_, smoothing_, ignored));

  // A bad target or weight makes the value NaN, and is looked for only then.
  detail::check_if_non_finite(
      out.value, [goal = target.detach(), weights, classes, ignored, cols = prediction.cols()] {
        classes ? check_classes(goal.data(), cols, ignored) : check_probabilities(goal);
        if (weights) check_weight_values("CrossEntropy", *weights);
      });
  return out;
}

std::string CrossEntropy::repr() const {
  if (plain()) return text("CrossEntropy(", reduction_argument(*this), ")");
  std::string weights;
  for (const double w : class_weights_) weights += text(weights.empty() ? "" : ", ", w);
  return text("CrossEntropy([", weights, "], ", smoothing_,
              ignore_index_ ? text(", ignore_index=", *ignore_index_) : "",
              is_mean(*this) ? "" : ", ", reduction_argument(*this), ")");
}

FunctionLoss::FunctionLoss(Function function, Weighted weighted, std::string name)
    : function_(std::move(function)), weighted_(std::move(weighted)), name_(std::move(name)) {
  require(function_ != nullptr || weighted_ != nullptr, Errc::invalid_value, "FunctionLoss",
          "function is required");
}

Tensor FunctionLoss::forward(const Tensor& prediction, const Tensor& target) const {
  if (function_ != nullptr) return checked(function_(prediction, target));
  return checked(weighted_(
      prediction, target,
      Tensor::ones(detail::sample_count(prediction), 1, {.device = prediction.device()})));
}

LossResult FunctionLoss::weighted(const Tensor& prediction, const Tensor& target,
                                  const Tensor& weight) const {
  require(weighted_ != nullptr, Errc::unsupported, "loss",
          "the batches have weights, so the loss function must take (prediction, target, weight)");
  const auto with_weight = [this, &weight](const Tensor& p, const Tensor& t) {
    return weighted_(p, t, weight);
  };
  return FunctionLoss(with_weight).value_and_gradient(prediction, target);
}

std::string FunctionLoss::repr() const { return name_.empty() ? "FunctionLoss()" : name_; }

}  // namespace spiraltorch::nn
