#include "train/update.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <utility>

#include "nn/curvatures.hpp"
#include "runtime/launch_list.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/optim/clip.hpp"
#include "spiraltorch/tensor/row_gradient.hpp"
#include "tensor/leaf_gradients.hpp"
#include "train/advice.hpp"
#include "train/default_step.hpp"
#include "zspace/tape_rows.hpp"

namespace spiraltorch::train {
namespace {

bool has_euclidean_tape(const nn::Parameter& parameter) {
  return parameter.tape() != nullptr && parameter.tape()->curvature() == 0.0;
}

}  // namespace

GradientPath pending_path(const nn::Parameter& parameter) {
  if (const auto& tape = parameter.tape()) {
    return detail::TapeRows::pending_path(*tape);
  }
  const detail::GradientLock lock;
  const detail::TensorImpl& leaf = *parameter.impl();
  return leaf.grad || leaf.row_grad != nullptr ? leaf.path : GradientPath{};
}

Update::Update(std::string_view op, const nn::Module& module, const TrainerOptions& options,
               std::shared_ptr<const double> fallback_rate)
    : op_(op),
      module_(module),
      options_(options),
      fallback_rate_(std::move(fallback_rate)),
      named_(module.named_parameters()) {
  list_parameters();
}

void Update::refresh() {
  const auto is_trained = [](const auto& entry) { return entry.second.requires_grad(); };
  if (std::ranges::equal(named_, is_trained_, {}, is_trained)) return;
  is_trained_.clear();
  foreign_named_.clear();
  parameters_.clear();
  identities_.clear();
  on_tape_.clear();
  foreign_ = false;
  fallback_.reset();
  list_parameters();
}

void Update::list_parameters() {
  std::vector<nn::Parameter> plain;
  parameters_.reserve(named_.size());
  identities_.reserve(named_.size());
  for (const auto& [name, parameter] : named_) {
    is_trained_.push_back(parameter.requires_grad());
    if (!parameter.requires_grad()) continue;
    parameters_.push_back(parameter);
    identities_.push_back(parameter.identity());
    if (parameter.tape() != nullptr) {
      on_tape_.push_back(parameter);
    } else if (options_.optimizer == nullptr) {
      plain.push_back(parameter);
    }
  }
  std::ranges::sort(identities_);
  has_frozen_hyperbolic_layer_ =
      parameters_.size() < named_.size() && nn::has_frozen_hyperbolic_layer(module_);
  if (options_.optimizer != nullptr) {
    add_foreign_parameters();
  } else if (!plain.empty()) {
    fallback_ = std::make_unique<optim::SGD>(std::move(plain), optim::SgdOptions{});
  }
}

// Adds the optimiser's parameters from outside the module, so that they are measured and clipped
// too.
void Update::add_foreign_parameters() {
  const auto known = std::ssize(identities_);
  reaches_ = known == 0;
  const auto own = options_.optimizer->parameters();
  for (std::size_t i = 0; i < own.size(); ++i) {
    const bool is_known =
        std::binary_search(identities_.begin(), identities_.begin() + known, own[i].identity());
    reaches_ = reaches_ || is_known;
    foreign_ = foreign_ || !is_known;
    if (!is_known && own[i].requires_grad()) {
      parameters_.push_back(own[i]);
      identities_.push_back(own[i].identity());
      foreign_named_.emplace_back(text("#", i), own[i]);
    }
  }
  std::ranges::sort(identities_);
}

detail::IsListed Update::is_listed() const {
  return
      [this](std::uintptr_t identity) { return std::ranges::binary_search(identities_, identity); };
}

// Checks each gradient's path, since submodules may have had separate backward passes. Frozen
// hyperbolic layers get no gradient, so a separate flag covers them.
bool Update::is_of_hyperbolic_model() const {
  return has_frozen_hyperbolic_layer_ || std::ranges::any_of(parameters_, [](const auto& p) {
           return pending_path(p).has_hyperbolic_layer;
         });
}

StepFacts Update::facts() const {
  if (options_.optimizer != nullptr) return {.has_optimizer = true};  // the rest locks each tape
  const auto is_raised = [](const nn::Parameter& p) {
    return p.tape() != nullptr && p.tape()->base_rate() > TrainerOptions{}.hyper_learning_rate;
  };
  return {.default_step = options_.default_step,
          .has_clip_norm = options_.clip_norm.has_value(),
          .has_given_rate = !has_default_rates(options_, named_),
          .has_raised_rate = std::ranges::any_of(on_tape_, is_raised),
          .layers = taped_layers(on_tape_, named_),
          .has_parameters_without_tape = fallback_ != nullptr};
}

double Update::scheduled_factor() const {
  double highest =
      fallback_ != nullptr ? *fallback_rate_ / TrainerOptions{}.fallback_learning_rate : 0.0;
  for (const nn::Parameter& parameter : on_tape_) {
    if (const auto& tape = parameter.tape()) {
      highest = std::max(highest, tape->learning_rate() / TrainerOptions{}.hyper_learning_rate);
    }
  }
  return highest;
}

std::vector<const Hypergrad*> Update::euclidean_tapes() const {
  std::vector<const Hypergrad*> out;
  for (const nn::Parameter& parameter : on_tape_) {
    if (has_euclidean_tape(parameter)) out.push_back(parameter.tape().get());
  }
  return out;
}

bool Update::has_gradient() const {
  return std::ranges::any_of(parameters_, [](const nn::Parameter& p) {
    if (const auto& tape = p.tape()) {
      return !detail::TapeRows::is_blank(*tape) || !tape->targets().empty();
    }
    return detail::row_gradient(p) != nullptr || p.grad().has_value();
  });
}

optim::Optimizer* Update::optimizer() const {
  if (fallback_ == nullptr) {
    return options_.optimizer.get();
  }
  fallback_->set_learning_rate(0, *fallback_rate_);
  return fallback_.get();
}

std::string Update::bad_gradient() const {
  for (const auto* named : {&named_, &foreign_named_}) {
    for (const auto& [name, parameter] : *named) {
      const auto grad = parameter.requires_grad() ? parameter.grad() : std::nullopt;
      if (grad && ops::first_non_finite(*grad) >= 0) return text("the gradient of '", name, "'");
    }
  }
  return "no parameter";
}

void Update::request(detail::Readout& readout) {
  forget_measurements();
  norms_.emplace(readout, parameters_, options_.optimizer == nullptr);
  optim::Optimizer* own = optimizer();
  if (own != nullptr && optim::PlannedStep::has_results_to_check(*own)) {
    planned_ = std::make_unique<optim::PlannedStep>(*own, true);
    planned_->measure(readout);
  }
}

double Update::receive(const detail::Readout& readout) {
  sums_ = norms_->sums(readout);
  is_plan_finite_ = planned_ != nullptr && planned_->is_confirmed(readout);
  const std::optional<double> norm = norms_->norm(readout);
  return norm ? *norm : optim::exact_gradient_norm(parameters_);
}

void Update::forget_measurements() {
  norms_.reset();
  sums_.clear();
  planned_.reset();
  is_plan_finite_ = false;
}

double Update::norm() {
  if (!is_on_gpu()) return optim::gradient_norm(parameters_);
  detail::Readout readout;
  request(readout);
  readout.read();
  return receive(readout);
}

void Update::measure(StepResult& result, std::string_view what) {
  result.norm = norm();
  if (!std::isfinite(result.norm)) {
    fail(Errc::non_finite, op_,
         text(what, ": got ", result.norm,
              ", expected a finite number; not finite: ", bad_gradient()));
  }
}

void Update::apply(StepResult& result, RateLimit* limit) {
  if (options_.clip_norm && result.norm > *options_.clip_norm) {
    clip(*options_.clip_norm / result.norm);
  }
  if (!std::exchange(reaches_, true)) {
    check_reached();
  }

  StepFacts after = facts();
  after.is_hyperbolic = is_of_hyperbolic_model();
  after.has_limit = limit != nullptr;
  result.choice = choose_step(after);
  if (limit != nullptr) apply_limit(*limit, after, result);
  after.has_optimizer ? step_optimizer(*options_.optimizer) : step_tapes(result.choice);
  clear();
}

void Update::apply_limit(RateLimit& limit, StepFacts facts, StepResult& result) {
  // A halving takes effect in the step that causes it, so the choice is made again.
  const double scheduled = scheduled_factor();
  const double rate_fraction = limit.fraction_of(scheduled);
  double fraction = 1.0;
  if (result.choice.is_examined) {
    fraction = limit.admit({scheduled, first_order_decrease(result.norm), result.objective});
    facts.has_halved_rate = limit.factor.has_value();
    result.choice = choose_step(facts);
  }
  if (result.choice.rule != detail::StepRule::plain) {
    if (saturate_tapes(result.norm)) result.norm = norm();
    return;
  }

  // The gradient is shortened, and not the rate: a saturated gradient would then learn too slowly.
  if (fraction < 1.0) clip(fraction);
  saturate_tapes(fraction * result.norm);
  result.rate_fraction = rate_fraction;
}

double Update::first_order_decrease(double norm) const {
  if (parameters_.empty()) return 0.0;
  const auto rate_of = [this](const nn::Parameter& p) {
    return p.tape() != nullptr ? p.tape()->learning_rate() : *fallback_rate_;
  };
  if (std::ranges::adjacent_find(parameters_, std::not_equal_to(), rate_of) == parameters_.end()) {
    return rate_of(parameters_.front()) * norm * norm;
  }

  double sum = 0.0;
  for (std::size_t i = 0; i < parameters_.size(); ++i) {
    const std::optional<detail::RowSums> measured = sums_.empty() ? std::nullopt : sums_[i];
    const double squares = measured ? measured->squared_length
                                    : std::pow(optim::exact_gradient_norm({&parameters_[i], 1}), 2);
    sum += rate_of(parameters_[i]) * squares;
  }
  return sum;
}

bool Update::saturate_tapes(double norm) {
  constexpr double kMargin = 0.999;  // for the rounding of the norm
  bool has_any = false;
  for (const nn::Parameter& parameter : on_tape_) {
    if (has_euclidean_tape(parameter) && norm > kMargin * parameter.tape()->topos().saturation()) {
      detail::TapeRows::saturate(*parameter.tape());
      has_any = true;
    }
  }
  return has_any;
}

void Update::clip(double factor) {
  planned_.reset();
  optim::scale_gradients(parameters_, factor);
  for (auto& sums : sums_) {
    if (sums) sums->squared_length *= factor * factor;
  }
}

// Clipping voids a plan, but a step that was finite stays so with shorter gradients.
void Update::step_optimizer(optim::Optimizer& optimizer) {
  std::unique_ptr<optim::PlannedStep> step = std::move(planned_);
  if (step == nullptr && !is_plan_finite_) return optimizer.step_finite();
  if (step == nullptr) step = std::make_unique<optim::PlannedStep>(optimizer, true);
  step->check(is_plan_finite_);
  step->take();
}

// All checks come first, so that either every parameter takes its step, or none does.
void Update::step_tapes(const StepChoice& choice) {
  check_own_tapes();

  // The one layer that is left after freezing must follow changing data as plain steps would.
  const bool is_rest = choice.reason == StepReason::rest_of_network;
  detail::TapeStepOptions step_options{.rule = choice.rule, .counts_as_new = is_rest};

  std::vector<std::pair<Hypergrad*, detail::TapeStep>> steps;
  steps.reserve(on_tape_.size());
  std::size_t at = 0;  // in `parameters_`, which has the same order
  for (const nn::Parameter& parameter : on_tape_) {
    while (parameters_[at].identity() != parameter.identity()) ++at;
    if (Hypergrad* tape = parameter.tape().get()) {  // a callback may have detached it
      step_options.sums = sums_.empty() ? std::nullopt : sums_[at];
      steps.emplace_back(tape, detail::TapeStep(*tape, parameter, step_options));
    }
  }
  if (optim::Optimizer* fallback = optimizer()) {
    step_optimizer(*fallback);
  }
  LaunchList list;
  for (auto& [tape, step] : steps) {
    step.take(*tape);
  }
  list.finish();
}

// A tape holds one gradient, so two parameters that shared it would each take the sum of both.
void Update::check_own_tapes() const {
  std::vector<std::pair<std::uintptr_t, const std::string*>> tapes;
  tapes.reserve(named_.size());
  for (const auto& [name, parameter] : named_) {
    if (parameter.tape() == nullptr || !parameter.requires_grad()) continue;
    tapes.emplace_back(reinterpret_cast<std::uintptr_t>(parameter.tape().get()), &name);
  }
  std::ranges::sort(tapes);
  const auto shared = std::ranges::adjacent_find(tapes, {}, [](auto& one) { return one.first; });
  if (shared != tapes.end()) {
    fail(Errc::invalid_value, op_,
         text("the parameters '", *shared[0].second, "' and '", *shared[1].second,
              "' share one tape, which mixes their gradients. Attach a tape of its own to each, as "
              "a session's prepare_module does"));
  }
}

void Update::clear() {
  forget_measurements();
  for (auto& [name, parameter] : named_) parameter.zero_grad();
  if (foreign_) options_.optimizer->zero_grad();
}

// Detects an optimiser that belongs to a previous network, whose parameters have no gradients.
// Parameters of a loss, or of layers that the module does not list, do have gradients, and pass.
void Update::check_reached() const {
  const auto own = options_.optimizer->parameters();
  if (std::ranges::none_of(own, [](const auto& p) { return p.grad().has_value(); })) {
    refuse_optimizer(op_, named_);
  }
}

}  // namespace spiraltorch::train
