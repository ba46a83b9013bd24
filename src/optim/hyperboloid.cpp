#include "optim/hyperboloid.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "geometry/layers.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "tensor/listed_rows.hpp"

namespace spiraltorch::optim {
namespace {

// Returns the origin as a row of zeros, which is valid because operations recompute the time
// coordinate.
Tensor origin_beside(const Tensor& x) { return {1, x.cols(), {.device = x.device()}}; }

// Flushes denormal moments of idle rows to 0, because denormals are slow on some processors.
Tensor without_denormals(const Tensor& x) {
  constexpr double kLeast = std::numeric_limits<float>::min();
  return x - x.clamp(-kLeast, kLeast);
}

// Updates the moments in state[1…] by the Riemannian gradient h, and returns the step's direction.
Tensor update_moments(const Lorentz& hyperboloid, const OptimStepCall& rule, const Tensor& h,
                      std::vector<Tensor>& state) {
  if (state.size() == 1) return h;
  Tensor& first = state[1];
  if (!rule.adam) {
    first = without_denormals(rule.beta1 * first + h);
    return rule.nesterov ? h + rule.beta1 * first : first;
  }

  const Tensor length = vectors_at_origin(hyperboloid, state[0], h).norm(Axis::cols);
  first = without_denormals(rule.beta1 * first + (1.0 - rule.beta1) * h);
  state[2] = without_denormals(rule.beta2 * state[2] + (1.0 - rule.beta2) * length * length);
  if (state.size() > 3) state[3] = ops::maximum(state[3], state[2]);  // AMSGrad
  const Tensor divisor = (state.back() / rule.correction2).sqrt() + rule.narrow_eps();
  return first / (rule.correction1 * divisor);
}

std::vector<Tensor> stepped_state(const Lorentz& hyperboloid, const OptimStepCall& rule,
                                  const Tensor& gradient, std::vector<Tensor> state) {
  Tensor x = state[0];
  Tensor h = hyperboloid.egrad2rgrad(x, gradient);
  if (rule.decay != 0.0 && !rule.decoupled)
    h = h - rule.decay * hyperboloid.logmap(x, origin_beside(x));
  Tensor direction = update_moments(hyperboloid, rule, h, state);

  // AdamW first moves the point towards the origin, and transports its tangent vectors with it.
  if (rule.decay != 0.0 && rule.decoupled) {
    const Tensor nearer = geometry::expmap0_of_tangents(
        hyperboloid, hyperboloid.logmap0(x) * (1.0 - rule.rate * rule.decay));
    direction = hyperboloid.parallel_transport(x, nearer, direction);
    state[1] = hyperboloid.parallel_transport(x, nearer, state[1]);
    x = nearer;
  }

  state[0] = hyperboloid.expmap(x, direction * -rule.rate);
  if (state.size() > 1) state[1] = hyperboloid.parallel_transport(x, state[0], state[1]);
  return state;
}

}  // namespace

Tensor vectors_at_origin(const Lorentz& hyperboloid, const Tensor& x, const Tensor& v) {
  return hyperboloid.parallel_transport(x, origin_beside(x), v);
}

HyperboloidStep::HyperboloidStep(const Lorentz& hyperboloid, const OptimStepCall& rule,
                                 Tensor gradient, std::optional<IndexTensor> rows,
                                 std::vector<Tensor> state)
    : rows_(std::move(rows)), state_(std::move(state)) {
  // A lazy rule skips the rows whose gradient is zero. The CPU leaves them out. A GPU computes them
  // and drops the results, since the host would have to wait for their number.
  std::optional<Mask> moving;
  if (rule.lazy) moving = gradient.abs().max(Axis::cols) > 0.0;
  if (moving && gradient.device().is_cpu()) {
    const IndexTensor positions = std::exchange(moving, std::nullopt)->positions();
    if (positions.size() == 0) return;
    std::vector<std::int64_t> listed = positions.data();
    if (rows_) {
      const std::vector<std::int64_t> given = rows_->data();
      for (std::int64_t& row : listed) row = given[static_cast<std::size_t>(row)];
    }
    rows_ = IndexTensor::from_values(1, positions.size(), listed, ElementType::i64, {});
    gradient = ops::index_select(gradient, positions);
  }

  std::vector<Tensor> before;
  before.reserve(state_.size());
  for (const Tensor& x : state_) {
    before.push_back(rows_ ? detail::listed_rows(x, *rows_) : detail::folded(x));
  }
  after_ = stepped_state(hyperboloid, rule, gradient, before);
  for (std::size_t i = 0; moving && i < after_.size(); ++i) {
    after_[i] = ops::where(*moving, after_[i], before[i]);
  }
}

bool HyperboloidStep::is_finite() const {
  return std::ranges::all_of(after_, [](const Tensor& x) { return ops::first_non_finite(x) < 0; });
}

void HyperboloidStep::apply() {
  for (std::size_t i = 0; i < after_.size(); ++i) {
    if (!rows_) {
      state_[i].copy_(after_[i]);
      continue;
    }
    detail::put_rows(*rows_, after_[i], state_[i]);
  }
}

}  // namespace spiraltorch::optim
