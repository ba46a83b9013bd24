// A checkpoint is a state file of kind "checkpoint": tensors model/<name>, optim/<slot>/<name>,
// best/<name>, other/<name> of parameters that only the optimiser has, and the metadata `trainer`.
// A pending gradient is tape/<name> in a tape of the module, and otherwise grad/<name>. It may add
// rows/<name>. A tape with targets adds target/<number>/<stage>/<name>. A table's
// sums of squared gradients are roots/<name>. Several
// ranks add residual/<rank>/<name> and the metadata `generators`.
#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/stream_path.hpp"
#include "nn/description.hpp"
#include "nn/head_scaling.hpp"
#include "nn/parameter_history.hpp"
#include "nn/running_statistics.hpp"
#include "nn/state_file.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/optim/scheduler.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "train/checkpoint_json.hpp"
#include "train/default_step/options.hpp"
#include "train/pending_gradient.hpp"
#include "train/rollback.hpp"
#include "train/trainer_state.hpp"
#include "zspace/tape_rows.hpp"
#include "zspace/tape_step.hpp"

namespace spiraltorch {
namespace {

using train::CheckpointFacts;

constexpr const char* kKind = "checkpoint";

nn::ModulePtr module_for(std::string_view op, const nn::ModulePtr& given,
                         const nn::ModulePtr& last) {
  const nn::ModulePtr& module = given != nullptr ? given : last;
  require(module != nullptr, Errc::invalid_value, op,
          "module is required, because none was trained yet");
  return module;
}

// The optimizer's parameters by the names that `all_parameters` gives them.
std::vector<std::string> optimizer_names(const optim::Optimizer& optimizer,
                                         const nn::NamedParameters& all) {
  std::map<std::uintptr_t, std::string> known;
  for (const auto& [name, parameter] : all) known.emplace(parameter.identity(), name);
  std::vector<std::string> out;
  for (const auto& parameter : optimizer.parameters())
    out.push_back(known.at(parameter.identity()));
  return out;
}

// Reads a file's tensors by name, each to be used exactly once.
class Reader {
 public:
  Reader(std::string path, const nn::StateFile& file) : path_(std::move(path)) {
    for (const auto& [name, tensor] : file.tensors) left_.emplace(name, tensor);
  }

  [[nodiscard]] bool has(const std::string& name) const { return left_.contains(name); }

  [[nodiscard]] std::optional<Tensor> try_take(const std::string& name) {
    const auto found = left_.find(name);
    if (found == left_.end()) return {};
    Tensor out = found->second;
    left_.erase(found);
    return out;
  }

  [[nodiscard]] Tensor take(const std::string& name, Shape shape) {
    const auto tensor = try_take(name);
    if (!tensor) {
      fail(Errc::invalid_value, "resume", text("file '", path_, "' lacks the entry '", name, "'"));
    }
    check_same_shape("resume", name, tensor->shape(), shape);
    nn::check_finite_entry("resume", name, *tensor);
    return *tensor;
  }

  void check_used_up() const {
    if (left_.empty()) return;
    fail(Errc::invalid_value, "resume",
         text("file '", path_, "': got '", left_.begin()->first,
              "', expected only what this module and trainer have"));
  }

 private:
  std::string path_;
  std::map<std::string, Tensor> left_;
};

// `load_state` checks the shapes.
optim::OptimizerState optimizer_state(Reader& reader, const CheckpointFacts& facts,
                                      const std::vector<std::string>& names) {
  if (!facts.optimizer_step) {
    fail(Errc::invalid_value, "resume", "the checkpoint has no optimizer state");
  }
  optim::OptimizerState state{*facts.optimizer_step, facts.group_rates, {}};
  for (const std::string& name : names) {
    auto& slots = state.slots.emplace_back();
    for (const char* slot : {"momentum", "first", "second", "second_max"}) {
      if (auto tensor = reader.try_take(text("optim/", slot, "/", name))) {
        slots.emplace(slot, *tensor);
      }
    }
    if (const auto& counts = facts.optimizer_parameter_steps; counts.contains(name)) {
      state.parameter_steps.push_back(counts.at(name));
    }
  }
  return state;
}

// What resume will write, gathered and checked before anything changes.
struct Changes {
  std::vector<std::pair<nn::Parameter, Tensor>> values{};
  std::vector<std::pair<Tensor, Tensor>> buffers{};
  std::vector<std::pair<std::shared_ptr<Hypergrad>, double>> rates{};
  std::vector<std::pair<nn::Parameter, detail::TapeUse>> uses{};
  std::vector<std::pair<nn::Parameter, nn::Coordinates>> coordinates{};
  std::vector<std::pair<nn::Parameter, nn::RowHistory>> row_histories{};
  std::vector<std::pair<nn::Parameter, std::int64_t>> steps{};
  std::vector<std::pair<nn::Parameter, train::PendingGradient>> gradients{};
  std::vector<std::pair<std::shared_ptr<Hypergrad>, std::vector<BarycenterIntermediate>>> targets{};
  std::optional<optim::OptimizerState> optimizer{};
  nn::StateDict best{};
};

std::string target_name(std::size_t number, std::size_t stage, const std::string& name) {
  return text("target/", number, '/', stage, '/', name);
}

std::string gradient_name(const std::string& name, const CheckpointFacts& facts) {
  return text(facts.tape_rates.contains(name) ? "tape/" : "grad/", name);
}

void store_use(const std::string& name, const Hypergrad& tape, CheckpointFacts& facts) {
  const detail::TapeUse use = detail::use_of(tape);
  if (use.recent_steps != tape.step_count()) facts.recent_steps.emplace(name, use.recent_steps);
  facts.largest_gradients.emplace(name, use.largest_gradient);
}

void store_row_history(const std::string& name, const nn::RowHistory& history, nn::StateFile& file,
                       CheckpointFacts& facts) {
  if (!history.roots.defined()) return;
  file.tensors.emplace_back("roots/" + name, history.roots);
  facts.table_steps.emplace(name, history.steps);
  facts.table_entries.emplace(name, history.entry);
}

void store_tape(const std::string& name, const Hypergrad& tape, nn::StateFile& file,
                CheckpointFacts& facts) {
  const detail::TapeValues values = detail::TapeRows::values(tape);
  facts.tape_rates.emplace(name, values.learning_rate);
  facts.tape_steps.emplace(name, values.step_count);
  for (std::size_t i = 0; i < values.ways.size(); ++i) {
    for (std::size_t k = 0; k < values.ways[i].size(); ++k) {
      file.tensors.emplace_back(target_name(i, k, name), values.ways[i][k]);
    }
  }
}

void store_optimizer(const optim::Optimizer& optimizer, const nn::NamedParameters& all,
                     nn::StateFile& file, CheckpointFacts& facts) {
  const optim::OptimizerState state = optimizer.state();
  const auto names = optimizer_names(optimizer, all);
  facts.optimizer_step = state.step;
  facts.group_rates = state.learning_rates;
  for (std::size_t i = 0; i < names.size(); ++i) {
    for (const auto& [slot, tensor] : state.slots[i]) {
      file.tensors.emplace_back(text("optim/", slot, "/", names[i]), tensor);
    }
    if (!state.parameter_steps.empty()) {
      facts.optimizer_parameter_steps.emplace(names[i], state.parameter_steps[i]);
    }
  }
}

// Returns whether any parameter has a gradient.
bool store_gradients(const nn::NamedParameters& all, const CheckpointFacts& facts,
                     nn::StateFile& file) {
  bool has_any = false;
  for (const auto& [name, parameter] : all) {
    const auto gradient = train::pending_gradient(parameter);
    if (!gradient) {
      continue;
    }
    has_any = true;
    file.tensors.emplace_back(gradient_name(name, facts), gradient->values);
    if (gradient->rows) {
      file.tensors.emplace_back("rows/" + name, *gradient->rows);
    }
  }
  return has_any;
}

// Throws for what `resume` or `nn::open` would refuse.
void check_resumable(const nn::NamedParameters& named, const nn::StateFile& file) {
  nn::check_before_writing("checkpoint", named);
  for (const auto& [name, tensor] : file.tensors) {
    if (name.starts_with("optim/") || name.starts_with("tape/")) {
      nn::check_finite_entry("checkpoint", name, tensor);
    }
  }
}

void warn_of_other_ranks(const train::Distribution& ranks) {
  if (const auto group = ranks.group(); group && group->ranks() > 1) {
    warn_model(
        "[checkpoint] the gradients for the next step are stored for one rank only. With several "
        "ranks, write a checkpoint right after apply_step");
  }
}

// Only a tape refuses a gradient that is not finite. Another one is restored as it was, since a
// loop may store a checkpoint after its optimiser has refused it.
void gather_gradient(Reader& reader, const CheckpointFacts& facts, const std::string& name,
                     const nn::Parameter& parameter, Changes& changes) {
  const std::string key = gradient_name(name, facts);
  if (!reader.has(key)) {
    return;
  }
  const bool has_tape = parameter.tape() != nullptr;
  const Tensor values = has_tape ? reader.take(key, parameter.shape()) : *reader.try_take(key);
  check_same_shape("resume", key, values.shape(), parameter.shape());

  train::PendingGradient gradient{values.to(parameter.device())};
  if (reader.has("rows/" + name)) {
    gradient.rows = reader.take("rows/" + name, {parameter.rows(), 1});
  }
  (void)reader.try_take("path/" + name);  // releases up to 0.13.0 marked hyperbolic gradients

  // Earlier releases stored an empty tape as zeros.
  if (!has_tape || gradient.rows || values.squared_l2_norm() > 0) {
    changes.gradients.emplace_back(parameter, std::move(gradient));
  }
}

detail::TapeUse stored_use(const std::string& name, std::int64_t steps,
                           const CheckpointFacts& facts) {
  const auto recent = facts.recent_steps.find(name);
  const auto largest = facts.largest_gradients.find(name);
  const double usual = steps > 0 ? detail::kOrdinaryGradient : 0.0;
  return {facts.default_step, recent != facts.recent_steps.end() ? recent->second : steps,
          largest != facts.largest_gradients.end() ? largest->second : usual};
}

void gather_parameter(Reader& reader, const CheckpointFacts& facts, const std::string& name,
                      const nn::Parameter& parameter, Changes& changes) {
  check_inplace("resume", parameter);
  changes.values.emplace_back(
      parameter, reader.take("model/" + name, parameter.shape()).to(parameter.device()));
  const auto rate = facts.tape_rates.find(name);
  if ((parameter.tape() != nullptr) != (rate != facts.tape_rates.end())) {
    fail(Errc::invalid_value, "resume",
         text("parameter '", name, "': got ",
              parameter.tape() != nullptr ? "a tape, expected none as in the checkpoint"
                                          : "no tape, expected one as in the checkpoint: call the "
                                            "session's prepare_module first"));
  }
  gather_gradient(reader, facts, name, parameter, changes);
  if (parameter.tape() == nullptr) {
    const auto own = facts.other_steps.find(name);
    const std::int64_t usual = std::clamp<std::int64_t>(facts.step, 0, detail::kMostTapeSteps);
    const std::int64_t steps = own != facts.other_steps.end() ? own->second : usual;
    changes.steps.emplace_back(parameter, steps);
    if (facts.largest_gradients.contains(name) || nn::step_tape(parameter) != nullptr) {
      changes.uses.emplace_back(parameter, stored_use(name, steps, facts));
    }
    return;
  }

  const std::int64_t steps = facts.tape_steps.at(name);
  changes.rates.emplace_back(parameter.tape(), rate->second);
  changes.uses.emplace_back(parameter, stored_use(name, steps, facts));
  changes.steps.emplace_back(parameter, steps);
  for (std::size_t i = 0; reader.has(target_name(i, 0, name)); ++i) {
    auto& stages = changes.targets.emplace_back(parameter.tape(), 0).second;
    while (reader.has(target_name(i, stages.size(), name))) {
      const Tensor stage = reader.take(target_name(i, stages.size(), name), parameter.shape());
      parameter.tape()->topos().guard_tensor("resume", stage);
      stages.emplace_back().density = stage;
    }
  }
}

Changes gather(const std::string& path, const nn::StateFile& file, const CheckpointFacts& facts,
               const nn::Module& module, const TrainerOptions& options) {
  Changes changes;
  Reader reader(path, file);
  const auto named = module.named_parameters();
  nn::check_manifolds("resume", file.manifolds, named, "model/");
  nn::check_hyperboloids("resume", file.hyperboloids, named, "model/");
  nn::check_rims("resume", file.rims, named, "model/");
  const nn::StoredCoordinates coordinates("resume", path, file.metadata);
  for (const auto& [name, parameter] : named) {
    gather_parameter(reader, facts, name, parameter, changes);
    changes.coordinates.emplace_back(parameter, coordinates.of(name, parameter.shape()));
    if (!facts.table_steps.contains(name) || !facts.table_entries.contains(name)) continue;
    changes.row_histories.emplace_back(
        parameter, nn::RowHistory{reader.take("roots/" + name, {parameter.rows(), 1}),
                                  facts.table_steps.at(name), facts.table_entries.at(name)});
  }
  for (const auto& [name, buffer] : module.named_buffers()) {
    auto value = reader.try_take("model/" + name);
    if (!value && nn::is_batch_count(name)) value = nn::count_of_old_statistics();
    if (!value && nn::is_head_scaling(name)) value = nn::neutral_scaling(name, buffer);
    if (!value) continue;
    nn::check_stored_sizes("resume", name, *value, buffer);
    check_inplace("resume", buffer);
    changes.buffers.emplace_back(buffer, value->to(buffer.device()));
  }
  const auto all = train::all_parameters(module, options.optimizer.get());
  for (std::size_t i = named.size(); i < all.size(); ++i) {
    const auto& [name, parameter] = all[i];
    auto value = reader.try_take("other/" + name);  // older checkpoints lack them
    if (!value) continue;
    nn::check_stored_sizes("resume", name, *value, parameter);
    check_inplace("resume", parameter);
    changes.values.emplace_back(parameter, value->to(parameter.device()));
    gather_gradient(reader, facts, name, parameter, changes);
  }
  nn::StateDict changing = module.named_buffers();
  changing.insert(changing.end(), all.begin(), all.end());
  for (const auto& [name, value] : changing) {
    if (auto best = reader.try_take("best/" + name)) {
      check_same_shape("resume", name, best->shape(), value.shape());
      changes.best.emplace_back(name, best->to(value.device()));
    }
  }
  if (options.optimizer != nullptr) {
    changes.optimizer = optimizer_state(reader, facts, optimizer_names(*options.optimizer, all));
  }
  if ((options.scheduler != nullptr) != facts.scheduler.has_value()) {
    fail(Errc::invalid_value, "resume",
         text("scheduler: got ", options.scheduler != nullptr ? "one" : "none", ", expected ",
              facts.scheduler ? "one" : "none", " as in the checkpoint"));
  }
  reader.check_used_up();
  return changes;
}

void warn_of_other_step(const TrainerOptions& options, const CheckpointFacts& facts) {
  if (options.default_step || !facts.default_step) return;
  warn_usage(
      "[resume] default_step has no effect: the run continues with the checkpoint's option, which "
      "differs. To change the step, create a new trainer after resuming");
}

// A resumed run keeps the kind of its steps.
void restore_options(const CheckpointFacts& facts, TrainerOptions& options) {
  options.default_step = facts.default_step;
  options.hyper_learning_rate = facts.hidden_rate.value_or(options.hyper_learning_rate);
  options.fallback_learning_rate =
      facts.has_default_rates ? std::nullopt : std::optional(facts.fallback_rate);
}

void write(const Changes& changes, const CheckpointFacts& facts, ModuleTrainer::State& state) {
  const NoInterrupt whole;
  if (changes.optimizer) {
    const optim::OptimizerState before = state.options.optimizer->state();
    state.options.optimizer->load_state(*changes.optimizer);
    try {
      if (facts.scheduler) state.options.scheduler->load_state(*facts.scheduler);
    } catch (...) {
      state.options.optimizer->load_state(before);
      throw;
    }
  } else if (facts.scheduler) {
    state.options.scheduler->load_state(*facts.scheduler);
  }
  // From here on nothing is refused.
  for (auto [parameter, value] : changes.values) {
    parameter.zero_grad();
    parameter.copy_(value);
  }
  for (auto [buffer, value] : changes.buffers) buffer.copy_(value);
  for (const auto& [parameter, count] : changes.steps) detail::set_steps_taken(parameter, count);
  for (const auto& [parameter, own] : changes.coordinates) nn::set_coordinates(parameter, own);
  for (const auto& [parameter, own] : changes.row_histories) nn::set_row_history(parameter, own);
  for (const auto& [parameter, use] : changes.uses) {
    detail::set_use(nn::ensure_step_tape(parameter), use);
  }
  for (const auto& [tape, rate] : changes.rates) {
    tape->reset();
    tape->schedule_rate(facts.scheduler ? tape->base_rate() : rate, rate);
  }
  restore_options(facts, state.options);
  for (auto [parameter, gradient] : changes.gradients) {
    train::set_pending_gradient(parameter, gradient);
  }
  for (const auto& [tape, stages] : changes.targets) tape->accumulate_barycenter_path(stages);
  // Rates are those in force, which may have been set since the schedule's last step.
  if (facts.scheduler && changes.optimizer) {
    for (std::size_t i = 0; i < facts.group_rates.size(); ++i) {
      const double base = state.options.optimizer->base_rate(i);
      state.options.optimizer->schedule_rate(i, base, facts.group_rates[i]);
    }
  }
  *state.fallback_rate = facts.fallback_rate;
  set_rng_state(facts.generator);
}

}  // namespace

nn::NamedParameters train::all_parameters(const nn::Module& module,
                                          const optim::Optimizer* optimizer) {
  nn::NamedParameters out = module.named_parameters();
  if (optimizer == nullptr) return out;
  std::set<std::uintptr_t> known;
  for (const auto& [name, parameter] : out) known.insert(parameter.identity());
  const auto own = optimizer->parameters();
  for (std::size_t i = 0; i < own.size(); ++i) {
    if (!known.contains(own[i].identity())) out.emplace_back(text("#", i), own[i]);
  }
  return out;
}

void ModuleTrainer::checkpoint(std::ostream& out, const nn::ModulePtr& module,
                               const std::optional<DataLoader>& loader) {
  checkpoint(StreamPath(out), module, loader);
}

void ModuleTrainer::resume(std::istream& in, const nn::ModulePtr& module,
                           const std::optional<DataLoader>& loader) {
  resume(StreamPath(in), module, loader);
}

void ModuleTrainer::checkpoint(const std::string& path, const nn::ModulePtr& given,
                               const std::optional<DataLoader>& loader) {
  const auto alone = hold("checkpoint");
  const NoGrad guard;
  const nn::ModulePtr module = module_for("checkpoint", given, state_->module);
  const train::BeforeUnfinishedWork rewound(state_->unfinished);
  if (state_->step == 0) state_->take_over_tapes(*module);
  // Before the first epoch it is not; another module's rates are none of the running schedule.
  if (state_->module == nullptr || state_->module == module) state_->attach_scheduler(*module);
  const auto named = module->named_parameters();
  nn::StateFile file{nn::manifolds_of(named, "model/"), nn::rims_of(named, "model/"), {}, {}};
  file.hyperboloids = nn::hyperboloids_of(named, "model/");
  CheckpointFacts facts;
  facts.epoch = state_->epoch;
  facts.step = state_->step;
  facts.generator = rng_state();
  facts.position = state_->position_in(loader ? loader : state_->loader);
  facts.fallback_rate = *state_->fallback_rate;
  facts.has_roundtable = state_->has_roundtable;
  facts.trained_weights = state_->sample_weights.trained;
  facts.default_step = state_->options.default_step;
  facts.has_default_rates = !state_->options.fallback_learning_rate;
  for (const auto& [name, parameter] : named) {
    file.tensors.emplace_back("model/" + name, parameter);
    if (const auto tape = nn::step_tape(parameter)) store_use(name, *tape, facts);
    store_row_history(name, nn::row_history(parameter), file, facts);
    if (parameter.tape() != nullptr) {
      store_tape(name, *parameter.tape(), file, facts);
      continue;
    }
    if (train::uses_hidden_tapes(state_->options)) facts.hidden_rate = hyper_learning_rate();
    if (detail::steps_taken(parameter) != facts.step) {
      facts.other_steps.emplace(name, detail::steps_taken(parameter));
    }
  }
  for (const auto& [name, buffer] : module->named_buffers()) {
    file.tensors.emplace_back("model/" + name, buffer);
  }
  file.modules = nn::metadata_of(*module);
  nn::store_description(*module, named, file.metadata);
  nn::store_steps(named, file.metadata);
  nn::store_coordinates(named, file.metadata);
  const auto all = train::all_parameters(*module, state_->options.optimizer.get());
  const bool has_gradients = store_gradients(all, facts, file);
  if (const auto& optimizer = state_->options.optimizer; optimizer != nullptr) {
    for (std::size_t i = named.size(); i < all.size(); ++i) {
      file.tensors.emplace_back("other/" + all[i].first, all[i].second);
    }
    store_optimizer(*optimizer, all, file, facts);
  }
  if (state_->options.scheduler != nullptr) facts.scheduler = state_->options.scheduler->state();
  if (state_->fit != nullptr) {
    facts.fit = *state_->fit;
    for (const auto& [name, value] : state_->fit->best_values) {
      file.tensors.emplace_back("best/" + name, value);
    }
  }
  file.metadata.emplace("trainer", train::to_json(facts));
  check_resumable(named, file);
  state_->ranks.write_checkpoint(file, facts.position.first_generator,
                                 StreamPath::output(path) == nullptr,
                                 [&] { nn::write_state_file("checkpoint", path, kKind, file); });
  if (has_gradients) {
    warn_of_other_ranks(state_->ranks);
  }
}

void ModuleTrainer::resume(const std::string& path, const nn::ModulePtr& given,
                           const std::optional<DataLoader>& loader) {
  const auto alone = hold("resume");
  const NoGrad guard;
  require(!state_->in_epoch, Errc::invalid_value, "resume", train::kAmidEpoch);
  const nn::ModulePtr module = module_for("resume", given, state_->module);
  nn::StateFile file = nn::read_state_file("resume", path, kKind);
  const auto trainer = file.metadata.find("trainer");
  if (trainer == file.metadata.end()) {
    throw FormatError("resume", text("file '", path, "' lacks the metadata 'trainer'"));
  }
  CheckpointFacts facts = train::parse_checkpoint_facts(path, trainer->second);
  train::RankState own =
      state_->ranks.take_own(file, train::all_parameters(*module, state_->options.optimizer.get()));
  facts.generator = own.generator.value_or(facts.generator);
  if (own.first_generator) facts.position.first_generator = own.first_generator;
  Changes changes = gather(path, file, facts, *module, state_->options);
  nn::compare_settings("resume", path, file.metadata,
                       nn::describe_model(*module, module->named_parameters()), "", true);
  warn_of_other_step(state_->options, facts);
  const detail::ModelLock lock(*module, detail::ModelLock::Purpose::write);
  state_->module = module;
  state_->attach_scheduler(*module);
  write(changes, facts, *state_);
  nn::set_metadata_of(*module, file.modules);
  if (loader) {
    loader->set_epoch(static_cast<std::int64_t>(facts.position.loader_epoch));
    state_->loader = loader;
  }
  state_->watch_for_own_loop();
  state_->ranks.residuals = std::move(own.residuals);
  state_->epoch = facts.epoch;
  state_->step = facts.step;
  state_->has_roundtable = facts.has_roundtable;
  state_->sample_weights.trained = facts.trained_weights;
  state_->position = facts.position;
  state_->fit.reset();
  if (facts.fit) {
    facts.fit->best_values = std::move(changes.best);
    state_->fit = std::make_shared<train::FitProgress>(*std::move(facts.fit));
  }
  state_->to_finish = train::Interrupted{facts.position, state_->fit, facts.optimizer_step};
}

}  // namespace spiraltorch
