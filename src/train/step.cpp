#include "train/step.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <set>

#include "base/type.hpp"
#include "nn/hyperbolic_use.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/optim/clip.hpp"
#include "spiraltorch/tensor/recording.hpp"
#include "train/ranks/replica.hpp"
#include "train/table_loss.hpp"
#include "train/trainer_state.hpp"

namespace spiraltorch::train {

Step::Step(nn::Module& module, const nn::Loss& loss, const RoundtableSchedule* schedule,
           const TrainerOptions& options, std::shared_ptr<const double> fallback_rate,
           DeviceId device)
    : module_(module),
      loss_(loss),
      schedule_(schedule),
      options_(options),
      fallback_rate_(std::move(fallback_rate)),
      device_(device),
      named_(module.named_parameters()) {
  std::vector<nn::Parameter> plain;
  for (const auto& [name, parameter] : named_) {
    if (!parameter.requires_grad()) continue;
    parameters_.push_back(parameter);
    (parameter.tape() != nullptr ? on_tape_ : plain).push_back(parameter);
  }
  if (options.optimizer != nullptr) {
    std::set<std::uintptr_t> known;
    for (const auto& parameter : parameters_) known.insert(parameter.identity());
    const auto own = options.optimizer->parameters();
    foreign_ = std::any_of(own.begin(), own.end(), [&](const nn::Parameter& parameter) {
      return !known.contains(parameter.identity());
    });
    reaches_ = known.empty() || std::any_of(own.begin(), own.end(), [&](const auto& parameter) {
                 return known.contains(parameter.identity());
               });
  } else if (!plain.empty()) {
    fallback_ = std::make_unique<optim::SGD>(std::move(plain), optim::SgdOptions{});
  }

  offsets_ = nn::hyperplane_offsets(module);
  std::erase_if(offsets_,
                [](const nn::Parameter& p) { return !p.requires_grad() || p.tape() == nullptr; });
}

void Step::clear() {
  for (nn::Parameter& parameter : parameters_) parameter.zero_grad();
  if (foreign_) options_.optimizer->zero_grad();
}

std::string Step::bad_gradient() const {
  for (const auto& [name, parameter] : named_) {
    const auto grad = parameter.grad();
    if (grad && ops::first_non_finite(*grad) >= 0) return text("the gradient of '", name, "'");
  }
  return "no parameter";
}

std::string Step::first_bad(const Work& work) const {
  for (const auto& [name, parameter] : named_) {
    if (ops::first_non_finite(parameter) >= 0) return text("parameter '", name, "'");
  }
  for (const auto& [name, parameter] : named_) {
    if (!work.output.requires_grad() || !parameter.requires_grad()) continue;
    const auto grad = gradient_by(parameter, work.output, work.at.gradient);
    if (grad && ops::first_non_finite(*grad) >= 0) return text("the gradient of '", name, "'");
  }
  return "no parameter";
}

void Step::refuse(std::string_view what, double value, const Work& work,
                  const std::string& bad) const {
  const std::string row = bad_row(work.batch);
  fail(Errc::non_finite, "train_epoch",
       text("batch ", work.index, ", ", what, ": got ", value,
            ", expected a finite number; not finite: ", row, row.empty() ? "" : ", ", bad));
}

void Step::backward(const Work& work, const Tensor& gradient) {
  if (!work.output.requires_grad()) return;
  try {
    work.output.backward(gradient);
  } catch (const Error& error) {
    if (error.code() != Errc::non_finite) throw;
    refuse("gradient", std::nan(""), work, first_bad(work));  // a tape refused it
  }
}

void Step::clip(const StepResult& result) {
  if (options_.clip_norm && result.norm > *options_.clip_norm) {
    (void)optim::clip_grad_norm_(parameters_, *options_.clip_norm);
  }
  if (result.is_bounded) {
    bound_tapes(result);
  }
}

void Step::bound_tapes(const StepResult& result) {
  double rate = 0.0;
  for (const nn::Parameter& parameter : on_tape_) {
    if (parameter.tape() != nullptr) {  // a callback may have detached it
      rate = std::max(rate, parameter.tape()->base_rate());
    }
  }

  // One long step takes points to where gradients are larger still. The bound grows with the loss,
  // so that a regression reaches large targets. Rates below the tapes' default may take steps of
  // the same length, which a schedule then shortens.
  const double most = std::sqrt(std::max(1.0, result.loss)) *
                      std::max(1.0, TrainerOptions{}.hyper_learning_rate / rate);
  if (result.norm > most) {
    (void)optim::clip_grad_norm_(on_tape_, most);
  }

  // Near the origin a logit of `PoincareMLR` is four times as steep in its offset as in a bias, so
  // the loss has 16 times the curvature.
  const NoGrad guard;
  for (nn::Parameter& offset : offsets_) {
    if (const auto gradient = offset.grad()) {
      offset.set_grad(gradient->scale(1.0 / 16.0));
    }
  }
}

// Parameters of a loss, or of layers that the module does not tell of, have gradients; those of a
// former network have none.
void Step::check_reached() const {
  const auto own = options_.optimizer->parameters();
  if (std::any_of(own.begin(), own.end(), [](const auto& p) { return p.grad().has_value(); }))
    return;
  refuse_optimizer("train_epoch", named_);
}

void Step::update() {
  if (!std::exchange(reaches_, true)) check_reached();
  if (foreign_) return options_.optimizer->step();  // looks at gradients that the norm left out
  if (options_.optimizer != nullptr) return options_.optimizer->step_finite();
  // All that may refuse comes first: either every parameter takes its step, or none.
  std::vector<Tensor> next;
  next.reserve(on_tape_.size());
  for (const nn::Parameter& parameter : on_tape_)
    next.push_back(parameter.tape()->stepped(parameter));
  if (fallback_ != nullptr) {
    fallback_->set_learning_rate(0, *fallback_rate_);
    fallback_->step_finite();
  }
  for (std::size_t i = 0; i < next.size(); ++i) on_tape_[i].tape()->take_step(on_tape_[i], next[i]);
}

nn::LossResult Step::loss_at(const Tensor& output, const Batch& batch) const {
  if (!batch.weight) return loss_.value_and_gradient(output.detach(), batch.target);
  return loss_.weighted(output.detach(), batch.target, *batch.weight);
}

Tensor Step::checked_gradient(const Work& work, StepResult& result) const {
  result.loss = work.at.value.item();
  if (!std::isfinite(result.loss)) refuse("loss", result.loss, work, first_bad(work));
  Tensor gradient = work.at.gradient;
  if (const std::int64_t bad = ops::first_non_finite(gradient); bad >= 0) {
    refuse("gradient of the loss", gradient.at(bad / gradient.cols(), bad % gradient.cols()), work,
           first_bad(work));
  }
  if (schedule_ != nullptr) {
    const auto weighted = schedule_->weighted(gradient);
    gradient = weighted.gradient;
    result.energy = weighted.energy;
  }
  result.is_bounded = work.is_hyperbolic && !on_tape_.empty() && options_.optimizer == nullptr &&
                      !options_.clip_norm;
  return gradient;
}

void Step::checked_first(const Work& work, StepResult& result) {
  backward(work, checked_gradient(work, result));
  result.norm = optim::gradient_norm(parameters_);
  if (!std::isfinite(result.norm)) refuse("gradient norm", result.norm, work, bad_gradient());
}

void Step::checked_last(const Work& work, StepResult& result) {
  backward(work, work.at.gradient);
  const std::array watched{work.at.value, work.at.gradient};
  const optim::WatchedNorm all = optim::gradient_norm(parameters_, watched);
  result.norm = all.norm;
  const std::string bad = std::isfinite(all.norm) ? std::string("no gradient") : bad_gradient();
  if (!std::isfinite(all.squares[0])) refuse("loss", work.at.value.item(), work, bad);
  if (!std::isfinite(all.squares[1])) refuse("gradient of the loss", all.squares[1], work, bad);
  if (!std::isfinite(result.norm)) refuse("gradient norm", result.norm, work, bad);
  // The root of its square saves a second wait where a loss has no sign.
  const bool has_no_sign = find_type<const nn::MeanSquaredError>(&loss_) != nullptr ||
                           find_type<const nn::CrossEntropy>(&loss_) != nullptr;
  result.loss = has_no_sign ? static_cast<float>(std::sqrt(all.squares[0])) : work.at.value.item();
}

std::optional<DenseSteps> Step::dense(const Gathered* metrics) const {
  if (schedule_ != nullptr || metrics != nullptr || replica_ != nullptr) return {};
  optim::Optimizer* optimizer = fallback_ != nullptr ? fallback_.get() : options_.optimizer.get();
  return DenseSteps::find(module_, loss_, optimizer, device_);
}

bool Step::takes_several(const Batch& first, const Gathered* metrics) const {
  const auto steps = dense(metrics);
  return !was_declined_ && steps && steps->serves(first);
}

std::span<StepResult> Step::run(std::span<const Batch> batches, std::int64_t index,
                                Gathered* metrics) {
  results_.clear();
  if (was_declined_) batches = batches.first(1);  // each attempt uploads all that it is given
  if (const auto steps = dense(metrics)) {
    if (fallback_ != nullptr) fallback_->set_learning_rate(0, *fallback_rate_);
    for (const auto& [loss, norm] : steps->take(batches, options_.clip_norm)) {
      const std::int64_t rows = batches.front().input.rows();
      results_.push_back(
          {.loss = loss, .norm = norm, .rows = rows, .mass = static_cast<double>(rows)});
    }
  }
  was_declined_ = results_.empty();
  if (was_declined_) results_.push_back(by_operations(batches.front(), index, metrics));
  return results_;
}

StepResult Step::by_operations(const Batch& batch, std::int64_t index, Gathered* metrics) {
  const Recording recording;
  if (replica_ != nullptr) return with_ranks(batch, index, metrics);
  const NoInterrupt whole;  // or not at all
  const Tensor input = brought_to(batch.input, device_);
  const std::uint64_t passes = nn::hyperbolic_passes();
  Tensor output = module_.forward(input);
  Batch here = beside(output, input, batch);
  select_tokens(loss_, output, here);
  const Work work{here, index, output, loss_at(output, here), nn::hyperbolic_passes() != passes};
  StepResult result;
  result.rows = batch.input.rows();
  result.mass = divisor_of(loss_, here);
  // Tapes look at gradients in the backward pass, and schedules before it.
  const bool on_host = output.device() == DeviceId{} || schedule_ != nullptr || !on_tape_.empty();
  on_host ? checked_first(work, result) : checked_last(work, result);
  clip(result);
  if (metrics != nullptr) metrics->add(output.detach(), here);
  update();
  clear();
  return result;
}

StepResult Step::with_ranks(const Batch& batch, std::int64_t index, Gathered* metrics) {
  const auto forward = [&] {
    if (!batch.input.defined()) return Forward{};
    const Tensor input = brought_to(batch.input, device_);
    const std::uint64_t passes = nn::hyperbolic_passes();
    Forward out{.output = module_.forward(input), .result = {.rows = input.rows()}};
    out.batch = beside(out.output, input, batch);
    select_tokens(loss_, out.output, out.batch);
    Work work{out.batch, index, out.output, loss_at(out.output, out.batch),
              nn::hyperbolic_passes() != passes};
    out.result.mass = divisor_of(loss_, out.batch);
    // A table's gradient is a mean over the rows, whatever they weigh.
    const bool by_rows = find_type<const TableLoss>(&loss_) != nullptr;
    out.divisor = by_rows ? static_cast<double>(input.rows()) : out.result.mass;
    if (const auto other = out.divisor > 0 ? std::nullopt : as_mean_over_rows(loss_, out.batch)) {
      work.at = loss_at(out.output, *other);
      out.result.mass = mass_of(loss_, out.batch);
    }
    out.gradient = checked_gradient(work, out.result);
    return out;
  };
  return replica_->step(forward, metrics, [&](StepResult& result) {
    result.norm = optim::gradient_norm(parameters_);
    if (!std::isfinite(result.norm)) {
      fail(Errc::non_finite, "train_epoch",
           text("batch ", index, ", gradient norm of all ranks: got ", result.norm,
                ", expected a finite number; not finite: ", bad_gradient()));
    }
    clip(result);
    update();
    clear();
  });
}

}  // namespace spiraltorch::train
