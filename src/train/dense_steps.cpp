#include "train/dense_steps.hpp"

#include <algorithm>
#include <set>
#include <utility>
#include <variant>

#include "base/type.hpp"
#include "optim/fused_step_access.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/nn/activation.hpp"
#include "spiraltorch/nn/sequential.hpp"

namespace spiraltorch::train {
namespace {

dense::Activation activation_of(const nn::Module& module) {
  if (find_type<const nn::Relu>(&module) != nullptr) return dense::Activation::relu;
  if (find_type<const nn::Tanh>(&module) != nullptr) return dense::Activation::tanh;
  if (find_type<const nn::Sigmoid>(&module) != nullptr) return dense::Activation::sigmoid;
  return dense::Activation::none;
}

}  // namespace

bool DenseSteps::append(const nn::Module& module) {
  if (const auto* sequence = find_type<const nn::Sequential>(&module)) {
    const auto parts = sequence->layers();
    return std::all_of(parts.begin(), parts.end(), [&](const auto& part) { return append(*part); });
  }
  if (const auto* linear = find_type<const nn::Linear>(&module)) {
    const bool fits =
        layers_.empty() || layers_.back().linear->weight().cols() == linear->weight().rows();
    layers_.push_back({linear, dense::Activation::none});
    return fits;
  }
  if (layers_.empty() || layers_.back().activation != dense::Activation::none) return false;
  layers_.back().activation = activation_of(module);
  return layers_.back().activation != dense::Activation::none;
}

// Whether each parameter is Euclidean, is used once, and has no pending gradient.
bool DenseSteps::has_plain_parameters() const {
  std::set<const Buffer*> seen;
  const auto is_plain = [&](const nn::Parameter& p) {
    return p.device() == device_ && p.requires_grad() && p.tape() == nullptr &&
           std::holds_alternative<Euclidean>(p.manifold()) && !p.is_kept_by_graph() && !p.grad() &&
           seen.insert(p.buffer().get()).second;
  };
  for (const Layer& layer : layers_) {
    const auto& bias = layer.linear->bias();
    if (!is_plain(layer.linear->weight()) || (bias && !is_plain(*bias))) return false;
  }
  return seen.size() == optimizer_->param_groups().front().params.size();
}

std::optional<DenseSteps> DenseSteps::find(const nn::Module& module, const nn::Loss& loss,
                                           optim::Optimizer* optimizer, DeviceId device) {
  if (offer_of<dense::Trainer>(device.type).train == nullptr || optimizer == nullptr ||
      !optim::FusedStepAccess::supports(*optimizer)) {
    return {};
  }
  const auto* entropy = find_type<const nn::CrossEntropy>(&loss);
  DenseSteps steps;
  steps.is_entropy_ = entropy != nullptr && entropy->plain();
  steps.optimizer_ = optimizer;
  steps.device_ = device;
  if (!steps.is_entropy_ && find_type<const nn::MeanSquaredError>(&loss) == nullptr) return {};
  if (!steps.append(module) || !steps.has_plain_parameters()) return {};
  return steps;
}

std::optional<dense::Loss> DenseSteps::loss_for(const Batch& batch) const {
  const auto is_within_reach = [&](const Tensor& x) {
    return x.ndim() == 2 && x.size() > 0 && (x.device() == device_ || x.device() == DeviceId{});
  };
  if (batch.weight || !is_within_reach(batch.input) || !is_within_reach(batch.target) ||
      batch.input.cols() != layers_.front().linear->weight().rows() ||
      batch.input.rows() != batch.target.rows()) {
    return {};
  }
  const std::int64_t outputs = layers_.back().linear->weight().cols();
  if (is_entropy_ && outputs < 2) return {};
  if (is_entropy_ && batch.target.cols() == 1) return dense::Loss::classes;
  if (batch.target.cols() != outputs) return {};
  return is_entropy_ ? dense::Loss::probabilities : dense::Loss::squares;
}

std::optional<dense::Training> DenseSteps::outline_for(const Batch& batch) const {
  const auto loss = loss_for(batch);
  if (!loss) return {};
  dense::Training training{.device = device_, .loss = *loss, .rows = batch.input.rows()};
  for (const auto& [linear, activation] : layers_) {
    training.layers.push_back({linear->weight().rows(), linear->weight().cols(), activation});
  }
  if (!offer_of<dense::Trainer>(device_.type).serves(training)) return {};
  return training;
}

std::vector<dense::Figures> DenseSteps::take(std::span<const Batch> batches,
                                             std::optional<double> clip_norm) const {
  auto outline = outline_for(batches.front());
  if (!outline) return {};
  dense::Training& training = *outline;
  const NoInterrupt whole;
  optim::FusedStepAccess access(*optimizer_);
  training.rule = access.rule();
  training.steps_before = access.steps();
  training.clip_norm = clip_norm;
  for (std::size_t l = 0; l < layers_.size(); ++l) {
    dense::Layer& layer = training.layers[l];
    const auto& bias = layers_[l].linear->bias();
    layer.weight = access.buffers_of(layers_[l].linear->weight());
    if (bias) layer.bias = access.buffers_of(*bias);
    if (layer.weight.empty() || (bias && layer.bias.empty())) return {};
  }
  for (const Batch& batch : batches) {
    if (loss_for(batch) != training.loss || batch.input.rows() != training.rows) break;
    training.batches.push_back({batch.input.buffer().get(), batch.target.buffer().get()});
  }
  std::vector<dense::Figures> taken = offer_of<dense::Trainer>(device_.type).train(training);
  access.record_steps(std::ssize(taken));
  return taken;
}

DrawnBatches::DrawnBatches(NextBatch next, Most most)
    : next_(std::move(next)), most_(std::move(most)) {}

std::int64_t DrawnBatches::protect(Tensor& x) {
  if (!x.defined()) return 0;
  if (x.device() == DeviceId{}) {
    x = x.detach().clone();
  } else {
    guarded_.emplace_back(x.impl()->storage)->kept.fetch_add(1);
  }
  return x.size();
}

void DrawnBatches::draw_more() {
  constexpr std::int64_t kMostNumbers = std::int64_t{1} << 24U;  // 64 MiB
  std::int64_t most = 1;
  for (std::int64_t numbers = 0; !is_over_ && numbers < kMostNumbers;) {
    std::optional<Batch> batch = next_();
    is_over_ = !batch;
    if (is_over_) return;
    Batch& last = batches_.emplace_back(*std::move(batch));
    if (batches_.size() == 1) most = most_(last);
    if (std::ssize(batches_) >= most) return;
    numbers += protect(last.input) + protect(last.target);
    if (last.weight) numbers += protect(*last.weight);
  }
}

std::span<const Batch> DrawnBatches::draw() {
  batches_.clear();
  if (failure_) std::rethrow_exception(failure_);
  try {
    draw_more();
  } catch (...) {
    if (batches_.empty()) throw;
    failure_ = std::current_exception();
  }
  for (const auto& storage : guarded_) storage->kept.fetch_sub(1);
  guarded_.clear();
  return batches_;
}

}  // namespace spiraltorch::train
