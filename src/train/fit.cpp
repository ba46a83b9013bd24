#include "spiraltorch/train/fit.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

#include "base/checks.hpp"
#include "base/interruptions.hpp"
#include "base/long_call.hpp"
#include "base/no_fork.hpp"
#include "base/type.hpp"
#include "nn/loss_reduction.hpp"
#include "nn/preprocessing.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "train/default_step/options.hpp"
#include "train/direction.hpp"
#include "train/ranks/replica.hpp"
#include "train/rollback.hpp"
#include "train/trainer_state.hpp"

namespace spiraltorch {
namespace {

using train::FitProgress;

void check_early(const EarlyStopping& e,
                 const std::vector<std::shared_ptr<const Metric>>& metrics) {
  check_count("EarlyStopping", "patience", e.patience, 0);
  if (!(e.min_delta >= 0)) {
    fail(Errc::invalid_value, "EarlyStopping",
         text("min_delta: got ", e.min_delta, ", expected >= 0"));
  }
  std::string names;
  for (const auto& metric : metrics) {
    if (metric->name() == e.monitor) return;
    names += text(names.empty() ? "" : ", ", "'", metric->name(), "'");
  }
  if (e.monitor.empty()) return;
  fail(Errc::invalid_value, "fit",
       text("early_stopping, monitor: got '", e.monitor, "', expected one of the fit's metrics, ",
            names.empty() ? "of which it has none" : names));
}

// A checkpoint may say null for a number that was not finite.
bool better(double cost, double than) { return cost < than || std::isnan(than); }

struct FunctionCallback : Callback {
  FunctionCallback(std::string_view op, std::function<void(FitState&)> f) : function(std::move(f)) {
    require(function != nullptr, Errc::invalid_value, op, "function is required");
  }
  std::function<void(FitState&)> function;
};

// One call of ModuleTrainer::fit.
class Fit {
 public:
  Fit(ModuleTrainer& trainer, ModuleTrainer::State& state, nn::ModulePtr module,
      const nn::Loss& loss, const EpochSource& batches, std::int64_t epochs,
      const std::optional<EpochSource>& validation, const FitOptions& options)
      : state_(state),
        loss_(loss),
        batches_(batches),
        epochs_(epochs),
        validation_(validation),
        options_(options),
        direction_(options, loss),
        seen_{trainer, std::move(module)} {
    state_.first_loss.reset();
    state_.repeated = {};
    state_.constant_loss.reset();
    if (state_.to_finish && state_.to_finish->fit) take_up();
    const auto& resumed = state_.to_finish;
    const bool is_amid_epoch =
        resumed && resumed->place.in_epoch && resumed->place.sums.batches > 0;
    if (done() == 0 && !is_amid_epoch) train::forget_recent_steps(*seen_.module);
    remember();
    if (!state_.to_finish) state_.forget_place();  // of an epoch that was broken off before
  }

  History run() {
    if (!group_) return run_epochs();
    History out;
    const InterruptScope interruptible(state_.interrupt_check);
    group_->together("fit", train::settings_of(epochs_, validation_.has_value(), options_), [&] {
      has_callbacks_ = group_->agree(text(done(), " epochs done"), !options_.callbacks.empty());
      out = run_epochs();
    });
    return out;
  }

 private:
  History run_epochs() {
    call(&Callback::on_fit_start);
    if (seen_.stop && !ended()) end(StopReason::callback);
    {
      const std::int64_t batches = state_.steps_of(batches_, train::known_batches(batches_));
      const std::int64_t amid = state_.position.in_epoch ? state_.position.sums.batches : 0;
      const LongCall fitting("fit", done() * batches + amid, epochs_ * batches);
      while (!ended()) epoch();
    }
    const bool restored = options_.early_stopping && options_.early_stopping->restore_best;
    if (restored) restore();
    History out = train::history_of(*progress_);
    call(&Callback::on_fit_end);
    // An epoch that a callback cut short can be finished after a checkpoint, unless the parameters
    // are those of another one.
    if (restored && state_.position.in_epoch) state_.forget_place();
    if (!state_.position.in_epoch) {
      const NoFork whole;
      state_.fit.reset();
      progress_->best_values.clear();  // `last_history` needs none
    }
    if (state_.to_finish) state_.to_finish->fit.reset();
    advise_on_targets();
    return out;
  }

  // The mean of a short epoch lags behind the model, so the last batch must be poor too.
  void advise_on_targets() {
    const std::optional<double> constant = state_.constant_loss;
    if (!constant || progress_->history.empty()) return;
    const double final_loss = std::min(progress_->history.back().train.mean_loss, last_loss_);
    train::advise(train::advice_on_targets(*constant, final_loss));
  }

  [[nodiscard]] std::int64_t done() const { return std::ssize(progress_->history); }
  [[nodiscard]] bool ended() const { return done() >= epochs_ || progress_->stopped.has_value(); }

  void end(StopReason reason) {
    const ForkSafeLock quiet(state_.published);
    progress_->stopped = reason;
  }

  // Goes on with a resumed fit.
  void take_up() {
    progress_ = state_.to_finish->fit;
    progress_->stopped.reset();
    forget_other_costs();
    const auto& early = options_.early_stopping;
    if (early && progress_->bad > 0 && progress_->bad >= early->patience) {
      progress_->stopped = StopReason::early;
    }
    if (epochs_ > 0 && done() >= epochs_ && !progress_->stopped) {
      train::advise(text("[fit] epochs: got ", epochs_, ", as many as the resumed fit had done: ",
                         "nothing is trained. They count from its beginning"));
    }
  }

  // A resumed fit may have judged its epochs by another monitor, or without a validation. Then its
  // best cost is not what this fit computes for that epoch, and the comparison begins again.
  void forget_other_costs() {
    FitProgress& fit = *progress_;
    if (!fit.best_epoch || std::isnan(fit.best)) return;
    if (*fit.best_epoch >= 0 && *fit.best_epoch < done()) {
      const HistoryEntry& entry = fit.history[static_cast<std::size_t>(*fit.best_epoch)];
      const bool has_same_rows = entry.validation.has_value() == validation_.has_value();
      const auto value = monitored(entry);
      if (has_same_rows && value && direction_.may_cost(*value, fit.best)) return;
    }
    const ForkSafeLock quiet(state_.published);
    fit.best_epoch.reset();
    fit.watched.reset();
    fit.bad = 0;
    fit.best_values.clear();
  }

  // What checkpoints and `last_history` read is this fit's, also before its first batch.
  void remember() {
    state_.module = seen_.module;
    state_.loader = batches_.loader();
    state_.fit = progress_;
    const ForkSafeLock quiet(state_.published);
    state_.last_fit = progress_;
  }

  void call(void (Callback::*hook)(FitState&)) {
    for (const auto& callback : options_.callbacks) {
      (callback.get()->*hook)(seen_);
      // It may have trained, or gone back to a checkpoint.
      if (state_.to_finish && state_.to_finish->fit && progress_ != state_.to_finish->fit) {
        progress_ = state_.to_finish->fit;
        forget_other_costs();
      }
      remember();
    }
    if (has_callbacks_) seen_.stop = group_->agree("the end of callbacks", seen_.stop);
  }

  [[nodiscard]] bool steps_each_batch() const {
    const auto& scheduler = state_.options.scheduler;
    return scheduler != nullptr && scheduler->interval() == optim::Interval::step;
  }

  bool after_batch(double loss, std::int64_t batches) {
    batches_done_ += batches;
    last_loss_ = loss;
    if (steps_each_batch()) step(*state_.options.scheduler, loss);
    seen_.stats = state_.stats();
    seen_.batch = seen_.stats.batches;
    show({});
    call(&Callback::on_batch_end);
    return !seen_.stop;
  }

  void epoch() {
    seen_.epoch = done();
    seen_.batch = 0;
    seen_.stats = {};
    seen_.validation.reset();
    call(&Callback::on_epoch_start);
    const auto entry = seen_.stop ? std::nullopt : trained();
    if (!entry) {
      end(StopReason::callback);
      return;
    }
    seen_.stats = entry->train;
    seen_.validation = entry->validation;
    show(entry->validation, true);
    call(&Callback::on_epoch_end);
    if (seen_.stop && !progress_->stopped) end(StopReason::callback);
  }

  // The epoch's numbers, or nothing where a callback cut it short.
  std::optional<HistoryEntry> trained() {
    const train::Flag running = state_.begin("fit");
    // One look at the classes is enough, and only cross entropy has them. A rank sees a part alone.
    const auto* entropy = find_type<const nn::CrossEntropy>(&loss_);
    const bool look = validation_ && !group_ && !looked_ && entropy && !entropy->ignore_index();
    train::ClassCounts here;
    train::ClassCounts there;
    train::Gathered metrics(options_.metrics, loss_,
                            train::scores_under("fit", *seen_.module, loss_),
                            validation_ ? nullptr : &direction_);
    const train::EpochHooks hooks{
        "fit", [this](double loss, std::int64_t batches) { return after_batch(loss, batches); },
        options_.metrics.empty() ? nullptr : &metrics, look ? &here : nullptr, steps_each_batch()};
    if (!state_.run_epoch(seen_.module, loss_, batches_,
                          options_.schedule ? &*options_.schedule : nullptr, hooks)) {
      return {};
    }
    HistoryEntry entry{*state_.last_stats};
    // Before the epoch's end: an interrupted validation is made anew after a resume.
    std::optional<train::UnfinishedWork> validating(std::in_place, state_.unfinished);
    if (validation_) {
      entry.validation =
          state_.evaluate(seen_.module, loss_, *validation_, options_.metrics,
                          {"fit", true, look ? &there : nullptr, group_.get(), &direction_});
    }
    // No exchange follows, so that a failure of another rank finds the epoch either counted and
    // recorded, or neither.
    const std::string on_direction = find_direction(entry);
    const double cost = cost_of(entry);
    if (group_) group_->agree(text("an epoch that early stopping judges by ", cost));
    validating.reset();
    finish(entry, cost);
    looked_ = looked_ || look;
    train::advise(on_direction);
    state_.advise_on_loss();
    if (look) train::advise(train::ClassCounts::advice(here, there));
    return entry;
  }

  // The loss, or the metric that early stopping monitors.
  [[nodiscard]] std::optional<double> monitored(const HistoryEntry& entry) const {
    const auto& early = options_.early_stopping;
    if (!early || early->monitor.empty()) return loss_of(entry);
    const auto& values = entry.validation ? entry.validation->metrics : entry.train.metrics;
    const auto found = std::ranges::find(values, early->monitor, &MetricValues::value_type::first);
    return found != values.end() ? std::optional(found->second) : std::nullopt;
  }

  // Returns the text of a warning, or an empty text.
  std::string find_direction(const HistoryEntry& entry) {
    const auto value = monitored(entry);
    if (direction_.is_known() || !value) return {};
    std::string advice = direction_.decide(*value);
    forget_other_costs();
    return advice;
  }

  [[nodiscard]] double cost_of(const HistoryEntry& entry) const {
    const auto value = monitored(entry);
    if (!value) return std::nan("");  // an epoch that was resumed without a batch left
    const auto& early = options_.early_stopping;
    if (std::isfinite(*value) || !early || early->monitor.empty()) return direction_.cost(*value);
    fail(Errc::non_finite, "fit",
         text(early->monitor, ", epoch ", done(), ": got ", *value, ", expected a finite number"));
  }
  [[nodiscard]] static double loss_of(const HistoryEntry& entry) {
    return entry.validation ? entry.validation->mean_loss : entry.train.mean_loss;
  }

  void finish(const HistoryEntry& entry, double cost) {
    const NoInterrupt whole;
    state_.end_epoch();
    FitProgress& fit = *progress_;
    const auto& early = options_.early_stopping;
    const bool best = !fit.best_epoch || better(cost, fit.best);
    const bool keeps_values = best && early && early->restore_best;
    nn::StateDict kept = keeps_values ? values() : nn::StateDict{};
    {
      const ForkSafeLock quiet(state_.published);
      if (keeps_values) fit.best_values.swap(kept);
      if (best) fit.best = cost;
      if (best) fit.best_epoch = done();
      fit.history.push_back(entry);
    }
    if (early) watch(cost, *early);
    const auto& scheduler = state_.options.scheduler;
    if (scheduler == nullptr) return;
    if (scheduler->interval() == optim::Interval::epoch) step(*scheduler, loss_of(entry));
    advise_on_schedule(*scheduler, entry.train.batches);
  }

  void watch(double cost, const EarlyStopping& early) {
    if (std::isnan(cost)) return;  // not known
    FitProgress& fit = *progress_;
    if (!fit.watched || better(cost, *fit.watched - early.min_delta)) {
      fit.watched = cost;
      fit.bad = 0;
    } else if (++fit.bad >= early.patience) {
      end(StopReason::early);
    }
  }

  void step(optim::Scheduler& scheduler, double loss) {
    scheduler.step(scheduler.needs_metric() ? std::optional(loss) : std::nullopt);
    const auto& optimizer = state_.options.optimizer;
    if (optimizer == nullptr) return;
    if (optimizer->learning_rate(0) == optimizer->base_rate(0) * scheduler.state().factor) return;
    train::advise(text("[fit] scheduler: got ", scheduler.repr(),
                       ", which sets another optimizer's learning rates, to which it was attached "
                       "later: each trainer needs one of its own"));
  }

  // After the first epoch, when its number of batches is known and most of the time is still to go.
  void advise_on_schedule(const optim::Scheduler& scheduler, std::int64_t batches) {
    const std::int64_t left = epochs_ - done();
    if (std::exchange(schedule_seen_, true)) return;
    const std::int64_t each = scheduler.interval() == optim::Interval::step ? batches : 1;
    const std::int64_t last = scheduler.state().t + left * each;
    const auto advice =
        train::advice_on_ranks(scheduler, last, batches, group_ ? group_->ranks() : 1);
    if (advice.empty() && left == 0) return;
    train::advise(advice.empty() ? train::advice_on_schedule(scheduler, last, batches) : advice);
  }

  // What training changes, by name: a module may adapt its buffers as well.
  [[nodiscard]] nn::StateDict changing() const {
    nn::StateDict out = seen_.module->named_buffers();
    const auto all = train::all_parameters(*seen_.module, state_.options.optimizer.get());
    for (const auto& [name, parameter] : all) out.emplace_back(name, parameter);
    return out;
  }

  [[nodiscard]] nn::StateDict values() const {
    nn::StateDict out = changing();
    for (auto& [name, value] : out) value = value.detach().clone();
    return out;
  }

  void restore() {
    const NoGrad guard;
    const InterruptOnlyWaits whole;
    const detail::ModelLock lock(*state_.module, detail::ModelLock::Purpose::write);
    const std::map<std::string, Tensor> best(progress_->best_values.begin(),
                                             progress_->best_values.end());
    for (auto& [name, value] : changing()) {
      const auto found = best.find(name);
      if (found == best.end() || found->second.shape() != value.shape()) continue;
      if (found->second.data() == value.data()) continue;  // others may share it
      if (value.is_kept_by_graph()) {
        // A callback kept a prediction: its graph has the old numbers, the parameter new memory.
        value.impl()->storage = found->second.clone().impl()->storage;
        value.impl()->storage->is_of_parameter = nn::Parameter::of(value).has_value();
      } else {
        value.copy_(found->second);
      }
    }
  }

  void show(const std::optional<EvalStats>& validation, bool epoch_ended = false) {
    if (options_.progress == nullptr || (group_ && group_->rank() > 0)) return;
    ProgressEvent event{
        epoch_ended, seen_.epoch, epochs_, seen_.stats.batches, batches_of_epoch(epoch_ended),
        seen_.stats, validation,  {}};
    if (event.batches && *event.batches > 0 && batches_done_ > 0) {
      const auto each = static_cast<double>(*event.batches);
      const double left =
          static_cast<double>(epochs_ - seen_.epoch) * each - static_cast<double>(event.batch);
      event.seconds_left = watch_.seconds() / static_cast<double>(batches_done_) * left;
    }
    options_.progress(event);
  }

  // A file's records are counted by the first epoch, not by a pass before it.
  std::optional<std::int64_t> batches_of_epoch(bool epoch_ended) {
    if (epoch_ended) batches_each_ = seen_.stats.batches;
    if (!batches_each_ && batches_.loader()) {
      if (const auto all = batches_.loader()->known_num_batches())
        batches_each_ = state_.steps_of(batches_, *all);
    }
    return batches_each_;
  }

  ModuleTrainer::State& state_;
  const nn::Loss& loss_;
  const EpochSource& batches_;
  std::int64_t epochs_;
  const std::optional<EpochSource>& validation_;
  const FitOptions& options_;
  train::Direction direction_;
  FitState seen_;
  std::shared_ptr<distributed::Group> group_ = state_.ranks.group();
  bool has_callbacks_ = false;  // on any rank of the group
  std::shared_ptr<FitProgress> progress_ = std::make_shared<FitProgress>();
  std::optional<std::int64_t> batches_each_{};  // of an epoch, once known
  bool looked_ = false;                         // at the classes
  bool schedule_seen_ = false;
  double last_loss_ = 0.0;         // of a batch
  std::int64_t batches_done_ = 0;  // since this call began: a resumed fit has more behind it
  train::Stopwatch watch_;
};

}  // namespace

History train::history_of(const FitProgress& fit) {
  return {fit.history, fit.best_epoch, fit.stopped.value_or(StopReason::completed)};
}

History ModuleTrainer::last_history() const {
  const ForkSafeLock quiet(state_->published);
  return state_->last_fit != nullptr ? train::history_of(*state_->last_fit) : History{};
}

Callback::~Callback() = default;
void Callback::on_fit_start(FitState& /*state*/) {}
void Callback::on_epoch_start(FitState& /*state*/) {}
void Callback::on_batch_end(FitState& /*state*/) {}
void Callback::on_epoch_end(FitState& /*state*/) {}
void Callback::on_fit_end(FitState& /*state*/) {}

std::shared_ptr<Callback> after_epoch(std::function<void(FitState&)> function) {
  struct AfterEpoch final : FunctionCallback {
    using FunctionCallback::FunctionCallback;
    void on_epoch_end(FitState& state) override { function(state); }
  };
  return std::make_shared<AfterEpoch>("after_epoch", std::move(function));
}

std::shared_ptr<Callback> after_batch(std::function<void(FitState&)> function) {
  struct AfterBatch final : FunctionCallback {
    using FunctionCallback::FunctionCallback;
    void on_batch_end(FitState& state) override { function(state); }
  };
  return std::make_shared<AfterBatch>("after_batch", std::move(function));
}

std::string_view to_text(StopReason reason) noexcept {
  switch (reason) {
    case StopReason::early:
      return "early";
    case StopReason::callback:
      return "callback";
    default:
      return "completed";
  }
}

std::string_view to_text(MonitorMode mode) noexcept {
  if (mode == MonitorMode::automatic) return "auto";
  return mode == MonitorMode::min ? "min" : "max";
}

std::string History::repr() const {
  return text("History(epochs=", epochs.size(),
              ", best_epoch=", best_epoch ? text(*best_epoch) : "None", ", stopped='",
              to_text(stopped), "')");
}

History ModuleTrainer::fit(const nn::ModulePtr& module, const nn::AnyLoss& loss,
                           const EpochSource& batches, std::int64_t epochs,
                           const std::optional<EpochSource>& validation,
                           const FitOptions& options) {
  const auto alone = hold("fit");
  require(module != nullptr, Errc::invalid_value, "fit", "module is required");
  check_count("fit", "epochs", epochs, 0);
  nn::require_mean("fit", *loss);
  train::check_metrics("fit", options.metrics);
  if (options.early_stopping) check_early(*options.early_stopping, options.metrics);
  for (const auto& callback : options.callbacks) {
    require(callback != nullptr, Errc::invalid_value, "fit", "callback is required");
  }
  require(!state_->in_epoch, Errc::invalid_value, "fit", train::kAmidEpoch);

  History out;
  state_->train_with("fit", module, batches, options.new_encoding, [&](const EpochSource& source) {
    std::optional<EpochSource> checks;
    if (validation) checks = train::to_evaluate("fit", *module, *validation);
    out = Fit(*this, *state_, module, *loss, source, epochs, checks, options).run();
  });
  return out;
}

}  // namespace spiraltorch
