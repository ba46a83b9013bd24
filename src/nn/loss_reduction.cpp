#include "nn/loss_reduction.hpp"

#include <cstdint>
#include <limits>
#include <span>
#include <vector>

#include "nn/token_rows.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::nn {

void require_mean(std::string_view op, const Loss& loss) {
  if (is_mean(loss)) return;
  fail(Errc::unsupported, op,
       text("loss: got ", loss.repr(),
            ", expected one that gives the mean. Leave the reduction out, or call the loss in a "
            "loop of your own"));
}

std::string reduction_argument(const Loss& loss) {
  if (is_mean(loss)) return {};
  return loss.reduction() == LossReduction::sum ? "reduction='sum'" : "reduction='none'";
}

Tensor CrossEntropy::row_losses(const Tensor& prediction, const Tensor& target) const {
  const TokenRows rows = flat_tokens({prediction, target});
  check_token_rows(*this, rows);

  // Turn class numbers into probabilities. Those of an ignored row are all 0.
  const TensorOptions there{.device = prediction.device()};
  const std::int64_t count = prediction.cols();
  Tensor shares = rows.target.to(prediction.device());
  Tensor counts = Tensor::ones(prediction.rows(), 1, there);
  if (shares.cols() == 1) {
    const Tensor classes = Tensor::from_fn(1, count, [](auto, auto j) { return j; });
    if (ignore_index_) counts = ops::where(shares != *ignore_index_, counts, counts * 0.0);
    shares = ops::where(ops::equal(shares, classes.to(prediction.device())), counts, counts * 0.0);
  }

  // Smooth and weight them. A class without a share adds nothing, even if its logit is -∞.
  shares = shares * (1 - smoothing_) + counts * (smoothing_ / static_cast<double>(count));
  if (!class_weights_.empty()) {
    shares = shares * Tensor(1, count, std::span<const double>(class_weights_), there);
  }
  // The logits of an ignored row may even be NaN.
  const Tensor zero(1, 1, there);
  const Tensor logits = ops::where(counts > 0.0, prediction, zero);
  const Tensor logs = logits.log_softmax();
  Mask is_counted = shares > 0.0;
  if (is_recorded({&target})) {  // a share of 0 has a gradient too
    is_counted = is_counted | (logs > -std::numeric_limits<double>::infinity());
  }
  const Tensor losses = (shares * -ops::where(is_counted, logs, zero)).sum(Axis::cols);

  // Class numbers give the losses their shape, so that a mask of the targets fits them.
  return target.size() == losses.rows() ? losses.reshape(target.rows(), target.cols()) : losses;
}

}  // namespace spiraltorch::nn
