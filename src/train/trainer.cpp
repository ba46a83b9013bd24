#include "spiraltorch/train/trainer.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/checks.hpp"
#include "base/interruptions.hpp"
#include "base/long_call.hpp"
#include "base/no_fork.hpp"
#include "data/batch_sharding.hpp"
#include "nn/curvatures.hpp"
#include "nn/loss_reduction.hpp"
#include "nn/modes.hpp"
#include "nn/preprocessing.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "tensor/recent_passes.hpp"
#include "train/default_step/options.hpp"
#include "train/dense_steps.hpp"
#include "train/ranks/replica.hpp"
#include "train/rollback.hpp"
#include "train/step.hpp"
#include "train/trainer_state.hpp"

namespace spiraltorch {
namespace {

constexpr std::int64_t kLater = std::int64_t{1} << 40;  // than any schedule's end

void check_rate(std::string_view name, double rate) {
  if (rate > 0 && std::isfinite(rate)) return;
  fail(Errc::invalid_value, "ModuleTrainer",
       text(name, ": got ", rate, ", expected a finite number > 0"));
}

TrainerOptions checked(TrainerOptions options) {
  check_curvature("ModuleTrainer", options.curvature);
  check_rate("hyper_learning_rate", options.hyper_learning_rate);
  if (const auto rate = options.fallback_learning_rate) check_rate("fallback_learning_rate", *rate);
  if (options.clip_norm) check_rate("clip_norm", *options.clip_norm);
  return options;
}

void warn_of_used_scheduler(const optim::Scheduler& scheduler, const optim::Optimizer& optimizer) {
  const optim::SchedulerState& used = scheduler.state();
  const bool was_attached = !used.base_rates.empty();
  if (!was_attached || used.t == 0 || used.factor == 1.0 || optimizer.state().step > 0) return;
  warn_model(text("[ModuleTrainer] the scheduler has taken ", used.t,
                  " steps and the optimizer none, so training starts at ", used.factor,
                  " times the learning rate. A new scheduler starts from the beginning"));
}

void check_module(std::string_view op, const nn::ModulePtr& module) {
  require(module != nullptr, Errc::invalid_value, op, "module is required");
}

}  // namespace

ModuleTrainer::ModuleTrainer(TrainerOptions options) : state_(std::make_unique<State>()) {
  state_->options = checked(std::move(options));
  // What is asked for is looked up now; "auto" opens a driver only when it is needed.
  if (state_->options.device != "auto") (void)state_->device();
  *state_->fallback_rate = state_->options.fallback_learning_rate.value_or(train::kFallbackRate);
  if (state_->options.scheduler != nullptr && state_->options.optimizer != nullptr) {
    warn_of_used_scheduler(*state_->options.scheduler, *state_->options.optimizer);
    state_->options.scheduler->attach(state_->options.optimizer);
  }
}

ModuleTrainer::~ModuleTrainer() = default;

DeviceId ModuleTrainer::State::device() {
  if (!found_device) found_device = resolve_device("ModuleTrainer", options.device);
  return *found_device;
}

DeviceId ModuleTrainer::State::home_of(const nn::Module& target) {
  const auto own = train::device_of(target);
  return own ? *own : device();
}

std::string ModuleTrainer::device() const { return to_text(state_->device()); }
double ModuleTrainer::curvature() const noexcept { return state_->options.curvature; }
double ModuleTrainer::hyper_learning_rate() const noexcept {
  return state_->options.hyper_learning_rate;
}
double ModuleTrainer::fallback_learning_rate() const noexcept { return *state_->fallback_rate; }
const std::shared_ptr<optim::Optimizer>& ModuleTrainer::optimizer() const noexcept {
  return state_->options.optimizer;
}
const std::shared_ptr<optim::Scheduler>& ModuleTrainer::scheduler() const noexcept {
  return state_->options.scheduler;
}
std::optional<double> ModuleTrainer::clip_norm() const noexcept {
  return state_->options.clip_norm;
}
bool ModuleTrainer::default_step() const noexcept { return state_->options.default_step; }
std::int64_t ModuleTrainer::batches_at_once() const noexcept { return state_->batches_at_once; }
void ModuleTrainer::set_batches_at_once(std::int64_t count) {
  constexpr std::int64_t kMostAtOnce = 1024;
  const auto alone = hold("set_batches_at_once");
  check_count("set_batches_at_once", "count", count, 1, kMostAtOnce);
  state_->batches_at_once = count;
}
std::int64_t ModuleTrainer::epoch() const noexcept { return state_->epoch; }
std::int64_t ModuleTrainer::step() const noexcept { return state_->step; }
const std::optional<EpochStats>& ModuleTrainer::last_stats() const noexcept {
  return state_->last_stats;
}
std::optional<EpochStats> ModuleTrainer::copy_last_stats() const {
  const ForkSafeLock quiet(state_->published);
  return state_->last_stats;
}
const nn::ModulePtr& ModuleTrainer::module() const noexcept { return state_->module; }
void ModuleTrainer::forget_module() noexcept { state_->module.reset(); }
OneThread::Use ModuleTrainer::hold(std::string_view op) {
  return state_->door.enter(op, "trainer");
}
void ModuleTrainer::set_interrupt_check(std::function<void()> check) {
  state_->interrupt_check = std::move(check);
}
const std::function<void()>& ModuleTrainer::interrupt_check() const noexcept {
  return state_->interrupt_check;
}

std::string ModuleTrainer::repr() const {
  return text("ModuleTrainer(curvature=", curvature(), ", hyper_lr=", hyper_learning_rate(),
              ", fallback_lr=", fallback_learning_rate(),
              default_step() ? ")" : ", default_step=False)");
}

void ModuleTrainer::State::advise_on_rate(std::string_view op) {
  bool moves = learning_rate() > 0;
  if (options.optimizer != nullptr) {
    for (const optim::ParamGroup& group : options.optimizer->param_groups()) {
      moves = moves || group.lr > 0;
    }
  }
  const double own = options.hyper_learning_rate;
  if (options.optimizer == nullptr && first_tape != nullptr && first_tape->base_rate() != own &&
      own != TrainerOptions{}.hyper_learning_rate) {
    train::advise(text("[", op, "] hyper_learning_rate: got ", own,
                       " for a module whose tapes have ", first_tape->base_rate(),
                       ", which is in force: a session's prepare_module sets it"));
  }
  if (moves) return;
  const std::string by =
      options.scheduler != nullptr ? text(" from ", options.scheduler->repr()) : std::string();
  train::advise(
      text("[", op, "] learning rate: got 0", by,
           ": nothing is trained. A schedule that has ended stays there: take a longer one, one "
           "with a floor, or create the optimizer and the scheduler again"));
}

double ModuleTrainer::State::learning_rate() const {
  if (options.optimizer != nullptr) return options.optimizer->learning_rate(0);
  return first_tape != nullptr ? first_tape->learning_rate()
                               : train::rate_without_tape(options, *fallback_rate);
}

void ModuleTrainer::State::attach_scheduler(const nn::Module& target) {
  if (options.scheduler == nullptr || options.optimizer != nullptr) return;
  std::vector<std::shared_ptr<Hypergrad>> tapes;
  for (const auto& parameter : target.parameters()) {
    if (parameter.tape() != nullptr) tapes.push_back(parameter.tape());
  }
  const std::vector<double> bases = options.scheduler->state().base_rates;
  if (!scheduled.empty() && tapes == scheduled_tapes) {
    // A trainer without a scheduler may have returned the tapes to their base rates.
    for (std::size_t i = 0; i < tapes.size() && i < bases.size(); ++i) {
      if (tapes[i]->learning_rate() != bases[i]) continue;
      tapes[i]->schedule_rate(bases[i], bases[i] * options.scheduler->state().factor);
    }
    return;
  }

  // Rates that were scheduled before go back to their base, which is read anew.
  for (std::size_t i = 0; i < scheduled.size() && i < bases.size(); ++i) scheduled[i].set(bases[i]);
  std::vector<optim::RateHandle> rates;
  for (const auto& tape : tapes) {
    rates.push_back({[tape] { return tape->base_rate(); },
                     [tape](double rate) { tape->schedule_rate(rate, rate); },
                     [tape](double base, double rate) { tape->schedule_rate(base, rate); }});
  }
  rates.push_back({[rate = fallback_rate] { return *rate; },
                   [rate = fallback_rate](double value) { *rate = value; }});
  options.scheduler->attach(rates);
  scheduled = std::move(rates);
  first_tape = tapes.empty() ? nullptr : tapes.front();
  scheduled_tapes = std::move(tapes);
}

void ModuleTrainer::State::adopt(std::string_view op, const nn::ModulePtr& trained,
                                 const nn::NamedParameters& named) {
  if (module != trained) {
    repeated = {};
    sample_weights = {};
  }
  module = trained;
  const std::shared_ptr<Hypergrad> former_tape = std::exchange(first_tape, nullptr);
  for (const auto& [name, parameter] : named) {
    if (first_tape == nullptr) first_tape = parameter.tape();
  }
  if (step == 0 || first_tape != former_tape) take_over_tapes(*module);
  attach_scheduler(*module);
  advise_on_rate(op);
}

void ModuleTrainer::State::take_over_tapes(const nn::Module& target) const {
  if (options.optimizer != nullptr) return;
  if (step == 0) train::forget_recent_steps(target);
  if (options.scheduler != nullptr) return;
  for (const auto& parameter : target.parameters()) {
    if (const auto& tape = parameter.tape()) {
      tape->schedule_rate(tape->base_rate(), tape->base_rate());
    }
  }
}

train::Flag ModuleTrainer::State::begin(std::string_view op) {
  require(!in_epoch, Errc::invalid_value, op, train::kAmidEpoch);
  return train::Flag(in_epoch);
}

void train::refuse_short_epoch(std::int64_t batches, std::int64_t done) {
  fail(Errc::invalid_value, "train_epoch",
       text("batches: got ", batches, ", expected the ", done,
            " that the interrupted epoch had done"));
}

void train::Position::convert_to(const DataLoader& loader) {
  const std::int64_t size = loader.batch_size();
  if (!in_epoch || batch_size == 0 || batch_size == size) return;
  const std::int64_t samples = (sums.batches + of_other_ranks) * batch_size;
  const bool is_complete = loader.known_num_batches() && loader.num_samples() == sums.samples;
  if (samples % size != 0 && !is_complete) {
    fail(Errc::invalid_value, "train_epoch",
         text("batch size: got ", size, ", expected one that divides the ", samples,
              " samples of the interrupted epoch, such as its own ", batch_size));
  }
  // The last of the batches that were delivered may have had a single sample.
  const std::int64_t least = std::max<std::int64_t>((least_batches() - 1) * batch_size + 1, 0);
  of_other_ranks = (samples + size - 1) / size - sums.batches;
  dealt_to_others = (least + size - 1) / size - sums.batches;
  batch_size = size;
}

void ModuleTrainer::State::watch_for_own_loop() {
  has_own_steps = false;
  loader_left_at = loader ? loader->epoch() : 0;
}

// A look at a batch alone, or a step alone, leaves an interrupted epoch to be finished.
bool ModuleTrainer::State::has_own_loop_used(const DataLoader& data) const {
  if (data.epoch() == 0 || data.epoch() == loader_left_at) {
    return false;
  }
  return has_own_steps || (to_finish && options.optimizer != nullptr &&
                           options.optimizer->state().step != to_finish->optimizer_step);
}

train::Position ModuleTrainer::State::position_in(const std::optional<DataLoader>& data) const {
  const bool has_place = position.in_epoch || to_finish;
  if (!data || (has_place && !has_own_loop_used(*data))) {
    return position;
  }
  return {.loader_epoch = data->epoch()};
}

NextBatch ModuleTrainer::State::begin_epoch(const EpochSource& source, train::Replica* replica) {
  if (to_finish && source.loader()) {
    if (has_own_loop_used(*source.loader())) {
      to_finish->place = {.loader_epoch = source.loader()->epoch()};
    }
    const auto convert = [&] { to_finish->place.convert_to(*source.loader()); };
    replica != nullptr ? ranks.group()->same(convert) : convert();
  }
  const std::optional<train::Position> from =
      to_finish ? std::optional(to_finish->place) : std::nullopt;
  loader = source.loader();
  if (from && loader) loader->set_epoch(static_cast<std::int64_t>(from->loader_epoch));
  const bool is_resumed = from && from->in_epoch;
  const std::uint64_t own_epoch = loader ? loader->epoch() : (from ? from->loader_epoch : 0);
  position = is_resumed ? *from : train::Position{.loader_epoch = own_epoch};
  const std::int64_t done = position.sums.batches + position.of_other_ranks;

  // A resumed epoch begins with the random numbers that it had, and then skips its batches.
  const train::UnfinishedWork starting(unfinished);
  const PhiloxState generator = rng_state();
  position.first_generator = position.first_generator.value_or(generator);
  if (is_resumed) set_rng_state(*position.first_generator);
  NextBatch next = replica != nullptr ? replica->next_epoch(source, done) : source.next_epoch();
  position.in_epoch = true;
  watch_for_own_loop();
  for (std::int64_t i = 0; i < done && replica == nullptr; ++i) {
    if (next()) continue;
    if (i < from->least_batches()) train::refuse_short_epoch(i, from->least_batches());
    next = [] { return std::optional<Batch>(); };  // some ranks had no batch in the last step
    break;
  }
  if (is_resumed) set_rng_state(generator);
  position.batch_size = loader ? loader->batch_size() : 0;
  to_finish.reset();  // not before: a source that does not fit may be followed by the right one
  return next;
}

train::StepResult ModuleTrainer::State::take_steps(train::Step& work,
                                                   std::span<const Batch> batches,
                                                   const train::EpochHooks& hooks) {
  while (!batches.empty()) {
    const double rate = learning_rate();  // before a scheduler's step
    sample_weights.prepare(loader, batches.front());
    const auto results = work.run(batches, position.sums.batches, hooks.metrics, *unfinished);
    unfinished->restart();
    for (train::StepResult& result : results) {
      result.learning_rate = rate;
      position.sums.add(result);
      if (result.weights.of_loader.rows == 0) sample_weights.trained += result.weights.own;
      position.of_other_ranks += result.batches - 1;
      position.dealt_to_others += result.dealt_to_others;
      ++step;
      LongCall::step();
      last_step = result;
      if (!first_loss) {
        first_loss = result.loss;
        if (fit == nullptr && !loader) repeated.begin_without_loader(batches.front().target);
      }
      if (hooks.classes != nullptr) hooks.classes->add(batches.front().target);
      batches = batches.subspan(1);
    }
  }
  return last_step;
}

void ModuleTrainer::State::train_with(std::string_view op, const nn::ModulePtr& trained,
                                      const EpochSource& batches, bool is_new_encoding,
                                      const std::function<void(const EpochSource&)>& train) {
  const train::SavedSettings before(trained);
  const std::int64_t first_step = step;
  evaluated_parts.clear();
  try {
    train(train::to_train(op, *trained, batches, is_new_encoding));
  } catch (...) {
    if (step == first_step) before.restore();
    throw;
  }
}

// A callback may leave the whole model in evaluation mode, which says nothing about its parts.
void ModuleTrainer::State::set_training_mode(nn::Module& trained) {
  if (trained.training() || detail::ModeAccess::is_default(trained)) {
    const std::vector<nn::ModulePtr> parts = nn::parts_in_evaluation(trained);
    evaluated_parts.assign(parts.begin(), parts.end());
  }
  std::vector<nn::ModulePtr> parts;
  for (const auto& part : evaluated_parts) parts.push_back(part.lock());
  nn::train_all_but(trained, parts);
}

bool ModuleTrainer::State::run_epoch(const nn::ModulePtr& trained, const nn::Loss& loss,
                                     const EpochSource& source, const RoundtableSchedule* schedule,
                                     const train::EpochHooks& hooks) {
  train::store_scores(hooks.op, *trained, loss);
  if (module != nullptr && module != trained) ranks.residuals.clear();
  const auto group = ranks.group();
  if (!group) return run_batches(trained, loss, source, schedule, hooks, nullptr);
  bool whole = false;
  const InterruptScope interruptible(interrupt_check);
  group->together(hooks.op, train::settings_of(schedule), [&] {
    train::Replica replica(*group, *this, *trained);
    replica.synchronise(&loss);
    whole = run_batches(trained, loss, source, schedule, hooks, &replica);
    replica.end_epoch();
  });
  return whole;
}

std::int64_t ModuleTrainer::State::steps_of(const EpochSource& source, std::int64_t batches) const {
  const auto group = ranks.group();
  return group ? train::Share(*group, source, ranks.options.shard).steps_of(batches) : batches;
}

void ModuleTrainer::State::advise_on_epoch(std::string_view op, const nn::ModulePtr& trained,
                                           const EpochSource& source,
                                           const RoundtableSchedule* schedule) {
  if (module == trained && !to_finish && loader && source.loader() &&
      data::repeats_shuffle(*loader, *source.loader())) {
    train::advise(
        text('[', op,
             "] this epoch repeats the last one's shuffled order, because each new loader starts "
             "at epoch 0: call shuffle, batched and prefetch once, before the loop"));
  }
  if (to_finish && has_roundtable && schedule == nullptr) {
    train::advise(text('[', op,
                       "] the resumed run had a roundtable schedule, and this epoch has none. A "
                       "checkpoint does not store the schedule: pass it again"));
  }
  for (const auto& parameter : trained->parameters()) {
    if (parameter.tape() == nullptr || parameter.tape()->targets().empty()) continue;
    train::advise(
        text('[', op,
             "] training clears the tapes, so a target to approach is dropped: call the tape's "
             "apply first"));
  }
}

bool ModuleTrainer::State::run_batches(const nn::ModulePtr& trained, const nn::Loss& loss,
                                       const EpochSource& source,
                                       const RoundtableSchedule* schedule,
                                       const train::EpochHooks& hooks, train::Replica* replica) {
  std::string untrained = train::advice_on_parameters(
      hooks.op, *trained, trained->named_parameters(), options.optimizer.get());
  advise_on_epoch(hooks.op, trained, source, schedule);
  has_roundtable = schedule != nullptr;
  set_training_mode(*trained);
  adopt(hooks.op, trained, trained->named_parameters());
  const InterruptScope interruptible(interrupt_check);
  train::Step work(*module, loss, schedule, options, fallback_rate, sample_weights,
                   home_of(*module));
  work.clear();
  work.take_with(replica);
  train::DrawnBatches pass(begin_epoch(source, replica), [&](const Batch& first) -> std::int64_t {
    const bool is_wanted = batches_at_once > 1 && !hooks.steps_rate;
    return is_wanted && work.takes_several(first, hooks.metrics) ? batches_at_once : 1;
  });
  train::Sums& sums = position.sums;
  if (schedule != nullptr && !sums.energy) sums.energy = BandEnergy{};
  const double before = sums.seconds;
  const train::Stopwatch watch;
  nn::RimCounts rim;
  bool whole = true;
  try {
    while (whole) {
      std::optional<train::UnfinishedWork> stepping(std::in_place, unfinished);
      const auto batches = pass.draw();
      if (batches.empty()) break;
      const nn::RimCounts::Scope counting(rim, sums.batches);
      const bool is_first = step == 0;
      const train::StepResult last = take_steps(work, batches, hooks);
      stepping.reset();
      const std::string on_data = is_first ? examine_data(hooks.op, loss, batches[0], last) : "";
      sums.seconds = before + watch.seconds();
      const std::string on_lost = lost.after_step(hooks.op, *trained, work.take_unlisted());
      whole = !hooks.after_batch || hooks.after_batch(last.loss, std::ssize(batches));
      // A callback that moves the module with prepare_module has replaced its tapes.
      if (hooks.after_batch && first_tape != nullptr) attach_scheduler(*trained);

      // A warning may throw, so it comes after the scheduler's step, as an interruption does.
      train::advise(
          std::exchange(untrained, {}));  // the first batch refuses another network's optimiser
      train::advise(on_data);
      train::advise(on_lost);
      if (interrupt_check) interrupt_check();
      check_interrupt();
    }
  } catch (...) {
    work.clear();
    publish_stats();
    throw;
  }
  if (whole) work.end_epoch();
  sums.seconds = before + watch.seconds();
  if (whole && hooks.metrics != nullptr) {
    if (MetricValues values = hooks.metrics->values(); !values.empty()) {
      sums.metrics = std::move(values);
    }
  }
  publish_stats();
  train::require_batches(hooks.op, sums);
  if (whole && work.trains_module())
    train::advise(train::advice_on_gradient(hooks.op, *last_stats));
  rim.report(hooks.op);
  return whole;
}

std::string ModuleTrainer::State::examine_data(std::string_view op, const nn::Loss& loss,
                                               const Batch& batch, const train::StepResult& first) {
  if (!first.is_bounded) return {};
  const NoInterrupt until_scheduled;  // a checkpoint here would lack the scheduler's step
  if (!first.has_standard_targets) {
    constant_loss = train::constant_loss_of_large_targets(loss, batch);
  }
  return first.has_standard_inputs ? "" : train::advice_on_inputs(op, batch, first);
}

void ModuleTrainer::State::publish_stats() {
  const ForkSafeLock quiet(published);
  last_stats = stats();
}

void ModuleTrainer::State::forget_place() {
  position = {};
  if (loader) position.loader_epoch = loader->epoch();
}

void ModuleTrainer::State::advise_on_steps() {
  const auto& scheduler = options.scheduler;
  if (scheduler == nullptr || single_epochs == 0 || scheduler->state().t > 0) return;
  if (!scheduler->needs_metric() && scheduler->factor_at(0) == scheduler->factor_at(kLater)) return;
  train::advise(
      text("[train_epoch] scheduler: got ", scheduler->repr(),
           ", which has not stepped since the first epoch. fit steps it; beside train_epoch call "
           "its step() yourself"));
}

void ModuleTrainer::State::end_epoch() {
  forget_place();
  ++epoch;
}

// Bounded steps on standardised targets do not diverge. Their loss grows if later targets are
// larger.
void ModuleTrainer::State::advise_on_loss() {
  if (!first_loss || last_step.has_standard_targets) return;
  train::advise(train::advice_on_loss(*first_loss, last_stats->mean_loss, last_step.is_bounded));
}

EpochStats ModuleTrainer::train_epoch(const nn::ModulePtr& module, const nn::AnyLoss& loss,
                                      const EpochSource& batches,
                                      const RoundtableSchedule* schedule) {
  const auto alone = hold("train_epoch");
  check_module("train_epoch", module);
  nn::require_mean("train_epoch", *loss);
  const train::Flag running = state_->begin("train_epoch");
  state_->fit.reset();
  state_->first_loss.reset();
  state_->advise_on_steps();
  state_->train_with("train_epoch", module, batches, false, [&](const EpochSource& source) {
    const LongCall passing("train_epoch", state_->steps_of(source, train::known_batches(source)));
    state_->run_epoch(module, *loss, source, schedule, {});
  });
  state_->end_epoch();
  ++state_->single_epochs;
  if (auto& first = state_->first_loss) {
    first = std::min(*first, state_->repeated.add(*loss, batches, *first));
  }
  state_->advise_on_loss();
  return *state_->last_stats;
}

train::StepResult ModuleTrainer::State::apply_with_ranks(distributed::Group& group,
                                                         train::Update& update) {
  train::StepResult out;
  const InterruptScope interruptible(interrupt_check);
  group.together("apply_step", "", [&] {
    // A comparison reads all parameters, which can cost much more than the step.
    constexpr std::int64_t kStepsBetweenComparisons = 1000;
    train::Replica replica(group, *this, *module);
    const bool follows_own_step = std::exchange(ranks.next_own_step, -1) == step;
    const bool is_due = !follows_own_step || step % kStepsBetweenComparisons == 0;
    if (group.agree(replica.describe_buffers(), is_due)) {
      replica.synchronise(nullptr);
    }
    replica.begin_step(true);
    const auto same_share = [](bool /*is_repeated*/) { return train::Forward{.divisor = 1.0}; };
    out = replica.step(same_share, nullptr, nullptr, [&](train::StepResult& result) {
      update.measure(result, "gradient norm of all ranks");
      update.apply(result);
    });
    replica.share_buffers();
  });
  ranks.next_own_step = step + 1;
  return out;
}

double ModuleTrainer::apply_step(const nn::ModulePtr& module) {
  constexpr const char* kOp = "apply_step";
  const auto alone = hold(kOp);
  check_module(kOp, module);
  const train::Flag running = state_->begin(kOp);
  if (state_->module != nullptr && state_->module != module) {
    state_->ranks.residuals.clear();
    state_->ranks.next_own_step = -1;
  }
  train::Update update(kOp, *module, state_->options, state_->fallback_rate);
  std::string untrained =
      train::advice_on_parameters(kOp, *module, update.named(), optimizer().get());
  state_->adopt(kOp, module, update.named());

  const bool has_gradient = update.has_gradient();
  const std::vector<Tensor> unlisted = detail::take_unlisted_beside(update.is_listed());
  train::StepResult result;
  try {
    if (const auto group = state_->ranks.group()) {
      result = state_->apply_with_ranks(*group, update);
    } else {
      const InterruptOnlyWaits whole;  // or not at all
      update.measure(result, "gradient norm");
      update.apply(result);
    }
  } catch (...) {
    update.clear();
    throw;
  }
  ++state_->step;
  state_->has_own_steps = true;
  if (untrained.empty() && !has_gradient && result.norm == 0) {
    untrained =
        "[apply_step] no parameter of the module has a gradient, so nothing is trained. Call "
        "backward() on a loss of this module first";
  }
  train::advise(untrained);
  train::advise(state_->lost.after_step(kOp, *module, unlisted));
  return result.norm;
}

void ModuleTrainer::distribute(const distributed::Communicator& comm,
                               const distributed::DistributeOptions& options) {
  constexpr const char* kOp = "distribute";
  const auto alone = hold(kOp);
  require(!state_->in_epoch, Errc::invalid_value, kOp, train::kAmidEpoch);
  check_count(kOp, "bucket_bytes", options.bucket_bytes, 1);
  const distributed::AboveBand band = options.compression.value_or(distributed::AboveBand{});
  if (!(band.density > 0 && band.density <= 1) || band.warmup_steps < 0) {
    fail(Errc::invalid_value, kOp,
         text("compression: got ", band.repr(), ", expected a density in (0, 1] and steps >= 0"));
  }
  state_->ranks.chosen = comm.group();
  state_->ranks.options = options;
  state_->ranks.next_own_step = -1;
}

distributed::Traffic ModuleTrainer::traffic() const {
  const auto alone = state_->door.enter("traffic", "trainer");
  return state_->ranks.traffic;
}

}  // namespace spiraltorch
