#include "spiraltorch/nn/parameter.hpp"

#include <algorithm>
#include <utility>

#include "base/checks.hpp"
#include "nn/parameter_history.hpp"
#include "ops/launch.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "tensor/leaf_gradients.hpp"
#include "zspace/tape_rows.hpp"

namespace spiraltorch::nn {
namespace {

// What a parameter has beside a tensor.
class State final : public detail::GradientSink {
 public:
  explicit State(const Manifold& on) : manifold(on) {}

  [[nodiscard]] bool takes() const override { return tape != nullptr; }

  [[nodiscard]] Check begin() const override {
    using detail::TapeRows;
    return [target = tape, before = TapeRows::held(*tape)](const auto& contribution) {
      detail::TapeGradient next = before;
      next.path = before.is_blank ? GradientPath{} : before.path;
      next.path.merge(contribution.path);
      if (contribution.dense) {
        next = TapeRows::guarded_sum(*target, next, *contribution.dense);
      }
      if (!contribution.rows.empty()) {
        next = TapeRows::sum(*target, next, contribution.rows);
      }
      return [target, next = std::move(next)] { TapeRows::hold(*target, next); };
    };
  }

  [[nodiscard]] Tensor gradient() const override { return detail::TapeRows::dense(*tape); }

  [[nodiscard]] std::shared_ptr<const detail::RowGradient> rows() const override {
    return detail::TapeRows::of(*tape);
  }

  void assign_rows(const detail::RowGradient& gradient) override {
    detail::TapeRows::replace(*tape, gradient);
  }

  void assign(const std::optional<Tensor>& gradient) override {
    if (gradient) {
      tape->replace_buffer(*gradient);
    } else {
      tape->reset();
    }
  }

  Manifold manifold;
  std::shared_ptr<Hypergrad> tape;
  std::int64_t steps = 0;              // taken so far; a tape counts them while there is one
  std::uint64_t changes_at_count = 0;  // the storage's changes when the count was last set
  std::optional<std::uint64_t> stores_when_used;  // by the last step of an optimiser
};

// Only parameters have a sink, and theirs is a State.
State& state_of(const Tensor& x) { return static_cast<State&>(*x.impl()->sink); }

Tensor own_copy(const Tensor& tensor, const Manifold& manifold) {
  if (ops::is_placeholder(tensor)) return ops::placeholder(tensor.shape(), tensor.device());
  const NoGrad guard;
  detail::warn_of_other_manifold("Parameter", tensor, manifold);
  if (const auto* hyperboloid = std::get_if<Lorentz>(&manifold))
    return hyperboloid->project(tensor);
  const auto* ball = std::get_if<PoincareBall>(&manifold);
  return ball == nullptr ? tensor.clone() : ball->project(tensor);
}

}  // namespace

Parameter::Parameter(const Tensor& tensor, const Manifold& manifold, bool requires_grad)
    : Tensor(detail::in_space(own_copy(tensor, manifold), detail::record_of(manifold))) {
  impl()->sink = std::make_shared<State>(manifold);
  impl()->storage->is_of_parameter = true;
  requires_grad_(requires_grad);
}

Parameter::Parameter(std::shared_ptr<detail::TensorImpl> impl) noexcept : Tensor(std::move(impl)) {}

std::optional<Parameter> Parameter::of(const Tensor& tensor) {
  if (tensor.impl()->sink == nullptr) return {};
  return Parameter(tensor.impl());
}

const Manifold& Parameter::manifold() const noexcept { return state_of(*this).manifold; }
const std::shared_ptr<Hypergrad>& Parameter::tape() const noexcept { return state_of(*this).tape; }

void Parameter::attach_tape(std::shared_ptr<Hypergrad> tape) {
  require(tape != nullptr, Errc::invalid_value, "attach_tape", "tape is required");
  check_same_shape("attach_tape", "tape", tape->shape(), shape());
  const double own = curvature_of(manifold());
  if (!curvatures_match(tape->curvature(), own)) {
    fail(Errc::curvature_mismatch, "attach_tape",
         text("tape: got curvature ", tape->curvature(), ", expected the parameter's, ", own));
  }
  if (const auto* ball = std::get_if<PoincareBall>(&manifold())) tape->set_ball(*ball);
  if (const auto* hyperboloid = std::get_if<Lorentz>(&manifold()))
    tape->set_hyperboloid(*hyperboloid);
  impl()->grad.reset();
  impl()->row_grad.reset();
  if (tape->step_count() == 0) tape->set_step_count(detail::steps_taken(*this));
  state_of(*this).tape = std::move(tape);
}

void Parameter::detach_tape() {
  if (tape() != nullptr && tape()->step_count() != state_of(*this).steps) {
    state_of(*this).changes_at_count = impl()->storage->changes;
  }
  state_of(*this).steps = detail::steps_taken(*this);
  state_of(*this).tape.reset();
}

void Parameter::move_to(DeviceId device) {
  const NoGrad guard;
  if (this->device() == device) return;
  check_inplace("move_to", *this);
  detail::make_gradient_dense(*this);
  const Tensor moved =
      ops::is_placeholder(*this) ? ops::placeholder(shape(), device) : detach().to(device);
  std::optional<Tensor> gradient;
  if (impl()->grad) gradient = impl()->grad->to(device);
  impl()->storage = moved.impl()->storage;
  impl()->storage->is_of_parameter = true;
  impl()->grad = std::move(gradient);
}

std::string Parameter::repr() const {
  const std::string values = ops::is_placeholder(*this)
                                 ? text("<not loaded, shape ", to_text(shape()), ">")
                                 : Tensor::repr();
  return text("Parameter(", values, ", ", to_text(manifold()), ")");
}

void record_steps(std::span<const Parameter* const> parameters, std::int64_t count) {
  const detail::GradientLock lock;
  for (const Parameter* parameter : parameters) {
    State& state = state_of(*parameter);
    state.stores_when_used = state.stores;
    if (count > 0) {
      const std::int64_t steps = detail::steps_taken(*parameter) + count;
      detail::set_steps_taken(*parameter, std::min(steps, detail::kMostTapeSteps));
    }
  }
}

bool is_gradient_used(const Parameter& parameter) {
  const detail::GradientLock lock;
  return state_of(parameter).stores_when_used == state_of(parameter).stores;
}

std::optional<std::int64_t> known_steps(const Parameter& parameter) {
  // One change in place may be an initialiser's, or the step that an optimiser has just counted.
  const std::int64_t steps = detail::steps_taken(parameter);
  const bool is_known =
      (steps > 0 && parameter.tape() != nullptr) ||
      parameter.impl()->storage->changes <= state_of(parameter).changes_at_count + 1;
  return is_known ? std::optional(steps) : std::nullopt;
}

bool is_untrained(const Module& module) {
  const auto parameters = module.parameters();
  const auto is_initial = [](const Parameter& parameter) { return known_steps(parameter) == 0; };
  return !parameters.empty() && std::ranges::all_of(parameters, is_initial);
}

}  // namespace spiraltorch::nn

namespace spiraltorch::detail {

std::int64_t steps_taken(const nn::Parameter& parameter) {
  const auto& tape = parameter.tape();
  return tape != nullptr ? tape->step_count() : nn::state_of(parameter).steps;
}

void set_steps_taken(const nn::Parameter& parameter, std::int64_t count) {
  nn::state_of(parameter).changes_at_count = parameter.impl()->storage->changes;
  if (const auto& tape = parameter.tape()) return tape->set_step_count(count);
  if (count < 0 || count > kMostTapeSteps)
    check_count("Parameter", "steps", count, 0, kMostTapeSteps);
  nn::state_of(parameter).steps = count;
}

}  // namespace spiraltorch::detail
