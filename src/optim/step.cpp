#include <algorithm>
#include <cmath>
#include <functional>
#include <memory>
#include <optional>
#include <typeinfo>
#include <utility>

#include "base/no_fork.hpp"
#include "base/type.hpp"
#include "nn/parameter_history.hpp"
#include "optim/checks.hpp"
#include "optim/fused_step_access.hpp"
#include "optim/gradient.hpp"
#include "optim/hyperboloid.hpp"
#include "optim/planned_step.hpp"
#include "runtime/calls/optim.hpp"
#include "runtime/launch_list.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/optim/detail.hpp"
#include "spiraltorch/optim/optimizer.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/recording.hpp"

// Steps: all that can fail comes first, then the kernels of all parameters.
namespace spiraltorch::optim {
namespace {

// The shape of a parameter's slot: a hyperbolic point has one second moment.
Shape slot_shape(const nn::Parameter& p, std::string_view slot) {
  const bool points = !std::holds_alternative<Euclidean>(p.manifold());
  return {p.rows(), points && slot.starts_with("second") ? 1 : p.cols()};
}

// The slots that a rule uses, in the order of the kernel's operands.
std::vector<std::string_view> slots_used(Rule rule, const ParamGroup& group) {
  if (rule == Rule::sgd) {
    if (group.momentum == 0.0) return {};
    return {"momentum"};
  }
  if (group.amsgrad) return {"first", "second", "second_max"};
  return {"first", "second"};
}

bool knows(Rule rule, std::string_view slot) {
  if (rule == Rule::sgd) return slot == "momentum";
  return slot == "first" || slot == "second" || slot == "second_max";
}

// The rows alone, where the others would not move.
std::shared_ptr<const detail::RowGradient> rows_of(Rule rule, const ParamGroup& group,
                                                   const nn::Parameter& p) {
  const bool idle = rule == Rule::sgd && group.momentum == 0.0 && group.weight_decay == 0.0;
  const bool skips = rule != Rule::sgd && group.lazy;
  return idle || skips ? detail::row_gradient(p) : nullptr;
}

// An empty tape reads as zeros, but its parameter has no gradient, like one whose `grad` is unset.
bool has_empty_tape(const nn::Parameter& p) {
  if (p.tape() == nullptr) return false;
  const auto rows = detail::row_gradient(p);
  return rows != nullptr && rows->empty();
}

// Those that the rule uses, on the parameter's device.
void make_slots(Rule rule, const ParamGroup& group, const nn::Parameter& p,
                std::map<std::string, Tensor>& slots) {
  for (const std::string_view slot : slots_used(rule, group)) {
    const auto found = slots.find(std::string(slot));
    const Shape shape = slot_shape(p, slot);
    Tensor ready = found != slots.end() ? found->second.to(p.device())
                                        : Tensor(shape.rows, shape.cols, {.device = p.device()});
    slots.insert_or_assign(std::string(slot), std::move(ready));
  }
}

// Of step t, from 1.
OptimStepCall call_of(Rule rule, const ParamGroup& g, double t) {
  const bool adam = rule != Rule::sgd;
  return {.rate = g.lr,
          .decay = g.weight_decay,
          .beta1 = adam ? g.beta1 : g.momentum,
          .beta2 = g.beta2,
          .eps = g.eps,
          .correction1 = 1.0 - std::pow(g.beta1, t),
          .correction2 = 1.0 - std::pow(g.beta2, t),
          .adam = adam,
          .nesterov = !adam && g.nesterov,
          .decoupled = rule == Rule::adamw,
          .lazy = adam && g.lazy};
}

// A class from outside may have a step of its own, which must not be passed over.
bool is_of_library(const Optimizer& optimizer) {
  if (!has_type(optimizer)) return false;
  const std::type_info& type = typeid(optimizer);
  return type == typeid(SGD) || type == typeid(Adam) || type == typeid(AdamW) ||
         type == typeid(RiemannianSGD) || type == typeid(RiemannianAdam);
}

// The counts that a state without `parameter_steps` stands for.
std::vector<std::int64_t> implied_steps(const OptimizerState& state) {
  std::vector<std::int64_t> out;
  for (const auto& slots : state.slots) out.push_back(slots.empty() ? 0 : state.step);
  return out;
}

std::vector<std::int64_t> checked_steps(std::string_view op, const OptimizerState& state) {
  if (state.parameter_steps.empty()) return implied_steps(state);
  if (state.parameter_steps.size() != state.slots.size()) {
    fail(Errc::length_mismatch, op,
         text("parameter_steps: got ", state.parameter_steps.size(), " counts, expected ",
              state.slots.size()));
  }
  for (const std::int64_t count : state.parameter_steps) {
    check_setting(op, "parameter_steps", static_cast<double>(count),
                  count >= 0 && count <= state.step, "counts from 0 to step");
  }
  return state.parameter_steps;
}

}  // namespace

// The parameters that have a gradient, also if it is of no row, and their places in parameters().
struct Optimizer::Reached {
  std::vector<const nn::Parameter*> parameters;
  std::vector<std::size_t> indices;

  void add(const nn::Parameter& parameter, std::size_t index) {
    parameters.push_back(&parameter);
    indices.push_back(index);
  }
};

// One parameter of a step.
struct Optimizer::Work {
  const ParamGroup* group;
  nn::Parameter parameter;
  std::size_t index;  // in parameters()
  Tensor gradient;
  std::optional<IndexTensor> rows;  // of the parameter, where the gradient is of these alone
  Slots slots;
  std::optional<HyperboloidStep> on_hyperboloid{};

  // Computes step t of a parameter on the hyperboloid, which has no fused kernel.
  void plan_hyperboloid_step(Rule rule, double t) {
    const auto* hyperboloid = std::get_if<Lorentz>(&parameter.manifold());
    if (hyperboloid == nullptr) return;
    std::vector<Tensor> state{parameter};
    for (const std::string_view slot : slots_used(rule, *group))
      state.push_back(slots.at(std::string(slot)));
    on_hyperboloid.emplace(*hyperboloid, call(rule, t), gradient, rows, std::move(state));
  }

  [[nodiscard]] bool is_on_host() const { return parameter.device().is_cpu(); }

  // A lazy step skips the rows with which a GPU pads a sparse gradient.
  [[nodiscard]] OptimStepCall call(Rule rule, double t) const {
    OptimStepCall out = call_of(rule, *group, t);
    out.listed = rows.has_value();
    out.lazy = out.lazy || (out.listed && !is_on_host());
    return out;
  }

  void launch_step(Rule rule, double t) {
    if (on_hyperboloid) return on_hyperboloid->apply();
    std::vector<KernelOperand> in{detail::operand_of(gradient)};
    if (rows) in.push_back(rows->operand());
    std::vector<KernelOperand> out{detail::operand_of(parameter)};
    for (const std::string_view slot : slots_used(rule, *group)) {
      out.push_back(detail::operand_of(slots.at(std::string(slot))));
    }
    if (const double kappa = -curvature_of(parameter.manifold()); kappa > 0.0) {
      launch(OpId::ball_optim_step, in, out,
             BallOptimStepCall{call(rule, t), {kappa, rim_of(parameter.manifold())}});
    } else {
      launch(OpId::optim_step, in, out, call(rule, t));
    }
  }

  void check_result() const {
    if (!on_hyperboloid || on_hyperboloid->is_finite()) return;
    fail(Errc::non_finite, "step",
         text("the step of parameter ", index,
              " on the hyperboloid overflows float32: clip the gradients, or lower the learning "
              "rate"));
  }

  void check_finite() const {
    const std::int64_t at = ops::first_non_finite(gradient);
    if (at < 0) return;
    const std::int64_t row = at / gradient.cols();
    const std::int64_t col = at % gradient.cols();
    fail(Errc::non_finite, "step",
         text("gradient of parameter ", index, ": got ", gradient.at(row, col), " at (",
              rows ? rows->at(0, row) : row, ", ", col, "), expected finite entries"));
  }
};

// The parameters with a gradient, their state made ready beside what is in force.
std::vector<Optimizer::Work> Optimizer::prepare(bool trusted, Reached& reached) const {
  std::vector<Work> all;
  all.reserve(slots_.size());
  reached.parameters.reserve(slots_.size());
  reached.indices.reserve(slots_.size());
  std::size_t index = 0;
  for (const ParamGroup& group : groups_) {
    for (const nn::Parameter& p : group.params) {
      const std::size_t at = index++;
      if (!p.requires_grad() || has_empty_tape(p)) continue;
      if (const auto rows = rows_of(rule_, group, p)) {
        reached.add(p, at);
        if (rows->empty()) continue;
        check_inplace("step", p);
        all.push_back({&group, p, at, rows->values, rows->rows, slots_[at]});
      } else if (const auto gradient = gradient_of(p)) {
        reached.add(p, at);
        check_inplace("step", p);
        check_same_device("step", {&p, &*gradient});
        all.push_back({&group, p, at, *gradient, std::nullopt, slots_[at]});
      }
    }
  }
  for (Work& w : all) {
    if (!trusted && w.is_on_host()) w.check_finite();
    make_slots(rule_, *w.group, w.parameter, w.slots);
    w.plan_hyperboloid_step(rule_, static_cast<double>(parameter_steps_[w.index] + 1));
  }
  return all;
}

struct PlannedStep::Parts {
  Optimizer& optimizer;
  OneThread::Use turn;
  bool trusted;
  Optimizer::Reached reached{};
  std::vector<Optimizer::Work> all{};
  std::vector<std::size_t> measured{};  // numbers in the readout

  // Gradients that are not finite count as used. Other errors leave them to a later step.
  template <class Action>
  void checking(const Action& action) const {
    try {
      action();
    } catch (const Error& error) {
      if (error.code() == Errc::non_finite) nn::record_steps(reached.parameters, 0);
      throw;
    }
  }
};

bool PlannedStep::has_results_to_check(const Optimizer& optimizer) {
  const auto is_on_hyperboloid = [](const nn::Parameter& p) {
    return std::holds_alternative<Lorentz>(p.manifold());
  };
  return is_of_library(optimizer) && std::ranges::any_of(optimizer.groups_, [&](const auto& group) {
           return std::ranges::any_of(group.params, is_on_hyperboloid);
         });
}

PlannedStep::PlannedStep(Optimizer& optimizer, bool trusted)
    : parts_(new Parts{optimizer, optimizer.turns_.take_turn(), trusted}) {
  const NoGrad guard;
  parts_->checking([&] { parts_->all = optimizer.prepare(trusted, parts_->reached); });
}

PlannedStep::~PlannedStep() = default;

void PlannedStep::measure(detail::Readout& readout) {
  for (const Optimizer::Work& w : parts_->all) {
    if (w.is_on_host()) continue;
    if (!parts_->trusted) parts_->measured.push_back(readout.add_sums(w.gradient));
    if (!w.on_hyperboloid) continue;
    for (const Tensor& result : w.on_hyperboloid->results()) {
      parts_->measured.push_back(readout.add_sums(result));
    }
  }
}

bool PlannedStep::is_confirmed(const detail::Readout& readout) const {
  return std::ranges::all_of(parts_->measured,
                             [&](std::size_t number) { return readout.sums(number).is_ordinary; });
}

void PlannedStep::check(bool is_confirmed) const {
  parts_->checking([&] {
    for (const Optimizer::Work& w : parts_->all) {
      if (is_confirmed && !w.is_on_host()) continue;
      if (!parts_->trusted && !w.is_on_host()) w.check_finite();
      w.check_result();
    }
  });
}

void PlannedStep::take() {
  const NoGrad guard;
  Optimizer& optimizer = parts_->optimizer;
  ++optimizer.steps_;
  for (const std::size_t index : parts_->reached.indices) ++optimizer.parameter_steps_[index];
  nn::record_steps(parts_->reached.parameters, 1);
  LaunchList list;
  for (Optimizer::Work& w : parts_->all) {
    w.launch_step(optimizer.rule_, static_cast<double>(optimizer.parameter_steps_[w.index]));
    const NoFork whole;
    optimizer.slots_[w.index].swap(w.slots);
  }
  list.finish();
}

void Optimizer::run(bool trusted) {
  require(
      !groups_.empty(), Errc::invalid_value, "step",
      "the optimizer was moved from, and has lost its parameters: use the one that it was moved "
      "to, such as trainer.optimizer(), or share it with std::make_shared");
  const NoInterrupt whole;
  PlannedStep step(*this, trusted);

  // A GPU is asked once for all tensors, and again only to name what was found.
  detail::Readout readout;
  step.measure(readout);
  readout.read();
  step.check(step.is_confirmed(readout));
  step.take();
}

void Optimizer::step() { run(false); }

double Optimizer::step(const std::function<Tensor()>& loss) {
  check_interrupt();
  const Recording on;
  zero_grad();
  const Tensor value = loss();
  value.backward();
  step();
  return value.item();
}

void Optimizer::step_finite() { is_of_library(*this) ? run(true) : step(); }

bool FusedStepAccess::supports(const Optimizer& optimizer) {
  const auto& counts = optimizer.parameter_steps_;
  const bool has_one_count =
      optimizer.rule_ == Rule::sgd ||
      std::ranges::adjacent_find(counts, std::not_equal_to()) == counts.end();
  return is_of_library(optimizer) && optimizer.groups_.size() == 1 && !optimizer.groups_[0].lazy &&
         has_one_count;
}

FusedStepAccess::FusedStepAccess(Optimizer& optimizer)
    : optimizer_(optimizer),
      exclusive_use_(optimizer.turns_.take_turn()),
      slots_(optimizer.slots_) {}

OptimStepCall FusedStepAccess::rule() const {
  return call_of(optimizer_.rule_, optimizer_.groups_[0], 1);
}

std::vector<const Buffer*> FusedStepAccess::buffers_of(const nn::Parameter& parameter) {
  const ParamGroup& group = optimizer_.groups_[0];
  for (std::size_t i = 0; i < group.params.size(); ++i) {
    if (group.params[i].identity() != parameter.identity()) continue;
    const NoGrad guard;
    check_inplace("step", parameter);
    make_slots(optimizer_.rule_, group, parameter, slots_[i]);
    std::vector<const Buffer*> all{parameter.buffer().get()};
    for (const std::string_view slot : slots_used(optimizer_.rule_, group)) {
      all.push_back(slots_[i].at(std::string(slot)).buffer().get());
    }
    return all;
  }
  return {};
}

void FusedStepAccess::record_steps(std::int64_t taken) {
  if (taken == 0) return;
  const NoFork whole;
  optimizer_.steps_ += taken;
  for (std::int64_t& count : optimizer_.parameter_steps_) count += taken;
  optimizer_.slots_.swap(slots_);

  std::vector<const nn::Parameter*> parameters;
  for (const nn::Parameter& parameter : optimizer_.groups_[0].params)
    parameters.push_back(&parameter);
  nn::record_steps(parameters, taken);
}

OptimizerState Optimizer::state() const {
  const NoInterrupt whole;  // others may wait for their turn
  const auto turn = turns_.take_turn();
  OptimizerState out{.step = steps_, .learning_rates = {}, .slots = {}, .base_rates = base_rates_};
  for (const ParamGroup& group : groups_) out.learning_rates.push_back(group.lr);
  const NoGrad guard;
  for (const Slots& slots : slots_) {
    Slots copies;
    for (const auto& [name, value] : slots) copies.emplace(name, value.clone());
    out.slots.push_back(std::move(copies));
  }
  if (rule_ != Rule::sgd && parameter_steps_ != implied_steps(out)) {
    out.parameter_steps = parameter_steps_;
  }
  return out;
}

void Optimizer::load_state(const OptimizerState& state) {
  constexpr std::string_view kName = "load_state_dict";
  const NoGrad guard;
  check_setting(kName, "step", static_cast<double>(state.step), state.step >= 0, ">= 0");
  if (state.learning_rates.size() != groups_.size() || state.slots.size() != slots_.size()) {
    fail(Errc::length_mismatch, kName,
         text("state: got ", state.learning_rates.size(), " groups and ", state.slots.size(),
              " parameters, expected ", groups_.size(), " and ", slots_.size()));
  }
  const auto& bases = state.base_rates.empty() ? state.learning_rates : state.base_rates;
  if (bases.size() != groups_.size()) {
    fail(Errc::length_mismatch, kName,
         text("base_rates: got ", bases.size(), ", expected ", groups_.size()));
  }
  for (const double lr : state.learning_rates) check_setting(kName, "lr", lr, lr >= 0.0, ">= 0");
  for (const double lr : bases) check_setting(kName, "base_rates", lr, lr >= 0.0, ">= 0");
  std::vector<std::int64_t> counts = checked_steps(kName, state);
  const auto parameters = this->parameters();
  std::vector<Slots> next(slots_.size());
  for (std::size_t i = 0; i < next.size(); ++i) {
    for (const auto& [name, value] : state.slots[i]) {
      const std::string what = text("slot '", name, "' of parameter ", i);
      if (!knows(rule_, name)) {
        fail(Errc::invalid_value, kName,
             text(what, " does not belong to ", name_, ", expected ",
                  rule_ == Rule::sgd ? "momentum" : "first, second or second_max"));
      }
      check_same_shape(kName, what, value.shape(), slot_shape(parameters[i], name));
      if (ops::first_non_finite(value) >= 0) {
        fail(Errc::non_finite, kName,
             text(what, ": got an entry that is not finite, expected finite ones"));
      }
      next[i].emplace(name, value.detach().clone().to(parameters[i].device()));
    }
  }
  const auto turn = turns_.take_turn();
  const NoFork whole;
  steps_ = state.step;
  parameter_steps_ = std::move(counts);
  for (std::size_t i = 0; i < groups_.size(); ++i) groups_[i].lr = state.learning_rates[i];
  base_rates_ = bases;
  if (!state.base_rates.empty()) ++rates_set_;  // else they may be a schedule's work
  slots_ = std::move(next);
}

}  // namespace spiraltorch::optim

void spiraltorch::detail::step_on_ball(optim::Rule rule, const optim::ParamGroup& settings,
                                       double count, const PoincareBall& ball,
                                       const KernelOperand& gradient,
                                       std::span<const KernelOperand> changed) {
  launch(OpId::ball_optim_step, {&gradient, 1}, changed,
         BallOptimStepCall{optim::call_of(rule, settings, count), {-ball.curvature(), ball.rim()}});
}
