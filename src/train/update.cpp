#include "train/update.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <utility>

#include "nn/parameter_history.hpp"
#include "runtime/launch_list.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/optim/clip.hpp"
#include "spiraltorch/tensor/row_gradient.hpp"
#include "tensor/leaf_gradients.hpp"
#include "train/advice.hpp"
#include "train/default_step/options.hpp"
#include "train/pending_gradient.hpp"
#include "zspace/tape_rows.hpp"
#include "zspace/tape_step.hpp"

namespace spiraltorch::train {
namespace {

// `step_others` runs after all checks, and before any of these parameters changes.
void take_plain_steps(std::span<const MeasuredParameter> stepped,
                      const std::function<void()>& step_others) {
  std::vector<detail::TapeStep> steps;
  steps.reserve(stepped.size());
  for (const auto& [parameter, sums] : stepped) {
    const Hypergrad& tape = nn::ensure_step_tape(parameter);
    steps.emplace_back(tape, parameter).plan(tape.learning_rate(), sums);
  }
  step_others();

  LaunchList list;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    steps[i].take(nn::ensure_step_tape(stepped[i].parameter));
  }
  list.finish();
}

}  // namespace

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
    if (parameter.tape() != nullptr || uses_hidden_tapes(options_)) {
      on_tape_.push_back(parameter);
    } else if (options_.optimizer == nullptr) {
      plain.push_back(parameter);
    }
  }
  std::ranges::sort(identities_);

  // The default step rescales raw gradients, which saturation would have distorted.
  is_bounded_ = !on_tape_.empty() && takes_default_step(options_);
  default_step_.emplace(module_, std::span(on_tape_).first(is_bounded_ ? on_tape_.size() : 0));
  for (const nn::Parameter& parameter : on_tape_) {
    if (const auto& tape = parameter.tape()) {
      detail::TapeUse use = detail::use_of(*tape);
      if (std::exchange(use.is_unsaturated, is_bounded_) != is_bounded_)
        detail::set_use(*tape, use);
    }
  }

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

bool Update::has_gradient() const {
  return std::ranges::any_of(
      parameters_, [](const nn::Parameter& p) { return train::has_gradient(p) || has_targets(p); });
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
  default_step_->request(readout);
  optim::Optimizer* own = optimizer();
  if (own != nullptr && optim::PlannedStep::has_results_to_check(*own)) {
    planned_ = std::make_unique<optim::PlannedStep>(*own, true);
    planned_->measure(readout);
  }
}

double Update::receive(const detail::Readout& readout) {
  sums_ = norms_->sums(readout);
  default_step_->receive(readout);
  is_plan_finite_ = planned_ != nullptr && planned_->is_confirmed(readout);
  const std::optional<double> norm = norms_->norm(readout);
  return norm ? *norm : optim::exact_gradient_norm(parameters_);
}

void Update::forget_measurements() {
  norms_.reset();
  sums_.clear();
  default_step_->forget_gradients();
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

void Update::apply(StepResult& result) {
  if (options_.clip_norm && result.norm > *options_.clip_norm) {
    clip(*options_.clip_norm / result.norm);
  }
  if (!std::exchange(reaches_, true)) {
    check_reached();
  }
  const detail::ModelLock lock(module_, detail::ModelLock::Purpose::write);
  options_.optimizer != nullptr ? step_optimizer(*options_.optimizer) : step_tapes(result);
  clear();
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

void Update::fill_hidden_tapes() const {
  for (const nn::Parameter& parameter : on_tape_) {
    if (parameter.tape() != nullptr) continue;
    Hypergrad& tape = nn::ensure_step_tape(parameter);
    tape.schedule_rate(options_.hyper_learning_rate, rate_without_tape(options_, *fallback_rate_));
    const auto [dense, rows] = detail::stored_gradient(*parameter.impl());
    detail::TapeRows::hold(tape, {.buffer = dense.value_or(Tensor()),
                                  .rows = rows,
                                  .device = parameter.device(),
                                  .is_blank = !dense && (rows == nullptr || rows->empty())});
  }
}

// All checks come first, so that either every parameter takes its step, or none does.
void Update::step_tapes(StepResult& result) {
  check_own_tapes();
  const bool has_hidden_tapes = uses_hidden_tapes(options_);
  if (has_hidden_tapes) fill_hidden_tapes();
  std::vector<MeasuredParameter> stepped;
  stepped.reserve(on_tape_.size());
  std::size_t at = 0;  // in `parameters_`, which has the same order
  for (const nn::Parameter& parameter : on_tape_) {
    while (parameters_[at].identity() != parameter.identity()) ++at;
    if (!has_hidden_tapes && parameter.tape() == nullptr) continue;  // see `detach_tape`
    stepped.push_back({parameter, sums_.empty() ? std::nullopt : sums_[at]});
  }

  const auto step_others = [this] {
    if (optim::Optimizer* fallback = optimizer()) step_optimizer(*fallback);
  };
  result.is_bounded = is_bounded_;
  is_bounded_ ? default_step_->take(stepped, step_others, result)
              : take_plain_steps(stepped, step_others);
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
