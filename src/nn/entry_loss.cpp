#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>
#include <string>

#include "nn/loss_parts.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/tensor/autograd.hpp"

// Losses that are a mean over entries and have no kernel of their own.
namespace spiraltorch::nn {
namespace {

// Without weights, one pass over all entries is enough.
template <class Entry>
LossResult entry_mean(std::string_view op, const Tensor& prediction, const Tensor& target,
                      const Tensor* weight, const Entry& entry) {
  if (weight != nullptr || prediction.size() == 0) {
    return mean_of_entries(op, prediction, target, weight, entry);
  }
  check_same_shape(op, "target", target.shape(), prediction.shape());
  check_same_device(op, {&prediction, &target});
  const auto p = prediction.host();
  const auto t = target.host();
  const Tensor gradient = Tensor::empty(prediction.rows(), prediction.cols());
  auto* slopes = static_cast<float*>(host_view(*gradient.buffer()));
  const std::int64_t n = prediction.size();
  const double share = 1.0 / static_cast<double>(n);
  std::array<double, 256> sums{};  // many, so that the inner loop is vectorised
  for (std::int64_t first = 0; first < n; first += std::ssize(sums)) {
    for (std::int64_t i = first; i < std::min(n, first + std::ssize(sums)); ++i) {
      const EntryValue value = entry(p.get()[i], t.get()[i]);
      sums.data()[i - first] += value.loss;
      slopes[i] = static_cast<float>(value.slope * share);
    }
  }
  const double sum = std::accumulate(sums.begin(), sums.end(), 0.0);
  const DeviceId device = prediction.device();
  return {Tensor::full(1, 1, sum / static_cast<double>(n), {.device = device}),
          gradient.to(device)};
}

// The per-entry formulas avoid branches, which would be mispredicted.
LossResult absolute(const Tensor& prediction, const Tensor& target, const Tensor* weight) {
  return entry_mean("MeanAbsoluteError", prediction, target, weight, [](double p, double t) {
    const double d = p - t;
    return EntryValue{std::abs(d), d == 0 ? 0.0 : std::copysign(1.0, d)};
  });
}

LossResult huber(const Tensor& prediction, const Tensor& target, const Tensor* weight,
                 double delta) {
  return entry_mean("Huber", prediction, target, weight, [delta](double p, double t) {
    const double d = p - t;
    const double slope = std::min(std::max(d, -delta), delta);
    return EntryValue{slope * (d - slope / 2), slope};
  });
}

void check_binary(const Tensor& prediction, const Tensor& target) {
  check_same_shape("BinaryCrossEntropy", "target", target.shape(), prediction.shape());
  check_unit_labels("BinaryCrossEntropy", target);
  check_logits("BinaryCrossEntropy", prediction, AppliedFunction::sigmoid);
}

}  // namespace

Tensor MeanAbsoluteError::forward(const Tensor& prediction, const Tensor& target) const {
  check_target("MeanAbsoluteError", prediction, target, false);
  return recorded("absolute_error", absolute(prediction, target, nullptr), prediction);
}
LossResult MeanAbsoluteError::value_and_gradient(const Tensor& prediction,
                                                 const Tensor& target) const {
  return absolute(prediction, target, nullptr);
}
LossResult MeanAbsoluteError::weighted(const Tensor& prediction, const Tensor& target,
                                       const Tensor& weight) const {
  return absolute(prediction, target, &weight);
}

Huber::Huber(double delta) : delta_(delta) {
  if (delta > 0 && std::isfinite(delta)) return;
  fail(Errc::invalid_value, "Huber", text("delta: got ", delta, ", expected a finite number > 0"));
}
Tensor Huber::forward(const Tensor& prediction, const Tensor& target) const {
  check_target("Huber", prediction, target, false);
  return recorded("huber", huber(prediction, target, nullptr, delta_), prediction);
}
LossResult Huber::value_and_gradient(const Tensor& prediction, const Tensor& target) const {
  return huber(prediction, target, nullptr, delta_);
}
LossResult Huber::weighted(const Tensor& prediction, const Tensor& target,
                           const Tensor& weight) const {
  return huber(prediction, target, &weight, delta_);
}
std::string Huber::repr() const { return text("Huber(", delta_, ")"); }

Tensor BinaryCrossEntropy::forward(const Tensor& prediction, const Tensor& target) const {
  check_target("BinaryCrossEntropy", prediction, target, false);
  check_binary(prediction, target);
  return recorded("logistic_loss",
                  ops::logistic_loss(prediction, target, {}, is_recorded({&prediction})),
                  {prediction});
}
LossResult BinaryCrossEntropy::value_and_gradient(const Tensor& prediction,
                                                  const Tensor& target) const {
  check_same_device("BinaryCrossEntropy", {&prediction, &target});
  check_binary(prediction, target);
  return result_of(ops::logistic_loss(prediction, target, {}, true));
}
LossResult BinaryCrossEntropy::weighted(const Tensor& prediction, const Tensor& target,
                                        const Tensor& weight) const {
  check_binary(prediction, target);
  return weighted_logistic("BinaryCrossEntropy", prediction, target, weight, {});
}

}  // namespace spiraltorch::nn
