#include "nn/loss_parts.hpp"

#include <algorithm>
#include <cmath>
#include <memory>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/recording.hpp"

namespace spiraltorch::nn {
namespace {

std::span<const float> row_of(const std::shared_ptr<const float>& data, const Tensor& x,
                              std::int64_t row) {
  const auto cols = static_cast<std::size_t>(x.cols());
  return {data.get() + static_cast<std::size_t>(row) * cols, cols};
}

}  // namespace

void check_weight(std::string_view op, const Tensor& prediction, const Tensor& weight) {
  check_same_shape(op, "weight", weight.shape(), {prediction.rows(), 1});
  const auto values = weight.host();
  for (std::int64_t i = 0; i < weight.rows(); ++i) {
    const float value = values.get()[i];
    if (value >= 0 && std::isfinite(value)) continue;
    fail(Errc::invalid_value, op,
         text("weight, row ", i, ": got ", value, ", expected a finite number >= 0"));
  }
}

LossResult mean_of_rows(std::string_view op, const Tensor& prediction, const Tensor& target,
                        const Tensor* weight, const RowLoss& row) {
  const NoGrad guard;
  check_same_device(op, {&prediction, &target});
  if (weight != nullptr) check_weight(op, prediction, *weight);
  const auto predictions = prediction.host();
  const auto targets = target.host();
  const auto weights = weight == nullptr ? nullptr : weight->host();
  const auto cols = static_cast<std::size_t>(prediction.cols());
  std::vector<double> gradient(static_cast<std::size_t>(prediction.size()));
  double loss = 0.0;
  double mass = 0.0;
  for (std::int64_t i = 0; i < prediction.rows(); ++i) {
    const double w = weights == nullptr ? 1.0 : double{weights.get()[i]};
    const std::span out = std::span(gradient).subspan(static_cast<std::size_t>(i) * cols, cols);
    if (w == 0.0) continue;  // skip the row, whatever values it holds
    const RowValue value = row(row_of(predictions, prediction, i), row_of(targets, target, i), out);
    if (w != 1.0) std::for_each(out.begin(), out.end(), [w](double& g) { g *= w; });
    loss += w * value.loss;
    mass += w * value.mass;
  }
  if (mass == 0.0) {
    loss = 0.0;
    std::fill(gradient.begin(), gradient.end(), 0.0);
    mass = 1.0;
  }
  if (mass != 1.0) {
    for (double& g : gradient) g /= mass;
  }
  const double value = loss / mass;
  const TensorOptions options{.requires_grad = false, .device = prediction.device()};
  return {Tensor(1, 1, std::span(&value, 1), options),
          Tensor(prediction.rows(), prediction.cols(), std::span<const double>(gradient), options)};
}

LossResult weighted_logistic(std::string_view op, const Tensor& prediction, const Tensor& target,
                             const Tensor& weight, const ops::LogisticOptions& options) {
  return mean_of_entries(op, prediction, target, &weight, [&options](double p, double t) {
    const double z = options.slope * p + options.shift;
    const double label = std::clamp(t, options.low, options.high);
    const double small = std::exp(-std::abs(z));
    const double softplus = std::max(z, 0.0) + std::log1p(small);
    const double share = (z >= 0 ? 1.0 : small) / (1.0 + small);
    return EntryValue{softplus - label * z, options.slope * (share - label)};
  });
}

LossResult weighted_mean(std::string_view op, const Tensor& prediction, const Tensor& weight,
                         const std::function<Tensor(const Tensor&)>& row_losses) {
  check_weight(op, prediction, weight);
  double sum = 0.0;
  for (const float w : weight.data()) sum += w;
  const Tensor shares = weight.detach().to(prediction.device()).scale(sum == 0.0 ? 0.0 : 1.0 / sum);

  const Recording recording;
  Tensor leaf = prediction.detach();
  leaf.requires_grad_();
  const Tensor value = (row_losses(leaf) * shares).sum();
  value.backward();
  return {value.detach(), *leaf.grad()};
}

void check_logits(std::string_view op, const Tensor& prediction, AppliedFunction function) {
  const detail::Content content = detail::mark_of(prediction).content;
  const bool is_sigmoid = function == AppliedFunction::sigmoid;
  const bool is_logarithm = content == detail::Content::log_probabilities;
  if (content == detail::Content::probabilities || (is_logarithm && is_sigmoid)) {
    warn_model(text('[', op, "] it takes logits and applies ", is_sigmoid ? "sigmoid" : "softmax",
                    " itself, but got ", is_logarithm ? "log-" : "",
                    "probabilities: leave out the model's last sigmoid or softmax"));
  }
}

void check_unit_labels(std::string_view op, const Tensor& target) {
  const Tensor given = target.detach();
  if (given.size() == 0 || (given.min().item() >= 0 && given.max().item() <= 1)) return;
  const auto labels = target.host();
  for (std::int64_t i = 0; i < target.size(); ++i) {
    const float label = labels.get()[i];
    if (label >= 0 && label <= 1) continue;
    fail(Errc::invalid_value, op,
         text("target, row ", i / target.cols(), ": got ", label, ", expected labels in [0, 1]"));
  }
}

}  // namespace spiraltorch::nn
