#include "train/default_step/prediction_source.hpp"

#include <cstdint>
#include <numeric>
#include <string_view>
#include <vector>

#include "base/non_copyable.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "spiraltorch/tensor/recording.hpp"
#include "tensor/last_operation.hpp"

namespace spiraltorch::train {
namespace {

constexpr std::string_view kOperation = "layer";

// While one lives, this thread's backward passes end at the first layer that they reach.
struct Trace : NonCopyable {
  Trace() { active = this; }
  ~Trace() { active = nullptr; }

  static inline thread_local Trace* active = nullptr;
  std::uintptr_t weight = 0;
  Tensor gradient;
};

// Returns the values at the places in the layer's result from which the prediction has its
// elements, or an undefined tensor if it has them from elsewhere.
Tensor sent_back(const Tensor& values, const Tensor& prediction, const nn::Parameter& weight) {
  if (detail::last_operation(prediction) != kOperation) return {};
  Trace trace;
  (void)gradient_by(weight, prediction, values);
  return trace.weight == weight.identity() ? trace.gradient : Tensor();
}

}  // namespace

Tensor traceable(const Tensor& result, const nn::Parameter& weight) {
  const auto backward = [identity = weight.identity()](const BackwardContext& c) {
    if (Trace::active == nullptr) return std::vector<std::optional<Tensor>>{c.gradient};
    Trace::active->weight = identity;
    Trace::active->gradient = c.gradient;
    return std::vector<std::optional<Tensor>>(1);
  };
  return detail::marked(record(result.detach(), kOperation, {result}, {}, backward),
                        detail::mark_of(result));
}

bool comes_from(const Tensor& prediction, const nn::Parameter& weight) {
  return sent_back(prediction, prediction, weight).defined();
}

// Each element sends back the number of the output whose turn it is. An unused place gets 0.
bool has_outputs_in_turn(const Tensor& prediction, const nn::Parameter& weight) {
  const std::int64_t outputs = weight.cols();
  if (prediction.size() % outputs != 0) return false;
  std::vector<float> numbers(static_cast<std::size_t>(outputs));
  std::iota(numbers.begin(), numbers.end(), 1.0F);
  const TensorOptions options{.device = prediction.device()};
  const Tensor turn(1, outputs, std::span<const float>(numbers), options);

  const Tensor sent = Tensor(prediction.size() / outputs, outputs, options) + turn;
  const Tensor arrived = sent_back(detail::viewed(sent, prediction.shape()), prediction, weight)
                             .reshape(-1, outputs)
                             .to(prediction.device());
  return (arrived * (arrived - turn)).squared_l2_norm() == 0;
}

}  // namespace spiraltorch::train
