#include "train/checkpoint_json.hpp"

#include <tuple>

#include "base/json_fields.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "zspace/tape_rows.hpp"

namespace spiraltorch::train {
namespace {

struct CheckpointFields {
  template <MaybeConst<BandEnergy> T>
  static auto items(T& e) {
    return std::tie(e.above, e.here, e.beneath);
  }
  template <MaybeConst<MetricValues::value_type> T, class Visit>
  static void each(T& m, const Visit& visit) {
    visit("name", m.first);
    visit("value", m.second);
  }
  template <MaybeConst<Sums> T, class Visit>
  static void each(T& s, const Visit& visit) {
    visit("batches", s.batches);
    visit("samples", s.samples);
    visit("loss", s.loss);
    visit("weighted_loss", s.weighted_loss);
    visit("norm", s.norm);
    visit("energy", s.energy);
    visit("seconds", s.seconds);
    visit.later("mass", s.mass);
    visit.later("weightless", s.weightless);
    visit.later("learning_rate", s.learning_rate);
    visit.later("metrics", s.metrics);
  }
  template <MaybeConst<EpochStats> T, class Visit>
  static void each(T& s, const Visit& visit) {
    visit("batches", s.batches);
    visit("samples", s.samples);
    visit("total_loss", s.total_loss);
    visit("average_loss", s.average_loss);
    visit("mean_loss", s.mean_loss);
    visit("grad_norm", s.grad_norm);
    visit("band_energy", s.band_energy);
    visit("learning_rate", s.learning_rate);
    visit("seconds", s.seconds);
    visit("samples_per_second", s.samples_per_second);
    visit.later("metrics", s.metrics);
  }
  template <MaybeConst<EvalStats> T, class Visit>
  static void each(T& s, const Visit& visit) {
    visit("batches", s.batches);
    visit("samples", s.samples);
    visit("average_loss", s.average_loss);
    visit("mean_loss", s.mean_loss);
    visit("seconds", s.seconds);
    visit.later("metrics", s.metrics);
  }
  template <MaybeConst<HistoryEntry> T, class Visit>
  static void each(T& e, const Visit& visit) {
    visit("train", e.train);
    visit("validation", e.validation);
  }
  template <MaybeConst<FitProgress> T, class Visit>
  static void each(T& fit, const Visit& visit) {
    visit("history", fit.history);
    visit("best_epoch", fit.best_epoch);
    visit("best", fit.best);
    visit("watched", fit.watched);
    visit("bad", fit.bad);
  }
  template <MaybeConst<optim::SchedulerState> T, class Visit>
  static void each(T& s, const Visit& visit) {
    visit("t", s.t);
    visit("factor", s.factor);
    visit("best", s.best);
    visit("bad", s.bad);
    visit("cooldown", s.cooldown);
    visit("base_rates", s.base_rates);
  }
};
using FactReader = FieldReader<CheckpointFields>;
using FactWriter = FieldWriter<CheckpointFields>;

std::map<std::string, std::int64_t> counts_in(const Json& j, const char* key) {
  std::map<std::string, std::int64_t> out;
  if (const Json* counts = j.find(key)) counts->get_to(out);
  for (const auto& [name, count] : out) {
    if (count < 0 || count > detail::kMostTapeSteps) {
      throw JsonError("a parameter's count of steps that is out of range");
    }
  }
  return out;
}

PhiloxState generator_in(const Json& j) {
  return {j.at("seed").get<std::uint64_t>(), j.at("block").get<std::uint64_t>()};
}

Json json_of_generator(PhiloxState state) { return {{"seed", state.seed}, {"block", state.block}}; }

CheckpointFacts facts_of(const Json& j) {
  CheckpointFacts f;
  f.epoch = j.at("epoch").get<std::int64_t>();
  f.step = j.at("step").get<std::int64_t>();
  f.generator = generator_in(j.at("generator"));
  if (const Json* first = j.find("first_generator")) {
    f.position.first_generator = generator_in(*first);
  }
  const Json& loader = j.at("loader");
  f.position.in_epoch = loader.at("in_epoch").get<bool>();
  f.position.loader_epoch = loader.at("epoch").get<std::uint64_t>();
  f.position.of_other_ranks = j.value<std::int32_t>("batches_of_other_ranks", 0);
  f.position.dealt_to_others = j.value<std::int32_t>("batches_dealt_to_others", 0);
  f.position.batch_size = j.value<std::uint32_t>("batch_size", 0);
  FactReader::read(j.at("sums"), f.position.sums);
  if (f.position.of_other_ranks < 0 && f.position.sums.batches < -f.position.of_other_ranks)
    throw JsonError("a negative number of batches");
  if (!j.at("sums").contains("mass")) {
    f.position.sums.mass = static_cast<double>(f.position.sums.samples);
  }
  const Json& rates = j.at("rates");
  f.fallback_rate = rates.at("fallback").get<double>();
  f.group_rates = rates.at("groups").get<std::vector<double>>();
  f.tape_rates = rates.at("tapes").get<std::map<std::string, double>>();
  // Earlier releases stored neither the tapes' counts nor the use of a roundtable.
  for (const auto& [name, rate] : f.tape_rates) {
    const auto count =
        j.contains("tape_steps") ? j.at("tape_steps").at(name).get<std::int64_t>() : f.step;
    if (count < 0 || count > detail::kMostTapeSteps) {
      throw JsonError("a tape's count of steps that is out of range");
    }
    f.tape_steps.emplace(name, count);
  }
  f.other_steps = counts_in(j, "other_steps");
  f.recent_steps = counts_in(j, "recent_steps");
  if (const Json* sizes = j.find("largest_gradients")) sizes->get_to(f.largest_gradients);
  for (const auto& [name, size] : f.largest_gradients) {
    if (!(size >= 0)) throw JsonError("a tape's largest gradient that is negative");
  }
  f.table_steps = counts_in(j, "table_steps");
  if (const Json* entries = j.find("table_entries")) entries->get_to(f.table_entries);
  for (const auto& [name, entry] : f.table_entries) {
    if (!(entry > 0)) throw JsonError("a table's typical entry that is not positive");
  }
  f.default_step = j.value<bool>("default_step", true);
  f.has_default_rates = j.value<bool>("default_rates", false);
  if (const Json* counts = j.find("optimizer_parameter_steps")) {
    counts->get_to(f.optimizer_parameter_steps);
  }
  if (const Json* rate = j.find("hidden_rate")) f.hidden_rate = rate->get<double>();
  if (!(f.hidden_rate.value_or(1.0) > 0)) throw JsonError("a learning rate that is not positive");
  f.has_roundtable = j.value<bool>("roundtable", f.position.sums.energy.has_value());
  f.trained_weights = {j.value<double>("weight_sum", 0.0),
                       j.value<std::int64_t>("weighted_rows", 0)};
  if (!(f.trained_weights.sum >= 0) || f.trained_weights.rows < 0)
    throw JsonError("a negative weight");
  FactReader::read(j.at("optimizer_step"), f.optimizer_step);
  FactReader::read(j.at("scheduler"), f.scheduler);
  FactReader::read(j.at("fit"), f.fit);
  return f;
}

}  // namespace

std::string to_json(const CheckpointFacts& f) {
  Json out{{"epoch", f.epoch},
           {"step", f.step},
           {"generator", json_of_generator(f.generator)},
           {"loader",
            {{"in_epoch", f.position.in_epoch},
             {"epoch", f.position.loader_epoch},
             {"batches", f.position.sums.batches}}},
           {"sums", FactWriter::json_of(f.position.sums)},
           {"rates",
            {{"fallback", f.fallback_rate}, {"groups", f.group_rates}, {"tapes", f.tape_rates}}},
           {"optimizer_step", FactWriter::json_of(f.optimizer_step)},
           {"scheduler", FactWriter::json_of(f.scheduler)},
           {"fit", FactWriter::json_of(f.fit)}};
  if (!f.tape_steps.empty()) out.set("tape_steps", f.tape_steps);
  if (!f.other_steps.empty()) out.set("other_steps", f.other_steps);
  if (!f.recent_steps.empty()) out.set("recent_steps", f.recent_steps);
  if (!f.largest_gradients.empty()) out.set("largest_gradients", f.largest_gradients);
  if (!f.table_steps.empty()) out.set("table_steps", f.table_steps);
  if (!f.table_entries.empty()) out.set("table_entries", f.table_entries);
  if (!f.default_step) out.set("default_step", false);
  if (f.has_default_rates) out.set("default_rates", true);
  if (!f.optimizer_parameter_steps.empty()) {
    out.set("optimizer_parameter_steps", f.optimizer_parameter_steps);
  }
  if (f.hidden_rate) out.set("hidden_rate", *f.hidden_rate);
  if (f.has_roundtable) out.set("roundtable", true);
  if (f.trained_weights.rows > 0) {
    out.set("weight_sum", f.trained_weights.sum);
    out.set("weighted_rows", f.trained_weights.rows);
  }
  if (f.position.of_other_ranks != 0) out.set("batches_of_other_ranks", f.position.of_other_ranks);
  if (f.position.dealt_to_others != 0)
    out.set("batches_dealt_to_others", f.position.dealt_to_others);
  if (f.position.in_epoch && f.position.batch_size > 0 && f.position.batch_size <= UINT32_MAX)
    out.set("batch_size", f.position.batch_size);
  if (f.position.in_epoch && f.position.first_generator) {
    out.set("first_generator", json_of_generator(*f.position.first_generator));
  }
  return out.dump({.sorted = true});
}

CheckpointFacts parse_checkpoint_facts(const std::string& path, std::string_view json) {
  try {
    return facts_of(Json::parse(json));
  } catch (const JsonError& error) {
    throw FormatError("resume", text("file '", path, "', metadata 'trainer': got ", error.what(),
                                     ", expected a trainer's record"));
  }
}

}  // namespace spiraltorch::train
