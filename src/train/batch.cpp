#include "train/batch.hpp"

#include <utility>

#include "base/type.hpp"
#include "nn/loss_rows.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/samples.hpp"
#include "tensor/lending.hpp"
#include "train/table_loss.hpp"

namespace spiraltorch::train {
namespace {

std::optional<float> ignored_class_of(const nn::Loss& loss, const Batch& batch) {
  const auto* entropy = find_type<const nn::CrossEntropy>(&loss);
  if (entropy == nullptr || !entropy->ignore_index() || batch.target.cols() != 1) return {};
  return static_cast<float>(*entropy->ignore_index());
}

}  // namespace

Tensor brought_to(const Tensor& x, DeviceId device) {
  return x.device() == device ? x.detach() : x.detach().to(device);
}

Tensor lent_to(const Tensor& x, DeviceId device) {
  return x.device() == device ? detail::lent(x) : brought_to(x, device);
}

Batch beside(const Tensor& output, const Tensor& input, const Batch& batch) {
  Batch out{input, detail::as_samples(lent_to(batch.target, output.device())), {}, batch.lengths};
  if (batch.weight) out.weight = detail::as_samples(lent_to(*batch.weight, output.device()));
  return out;
}

Tensor unsqueezed(Tensor output, const Batch& batch) {
  const bool is_one_row =
      detail::sample_count(batch.input) == 1 && detail::sample_count(batch.target) == 1;
  output = detail::as_samples(std::move(output));
  if (!is_one_row || output.rows() < 2 || !detail::is_flat_column(output)) return output;
  return detail::as_rows(std::move(output));
}

std::int64_t samples_in(const Batch& batch) {
  const std::int64_t targets = detail::sample_count(batch.target);
  const bool is_pooled = batch.lengths && batch.lengths->count() == targets;
  return is_pooled ? targets : detail::sample_count(batch.input);
}

FoldedTargets::FoldedTargets(const Batch& given, const nn::Loss& loss)
    : batch_(given), loss_(loss) {
  batch_.target = detail::as_samples(given.target);
  const Sizes sizes = given.target.sizes();
  if (sizes.ndim() <= 2) return;
  batch_.target = detail::folded(given.target.detach());
  if (given.weight)
    batch_.weight = nn::weights_of_rows(*given.weight, sizes[0], batch_.target.rows());
  if (exact_type<nn::FunctionLoss>(loss) == nullptr) return;
  unfolding_.emplace(
      [&loss, of_any = sizes.replaced(0, 1, {-1})](const Tensor& prediction, const Tensor& target) {
        return loss(prediction.reshape(of_any), target.reshape(of_any));
      });
}

std::optional<DeviceId> device_of(const nn::Module& module) {
  const auto named = module.named_parameters();
  if (named.empty()) return {};
  return named.front().second.device();
}

void select_tokens(const nn::Loss& loss, Tensor& output, Batch& batch, bool keeps_ignored) {
  const auto* entropy = find_type<const nn::CrossEntropy>(&loss);
  if (entropy == nullptr) return;
  const nn::TokenRows all = nn::folded_operands(
      "CrossEntropy", {output, batch.target, batch.weight}, nn::TargetForm::classes);
  const nn::TokenRows rows = keeps_ignored ? nn::flat_tokens(all) : nn::token_rows(*entropy, all);
  output = rows.prediction;
  batch.target = rows.target;
  batch.weight = rows.weight;
}

double mass_of(const nn::Loss& loss, const Batch& batch) {
  const bool by_targets = find_type<const nn::CrossEntropy>(&loss) != nullptr;
  if (!batch.weight)
    return static_cast<double>(by_targets ? batch.target.rows() : samples_in(batch));
  double sum = 0.0;
  for (const float weight : batch.weight->data()) sum += static_cast<double>(weight);
  return sum;
}

std::span<const double> class_weights_of(const nn::Loss& loss, const Batch& batch) {
  if (const auto* table = find_type<const TableLoss>(&loss)) return table->class_weights();
  const auto* entropy = find_type<const nn::CrossEntropy>(&loss);
  if (entropy == nullptr || batch.target.cols() != 1) return {};
  return entropy->class_weights();
}

double divisor_of(const nn::Loss& loss, const Batch& batch) {
  const std::span<const double> of_classes = class_weights_of(loss, batch);
  if (of_classes.empty()) return mass_of(loss, batch);
  const std::vector<float> classes = batch.target.data();
  const auto weights = batch.weight ? batch.weight->data() : std::vector(classes.size(), 1.0F);
  double sum = 0;
  for (std::size_t i = 0; i < classes.size(); ++i)
    sum += weights[i] * of_classes[static_cast<std::size_t>(classes[i])];
  return sum;
}

RequestedDivisor::RequestedDivisor(const nn::Loss& loss, const Batch& batch,
                                   detail::Readout& readout)
    : loss_(loss), batch_(batch) {
  const auto request = [&](const Tensor& x) {
    return readout.add_copy(x.buffer(), static_cast<std::size_t>(x.size()) * sizeof(float));
  };
  if (!class_weights_of(loss, batch).empty() || ignored_class_of(loss, batch)) {
    target_ = request(batch.target);
  }
  if (batch.weight) weight_ = request(*batch.weight);
}

double RequestedDivisor::result(const detail::Readout& readout) const {
  const auto on_host = [&](std::size_t number, const Tensor& x) {
    Tensor out = Tensor::empty(x.rows(), x.cols(), DeviceId{});
    const auto bytes = readout.copy(number);
    if (!bytes.empty()) upload(*out.buffer(), 0, bytes.data(), bytes.size());
    return out;
  };
  Batch batch = batch_;
  if (target_) batch.target = on_host(*target_, batch_.target);
  if (weight_) batch.weight = on_host(*weight_, *batch_.weight);
  if (const auto ignored = ignored_class_of(loss_, batch)) {
    std::vector<float> classes = batch.target.data();
    auto weights = batch.weight ? batch.weight->data() : std::vector(classes.size(), 1.0F);
    for (std::size_t i = 0; i < classes.size(); ++i) {
      if (classes[i] == *ignored) classes[i] = weights[i] = 0.0F;
    }
    const TensorOptions on_cpu{.device = DeviceId{}};
    batch.target = Tensor(std::ssize(classes), 1, std::span<const float>(classes), on_cpu);
    batch.weight = Tensor(std::ssize(classes), 1, std::span<const float>(weights), on_cpu);
  }
  return divisor_of(loss_, batch);
}

std::string bad_row(const Batch& batch, std::string_view name) {
  const auto row = [](const Tensor& x, std::string_view what) {
    const std::int64_t bad = ops::first_non_finite(x);
    return bad < 0 ? std::string()
                   : text("row ", bad / detail::sample_rows(x).cols(), " of the ", what);
  };
  const std::string input = row(batch.input, name);
  return input.empty() ? row(batch.target, "target") : input;
}

}  // namespace spiraltorch::train
