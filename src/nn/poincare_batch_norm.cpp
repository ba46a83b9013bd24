#include "spiraltorch/nn/poincare_batch_norm.hpp"

#include <algorithm>
#include <utility>

#include "nn/init.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/zspace/differential_trace.hpp"

namespace spiraltorch::nn {
namespace {

constexpr std::string_view kBatchNorm = "PoincareBatchNorm";

std::int64_t checked_dim(std::int64_t dim, const PoincareBatchNormOptions& options) {
  check_size(kBatchNorm, "dim", dim);
  check_positive(kBatchNorm, "eps", options.eps);
  if (!(options.momentum >= 0 && options.momentum <= 1)) {
    fail(Errc::invalid_value, kBatchNorm,
         text("momentum: got ", options.momentum, ", expected a number in [0, 1]"));
  }
  return dim;
}

}  // namespace

PoincareBatchNorm::PoincareBatchNorm(std::int64_t dim, double curvature, std::string name,
                                     PoincareBatchNormOptions options)
    : ball_(curvature, options.rim),
      name_(std::move(name)),
      options_(options),
      weight_(Tensor::ones(1, 1)),
      bias_(Tensor(1, checked_dim(dim, options)), ball_) {
  register_parameter(name_ + "::weight", weight_);
  register_parameter(name_ + "::bias", bias_);
  register_buffer("running_mean", Tensor(1, dim));
  register_buffer("running_variance", Tensor::ones(1, 1));
}

// The one registered now: a copied or unpickled layer has others than it was made with.
Tensor PoincareBatchNorm::buffer(std::string_view name) const {
  const StateDict buffers = named_buffers();
  const auto found = std::ranges::find(buffers, name, &StateDict::value_type::first);
  require(found != buffers.end(), Errc::out_of_range, kBatchNorm,
          "the buffers of the running statistics were removed: restore them with register_buffer");
  return found->second;
}

void PoincareBatchNorm::follow(const Tensor& mean, const Tensor& variance) const {
  const NoGrad guard;
  Tensor at = running_mean();
  at.copy_(ball_.geodesic(at, mean, options_.momentum));
  Tensor spread = running_variance();
  spread.copy_(ops::add(ops::scale(spread, 1.0 - options_.momentum),
                        ops::scale(variance, options_.momentum)));
}

Tensor PoincareBatchNorm::forward(const Tensor& input) {
  check_columns(kBatchNorm, input, bias_.cols());
  check_same_device(kBatchNorm, {&input, &bias_});
  if (training() && input.rows() < 2) {
    fail(Errc::invalid_value, kBatchNorm,
         text("input: got a batch of ", input.rows(),
              ", expected at least 2 rows in training: leave out a smaller last batch (drop_last), "
              "or call eval()"));
  }
  const Tensor mean = training() ? ball_.frechet_mean(input) : running_mean();
  const Tensor variance =
      training() ? ops::mean(ball_.dist(mean, input, true)) : running_variance();
  if (training() && !is_tracing()) follow(mean, variance);
  const Tensor eps =
      Tensor::full(1, 1, options_.eps, {.requires_grad = false, .device = input.device()});
  const Tensor factor = ops::div(weight_, ops::sqrt(ops::add(variance, eps)));
  const Tensor vectors = ball_.parallel_transport(mean, bias_, ball_.logmap(mean, input));
  return ball_.expmap(bias_, ops::mul(vectors, factor));
}

std::string PoincareBatchNorm::repr() const {
  const PoincareBatchNormOptions usual;
  return text("PoincareBatchNorm(", bias_.cols(), ", ", curvature(), ", name='", name_, "'",
              options_.eps == usual.eps ? "" : text(", eps=", options_.eps),
              options_.momentum == usual.momentum ? "" : text(", momentum=", options_.momentum),
              shown_rim(ball_), ")");
}

}  // namespace spiraltorch::nn
