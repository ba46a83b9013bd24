#include "train/step.hpp"

#include <algorithm>
#include <cmath>

#include "base/interruptions.hpp"
#include "base/type.hpp"
#include "nn/preprocessing.hpp"
#include "ops/attention_parts.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "spiraltorch/tensor/recording.hpp"
#include "tensor/host_copy.hpp"
#include "tensor/recent_passes.hpp"
#include "train/loss_scores.hpp"
#include "train/pending_bands.hpp"
#include "train/ranks/replica.hpp"
#include "train/table_loss.hpp"
#include "train/trainer_state.hpp"

namespace spiraltorch::train {

Step::Step(nn::Module& module, const nn::Loss& loss, const RoundtableSchedule* schedule,
           const TrainerOptions& options, std::shared_ptr<const double> fallback_rate,
           const SampleWeights& weights, DeviceId device)
    : module_(module),
      loss_(loss),
      schedule_(schedule),
      options_(options),
      weights_(weights),
      device_(device),
      update_("train_epoch", module, options, std::move(fallback_rate)),
      statistics_(module) {}

std::string Step::first_bad(const Work& work) const {
  for (const auto& [name, parameter] : update_.named()) {
    if (ops::first_non_finite(parameter) >= 0) return text("parameter '", name, "'");
  }
  if (work.has_gradients) return update_.bad_gradient();
  for (const auto& [name, parameter] : update_.named()) {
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

Tensor Step::output_for(const Batch& batch, const Tensor& input) {
  const detail::BatchScope samples(batch.lengths);
  Tensor output = update_.default_step().forward([&] { return unsqueezed(module_(input), batch); });
  check_ending("train_epoch", output, loss_);
  return output;
}

nn::LossResult Step::loss_at(const Tensor& output, const Batch& batch) const {
  nn::LossResult at = batch.weight ? loss_.weighted(output.detach(), batch.target, *batch.weight)
                                   : loss_.value_and_gradient(output.detach(), batch.target);
  if (at.gradient.ndim() != 2) at.gradient = detail::folded(at.gradient);
  return at;
}

double Step::checked_loss(const Work& work) const {
  const double loss = work.at.value.item();
  if (!std::isfinite(loss)) refuse("loss", loss, work, first_bad(work));
  const Tensor& gradient = work.at.gradient;
  if (const std::int64_t bad = ops::first_non_finite(gradient); bad >= 0) {
    refuse("gradient of the loss", gradient.at(bad / gradient.cols(), bad % gradient.cols()), work,
           first_bad(work));
  }
  return loss;
}

Tensor Step::checked_gradient(const Work& work, StepResult& result) const {
  result.loss = checked_loss(work);
  if (schedule_ == nullptr) return work.at.gradient;
  const auto weighted = schedule_->weighted(work.at.gradient);
  result.energy = weighted.energy;
  return weighted.gradient;
}

void Step::check_norm(const Work& work, double norm) const {
  if (!std::isfinite(norm)) refuse("gradient norm", norm, work, update_.bad_gradient());
}

void Step::checked_first(const Work& work, StepResult& result) {
  result.mass = divisor_of(loss_, work.batch);
  backward(work, checked_gradient(work, result));
  result.norm = update_.norm();
  check_norm(work, result.norm);
}

void Step::checked_last(Work& work, detail::DeferredChecks& checks, Gathered* metrics,
                        StepResult& result) {
  // Enqueue the rest of the step's work, and what has to be known of it.
  detail::Readout readout;
  const std::size_t value = readout.add_sums(work.at.value);
  for (const Tensor& probe : {work.at.value, work.at.gradient}) {
    detail::check_if_non_finite(probe, [&] { (void)checked_loss(work); });
  }
  const RequestedDivisor divisor(loss_, work.batch, readout);
  std::optional<PendingBands> bands;
  if (schedule_ != nullptr) bands.emplace(*schedule_, work.at.gradient, readout);
  const std::size_t before_backward = checks.size();
  backward(work, bands ? bands->gradient() : work.at.gradient);
  work.has_gradients = true;
  update_.request(readout);
  const std::size_t before_metrics = checks.size();
  if (metrics != nullptr) metrics->add_built_in(work.output.detach(), work.batch);
  checks.measure(readout);
  readout.read();

  // Run the checks that may fail, in the order of `checked_first`.
  checks.run(readout, 0, before_backward);
  bool have_changed = false;  // a tape may saturate its gradient
  try {
    have_changed = checks.run(readout, before_backward, before_metrics);
  } catch (const Error& error) {
    if (error.code() != Errc::non_finite) throw;
    refuse("gradient", std::nan(""), work, first_bad(work));
  }
  const detail::TensorSums& loss = readout.sums(value);
  result.loss = loss.is_ordinary ? loss.first : work.at.value.item();
  result.mass = divisor.result(readout);
  if (bands) result.energy = bands->energy(readout);
  result.norm = have_changed ? update_.norm() : update_.receive(readout);
  check_norm(work, result.norm);
  checks.run(readout, before_metrics, checks.size());
}

std::optional<DenseSteps> Step::dense(const Gathered* metrics) const {
  if (schedule_ != nullptr || metrics != nullptr || replica_ != nullptr) return {};
  return DenseSteps::find(module_, loss_, update_.optimizer(), device_);
}

bool Step::takes_several(const Batch& first, const Gathered* metrics) const {
  const auto steps = dense(metrics);
  return !was_declined_ && steps && steps->serves(first);
}

void Step::by_fused_kernel(const DenseSteps& steps, std::span<const Batch> batches) {
  const std::int64_t rows = batches.front().input.rows();
  const detail::ModelLock lock(module_, detail::ModelLock::Purpose::write);
  for (const auto& [loss, norm] : steps.take(batches, options_.clip_norm)) {
    results_.push_back(
        {.loss = loss, .norm = norm, .rows = rows, .mass = static_cast<double>(rows)});
  }
}

std::span<StepResult> Step::run(std::span<const Batch> batches, std::int64_t index,
                                Gathered* metrics, UnfinishedWork& work) {
  results_.clear();
  update_.refresh();
  if (was_declined_) batches = batches.first(1);  // each attempt uploads all that it is given
  const auto takes_batch = [this](const Batch& one) {
    return nn::takes_as_given(module_, one.input);
  };
  if (const auto steps = dense(metrics); steps && std::ranges::all_of(batches, takes_batch)) {
    by_fused_kernel(*steps, batches);
  }
  was_declined_ = results_.empty();
  if (was_declined_) {
    statistics_.save();
    work.watch(statistics_);
    try {
      results_.push_back(by_operations(batches.front(), index, metrics));
    } catch (...) {
      statistics_.restore();
      throw;
    }
  }
  return results_;
}

void Step::undo_passes() {
  update_.clear();
  statistics_.restore();
}

StepResult Step::by_operations(const Batch& batch, std::int64_t index, Gathered* metrics) {
  const Recording recording;
  if (replica_ != nullptr) return with_ranks(batch, index, metrics);
  const InterruptOnlyWaits whole;  // or not at all
  std::optional<detail::DeferredChecks> checks;
  if (update_.is_on_gpu()) {
    const PhiloxState generator = rng_state();
    checks.emplace();
    try {
      return attempt(batch, index, metrics, checks);
    } catch (const Error&) {
      if (!checks || !checks->has_failed()) throw;
    }

    // The module may catch the error if its operation throws it, so the batch is repeated.
    checks.reset();
    undo_passes();
    set_rng_state(generator);
    if (metrics != nullptr) metrics->withdraw_built_in();
  }
  return attempt(batch, index, metrics, checks);
}

StepResult Step::attempt(const Batch& batch, std::int64_t index, Gathered* metrics,
                         std::optional<detail::DeferredChecks>& checks) {
  const std::uint64_t earlier_passes = detail::recorded_passes();
  StepResult result{.rows = samples_in(batch), .weights = weights_.of(batch)};
  const PhiloxState generator = rng_state();
  Batch here;
  Work work{here, index, {}, {}};
  std::optional<detail::HostCopy> known_input, known_target;
  const auto forward = [&](bool is_repeated) {
    if (is_repeated) {
      known_target.reset();
      work.output = Tensor();  // its graph may hold running statistics
      undo_passes();
      set_rng_state(generator);
    }
    const Tensor input = lent_to(batch.input, device_);
    known_input.emplace(input, batch.input);
    work.output = output_for(batch, input);
    here = beside(work.output, input, batch);
    known_target.emplace(here.target, batch.target);

    // The loss skips ignored tokens by itself, which spares a GPU the list of the others.
    const bool only_loss = metrics == nullptr && schedule_ == nullptr;
    select_tokens(loss_, work.output, here, checks && only_loss && !work.output.device().is_cpu());
    work.at = loss_at(work.output, here);
  };
  const FoldedTargets folded(batch, loss_);
  update_.default_step().observe(folded.batch(), folded.loss(),
                                 {forward, [&] { return work.at.value.item(); }});

  result.weight_factor = weights_.factor(result.weights);
  if (result.weight_factor != 1.0) work.at.gradient = work.at.gradient * result.weight_factor;
  if (checks && detail::DeferredChecks::defers(work.at.value) &&
      detail::DeferredChecks::defers(work.at.gradient) &&
      (schedule_ == nullptr || PendingBands::serves(*schedule_))) {
    checked_last(work, *checks, metrics, result);
  } else {
    if (checks) checks->finish();
    checked_first(work, result);
  }
  checks.reset();  // its handles would keep gradients from being clipped in place
  unlisted_ = detail::take_unlisted_since(earlier_passes, update_.is_listed());
  if (metrics != nullptr) metrics->add(work.output.detach(), here);
  update_.apply(result);
  return result;
}

StepResult Step::with_ranks(const Batch& batch, std::int64_t index, Gathered* metrics) {
  const FoldedTargets folded(batch, loss_);
  const auto forward = [&](bool is_repeated) {
    if (is_repeated) undo_passes();
    if (!batch.input.defined()) return Forward{};
    const Tensor input = lent_to(batch.input, device_);
    const detail::HostCopy known_input(input, batch.input);
    Forward out{.output = output_for(batch, input),
                .result = {.rows = samples_in(batch), .weights = weights_.of(batch)}};
    out.batch = beside(out.output, input, batch);
    select_tokens(loss_, out.output, out.batch);
    Work work{out.batch, index, out.output, loss_at(out.output, out.batch)};
    out.result.mass = divisor_of(loss_, out.batch);
    // A table's gradient is a mean over the rows, whatever their classes weigh.
    const bool by_rows = find_type<const TableLoss>(&loss_) != nullptr;
    out.divisor = by_rows ? mass_of(loss_, out.batch) : out.result.mass;
    if (const auto other = out.divisor > 0 ? std::nullopt : as_mean_over_rows(loss_, out.batch)) {
      work.at = loss_at(out.output, *other);
      out.result.mass = mass_of(loss_, out.batch);
    }
    out.gradient = checked_gradient(work, out.result);
    return out;
  };
  const std::uint64_t earlier_passes = detail::recorded_passes();
  const auto observe = [&](const Passes& passes) {
    update_.default_step().observe(folded.batch(), folded.loss(), passes);
  };
  return replica_->step(forward, observe, metrics, [&](StepResult& result) {
    unlisted_ = detail::take_unlisted_since(earlier_passes, update_.is_listed());
    update_.measure(result, text("batch ", index, ", gradient norm of all ranks"));
    update_.apply(result);
  });
}

}  // namespace spiraltorch::train
