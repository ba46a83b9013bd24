#include "nn/running_statistics.hpp"

#include <algorithm>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::nn {

StatisticsUpdate::StatisticsUpdate(const Module& layer, const Tensor& mean, const Tensor& variance,
                                   double momentum) {
  const NoGrad guard;
  const StateDict buffers = layer.named_buffers();
  const auto found = std::ranges::find(buffers, kBatchCount, &StateDict::value_type::first);
  require(found != buffers.end(), Errc::out_of_range, "forward",
          "the buffers of the running statistics were removed: restore them with register_buffer");
  Tensor count = found->second;

  // Only a finite number differs from itself by 0.
  const Tensor total = (mean + variance).sum().to(count.device());
  is_finite_ = total - total <= 0.0;

  const Tensor next = count + 1.0;
  share_ = ops::clamp(1.0 / next, momentum, momentum > 0 ? 1.0 : 0.0);
  assign(count, next);
}

void StatisticsUpdate::assign(Tensor running, const Tensor& next) const {
  const NoGrad guard;
  running.copy_(ops::where(is_finite_, next, running));
}

void StatisticsUpdate::move(const Tensor& running, const Tensor& of_batch) const {
  const NoGrad guard;
  assign(running, running * (1.0 - share_) + of_batch.to(running.device()) * share_);
}

bool is_batch_count(std::string_view name) {
  return name.substr(name.rfind('.') + 1) == kBatchCount;
}

Tensor count_of_old_statistics() {
  constexpr double kLargestCount = 1 << 24;  // float32 counts no further
  return Tensor::full(1, 1, kLargestCount);
}

}  // namespace spiraltorch::nn
