#include "spiraltorch/nn/parameter.hpp"

#include <algorithm>
#include <utility>

#include "base/checks.hpp"
#include "nn/init.hpp"
#include "nn/parameter_history.hpp"
#include "ops/launch.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "tensor/checksum.hpp"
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
  std::int64_t filter_taps = 0;
  std::shared_ptr<Hypergrad> tape;
  std::shared_ptr<Hypergrad> hidden_tape;  // see `step_tape`
  std::int64_t steps = 0;                  // taken so far; a tape counts them while there is one
  std::uint64_t changes_at_count = 0;      // the storage's changes when the count was last set
  std::optional<std::uint64_t> stores_when_used;  // by the last step of an optimiser

  RowHistory row_history;
  Coordinates coordinates;
  std::uint64_t changes_at_coordinates = 0;       // the storage's changes when they were set
  std::optional<std::uint64_t> initial_checksum;  // of young values on the CPU before any step
};

// Only parameters have a sink, and theirs is a State.
State& state_of(const Tensor& x) { return static_cast<State&>(*x.impl()->sink); }

Tensor own_copy(const Tensor& tensor, const Manifold& manifold) {
  if (ops::is_placeholder(tensor)) return ops::placeholder(tensor.shape(), tensor.device());
  const NoGrad guard;
  detail::check_same_manifold("Parameter", tensor, manifold);
  if (const auto* hyperboloid = std::get_if<Lorentz>(&manifold))
    return hyperboloid->project(tensor);
  const auto* ball = std::get_if<PoincareBall>(&manifold);
  return ball == nullptr ? tensor.clone() : ball->project(tensor);
}

void set_manifold(Hypergrad& tape, const Manifold& manifold) {
  if (const auto* ball = std::get_if<PoincareBall>(&manifold)) tape.set_ball(*ball);
  if (const auto* hyperboloid = std::get_if<Lorentz>(&manifold)) tape.set_hyperboloid(*hyperboloid);
}

}  // namespace

Parameter::Parameter(const Tensor& tensor, const Manifold& manifold, bool requires_grad)
    : Tensor(detail::in_space(own_copy(tensor, manifold), detail::record_of(manifold))) {
  impl()->resize(tensor.sizes());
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
  set_manifold(*tape, manifold());
  impl()->grad.reset();
  impl()->row_grad.reset();
  if (tape->step_count() == 0) tape->set_step_count(detail::steps_taken(*this));
  const detail::GradientLock lock;
  state_of(*this).hidden_tape.reset();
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
  Coordinates coordinates = coordinates_of(*this);
  check_inplace("move_to", *this);
  detail::make_gradient_dense(*this);
  const Tensor moved =
      ops::is_placeholder(*this) ? ops::placeholder(shape(), device) : detach().to(device);
  std::optional<Tensor> gradient;
  if (impl()->grad) gradient = impl()->grad->to(device);
  impl()->storage = moved.impl()->storage;
  impl()->storage->is_of_parameter = true;
  impl()->grad = std::move(gradient);
  set_coordinates(*this, std::move(coordinates));
}

std::string Parameter::repr() const {
  const std::string values = ops::is_placeholder(*this)
                                 ? text("<not loaded, shape ", to_text(shape()), ">")
                                 : Tensor::repr();
  return text("Parameter(", values, ", ", to_text(manifold()), ")");
}

std::shared_ptr<Hypergrad> step_tape(const Parameter& parameter) {
  const detail::GradientLock lock;
  const State& state = state_of(parameter);
  return state.tape != nullptr ? state.tape : state.hidden_tape;
}

Hypergrad& ensure_step_tape(const Parameter& parameter) {
  State& state = state_of(parameter);
  if (state.tape != nullptr) return *state.tape;
  const detail::GradientLock lock;
  if (state.hidden_tape == nullptr) {
    const auto [rows, cols] = parameter.shape();
    const double curvature = curvature_of(state.manifold);
    Hypergrad tape = curvature == 0.0 ? Hypergrad::euclidean(1.0, rows, cols)
                                      : Hypergrad(curvature, 1.0, rows, cols);
    set_manifold(tape, state.manifold);
    tape.set_step_count(state.steps);
    state.hidden_tape = std::make_shared<Hypergrad>(std::move(tape));
  }
  return *state.hidden_tape;
}

// The count of changes includes checks that no write followed, and misses writes through memory
// that NumPy shares. Mistaking trained values for initial ones would ruin them, so there the
// checksum decides.
Coordinates coordinates_of(const Parameter& parameter) {
  const detail::GradientLock lock;
  State& state = state_of(parameter);
  const detail::Storage& storage = *parameter.impl()->storage;
  const bool has_changed = storage.changes != state.changes_at_coordinates;
  if (state.coordinates.is_young && (has_changed || storage.pinned)) {
    state.coordinates.is_young =
        state.initial_checksum ? checksum_of(parameter) == state.initial_checksum : !has_changed;
  }
  return state.coordinates;
}

void set_filter_taps(const Parameter& weight, std::int64_t taps) {
  state_of(weight).filter_taps = taps;
}

void set_coordinates(const Parameter& parameter, Coordinates coordinates) {
  const bool is_initial = coordinates.is_young && detail::steps_taken(parameter) == 0 &&
                          parameter.device().is_cpu() && !ops::is_placeholder(parameter);
  const auto checksum = is_initial ? std::optional(checksum_of(parameter)) : std::nullopt;
  const detail::GradientLock lock;
  State& state = state_of(parameter);
  std::swap(state.coordinates, coordinates);  // the former statistics are freed after unlocking
  state.changes_at_coordinates = parameter.impl()->storage->changes;
  state.initial_checksum = checksum;
}

RowHistory row_history(const Parameter& parameter) {
  const detail::GradientLock lock;
  return state_of(parameter).row_history;
}

void set_row_history(const Parameter& parameter, RowHistory history) {
  const detail::GradientLock lock;
  std::swap(state_of(parameter).row_history, history);  // the former is freed after unlocking
}

void record_steps(std::span<const Parameter* const> parameters, std::int64_t count) {
  const detail::GradientLock lock;
  for (const Parameter* parameter : parameters) {
    State& state = state_of(*parameter);
    state.stores_when_used = state.stores;
    if (count > 0) {
      state.coordinates.is_young = false;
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
      (steps > 0 && step_tape(parameter) != nullptr) ||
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
  const auto tape = nn::step_tape(parameter);
  return tape != nullptr ? tape->step_count() : nn::state_of(parameter).steps;
}

void set_steps_taken(const nn::Parameter& parameter, std::int64_t count) {
  nn::state_of(parameter).changes_at_count = parameter.impl()->storage->changes;
  nn::set_row_history(parameter, {});
  if (const auto tape = nn::step_tape(parameter)) return tape->set_step_count(count);
  if (count < 0 || count > kMostTapeSteps)
    check_count("Parameter", "steps", count, 0, kMostTapeSteps);
  nn::state_of(parameter).steps = count;
}

}  // namespace spiraltorch::detail

std::int64_t spiraltorch::detail::filter_taps(const nn::Parameter& parameter) {
  return nn::state_of(parameter).filter_taps;
}
